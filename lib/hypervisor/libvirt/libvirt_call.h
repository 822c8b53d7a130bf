/* libvirt_call.h - one call into libvirt as a worker's job; shared by the adapter's files.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_HYPERVISOR_LIBVIRT_LIBVIRT_CALL_H
#define VRMS_HYPERVISOR_LIBVIRT_LIBVIRT_CALL_H

#include <libvirt/libvirt.h>

#include "hypervisor/libvirt/hypervisor.h"
#include "hypervisor/libvirt/worker.h"

/* A connection, the thread that makes the calls on it, and a thread for a migration, which has a
 * connection of its own.  `connection` belongs to the first thread. */
struct vrms_libvirt {
	struct vrms_hypervisor port; /* what the callers hold */
	const struct vrms_clock *clock;
	char *uri; /* NULL: libvirt's default */
	virConnectPtr connection;
	int block_jobs_lock;
	struct vrms_worker *calls;
	struct vrms_worker *migrations;
	struct vrms_worker *shutdowns;     /* libvirt's call may last as long as the guest's end */
	struct vrms_worker_job *migration; /* NULL: none was begun */
	struct vrms_worker_job *shutdown;  /* NULL: none is under way */
};

/* A call with its inputs and results.  The worker runs a copy, which may outlive the caller. */
struct vrms_libvirt_call {
	struct vrms_worker_job job; /* first */
	struct vrms_libvirt *libvirt;
	/* One of the two.  They return 0, or -1 with libvirt's error set, or another -errno. */
	int (*on_connection)(struct vrms_libvirt_call *call, virConnectPtr connection);
	int (*on_domain)(struct vrms_libvirt_call *call, virDomainPtr domain);
	int (*action)(virDomainPtr domain); /* of vrms_libvirt_do() */
	struct vrms_domain_id id;           /* the domain: by UUID, or by name when that is "" */
	const char *text;                   /* XML, path, name */
	unsigned int flags;
	int64_t number;

	struct vrms_domain_view view;
	struct vrms_domain_size size;
	struct vrms_migration_progress progress;
	struct vrms_start_mark start_mark; /* also an input */
	char *result;                      /* after a success the caller frees it */
};

/* Runs the call until the port's deadline, and after a success fills in its results.
 * uuid: of the domain for on_domain(), or NULL.  The caller leaves job, libvirt and id zeroed. */
VRMS_MUST_CHECK int vrms_libvirt_run_as(const char *name, struct vrms_hypervisor *hypervisor,
					const char *uuid, struct vrms_libvirt_call *call,
					struct vrms_error *error);

/* Makes a call for the domain and runs it, for those without further inputs or results. */
VRMS_MUST_CHECK int vrms_libvirt_do_as(const char *name, struct vrms_hypervisor *hypervisor,
				       const char *uuid, int (*action)(virDomainPtr),
				       struct vrms_error *error);

/* These give the call its name in a trace, which is that of the calling function. */
#define vrms_libvirt_run(...) vrms_libvirt_run_as(__func__, __VA_ARGS__)
#define vrms_libvirt_do(...)  vrms_libvirt_do_as(__func__, __VA_ARGS__)

/* libvirt's error of this thread. */
int vrms_libvirt_take_error(struct vrms_error *error);

/* In a job's thread: opens a connection of the job's own and runs on_domain() on the domain.
 * on_domain() returns 0, or a negative errno with job->error set. */
int vrms_libvirt_run_separately(const char *uri, const struct vrms_domain_id *id,
				struct vrms_worker_job *job,
				int (*on_domain)(struct vrms_worker_job *, virDomainPtr));

/* 0, or -1 with libvirt's error set. */
int vrms_libvirt_view(virDomainPtr domain, struct vrms_domain_view *ret_view);

extern const struct vrms_hypervisor_migration_ops vrms_libvirt_migration_ops;
extern const struct vrms_hypervisor_storage_ops vrms_libvirt_storage_ops;
extern const struct vrms_hypervisor_definition_ops vrms_libvirt_definition_ops;
/* Of the everyday port, in a file of its own. */
int vrms_libvirt_undefine(struct vrms_hypervisor *hypervisor, const char *uuid,
			  bool drops_snapshots, struct vrms_error *error);
int vrms_libvirt_shut_down(struct vrms_hypervisor *hypervisor, const char *uuid, unsigned int flags,
			   struct vrms_error *error);

#endif
