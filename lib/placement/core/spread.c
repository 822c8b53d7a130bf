/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Chooses first hosts that have room even when several hosts are lost at once.
 *
 * Each loss is solved for itself, so all lists would begin with the same few empty hosts.  That is
 * harmless while Pacemaker checks the capacity.  Where it does not, this moves the first hosts
 * apart, and keeps room on each for the largest arrivals from other hosts. */
#include <stdlib.h>

#include "placement/core/failover_data.h"

/* What the lists of other hosts send to one node, in one dimension. */
struct inflow {
	int64_t all;
	int64_t largest; /* from the VRMS_SPREAD_LOSSES - 1 hosts that send most */
};

static struct inflow sum_inflow(const struct vrms_failover *failover, int node, int dim)
{
	int64_t top[VRMS_SPREAD_LOSSES - 1] = {0};
	struct inflow inflow = {0};

	for (int from = 0; from < failover->model->node_count; from++) {
		int64_t amount = vrms_arrivals(failover, failover->used, from, node)[dim];

		inflow.all += amount;
		for (int i = 0; amount > 0 && i < VRMS_SPREAD_LOSSES - 1; i++) {
			if (amount > top[i]) {
				int64_t smaller = top[i];

				inflow.largest += amount - smaller;
				top[i] = amount;
				amount = smaller;
			}
		}
	}
	return inflow;
}

/* Returns the node's load with the unit and all arrivals, or a negative number if it lacks room. */
static double level_with(const struct vrms_failover *failover, const struct inflow *inflows,
			 int unit, int node)
{
	const struct vrms_model *model = failover->model;
	double level = 0;

	for (int d = 0; d < model->dim_count; d++) {
		size_t at = (size_t)node * model->dim_count + d;
		int64_t demand = model->unit_demand[(size_t)unit * model->dim_count + d];
		int64_t used = failover->state->used[at] + demand;
		double share = (double)(used + inflows[at].all) * model->inverse[at];

		if (demand > 0 && used + inflows[at].largest > model->capacity[at]) {
			return -1;
		}
		level = share > level ? share : level;
	}
	return level;
}

/* The unit keeps the solver's choice unless a host that is liked as much has that room. */
static void spread_unit(struct vrms_failover *failover, const struct inflow *inflows, int unit)
{
	struct vrms_state *state = failover->state;
	int count = failover->model->node_count, best = vrms_state_take(state, unit);
	int64_t dislike = vrms_state_dislike(state, unit, best);
	int best_rank = VRMS_LIST_MAX + 1;
	double best_level = 0;

	for (int i = 1; i < count; i++) {
		int node = (failover->host[unit] + i) % count;
		double level = state->open[node] ? level_with(failover, inflows, unit, node) : -1;
		int rank = vrms_failover_earlier_rank(failover, unit, node);

		if (level >= 0 && (rank < best_rank || (rank == best_rank && level < best_level)) &&
		    vrms_state_fits(state, unit, node) &&
		    vrms_state_dislike(state, unit, node) <= dislike) {
			best = node;
			best_rank = rank;
			best_level = level;
		}
	}
	vrms_state_put(state, unit, best);
}

void vrms_spread_firsts(struct vrms_failover *failover, int displaced)
{
	const struct vrms_model *model = failover->model;
	const struct vrms_solver *solver = failover->solver;

	if (displaced == 0 || solver->shift_count > 0 || solver->down_count > 0 ||
	    solver->count != displaced) {
		return;
	}
	int cells = model->node_count * model->dim_count;
	struct inflow *inflows = vrms_xcalloc((size_t)cells, sizeof(*inflows));

	for (int at = 0; at < cells; at++) {
		inflows[at] = sum_inflow(failover, at / model->dim_count, at % model->dim_count);
	}
	for (int i = 0; i < displaced; i++) {
		spread_unit(failover, inflows, failover->displaced[i]);
	}
	free(inflows);
}
