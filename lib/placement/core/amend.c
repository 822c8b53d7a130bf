/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Corrects the planned cases of the fail-over lists with the results of Pacemaker's scheduler. */
#include <assert.h>

#include "placement/core/failover_data.h"

static bool is_lost(const struct vrms_case *found, int node)
{
	return node >= 0 && (node == found->node[0] || node == found->node[1]);
}

/* Returns the first host of the unit's list that survives this case, or VRMS_NODE_NONE. */
static int expected_host(const struct vrms_failover *failover, const struct vrms_case *found,
			 int unit)
{
	const int *list = vrms_list_of(failover, unit);

	for (int i = 0; i < failover->config.list_length && list[i] >= 0; i++) {
		if (!is_lost(found, list[i])) {
			return list[i];
		}
	}
	return VRMS_NODE_NONE;
}

/* Moves the unit to the node on which it ends up.  If its list does not predict that node, a detail
 * of the case records it. */
static void place(struct vrms_failover *failover, struct vrms_case *found, int unit, int to)
{
	int from = failover->host[unit];
	bool lost = is_lost(found, from);

	assert(from >= 0 && to < failover->model->node_count);
	if (lost || to != from) {
		vrms_state_move(failover->state, unit, to);
	}
	if (to < 0 || to != (lost ? expected_host(failover, found, unit) : from)) {
		found->by_list = false;
		vrms_failover_add_detail(failover, found, unit, to);
	}
}

static void put_back(struct vrms_failover *failover, const struct vrms_case *found)
{
	struct vrms_state *state = failover->state;

	for (int k = 0; k < 2 && found->node[k] >= 0; k++) {
		vrms_failover_revive(failover, found->node[k]);
	}
	for (int u = 0; u < failover->model->unit_count; u++) {
		if (state->where[u] != failover->host[u]) {
			vrms_state_move(state, u, failover->host[u]);
		}
	}
}

void vrms_failover_amend(struct vrms_failover *failover, int index, const int *where, int shifts)
{
	const struct vrms_model *model = failover->model;
	struct vrms_case *found = &failover->cases[index];

	assert(index >= 0 && index < failover->case_count && shifts >= 0);
	found->by_list = shifts == 0;
	found->fewest = found->cut = found->is_open = false;
	found->shifts = shifts;
	found->down = found->detail_count = 0;
	found->detail_first = failover->detail_count;
	vrms_failover_fail(failover, found->node[0], found->node[1]);
	for (int u = 0; u < model->unit_count; u++) {
		if (failover->host[u] >= 0) {
			place(failover, found, u, vrms_unit_where(model, u, where));
			found->down += vrms_unit_count_down(model, u, where);
		}
	}
	for (int d = 0; d < model->dim_count; d++) {
		found->highest[d] = vrms_state_highest(failover->state, d);
	}
	put_back(failover, found);
}

void vrms_failover_leave_open(struct vrms_failover *failover, int index)
{
	failover->cases[index].is_open = true;
}

void vrms_failover_forget(struct vrms_failover *failover, int vm)
{
	vrms_list_of(failover, failover->model->vm[vm].unit)[0] = VRMS_NODE_NONE;
}
