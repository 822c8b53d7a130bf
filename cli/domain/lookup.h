/* lookup.h - a VM as the admin names it: a resource of the cluster, or a domain of one host's
 * libvirt.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_DOMAIN_LOOKUP_H
#define VRMS_CLI_DOMAIN_LOOKUP_H

#include "cli/domain/xml_edit.h"
#include "cli/base/task.h"

/* A guest that the command shuts down itself (shutdown.h).  Times count from the command's start.
 */
struct vrms_managed_vm_shutdown {
	bool is_held;
	int64_t ask_at_ms;
	int64_t destroy_at_ms; /* 0: it has not been asked yet */
};

struct vrms_managed_vm {
	const char *name;   /* the domain's; a guess when `uuid` is NULL */
	const char *uuid;   /* "": it has none; NULL: its definition cannot be read on this host */
	const char *id;     /* the resource's; NULL: the cluster does not know it */
	const char *config; /* the resource's definition */
	const char *host;   /* where it runs, or libvirt has it; NULL: nowhere */
	const char *source; /* the host that a migration takes it from, or NULL */
	const char *state;  /* "running", "stopped", "paused", ... as last seen */
	json_t *disks;      /* {path: format} */
	json_t *params;     /* of a resource that is not made yet */
	struct vrms_managed_vm *next;          /* of all that the errand knows */
	struct vrms_managed_vm *next_selected; /* of those that the admin named */
	bool is_selected;
	struct vrms_managed_vm_shutdown shutdown;
};

/* Reads the CIB, if Pacemaker answers, and knows the VMs in it; else those in the CIB that
 * Pacemaker has left on the disk, which are never handed out. */
VRMS_MUST_CHECK int vrms_managed_vms_open(struct vrms_task *task);

/* Adds, once, the domains of all hosts that are no resources. */
void vrms_managed_vms_ask_hosts(struct vrms_task *task);

/* Adds a copy; NULL: out of memory. */
struct vrms_managed_vm *vrms_managed_vm_add(struct vrms_task *task,
					    const struct vrms_managed_vm *vm);

/* By resource id or domain name.  -ENOENT names a near one; -ENOTUNIQ: it may be two; -ENOTCONN: it
 * is the cluster's, and Pacemaker does not answer. */
VRMS_MUST_CHECK int vrms_managed_vm_find(struct vrms_task *task, const char *word,
					 struct vrms_managed_vm **ret_machine);

/* _open(), and _find() of the first argument. */
VRMS_MUST_CHECK int vrms_managed_vm_open(struct vrms_task *task,
					 struct vrms_managed_vm **ret_machine);

/* Those of the arguments, which may be patterns, of --all and of --on; asks when these find several
 * that the admin has not typed.  verb: "stop", for that question. */
VRMS_MUST_CHECK int vrms_managed_vms_select(struct vrms_task *task, const char *verb,
					    struct vrms_managed_vm **ret_first);

/* Its number in the errand's CIB, or VRMS_CIB_NONE. */
static inline int vrms_managed_vm_resource(const struct vrms_task *task,
					   const struct vrms_managed_vm *vm)
{
	return task->cib == NULL ? VRMS_CIB_NONE : vrms_cib_find_resource(task->cib, vm->id);
}

/* Takes a resource's host and state from the errand's CIB. */
void vrms_managed_vm_locate(struct vrms_task *task, struct vrms_managed_vm *vm);
bool vrms_managed_vm_is(const struct vrms_managed_vm *vm, const char *state);

VRMS_MUST_CHECK int vrms_managed_vm_refresh(struct vrms_task *task, struct vrms_managed_vm *vm);

/* -EPERM, with the reason, unless Pacemaker would act on it now; one outside the cluster passes. */
VRMS_MUST_CHECK int vrms_managed_vm_check_managed(struct vrms_task *task,
						  const struct vrms_managed_vm *vm);

/* For a VM outside the cluster.  -EREMOTE: it is another host's, whose files this one may not have;
 * -ENOTSUP: it is transient. */
VRMS_MUST_CHECK int vrms_managed_vm_check_local(struct vrms_task *task,
						const struct vrms_managed_vm *vm);
VRMS_MUST_CHECK int vrms_managed_vm_check_persistent(struct vrms_task *task,
						     const struct vrms_managed_vm *vm);

/* The longest time-out that the resource, its template or a default has for an operation; or 0. */
int64_t vrms_managed_vm_timeout_ms(const struct vrms_task *task, const struct vrms_managed_vm *vm,
				   const char *operation);

/* Names of the hosts of a resource's fail-over list: the one in the CIB, else the planner's. */
json_t *vrms_managed_vm_next_hosts(struct vrms_task *task, const struct vrms_managed_vm *vm);

/* What it starts from the next time. */
VRMS_MUST_CHECK int vrms_managed_vm_read(struct vrms_task *task, const struct vrms_managed_vm *vm,
					 struct vrms_xml_edit *definition);
VRMS_MUST_CHECK int vrms_managed_vm_read_file(struct vrms_task *task, const char *path,
					      struct vrms_xml_edit *definition);

/* The result: "web1: running on node2 (Pacemaker, 1.2 s)".  what: NULL for its state. */
void vrms_managed_vm_report(struct vrms_task *task, const struct vrms_managed_vm *vm,
			    const char *what);

#endif
