/* move_disk_plan.h - chooses the disks for "vrms vm move-disk", and refuses what cannot be moved
 * before anything is changed.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_VM_MOVE_DISK_PLAN_H
#define VRMS_CLI_VM_MOVE_DISK_PLAN_H

#include "cli/domain/lookup.h"

/* The task owns the members.  A place is a directory's real path or the name of a volume group. */
struct vrms_move_plan {
	const char *from, *to; /* the places; `from` may be NULL */
	/* Each disk has the "vm", its target or "nvram" in "part", and the image's path in "from"
	 * with its "format" and "bytes".  A move that is under way already has only the "vm". */
	json_t *disks;
	json_t *left; /* a sentence for each thing that stays behind */
};

/* Refuses options that contradict each other, and converts the text of --rate to bytes. */
VRMS_MUST_CHECK int vrms_move_plan_check_options(struct vrms_task *task);

/* Fills in the plan from the command line.  `vm` is NULL with --all. */
VRMS_MUST_CHECK int vrms_move_plan_make(struct vrms_task *task, struct vrms_managed_vm *vm,
					struct vrms_move_plan *plan);

/* Prints what stays behind.  With --all it lists the disks too, and asks whether to go on. */
VRMS_MUST_CHECK int vrms_move_plan_show(struct vrms_task *task, const struct vrms_move_plan *plan);

/* Checks and measures a planned disk again, because the disks before it may have taken hours. */
VRMS_MUST_CHECK int vrms_move_plan_renew(struct vrms_task *task, struct vrms_managed_vm *vm,
					 const struct vrms_xml_edit *definition,
					 const struct vrms_move_plan *plan, json_t *disk);

/* Describes one disk of the definition `xml` as the plan does.  The task owns the result. */
VRMS_MUST_CHECK int vrms_move_plan_measure(struct vrms_task *task, const struct vrms_managed_vm *vm,
					   const char *xml, const char *part, json_t **ret_disk);

/* Refuses a running disk that has a block job, or differs from the definition `xml` or the plan.
 */
VRMS_MUST_CHECK int vrms_move_plan_check_running(struct vrms_task *task,
						 const struct vrms_managed_vm *vm, const char *xml,
						 const json_t *disk);

/* No other program moves a disk safely, so the script of --dry-run is the command itself. */
void vrms_move_plan_print_script(struct vrms_task *task);

/* Makes a path at the new place that no image has. */
VRMS_MUST_CHECK int vrms_move_plan_name(struct vrms_task *task, const struct vrms_move_plan *plan,
					const json_t *disk, const char *format,
					const char **ret_path);

/* Refuses a VM none of whose disks can be moved in its present state. */
VRMS_MUST_CHECK int vrms_move_plan_check_vm(struct vrms_task *task, struct vrms_managed_vm *vm);

#endif
