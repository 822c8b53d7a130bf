/* preview.h - asks Pacemaker's scheduler what a change would lead to, before it is committed.
 *
 * A small change of the CIB can stop or move VMs that the administrator did not name, or leave a VM
 * without a host.  These functions run crm_simulate on a copy of the CIB, report such effects and
 * ask for confirmation.  cli/domain/commit.h then writes the change.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_VM_PREVIEW_H
#define VRMS_CLI_VM_PREVIEW_H

#include "cli/domain/commit.h"

/* Reports which other resources the change would stop or move, and asks whether to go on if there
 * are any.  It sets task->simulated_cib and changes nothing.  Returns -ECANCELED on a refusal. */
VRMS_MUST_CHECK int vrms_preview_confirm(struct vrms_task *task, const struct vrms_deltas *deltas);

/* Asks as vrms_preview_confirm() does, and then commits as vrms_commit() does.  A list with a move
 * needs the turn of the moves, and may get -EBUSY from vrms_moves_check_known(). */
VRMS_MUST_CHECK int vrms_preview_commit(struct vrms_task *task, struct vrms_deltas *deltas);

/* Does the same without asking, for a caller that has called vrms_preview_confirm() itself. */
VRMS_MUST_CHECK int vrms_preview_commit_confirmed(struct vrms_task *task,
						  struct vrms_deltas *deltas);

/* Applies the change to the CIB text in *cib, and simulates until the cluster is stable.  *cib is
 * the task's CIB or an earlier result, and is replaced by the new result. */
VRMS_MUST_CHECK int vrms_preview_simulate(struct vrms_task *task, const struct vrms_deltas *deltas,
					  const char **cib);

/* Returns whether Pacemaker would take these changes of a resource's parameters without a stop.
 * It is false for a resource that does not exist or has another agent than ours. */
bool vrms_preview_can_reload(const struct vrms_task *task, int resource,
			     const struct vrms_deltas *deltas);

/* Returns the host on which the resource runs in a CIB text, or "" if it runs nowhere. */
const char *vrms_preview_host(struct vrms_task *task, const char *cib, const char *resource);

/* Returns whether the resource has reached that host by a live migration. */
bool vrms_preview_has_migrated(const char *cib, const char *resource);

/* Prints the reasons why the resource runs nowhere in a CIB text. */
void vrms_preview_explain(struct vrms_task *task, const char *cib, const char *resource);

/* Returns -ENOSPC unless the VM would run after the change.  It asks for confirmation when the
 * cluster would then not be sure to survive the loss of one host. */
VRMS_MUST_CHECK int vrms_preview_check_capacity(struct vrms_task *task,
						const struct vrms_deltas *deltas,
						const struct vrms_managed_vm *vm);

/* Updates the fail-over lists, if the CIB has any.  A command calls this as its last step. */
void vrms_preview_update_lists(struct vrms_task *task);
/* Does the same without waiting, if vrmsd keeps the lists and so makes up for a failure. */
void vrms_preview_update_lists_later(struct vrms_task *task);

#endif
