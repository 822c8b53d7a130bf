/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/libvirt/libvirt_call.h"

#include <errno.h>
#include <libvirt/virterror.h>
#include <stdio.h>
#include <string.h>

#include "common/trace.h"
#include "hypervisor/libvirt/libvirt_connect.h"
#include "hypervisor/libvirt/libvirt_error.h"

int vrms_libvirt_take_error(struct vrms_error *error)
{
	const virError *last = virGetLastError();

	if (last == NULL) {
		return vrms_error_set(error, -EIO, "libvirt gives no reason");
	}
	const struct vrms_libvirt_failure failure = {
	    .code = last->code,
	    .domain = last->domain,
	    .system_errno = last->code == VIR_ERR_SYSTEM_ERROR ? last->int1 : 0,
	    .message = last->message,
	};
	return vrms_libvirt_error_from(&failure, error);
}

/* --- In the worker's thread -------------------------------------------------------------- */

static int connect_to(struct vrms_libvirt *libvirt, struct vrms_error *error)
{
	if (libvirt->connection != NULL && virConnectIsAlive(libvirt->connection) == 1) {
		return 0;
	}
	if (libvirt->connection != NULL) {
		(void)virConnectClose(libvirt->connection);
	}
	libvirt->connection = vrms_libvirt_connect_to(libvirt->uri, 0);
	if (libvirt->connection != NULL) {
		return 0;
	}
	int rc = vrms_libvirt_take_error(error);
	return vrms_error_wrap(error, rc, "connection to %s",
			       libvirt->uri == NULL ? "libvirt's default hypervisor"
						    : libvirt->uri);
}

static virDomainPtr lookup(virConnectPtr connection, const struct vrms_domain_id *id)
{
	return id->uuid[0] == '\0' ? virDomainLookupByName(connection, id->name)
				   : virDomainLookupByUUIDString(connection, id->uuid);
}

static int call_on_domain(struct vrms_libvirt_call *call, virConnectPtr connection)
{
	virDomainPtr domain = lookup(connection, &call->id);

	if (domain == NULL) {
		return vrms_libvirt_take_error(&call->job.error);
	}
	int rc = call->on_domain(call, domain);
	if (rc == -1) {
		bool is_invalid = virGetLastErrorCode() == VIR_ERR_OPERATION_INVALID;

		rc = vrms_libvirt_take_error(&call->job.error);
		/* So libvirt says of what is asked of a domain that has just ended. */
		if (is_invalid && virDomainIsActive(domain) == 0) {
			rc = -ESRCH;
		}
	}
	(void)virDomainFree(domain);
	return rc;
}

int vrms_libvirt_run_separately(const char *uri, const struct vrms_domain_id *id,
				struct vrms_worker_job *job,
				int (*on_domain)(struct vrms_worker_job *, virDomainPtr))
{
	virConnectPtr connection = vrms_libvirt_connect_to(uri, 0);

	if (connection == NULL) {
		return vrms_libvirt_take_error(&job->error);
	}
	virDomainPtr domain = lookup(connection, id);
	int rc = domain == NULL ? vrms_libvirt_take_error(&job->error) : on_domain(job, domain);

	if (domain != NULL) {
		(void)virDomainFree(domain);
	}
	(void)virConnectClose(connection);
	return rc;
}

static int run_call(struct vrms_worker_job *job)
{
	struct vrms_libvirt_call *call = (struct vrms_libvirt_call *)job;
	int rc = connect_to(call->libvirt, &job->error);

	if (rc < 0) {
		return rc;
	}
	virConnectPtr connection = call->libvirt->connection;
	if (call->on_domain != NULL) {
		rc = call_on_domain(call, connection);
	} else {
		rc = call->on_connection(call, connection);
		rc = rc == -1 ? vrms_libvirt_take_error(&job->error) : rc;
	}
	return rc < 0 && virConnectIsAlive(connection) != 1 ? -ENOTCONN : rc;
}

/* --- In the caller's thread ---------------------------------------------------------------- */

static void free_job(struct vrms_worker_job *job)
{
	free(((struct vrms_libvirt_call *)job)->result);
	free(job);
}

static int give_up(const struct vrms_libvirt *libvirt, int rc, struct vrms_error *error)
{
	if (rc != -ETIMEDOUT) {
		return vrms_error_errno(error, rc, "a thread for libvirt");
	}
	return vrms_error_set(error, rc, "%s does not answer",
			      libvirt->uri == NULL ? "the hypervisor" : libvirt->uri);
}

/* The copy has its text behind it, in the same block. */
static struct vrms_libvirt_call *copy_call(const struct vrms_libvirt_call *call)
{
	size_t text_bytes = call->text == NULL ? 0 : strlen(call->text) + 1;
	struct vrms_libvirt_call *copy = malloc(sizeof(*copy) + text_bytes);

	if (copy != NULL) {
		*copy = *call;
		copy->job = (struct vrms_worker_job){.run = run_call, .free = free_job};
		copy->text = call->text == NULL ? NULL : memcpy(copy + 1, call->text, text_bytes);
	}
	return copy;
}

int vrms_libvirt_run_as(const char *name, struct vrms_hypervisor *hypervisor, const char *uuid,
			struct vrms_libvirt_call *call, struct vrms_error *error)
{
	struct vrms_libvirt *libvirt = hypervisor->context;
	struct vrms_libvirt_call *copy = copy_call(call);

	if (copy == NULL) {
		return vrms_error_errno(error, -ENOMEM, "a call to libvirt");
	}
	vrms_trace("libvirt %s: %s %s", libvirt->uri ?: "default", name, uuid ?: "");
	copy->libvirt = libvirt;
	(void)snprintf(copy->id.uuid, sizeof(copy->id.uuid), "%s", uuid ?: "");
	int rc = vrms_worker_begin(libvirt->calls, &copy->job);
	if (rc < 0) {
		free_job(&copy->job);
		return give_up(libvirt, rc, error);
	}
	rc = vrms_worker_wait(libvirt->calls, libvirt->clock, hypervisor->deadline_ms, true);
	if (rc < 0) {
		return give_up(libvirt, rc, error); /* the worker frees the copy, if it returns */
	}
	rc = copy->job.rc;
	vrms_trace("libvirt answers: %s", rc < 0 ? copy->job.error.text : "done");
	if (rc < 0) {
		vrms_error_set(error, rc, "%s", copy->job.error.text);
	} else {
		copy->text = call->text;
		*call = *copy;
		copy->result = NULL;
	}
	free_job(&copy->job);
	return rc;
}

static int on_action(struct vrms_libvirt_call *call, virDomainPtr domain)
{
	return call->action(domain) < 0 ? -1 : 0;
}

int vrms_libvirt_do_as(const char *name, struct vrms_hypervisor *hypervisor, const char *uuid,
		       int (*action)(virDomainPtr), struct vrms_error *error)
{
	struct vrms_libvirt_call call = {.on_domain = on_action, .action = action};

	return vrms_libvirt_run_as(name, hypervisor, uuid, &call, error);
}
