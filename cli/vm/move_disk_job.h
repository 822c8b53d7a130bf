/* move_disk_job.h - carries a recorded move of a disk (hypervisor/records/move_record.h) to its
 * end.
 *
 * Each step follows from the definition and the running domain alone, so any host goes on where
 * another one has died.  vrmsd's job "vrms move-disks" takes the steps for a resource, and the
 * command "vrms vm move-disk" takes them for a VM outside the cluster.
 *
 * The progress is a JSON object that begins empty.  It has a "text" for the administrator, its
 * "level" in the status, and the number of "tries" since the move has last got further.  A caller
 * that puts "paused" into it pauses the move for one step.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_VM_MOVE_DISK_JOB_H
#define VRMS_CLI_VM_MOVE_DISK_JOB_H

#include "cli/domain/lookup.h"

enum { VRMS_MOVE_DISK_POLL_MS = 200, VRMS_MOVE_DISK_STUCK_TRIES = 3 };

/* Takes the next step for a VM of this host.  A failure goes into the progress, and a later step
 * tries again.  Returns false if the VM has no record or does not run here.
 *
 * A resource without a record gets the disks into its definition that have pivoted by virsh. */
bool vrms_move_disk_step(struct vrms_task *task, struct vrms_managed_vm *vm, json_t *progress);

/* Takes the steps of all announced moves for a minute. */
vrms_task_work vrms_command_move_disks;

#endif
