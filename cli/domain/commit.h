/* commit.h - a change of the running cluster: what Pacemaker's scheduler would make of it, making
 * it, and waiting until it is true.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_DOMAIN_COMMIT_H
#define VRMS_CLI_DOMAIN_COMMIT_H

#include "cli/domain/delta.h"
#include "cli/domain/lookup.h"

/* Makes the change in one patch and empties the list; --dry-run prints it.
 * asks: tells first what would stop or move that the admin did not name, and asks; sets the
 * errand's forecast.  -ECANCELED: refused; -EBUSY: it has a move, and somebody else moves VMs. */
VRMS_MUST_CHECK int vrms_commit(struct vrms_task *task, struct vrms_deltas *deltas, bool asks);

/* Only tells and asks as vrms_commit() does; nothing is changed. */
VRMS_MUST_CHECK int vrms_preview_confirm(struct vrms_task *task, const struct vrms_deltas *deltas);

/* vrms_commit() for one delta that needs nothing but a resource, without asking. */
VRMS_MUST_CHECK int vrms_commit_one(struct vrms_task *task, enum vrms_delta_kind kind,
				    const char *resource);

/* Prints the change as commands. */
void vrms_commit_print(struct vrms_task *task, const struct vrms_deltas *deltas);

/* *cib, the errand's or an earlier result, becomes the cluster at rest after the change. */
VRMS_MUST_CHECK int vrms_preview_simulate(struct vrms_task *task, const struct vrms_deltas *deltas,
					  const char **cib);

/* Where the resource runs in such a CIB; "": nowhere. */
const char *vrms_preview_host(struct vrms_task *task, const char *cib, const char *resource);

/* Did it come there by a live migration? */
bool vrms_commit_has_migrated(const char *cib, const char *resource);

/* Tells why it runs nowhere there. */
void vrms_preview_explain(struct vrms_task *task, const char *cib, const char *resource);

/* -ENOSPC unless it runs after the change; asks when the cluster then survives no loss of a host.
 */
VRMS_MUST_CHECK int vrms_preview_check_capacity(struct vrms_task *task,
						const struct vrms_deltas *deltas,
						const struct vrms_managed_vm *vm);

/* 1: it is so; 0: not yet; or an error.  The CIB and the machine's state are fresh. */
typedef int vrms_commit_test(struct vrms_task *task, struct vrms_managed_vm *vm, void *context);

/* Waits for a resource as long as Pacemaker works.  what: for the line of progress; NULL: the test
 * writes that.  VRMS_TASK_NOT_SO: Pacemaker has nothing left to do, or --timeout; -EINTR. */
VRMS_MUST_CHECK int vrms_commit_await(struct vrms_task *task, struct vrms_managed_vm *vm,
				      const char *what, vrms_commit_test *test, void *context);

/* Has Pacemaker nothing to do? */
bool vrms_commit_is_idle(const struct vrms_task *task);

/* Tests: it runs; it runs nowhere (context: a bool, it ran well before); it runs, nothing of it has
 * failed, and Pacemaker is idle. */
vrms_commit_test vrms_commit_is_running, vrms_commit_is_stopped, vrms_commit_is_settled;

/* Brings the fail-over lists up to date where the CIB has some; the last thing that a command does.
 */
void vrms_preview_update_lists(struct vrms_task *task);

#endif
