/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Makes the planner adopt a placement that Pacemaker's scheduler has decided. */
#include <assert.h>

#include "placement/core/planner_data.h"

static enum vrms_move_kind kind_of(const struct vrms_planner *planner, int from, int closed)
{
	return from < 0 || !planner->state->alive[from] ? VRMS_MOVE_RECOVER
	       : from == closed                         ? VRMS_MOVE_DRAIN
							: VRMS_MOVE_FOLLOW;
}

void vrms_planner_follow(struct vrms_planner *planner, const int *where, int closed,
			 struct vrms_outcome *outcome)
{
	const struct vrms_model *model = planner->model;
	struct vrms_state *state = planner->state;

	vrms_planner_open_outcome(planner, outcome);
	for (int u = 0; u < model->unit_count; u++) {
		int from = state->where[u], to = vrms_unit_where(model, u, where);

		assert(to < model->node_count);
		if (from == to && (to >= 0 || (closed >= 0 && planner->last[u] < 0))) {
			continue; /* a drain is not the reason why this unit is down */
		}
		vrms_state_move(state, u, to);
		from = from >= 0 ? from : planner->last[u];
		if (to < 0) {
			vrms_planner_add_stopped(planner, u, outcome);
			continue;
		}
		vrms_planner_add_step(planner,
				      &(struct vrms_step){.unit = u,
							  .from = from,
							  .to = to,
							  .kind = kind_of(planner, from, closed),
							  .cold = from >= 0 &&
								  !model->unit[u].movable});
	}
	if (closed >= 0) {
		state->open[closed] = false;
	}
	vrms_planner_close_outcome(planner, outcome);
}
