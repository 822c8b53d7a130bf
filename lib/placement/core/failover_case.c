/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The steps of working out one loss, which single losses, pairs and amendments share. */
#include <string.h>

#include "placement/core/failover_data.h"

int vrms_failover_earlier_rank(const struct vrms_failover *failover, int unit, int node)
{
	const struct vrms_model *model = failover->model;
	size_t row = (size_t)model->unit_vm[model->unit[unit].vm_first] * VRMS_LIST_MAX;

	for (int rank = 0; failover->config.earlier != NULL && rank < VRMS_LIST_MAX; rank++) {
		if (failover->config.earlier[row + (size_t)rank] == node) {
			return rank;
		}
	}
	return VRMS_LIST_MAX;
}

void vrms_failover_arrive(struct vrms_failover *failover, int unit, int node, int sign)
{
	const struct vrms_model *model = failover->model;
	int host = failover->host[unit], dims = model->dim_count;
	int64_t *used = vrms_arrivals(failover, failover->used, host, node);
	int64_t *weight = vrms_arrivals(failover, failover->weight, host, node);

	for (int d = 0; d < dims; d++) {
		used[d] += sign * model->unit_demand[(size_t)unit * dims + d];
		if (weight != used) {
			weight[d] += sign * model->unit_weight[(size_t)unit * dims + d];
		}
	}
}

int vrms_failover_fail(struct vrms_failover *failover, int first, int second)
{
	int count = vrms_state_fail(failover->state, first, failover->displaced, 0);

	if (second >= 0) {
		return vrms_state_fail(failover->state, second, failover->displaced, count);
	}
	return count;
}

void vrms_failover_revive(struct vrms_failover *failover, int node)
{
	vrms_state_revive(failover->state, node);
	failover->state->open[node] = failover->open[node];
}

/* A survivor that the solver moved or stopped goes back to where it was. */
static void bring_back(struct vrms_failover *failover, int unit, int first, int second)
{
	int host = failover->host[unit];

	if (host < 0 || host == first || host == second || failover->state->where[unit] == host) {
		return;
	}
	vrms_state_move(failover->state, unit, host);
}

void vrms_failover_restore(struct vrms_failover *failover, int first, int second, int displaced)
{
	struct vrms_state *state = failover->state;
	struct vrms_solver *solver = failover->solver;

	for (int i = 0; i < displaced; i++) {
		vrms_state_move(state, failover->displaced[i], VRMS_NODE_NONE);
	}
	for (int i = 0; i < solver->down_count; i++) {
		bring_back(failover, solver->down[i], first, second);
	}
	for (int i = 0; i < solver->count; i++) {
		bring_back(failover, solver->unit[i], first, second);
	}
	for (int i = 0; i < solver->shift_count; i++) {
		bring_back(failover, solver->shift[i].unit, first, second);
	}
	vrms_failover_revive(failover, first);
	if (second >= 0) {
		vrms_failover_revive(failover, second);
	}
	for (int i = displaced - 1; i >= 0; i--) {
		int u = failover->displaced[i];

		vrms_state_put(state, u, failover->host[u]);
	}
	solver->shift_count = solver->down_count = solver->count = 0;
}

void vrms_failover_add_detail(struct vrms_failover *failover, struct vrms_case *found, int unit,
			      int to)
{
	if (failover->detail_count == failover->config.details) {
		found->cut = true;
		return;
	}
	failover->detail[failover->detail_count++] =
	    (struct vrms_detail){.unit = unit, .from = failover->host[unit], .to = to};
	found->detail_count++;
}

static bool is_survivor(const struct vrms_failover *failover, const struct vrms_case *found,
			int unit)
{
	return failover->host[unit] != found->node[0] && failover->host[unit] != found->node[1];
}

/* Shifts in their order, then who was stopped or restarted elsewhere for others, then where the
 * displaced ones go.  The solver never stops a unit that it has shifted.
 */
static void add_details(struct vrms_failover *failover, struct vrms_case *found)
{
	const struct vrms_state *state = failover->state;
	struct vrms_solver *solver = failover->solver;
	int displaced = 0;

	for (int i = 0; i < solver->shift_count; i++) {
		vrms_failover_add_detail(failover, found, solver->shift[i].unit,
					 state->where[solver->shift[i].unit]);
	}
	for (int i = 0; i < solver->down_count; i++) {
		if (is_survivor(failover, found, solver->down[i])) {
			vrms_failover_add_detail(failover, found, solver->down[i], VRMS_NODE_NONE);
		}
	}
	for (int i = 0; i < solver->count; i++) {
		int u = solver->unit[i];

		if (is_survivor(failover, found, u) && state->where[u] != failover->host[u]) {
			vrms_failover_add_detail(failover, found, u, state->where[u]);
		}
	}
	for (int k = 0; k < 2 && found->node[k] >= 0; k++) {
		displaced += failover->first[found->node[k] + 1] - failover->first[found->node[k]];
	}
	for (int i = 0; i < displaced; i++) {
		vrms_failover_add_detail(failover, found, failover->displaced[i],
					 state->where[failover->displaced[i]]);
	}
}

/* Was a survivor stopped for a more important VM, and started elsewhere? */
static bool displaces_survivors(const struct vrms_failover *failover, const struct vrms_case *found)
{
	const struct vrms_solver *solver = failover->solver;

	for (int i = 0; i < solver->count; i++) {
		int u = solver->unit[i];

		if (is_survivor(failover, found, u) && failover->host[u] >= 0 &&
		    failover->state->where[u] != failover->host[u]) {
			return true;
		}
	}
	return false;
}

void vrms_failover_record(struct vrms_failover *failover, struct vrms_case *found, bool by_list)
{
	const struct vrms_solver *solver = failover->solver;
	const struct vrms_model *model = failover->model;

	found->by_list = by_list && solver->shift_count == 0 && solver->down_count == 0 &&
			 !displaces_survivors(failover, found);
	found->fewest = solver->fewest;
	found->shifts = solver->shift_count;
	for (int i = 0; i < solver->down_count; i++) {
		found->down += model->unit[solver->down[i]].vm_count;
	}
	memcpy(found->bound, solver->bound, sizeof(found->bound));
	for (int d = 0; d < model->dim_count; d++) {
		found->highest[d] = vrms_state_highest(failover->state, d);
	}
	found->detail_first = failover->detail_count;
	if (!found->by_list) {
		add_details(failover, found);
	}
}
