/* batch_turn.h - takes the turns (cli/domain/turn.h) for one batch of a relocation.
 *
 * The balancer gives way to every other command, and the moves that make room after a fail-over go
 * before all that wait.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_PLANNING_BATCH_TURN_H
#define VRMS_CLI_PLANNING_BATCH_TURN_H

#include "cli/planning/batch.h"

/* Takes the turns for the preview of a command, which must not see the moves of another one.  A
 * command that places all VMs keeps the plan until it ends.  `host` is drained, or NULL. */
VRMS_MUST_CHECK int vrms_batch_turn_take_plan(struct vrms_task *task, bool places_all,
					      const char *host);

/* Takes the turn of the plan, or returns -EBUSY. */
VRMS_MUST_CHECK int vrms_batch_turn_try_plan(const struct vrms_relocation *steer,
					     struct vrms_error *error);

/* Ends the turns of the last batch, and takes that of the moves.  Returns as vrms_turn_take(). */
VRMS_MUST_CHECK int vrms_batch_turn_take(const struct vrms_relocation *steer,
					 struct vrms_error *error);

/* Adds the turn of the batch's VMs.  If a command has one of them, this gives up the moves, waits
 * for that command, and returns -EAGAIN.  It keeps the VMs for the next round then, or a stream of
 * commands for them would hold the relocation up for ever.  The balancer gets -EBUSY. */
VRMS_MUST_CHECK int vrms_batch_turn_take_vms(const struct vrms_batch *batch,
					     struct vrms_error *error);

void vrms_batch_turn_end(void);

/* The attempts in a row whose patch another change of the CIB has made stale. */
struct vrms_batch_stale {
	int count;
	int64_t until_ms;
};

/* Counts the attempt that has ended with `rc`, and returns whether to repeat it.  A batch takes
 * longer to prepare than the changes of most other commands, so it can lose against many of them.
 * The balancer then gives way.  Any other command goes on for as long as it would wait for a step.
 */
bool vrms_batch_turn_tries_again(const struct vrms_relocation *steer, int rc,
				 struct vrms_batch_stale *stale);

/* Returns this host's name for the constraints that it writes, or NULL if no id can have it.  Only
 * root can claim a turn, so the constraints of another user have no name either.  The function
 * also sets a private node attribute, which ends when the host leaves the cluster, and returns NULL
 * if it cannot. */
const char *vrms_moves_mover(const struct vrms_cib *cib);

/* Returns whether the command of a move constraint may still run although no turn shows it.  That
 * is so if its host has not left the cluster since its last move and has not answered, or if an
 * administrator has written the constraint. */
bool vrms_moves_is_unknown(const struct vrms_cib *cib, const xmlNode *constraint);

/* Returns -EBUSY, and says how to go on, if the CIB has such a constraint. */
VRMS_MUST_CHECK int vrms_moves_check_known(const struct vrms_cib *cib, struct vrms_error *error);

/* Returns whether any move constraint is in force. */
bool vrms_moves_are_under_way(const struct vrms_cib_facts *facts);

#endif
