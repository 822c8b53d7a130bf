/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "hypervisor/libvirt/libvirt_call.h"

/* The guest agent does not answer a request to shut down, so libvirt's call returns only when the
 * guest has ended, or after a minute.  The call therefore has its own thread and connection.
 * Source: qemuAgentShutdown(), VIR_DOMAIN_QEMU_AGENT_COMMAND_SHUTDOWN. */
struct shutdown_job {
	struct vrms_worker_job job; /* first */
	const char *uri;            /* of the adapter, which outlives the job; NULL: the default */
	struct vrms_domain_id id;
	unsigned int flags;
};

static void free_shutdown(struct vrms_worker_job *job)
{
	free(job);
}

/* If the definition says that the guest restarts after a power-off, libvirt turns a shutdown into a
 * reboot.  Source: qemuDomainShutdownFlags(), onPoweroff. */
static void let_it_stay_off(virDomainPtr domain)
{
	char *xml VRMS_CLEANUP(vrms_freep) = virDomainGetXMLDesc(domain, 0);

	if (xml != NULL && strstr(xml, "<on_poweroff>restart") != NULL) {
		(void)virDomainSetLifecycleAction(domain, VIR_DOMAIN_LIFECYCLE_POWEROFF,
						  VIR_DOMAIN_LIFECYCLE_ACTION_DESTROY,
						  VIR_DOMAIN_AFFECT_LIVE);
	}
}

static int shut_down(struct vrms_worker_job *job, virDomainPtr domain)
{
	let_it_stay_off(domain);
	int rc = virDomainShutdownFlags(domain, ((struct shutdown_job *)job)->flags);

	return rc < 0 ? vrms_libvirt_take_error(&job->error) : 0;
}

static int run_shutdown(struct vrms_worker_job *job)
{
	const struct shutdown_job *shutdown = (struct shutdown_job *)job;

	return vrms_libvirt_run_separately(shutdown->uri, &shutdown->id, job, shut_down);
}

/* Waits for the pending request.  If it has ended, libvirt->shutdown is cleared and its result is
 * returned. */
static int collect(struct vrms_libvirt *libvirt, int64_t deadline_ms, struct vrms_error *error)
{
	struct vrms_worker_job *job = libvirt->shutdown;

	if (vrms_worker_wait(libvirt->shutdowns, libvirt->clock, deadline_ms, false) != 0) {
		return vrms_error_set(error, -EINPROGRESS, "the guest's agent has been asked");
	}
	int rc = job->rc;
	if (rc < 0 && error != NULL) {
		*error = job->error;
	}
	libvirt->shutdown = NULL;
	job->free(job);
	return rc;
}

int vrms_libvirt_shut_down(struct vrms_hypervisor *hypervisor, const char *uuid, unsigned int flags,
			   struct vrms_error *error)
{
	struct vrms_libvirt *libvirt = hypervisor->context;

	if (libvirt->shutdown != NULL) {
		int rc = collect(libvirt, 0, error);
		if (libvirt->shutdown != NULL) {
			return rc;
		}
	}
	struct shutdown_job *shutdown = malloc(sizeof(*shutdown));
	if (shutdown == NULL) {
		return vrms_error_errno(error, -ENOMEM, "a shutdown");
	}
	*shutdown = (struct shutdown_job){.job = {.run = run_shutdown, .free = free_shutdown},
					  .uri = libvirt->uri,
					  .flags = flags};
	(void)snprintf(shutdown->id.uuid, sizeof(shutdown->id.uuid), "%s", uuid);
	int rc = vrms_worker_begin(libvirt->shutdowns, &shutdown->job);
	if (rc < 0) {
		free_shutdown(&shutdown->job);
		return vrms_error_errno(error, rc, "a thread for the shutdown");
	}
	libvirt->shutdown = &shutdown->job;
	return collect(libvirt, hypervisor->deadline_ms, error);
}
