/* add.h - the steps that create a VM, which "vrms vm add", "clone" and "import" share.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_VM_ADD_H
#define VRMS_CLI_VM_ADD_H

#include "cli/domain/lookup.h"
#include "cli/vm/seed.h"

struct vrms_new_vm {
	struct vrms_xml_edit definition;
	/* The disks to be created (disks.h).  The task owns it, because the undo uses its keys. */
	json_t *plan;
	struct vrms_seed seed;
	bool had_seed; /* The VM that is cloned has one. */
	const char
	    *present; /* the text of the given file, if that is where the definition is kept */
	struct vrms_managed_vm *vm;
	struct vrms_managed_vm *original; /* the VM that is cloned, or NULL */
	uint64_t original_calls;          /* vrms_managed_vm_sum_calls() before the copy */
	struct vrms_managed_vm *imported; /* the VM of this host's libvirt that is taken, or NULL */
};

void vrms_new_vm_done(struct vrms_new_vm *new_vm);

/* Asks whether to go on if this host belongs to a cluster, but its Pacemaker does not answer. */
VRMS_MUST_CHECK int vrms_new_vm_confirm_standalone(struct vrms_task *task);

/* Returns -EINVAL for a name that a VM cannot have. */
VRMS_MUST_CHECK int vrms_new_vm_check_name(struct vrms_task *task, const char *name);

/* These are the three steps in their order.  The first makes all checks, changes nothing and sets
 * new_vm->vm.  The second creates the planned disks.  The third writes the seed, stores the
 * definition, creates the resource and starts the VM.  The last two register their undos. */
VRMS_MUST_CHECK int vrms_new_vm_check(struct vrms_task *task, struct vrms_new_vm *new_vm);
VRMS_MUST_CHECK int vrms_new_vm_make_disks(struct vrms_task *task, struct vrms_new_vm *new_vm);
VRMS_MUST_CHECK int vrms_new_vm_start(struct vrms_task *task, struct vrms_new_vm *new_vm);

/* These are parts of the third step.  The first stores the definition and creates the resource,
 * which may be put into maintenance.  The second prints the result. */
VRMS_MUST_CHECK int vrms_new_vm_define(struct vrms_task *task, const struct vrms_new_vm *new_vm,
				       bool is_held);
void vrms_new_vm_report(struct vrms_task *task, const struct vrms_new_vm *new_vm);

/* Takes the VM of this host's libvirt that the task's first argument names into the cluster. */
vrms_task_work vrms_new_vm_adopt;

#endif
