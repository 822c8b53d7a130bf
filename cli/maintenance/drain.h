/* drain.h - the drain of "vrms drain" in two parts, for a caller that prints no plan and must not
 * restart a VM.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_MAINTENANCE_DRAIN_H
#define VRMS_CLI_MAINTENANCE_DRAIN_H

#include "cli/planning/relocate.h"

struct vrms_drain_forecast {
	struct vrms_planning planning; /* its outcome has the moves */
	struct vrms_dry_run cluster;   /* the cluster after the drain */
	bool by_itself; /* Pacemaker does not follow the plan, and chooses the hosts */
	bool survives;  /* every VM comes back if another host fails afterwards */
};

/* Plans the drain of options->names[0], and tries it out with Pacemaker's scheduler.
 *
 * Returns 0, -ECANCELED if a VM would be stopped or restarted, -EBUSY if another command is moving
 * VMs, or another negative errno.  Call vrms_drain_forecast_done() in every case. */
VRMS_MUST_CHECK int vrms_drain_foresee(const struct vrms_planning_options *options,
				       struct vrms_drain_forecast *forecast,
				       struct vrms_error *error);
void vrms_drain_forecast_done(struct vrms_drain_forecast *forecast);

/* Drains the host in the running cluster.  go_on and context are those of struct vrms_relocation.
 * Returns the same as vrms_relocate_run(). */
VRMS_MUST_CHECK int vrms_drain_carry_out(const struct vrms_planning_options *options,
					 const struct vrms_drain_forecast *forecast,
					 vrms_relocate_go_on *go_on, void *context,
					 struct vrms_error *error);

#endif
