/* commit.h - writes a list of changes (delta.h) into the live CIB, and waits for Pacemaker to carry
 * them out.
 *
 * Every command that changes a VM's resource goes through these functions, so that --dry-run, the
 * retries on a busy cluster, --timeout and Ctrl-C work the same way in all of them.
 * cli/vm/preview.h adds the questions to the scheduler and to the administrator.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_DOMAIN_COMMIT_H
#define VRMS_CLI_DOMAIN_COMMIT_H

#include "cli/domain/delta.h"
#include "cli/domain/lookup.h"

/* Reads the CIB, makes the change in one patch, and empties the list.  With --dry-run it prints the
 * change instead.  A list with a VRMS_DELTA_MOVE needs the checks of vrms_preview_commit(). */
VRMS_MUST_CHECK int vrms_commit(struct vrms_task *task, struct vrms_deltas *deltas);

/* Does the same, but calls check() before each attempt and gives up if that fails.  Unless
 * `rereads` is set, the first attempt uses the CIB that the task has already, and --dry-run also
 * checks. */
typedef int vrms_commit_check(struct vrms_task *task, struct vrms_deltas *deltas, void *context);
VRMS_MUST_CHECK int vrms_commit_checked(struct vrms_task *task, struct vrms_deltas *deltas,
					bool rereads, vrms_commit_check *check, void *context);

/* Serves as read() of a struct vrms_cib_commit whose reader is a task, and refreshes its CIB. */
VRMS_MUST_CHECK int vrms_commit_read(void *reader, const char **ret_cib, struct vrms_error *error);

/* Commits one change that needs no other argument than its resource. */
VRMS_MUST_CHECK int vrms_commit_one(struct vrms_task *task, enum vrms_delta_kind kind,
				    const char *id);

/* Removes the resource's hold.  Returns the error of doing so, or else `rc`, which is the result of
 * the work that was done under the hold. */
VRMS_MUST_CHECK int vrms_commit_release(struct vrms_task *task, const char *id, int rc);

/* Prints the change as crm or pcs commands. */
void vrms_commit_print(struct vrms_task *task, const struct vrms_deltas *deltas);

/* A condition to wait for.  Returns 1 when it holds, 0 when it does not hold yet, or a negative
 * errno.  The task's CIB and the VM's state have just been read. */
typedef int vrms_commit_test(struct vrms_task *task, struct vrms_managed_vm *vm, void *context);

/* Waits until the condition holds, for as long as Pacemaker is working.  `what` is a word such as
 * "starting" for the progress line; with NULL the test writes that line itself.
 *
 * Returns VRMS_TASK_NOT_SO when Pacemaker has nothing left to do, only repeats a failing migration,
 * or --timeout is over, and -EINTR after a signal. */
VRMS_MUST_CHECK int vrms_commit_await(struct vrms_task *task, struct vrms_managed_vm *vm,
				      const char *what, vrms_commit_test *test, void *context);

/* Takes the turn of the moves (turn.h) and refreshes the resource.  It first waits for an operation
 * that a killed command or Pacemaker has begun.  Restarts are narrow, and so run side by side. */
VRMS_MUST_CHECK int vrms_commit_take_moves(struct vrms_task *task, struct vrms_managed_vm *vm,
					   bool is_narrow);

/* Returns whether Pacemaker's controller has nothing to do. */
bool vrms_commit_is_idle(const struct vrms_task *task);

/* Is called at each poll of a wait for an idle cluster.  Returns -EBUSY with the cause when a
 * migration has failed several times during the wait, because Pacemaker repeats it without end.
 * seen: an object, empty at first, in which the earlier failures are remembered. */
VRMS_MUST_CHECK int vrms_commit_check_repeats(const struct vrms_cib *cib, json_t *seen,
					      struct vrms_error *error);

/* Conditions for vrms_commit_await().  The context of _is_stopped points to a bool that says
 * whether the VM ran well before.  _is_settled holds when the VM runs exactly once, has no failure
 * that Pacemaker still has to handle, and Pacemaker is idle. */
vrms_commit_test vrms_commit_is_running, vrms_commit_is_stopped, vrms_commit_is_settled;

#endif
