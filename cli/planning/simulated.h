/* simulated.h - reads a simulation for the planner.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_PLANNING_SIMULATED_H
#define VRMS_CLI_PLANNING_SIMULATED_H

#include "pacemaker/scheduler.h"
#include "placement/core/model.h"

/* Sets where[vm] to the node on which each VM of the model ends up, or to VRMS_NODE_NONE.  A group
 * counts as running only when all its members run. */
void vrms_simulation_where(const struct vrms_simulation *simulation, const struct vrms_model *model,
			   int *where);

/* Counts the resources of any kind that ran at the start and run on fewer hosts, or on none, at the
 * end.  `names` gets the first few of their ids, separated by commas. */
int vrms_simulation_stopped(const struct vrms_simulation *simulation, char *names, size_t size);

/* Counts and names in the same way the model's VMs that have left their host by other means than a
 * live migration. */
int vrms_simulation_interrupted(const struct vrms_simulation *simulation,
				const struct vrms_model *model, char *names, size_t size);

#endif
