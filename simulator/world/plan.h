/* plan.h - the product's solver and its state, as the simulator's placement holds them.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_SIMULATOR_WORLD_PLAN_H
#define VRMS_SIMULATOR_WORLD_PLAN_H

#include "placement/core/solver.h"
#include "placement/core/state.h"
#include "simulator/world/world.h"

struct vrms_sim_plan {
	struct vrms_model *model;
	struct vrms_state *state;
	struct vrms_solver *solver;
};

int vrms_sim_plan_unit(const struct vrms_sim_plan *plan, int vm);

#endif
