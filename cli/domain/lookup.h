/* lookup.h - finds the VM that the administrator has named, and keeps track of its state.
 *
 * A VM is either a resource of the cluster or a domain that only one host's libvirt knows.  The
 * commands treat both alike, so this module gives them one type and one way to be looked up.  The
 * VMs belong to the task.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_DOMAIN_LOOKUP_H
#define VRMS_CLI_DOMAIN_LOOKUP_H

#include "cli/domain/xml_edit.h"
#include "cli/domain/options.h"
#include "pacemaker/cib_current.h"

/* The progress of a guest that the command shuts down itself (cli/vm/shutdown.h).  The times count
 * from the start of the command. */
struct vrms_managed_vm_shutdown {
	bool is_held;
	bool is_off;       /* The guest has ended, or did not run. */
	bool is_slow;      /* It has outlasted its stop time-out, because it writes. */
	bool was_cut;      /* It was switched off although it still wrote. */
	bool has_io_error; /* It was paused by one at the last look. */
	int64_t began_ms, ask_at_ms;
	int64_t destroy_at_ms; /* 0 until the guest has been asked to shut down */
	int64_t written_bytes; /* -1 if that is not known */
	/* The selected VMs that start after this one, and so shut down before it. */
	struct vrms_managed_vm **later;
	size_t later_count;
};

struct vrms_managed_vm {
	const char *name;   /* the domain's name, which is a guess when `uuid` is NULL */
	const char *uuid;   /* "" if it has none; NULL if this host cannot read the definition */
	const char *id;     /* the resource id; NULL for a VM outside the cluster */
	const char *config; /* the path of the resource's domain XML */
	const char *host;   /* where it runs or libvirt has it defined; NULL if nowhere */
	const char *source; /* the host that it is migrating from, or NULL */
	const char *state;  /* "running", "stopped", "paused", ... as last seen */
	json_t *disks;      /* {path: format} */
	json_t *params;     /* the parameters of a resource that is yet to be created */
	struct vrms_managed_vm *next;          /* the list of all VMs of the task */
	struct vrms_managed_vm *next_selected; /* the list of the selected VMs */
	bool is_selected;
	const char *next_host; /* where a restart that is under way starts it again, or NULL */
	struct vrms_managed_vm_shutdown shutdown;
};

/* Reads the CIB and makes its VMs those of the task.  If Pacemaker does not answer, it adds those
 * of the CIB that Pacemaker has saved on disk.  Looking one of those up fails, because it may run
 * on another host.  A remote host has no saved CIB, and gets -ENOTCONN then. */
VRMS_MUST_CHECK int vrms_managed_vms_open(struct vrms_task *task);

/* Adds the domains of all hosts that are not resources.  Only the first call asks the hosts. */
void vrms_managed_vms_ask_hosts(struct vrms_task *task);

/* Adds a copy of the VM to the task and returns it. */
struct vrms_managed_vm *vrms_managed_vm_add(struct vrms_task *task,
					    const struct vrms_managed_vm *vm);

/* Finds a VM by its resource id or domain name.  Returns -ENOENT with a suggestion in the message,
 * -ENOTUNIQ when the word fits two VMs, or -ENOTCONN when the VM is a resource and Pacemaker does
 * not answer. */
VRMS_MUST_CHECK int vrms_managed_vm_find(struct vrms_task *task, const char *word,
					 struct vrms_managed_vm **ret_machine);

/* Calls vrms_managed_vms_open(), and finds the VM that the command's first argument names. */
VRMS_MUST_CHECK int vrms_managed_vm_open(struct vrms_task *task,
					 struct vrms_managed_vm **ret_machine);

/* Selects VMs by the arguments, which may be patterns, and by --all and --on.  It asks for
 * confirmation when that selects several VMs that were not named one by one.  `verb`, such as
 * "stop", is used in that question. */
VRMS_MUST_CHECK int vrms_managed_vms_select(struct vrms_task *task, const char *verb,
					    struct vrms_managed_vm **ret_first);

/* Returns the index of the VM's resource in the task's CIB, or VRMS_CIB_NONE. */
static inline int vrms_managed_vm_resource(const struct vrms_task *task,
					   const struct vrms_managed_vm *vm)
{
	return task->cib == NULL ? VRMS_CIB_NONE : vrms_cib_find_resource(task->cib, vm->id);
}

/* Updates the host and state of a resource from the task's CIB. */
void vrms_managed_vm_locate(struct vrms_task *task, struct vrms_managed_vm *vm);
bool vrms_managed_vm_is(const struct vrms_managed_vm *vm, const char *state);

/* Updates the VM's state from a new CIB or, for a VM outside the cluster, from its host's libvirt.
 */
VRMS_MUST_CHECK int vrms_managed_vm_refresh(struct vrms_task *task, struct vrms_managed_vm *vm);
/* Does the same in a loop that waits; see vrms_task_follow(). */
VRMS_MUST_CHECK int vrms_managed_vm_follow(struct vrms_task *task, struct vrms_managed_vm *vm);

/* Returns -EPERM with the reason if Pacemaker would not act on the resource now.  A VM outside the
 * cluster always passes. */
VRMS_MUST_CHECK int vrms_managed_vm_check_managed(struct vrms_task *task,
						  const struct vrms_managed_vm *vm);

/* Asks before a VM without a resource is started or removed, if this host's CIB may be too old to
 * have the resource. */
VRMS_MUST_CHECK int vrms_managed_vm_confirm_standalone(struct vrms_task *task, const char *name);

/* These checks concern a VM outside the cluster; a resource always passes.  The first returns
 * -EREMOTE for a VM of another host, whose files this host may not have.  The second returns
 * -ENOTSUP for a transient domain. */
VRMS_MUST_CHECK int vrms_managed_vm_check_host(struct vrms_task *task,
					       const struct vrms_managed_vm *vm);
VRMS_MUST_CHECK int vrms_managed_vm_check_persistent(struct vrms_task *task,
						     const struct vrms_managed_vm *vm);

/* Returns the host names of a resource's fail-over list.  If the CIB has no list, the planner
 * computes one. */
json_t *vrms_managed_vm_next_hosts(struct vrms_task *task, const struct vrms_managed_vm *vm);

/* Reads the definition that the VM will have at its next start. */
VRMS_MUST_CHECK int vrms_managed_vm_read(struct vrms_task *task, const struct vrms_managed_vm *vm,
					 struct vrms_xml_edit *definition);

/* Reads a definition from a file. */
VRMS_MUST_CHECK int vrms_managed_vm_read_file(struct vrms_task *task, const char *path,
					      struct vrms_xml_edit *definition);

/* Prints a command's answer: the VM's name and `what`, such as "is removed".  If `what` is NULL,
 * the answer is the VM's state, as in "web1 runs on node2." */
void vrms_managed_vm_report(struct vrms_task *task, const struct vrms_managed_vm *vm,
			    const char *what);

#endif
