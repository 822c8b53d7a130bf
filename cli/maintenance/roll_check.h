/* roll_check.h - finds out whether the cluster can do without a host of a roll.
 *
 * "vrms roll" asks this for all hosts before the first step, and each host asks again before each
 * of its own steps.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_MAINTENANCE_ROLL_CHECK_H
#define VRMS_CLI_MAINTENANCE_ROLL_CHECK_H

#include "cli/maintenance/drain.h"
#include "cli/status/snapshot.h"
#include "common/format.h"

/* Reads the snapshot.  Returns -EAGAIN with the reason if it shows a host, a VM or
 * a heartbeat in trouble.  A host that is drained and a VM that is stopped on purpose are none. */
VRMS_MUST_CHECK int vrms_roll_check_health(struct vrms_snapshot *snapshot,
					   struct vrms_error *error);

/* Appends a sentence to `problems` for each VM on the record's hosts that cannot migrate to any
 * other host. */
VRMS_MUST_CHECK int vrms_roll_check_vms(const json_t *record, const struct vrms_snapshot *snapshot,
					json_t *problems, struct vrms_error *error);

/* The turn of one host.  The struct points into itself, so it must not be copied. */
struct vrms_roll_turn {
	struct vrms_planning_options options;
	char *host;
	struct vrms_drain_forecast drain;
	struct vrms_format risk; /* what the loss of another host would cost; "" if nothing */
};

/* Prepares the options for moves in the turn of the record's next host.
 * cluster: a simulated cluster, or NULL for the running one. */
void vrms_roll_turn_init(struct vrms_roll_turn *turn, const json_t *record,
			 struct vrms_dry_run *cluster);

/* Plans the turn's drain.  A VM goes to a host whose turn is still to come only if no other host
 * can take it.  Returns -EPERM if the other hosts have no quorum without this one, and otherwise
 * the same as vrms_drain_foresee(). */
VRMS_MUST_CHECK int vrms_roll_turn_plan(struct vrms_roll_turn *turn, const json_t *record,
					const struct vrms_snapshot *snapshot,
					struct vrms_error *error);
void vrms_roll_turn_done(struct vrms_roll_turn *turn); /* accepts a zeroed one */

#endif
