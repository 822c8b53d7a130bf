/* leftovers.h - removes what a command has left behind when it was killed or has lost its host.
 *
 * vrmsd runs "vrms clear-leftovers" while the CIB has a move constraint, or this host has a note.
 * A note names the files and volumes that a command is about to give to a VM, or to take from one.
 * The command deletes the note when it ends in any other way.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_VM_LEFTOVERS_H
#define VRMS_CLI_VM_LEFTOVERS_H

#include "cli/domain/delta.h"
#include "cli/domain/lookup.h"

/* Notes a disk or a definition, which is deleted after a kill unless a VM uses it then.  Only a
 * command that has a VM's turn takes notes. */
void vrms_leftovers_note(const struct vrms_task *task, const char *path);

/* Returns a number that tells a file from a later one at the same path.  A volume has a random name
 * instead, and a definition is replaced whenever it is stored. */
unsigned long long vrms_leftovers_identify(const char *path);

/* Deletes the note.  A command calls this as soon as a guest may write to those disks. */
void vrms_leftovers_forget(void);

/* If this command has the VM's turn, a hold with an end date is that of a killed stop or restart.
 * This adds the deletion of that hold and its constraints, and returns whether there is one. */
bool vrms_leftovers_add_release(const struct vrms_task *task, const struct vrms_managed_vm *vm,
				struct vrms_deltas *deltas);

/* Commits that deletion at once, and then does vrms_managed_vm_check_managed(). */
VRMS_MUST_CHECK int vrms_leftovers_take_over(struct vrms_task *task, struct vrms_managed_vm *vm);

vrms_task_work vrms_command_clear_leftovers;

#endif
