/* restore_plan.h - decides where "vrms vm restore" writes each disk of a restore point.
 *
 * vrms-backup pairs the point's disks with the VM's (backup/vm/pairing.h).  A path that is
 * overwritten comes from the present definition, and never from the repository.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_VM_RESTORE_PLAN_H
#define VRMS_CLI_VM_RESTORE_PLAN_H

#include "cli/domain/lookup.h"

/* The caller sets the first five members, and the objects begin empty. */
struct vrms_restore_plan {
	const json_t *point;
	struct vrms_xml_edit definition; /* The disks that come back are added to its tree. */
	json_t *items;                   /* of the present definition (users.h) */
	json_t *targets;                 /* {part: path} */
	json_t *disks;                   /* those that have to be created (disks.h) */
};
void vrms_restore_plan_done(struct vrms_restore_plan *plan);

/* Plans a restore into the VM itself, as --disk and --to say.  In doubt it returns -EINVAL with the
 * commands between which the admin has to choose. */
VRMS_MUST_CHECK int vrms_restore_plan_pair(struct vrms_task *task, const struct vrms_managed_vm *vm,
					   struct vrms_restore_plan *plan);

/* Creates the disks that the VM has lost since the point, and stores the definition with them. */
VRMS_MUST_CHECK int vrms_restore_plan_add_disks(struct vrms_task *task,
						const struct vrms_managed_vm *vm,
						struct vrms_restore_plan *plan);

/* Chooses new paths for a VM of that name, and reads the definition of `original` itself.  That is
 * NULL for a VM that has been removed. */
VRMS_MUST_CHECK int vrms_restore_plan_new(struct vrms_task *task,
					  const struct vrms_managed_vm *original, const char *name,
					  struct vrms_restore_plan *plan);

#endif
