/* move_disk_watch.h - lets "vrms vm move-disk" follow a recorded move to its end.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_VM_MOVE_DISK_WATCH_H
#define VRMS_CLI_VM_MOVE_DISK_WATCH_H

#include "cli/domain/lookup.h"

struct vrms_disk_move {
	struct vrms_task *task;
	struct vrms_managed_vm *vm;
	struct vrms_xml_edit definition;
	const char *part, *from, *to, *rate;
	bool waits, deletes, is_back;
};

bool vrms_disk_move_is_of_nvram(const struct vrms_disk_move *move);

/* Returns the image that the definition gives the disk, or NULL if that has been detached. */
const char *vrms_disk_move_defined_image(const struct vrms_disk_move *move);

/* Returns whether the VM is off and meant to be.  Pacemaker leaves a held VM alone. */
bool vrms_disk_move_stays_off(const struct vrms_disk_move *move);

/* Refreshes the VM's state, and waits while a change of the CIB could restart a VM that migrates.
 */
VRMS_MUST_CHECK int vrms_disk_move_await_migrations(const struct vrms_disk_move *move);

/* Prints where the disk is.  Returns VRMS_TASK_NOT_SO if that is not where it was meant to go. */
VRMS_MUST_CHECK int vrms_disk_move_report(const struct vrms_disk_move *move, bool is_by_vrmsd);

/* Shows the progress, and reports the result.  For a VM outside the cluster it also takes the steps
 * (move_disk_job.h).  For UEFI variables it migrates the VM, or else turns the move back. */
VRMS_MUST_CHECK int vrms_disk_move_follow(struct vrms_disk_move *move);

#endif
