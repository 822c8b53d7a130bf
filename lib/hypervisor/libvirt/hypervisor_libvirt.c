/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/libvirt/hypervisor_libvirt.h"

#include <errno.h>
#include <libvirt/libvirt-qemu.h>
#include <libvirt/virterror.h>
#include <stdio.h>
#include <string.h>

#include "hypervisor/libvirt/block_jobs.h"
#include "hypervisor/libvirt/domain_stats.h"
#include "hypervisor/libvirt/libvirt_call.h"
#include "hypervisor/libvirt/libvirt_connect.h"
#include "hypervisor/vm_state.h"

enum { SILENCE_MS_MIN = 900 }; /* No ping has a time-out below one second. */

/* --- Questions ------------------------------------------------------------------------------ */

static int on_get_uri(struct vrms_libvirt_call *call, virConnectPtr connection)
{
	call->result = virConnectGetURI(connection);
	return call->result == NULL ? -1 : 0;
}

static int get_uri(struct vrms_hypervisor *hypervisor, char *buffer, size_t buffer_bytes,
		   struct vrms_error *error)
{
	struct vrms_libvirt_call call = {.on_connection = on_get_uri};
	const struct vrms_libvirt *libvirt = hypervisor->context;
	int rc = libvirt->uri != NULL ? 0 : vrms_libvirt_run(hypervisor, NULL, &call, error);

	if (rc < 0) {
		return rc;
	}
	char *chosen VRMS_CLEANUP(vrms_freep) = call.result;
	const char *uri = libvirt->uri ?: chosen;

	if (strlen(uri) >= buffer_bytes) {
		return vrms_error_set(error, -ENAMETOOLONG, "URI \"%.64s...\" is too long", uri);
	}
	memcpy(buffer, uri, strlen(uri) + 1);
	return 0;
}

static int on_get_version(struct vrms_libvirt_call *call, virConnectPtr connection)
{
	unsigned long version;

	(void)call;
	return virConnectGetLibVersion(connection, &version);
}

static int ping(struct vrms_hypervisor *hypervisor, struct vrms_error *error)
{
	struct vrms_libvirt_call call = {.on_connection = on_get_version};

	return vrms_libvirt_run(hypervisor, NULL, &call, error);
}

/* QEMU is asked only while its monitor is free: the question would wait for it. */
static bool has_run_state(virDomainPtr domain, const char *quoted)
{
	virDomainControlInfo control;
	char *answer VRMS_CLEANUP(vrms_freep) = NULL;

	return virDomainGetControlInfo(domain, &control, 0) == 0 &&
	       control.state == VIR_DOMAIN_CONTROL_OK &&
	       virDomainQemuMonitorCommand(domain, "{\"execute\":\"query-status\"}", &answer, 0) ==
		   0 &&
	       strstr(answer, quoted) != NULL;
}

int vrms_libvirt_view(virDomainPtr domain, struct vrms_domain_view *view)
{
	const char *name = virDomainGetName(domain);
	int persistent = virDomainIsPersistent(domain);

	if (name == NULL || persistent < 0 ||
	    virDomainGetState(domain, &view->state, &view->reason, 0) < 0 ||
	    virDomainGetUUIDString(domain, view->id.uuid) < 0) {
		return -1;
	}
	if (vrms_vm_state_is_unexplained(view->state, view->reason) &&
	    has_run_state(domain, "\"internal-error\"")) {
		view->reason = VRMS_PAUSED_KVM_ERROR;
	}
	(void)snprintf(view->id.name, sizeof(view->id.name), "%s", name);
	view->persistent = persistent == 1;
	view->present = true;
	return 0;
}

/* A domain that ends between two of the questions is not there. */
static int on_find(struct vrms_libvirt_call *call, virConnectPtr connection)
{
	virDomainPtr domain = virDomainLookupByName(connection, call->text);
	int rc = domain == NULL ? -1 : vrms_libvirt_view(domain, &call->view);

	if (rc < 0 && virGetLastErrorCode() == VIR_ERR_NO_DOMAIN) {
		call->view.present = false;
		rc = 0;
	}
	rc = rc < 0 ? vrms_libvirt_take_error(&call->job.error) : 0; /* freeing forgets it */
	if (domain != NULL) {
		(void)virDomainFree(domain);
	}
	return rc;
}

static int find(struct vrms_hypervisor *hypervisor, const char *name,
		struct vrms_domain_view *ret_view, struct vrms_error *error)
{
	struct vrms_libvirt_call call = {.on_connection = on_find, .text = name};
	int rc = vrms_libvirt_run(hypervisor, NULL, &call, error);

	if (rc == 0) {
		*ret_view = call.view;
	}
	return rc;
}

static int on_get_size(struct vrms_libvirt_call *call, virDomainPtr domain)
{
	virDomainInfo info;

	if (virDomainGetInfo(domain, &info) < 0) {
		return -1;
	}
	call->size.cpu_count = info.nrVirtCpu;
	call->size.memory_mib = info.maxMem / 1024;
	return 0;
}

static int get_size(struct vrms_hypervisor *hypervisor, const char *uuid,
		    struct vrms_domain_size *ret_size, struct vrms_error *error)
{
	struct vrms_libvirt_call call = {.on_domain = on_get_size};
	int rc = vrms_libvirt_run(hypervisor, uuid, &call, error);

	if (rc == 0) {
		*ret_size = call.size;
	}
	return rc;
}

/* MIGRATABLE gives the live definition without what belongs to this run alone; INACTIVE gives what
 * is defined beside it, when something is.  Source: qemuDomainFormatXML(). */
static int on_get_xml(struct vrms_libvirt_call *call, virDomainPtr domain)
{
	call->result =
	    virDomainGetXMLDesc(domain, VIR_DOMAIN_XML_MIGRATABLE | VIR_DOMAIN_XML_SECURE);
	if (call->result == NULL) { /* other drivers do not know the flag */
		call->result =
		    virDomainGetXMLDesc(domain, VIR_DOMAIN_XML_INACTIVE | VIR_DOMAIN_XML_SECURE);
	}
	return call->result == NULL ? -1 : 0;
}

static int get_xml(struct vrms_hypervisor *hypervisor, const char *uuid, char **ret_xml,
		   struct vrms_error *error)
{
	struct vrms_libvirt_call call = {.on_domain = on_get_xml};
	int rc = vrms_libvirt_run(hypervisor, uuid, &call, error);

	if (rc == 0) {
		*ret_xml = call.result;
	}
	return rc;
}

static int on_get_silence(struct vrms_libvirt_call *call, virDomainPtr domain)
{
	call->number = vrms_domain_stats_silence_ms(domain);
	return 0;
}

static int get_silence(struct vrms_hypervisor *hypervisor, const char *uuid, int64_t *ret_ms,
		       struct vrms_error *error)
{
	struct vrms_libvirt_call call = {.on_domain = on_get_silence};
	int rc = vrms_libvirt_run(hypervisor, uuid, &call, error);

	*ret_ms = rc == 0 ? call.number : 0;
	return rc;
}

/* While libvirt has a job, it may still resume or end the guest.  Its reason for the pause does
 * not suffice, because a guest that was restored in a pause has that of a migration too
 * (qemuProcessStart()).  The run states are those of qapi/run-state.json in QEMU. */
static int on_is_stranded(struct vrms_libvirt_call *call, virDomainPtr domain)
{
	virDomainJobInfo job;

	if (virDomainGetJobInfo(domain, &job) < 0) {
		return -1;
	}
	call->number =
	    job.type == VIR_DOMAIN_JOB_NONE && (has_run_state(domain, "\"postmigrate\"") ||
						has_run_state(domain, "\"finish-migrate\""));
	return 0;
}

static bool is_stranded(struct vrms_hypervisor *hypervisor, const char *uuid)
{
	struct vrms_libvirt_call call = {.on_domain = on_is_stranded};

	return vrms_libvirt_run(hypervisor, uuid, &call, NULL) == 0 && call.number != 0;
}

static int on_get_written(struct vrms_libvirt_call *call, virDomainPtr domain)
{
	call->number = vrms_domain_stats_written_bytes(domain);
	return call->number < 0 ? -1 : 0;
}

static int get_written(struct vrms_hypervisor *hypervisor, const char *uuid, int64_t *ret_bytes,
		       struct vrms_error *error)
{
	struct vrms_libvirt_call call = {.on_domain = on_get_written};
	int rc = vrms_libvirt_run(hypervisor, uuid, &call, error);

	if (rc == 0) {
		*ret_bytes = call.number;
	}
	return rc;
}

/* --- Beginning and ending ----------------------------------------------------------------------
 */

/* A guest need not send a frame at its boot, so the switches would keep its former port.  These are
 * the times that QEMU uses after a migration (AnnounceParameters in its qapi/net.json).  libvirt
 * has no call for this, and marks the domain as tainted. */
static void announce(virDomainPtr domain)
{
	char *answer VRMS_CLEANUP(vrms_freep) = NULL;

	(void)virDomainQemuMonitorCommand(
	    domain,
	    "{\"execute\":\"announce-self\","
	    "\"arguments\":{\"initial\":50,\"max\":550,\"rounds\":5,\"step\":100}}",
	    &answer, 0);
}

static int on_create(struct vrms_libvirt_call *call, virConnectPtr connection)
{
	virDomainPtr domain = virDomainCreateXML(connection, call->text, call->flags);

	if (domain == NULL) {
		return -1;
	}
	if (strstr(call->text, "<interface") != NULL) {
		announce(domain);
	}
	/* A definition that was copied from a running domain may note the jobs of that run. */
	if (strstr(call->text, VRMS_BLOCK_JOBS_SPACE) != NULL) {
		(void)virDomainSetMetadata(domain, VIR_DOMAIN_METADATA_ELEMENT, NULL, NULL,
					   VRMS_BLOCK_JOBS_SPACE, VIR_DOMAIN_AFFECT_LIVE);
	}
	(void)virDomainFree(domain);
	return 0;
}

static int create(struct vrms_hypervisor *hypervisor, const char *xml, bool is_paused,
		  struct vrms_error *error)
{
	struct vrms_libvirt_call call = {.on_connection = on_create,
					 .text = xml,
					 .flags = is_paused ? VIR_DOMAIN_START_PAUSED : 0};

	return vrms_libvirt_run(hypervisor, NULL, &call, error);
}

static int destroy(struct vrms_hypervisor *hypervisor, const char *uuid, struct vrms_error *error)
{
	return vrms_libvirt_do(hypervisor, uuid, virDomainDestroy, error);
}

int vrms_libvirt_resume(virDomainPtr domain)
{
	int state = VIR_DOMAIN_NOSTATE;

	if (virDomainGetState(domain, &state, NULL, 0) < 0) {
		return -1;
	}
	return state == VIR_DOMAIN_PMSUSPENDED ? virDomainPMWakeup(domain, 0)
					       : virDomainResume(domain);
}

static int resume(struct vrms_hypervisor *hypervisor, const char *uuid, struct vrms_error *error)
{
	return vrms_libvirt_do(hypervisor, uuid, vrms_libvirt_resume, error);
}

/* Whether the guest holds its end of the agent's channel open, as the live definition says.
 * Source: virDomainChrTargetDefFormat(), virDomainChrDeviceState. */
static bool is_agent_connected(virDomainPtr domain)
{
	char *xml VRMS_CLEANUP(vrms_freep) = virDomainGetXMLDesc(domain, 0);
	const char *target = xml == NULL ? NULL : strstr(xml, "name='org.qemu.guest_agent.");

	if (target == NULL) {
		return true; /* not known: what the ping said counts */
	}
	static const char state[] = "state='connected'";

	return memmem(target, strcspn(target, ">"), state, strlen(state)) != NULL;
}

/* After a reply that was too long or malformed, libvirt refuses every request until the guest
 * reopens the channel (qemuProcessHandleAgentError()).  That refusal has the error code of a
 * time-out and a translated text, so only its speed tells it from silence. */
static int on_ping(struct vrms_libvirt_call *call, virDomainPtr domain)
{
	int64_t began_ms = vrms_now_ms();
	char *answer VRMS_CLEANUP(vrms_freep) =
	    virDomainQemuAgentCommand(domain, "{\"execute\":\"guest-ping\"}", (int)call->number, 0);
	if (answer != NULL) {
		return 0;
	}
	/* The agent takes one question at a time: virDomainObjBeginAgentJob(). */
	bool was_not_asked = virGetLastErrorCode() == VIR_ERR_OPERATION_TIMEOUT;
	int rc = vrms_libvirt_take_error(&call->job.error);

	if (was_not_asked || rc == -ENOTCONN) {
		return -ETIMEDOUT;
	}
	return vrms_now_ms() - began_ms >= SILENCE_MS_MIN && is_agent_connected(domain) ? -EIO
											: -EAGAIN;
}

static int ping_agent(struct vrms_hypervisor *hypervisor, const char *uuid,
		      struct vrms_error *error)
{
	struct vrms_libvirt *libvirt = hypervisor->context;
	int64_t left_s = (hypervisor->deadline_ms - vrms_clock_now_ms(libvirt->clock)) / 1000 - 1;
	/* It ends before our own deadline does. */
	struct vrms_libvirt_call call = {.on_domain = on_ping, .number = left_s > 1 ? left_s : 1};

	return vrms_libvirt_run(hypervisor, uuid, &call, error);
}

static const struct vrms_hypervisor_ops ops = {
    .get_uri = get_uri,
    .ping = ping,
    .find = find,
    .get_size = get_size,
    .get_xml = get_xml,
    .create = create,
    .undefine = vrms_libvirt_undefine,
    .shutdown = vrms_libvirt_shut_down,
    .destroy = destroy,
    .resume = resume,
    .ping_agent = ping_agent,
    .get_silence = get_silence,
    .is_stranded = is_stranded,
    .get_written = get_written,
};

/* --- The adapter itself --------------------------------------------------------------------------
 */

int vrms_hypervisor_libvirt_new(const char *uri, const struct vrms_clock *clock,
				struct vrms_hypervisor **ret_hypervisor, struct vrms_error *error)
{
	struct vrms_libvirt *libvirt = calloc(1, sizeof(*libvirt));

	if (libvirt == NULL) {
		return vrms_error_errno(error, -ENOMEM, "libvirt");
	}
	vrms_libvirt_silence();
	libvirt->port = (struct vrms_hypervisor){
	    .ops = &ops,
	    .storage = &vrms_libvirt_storage_ops,
	    .definition = &vrms_libvirt_definition_ops,
	    .migration = &vrms_libvirt_migration_ops,
	    .context = libvirt,
	};
	libvirt->clock = clock;
	libvirt->block_jobs_lock = -1;
	libvirt->uri = uri == NULL || uri[0] == '\0' ? NULL : strdup(uri);
	libvirt->calls = vrms_worker_new();
	libvirt->migrations = vrms_worker_new();
	libvirt->shutdowns = vrms_worker_new();
	if (libvirt->calls == NULL || libvirt->migrations == NULL || libvirt->shutdowns == NULL ||
	    (uri != NULL && uri[0] != '\0' && libvirt->uri == NULL)) {
		vrms_hypervisor_libvirt_free(&libvirt->port);
		return vrms_error_errno(error, -ENOMEM, "libvirt");
	}
	*ret_hypervisor = &libvirt->port;
	return 0;
}

static int on_close(struct vrms_libvirt_call *call, virConnectPtr connection)
{
	(void)virConnectClose(connection);
	call->libvirt->connection = NULL;
	return 0;
}

enum { CLOSE_MS = 1000 };

/* A stuck thread still uses what it was given: then everything is left to the process's end. */
void vrms_hypervisor_libvirt_free(struct vrms_hypervisor *hypervisor)
{
	if (hypervisor == NULL) {
		return;
	}
	struct vrms_libvirt *libvirt = hypervisor->context;
	struct vrms_libvirt_call call = {.on_connection = on_close};

	if (libvirt->migration != NULL || libvirt->shutdown != NULL ||
	    (libvirt->calls != NULL && vrms_worker_is_stuck(libvirt->calls))) {
		return;
	}
	if (libvirt->connection != NULL) {
		hypervisor->deadline_ms = vrms_clock_now_ms(libvirt->clock) + CLOSE_MS;
		if (vrms_libvirt_run(hypervisor, NULL, &call, NULL) == -ETIMEDOUT) {
			return;
		}
	}
	vrms_worker_free(libvirt->calls);
	vrms_worker_free(libvirt->migrations);
	vrms_worker_free(libvirt->shutdowns);
	vrms_block_jobs_unlock(&libvirt->block_jobs_lock);
	free(libvirt->uri);
	free(libvirt);
}
