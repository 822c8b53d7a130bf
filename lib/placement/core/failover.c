/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "placement/core/failover.h"

#include <assert.h>
#include <errno.h>
#include <string.h>

#include "placement/core/failover_data.h"

enum {
	PAIRS_UP_TO = 100, /* nodes: beyond, pairs are planned only when asked for */
	LIST_LENGTH = 3,
	SHIFTS_MAX = 32,
	STEPS = 40000,
	DETAILS_MIN = 65536
};

void vrms_failover_config_default(struct vrms_failover_config *config,
				  const struct vrms_model *model)
{
	*config = (struct vrms_failover_config){
	    .losses = model->node_count <= PAIRS_UP_TO ? 2 : 1,
	    .list_length = LIST_LENGTH,
	    .shifts_max = SHIFTS_MAX,
	    .steps = STEPS,
	    .details = model->vm_count > DETAILS_MIN ? model->vm_count : DETAILS_MIN,
	};
}

static void allocate(struct vrms_failover *failover)
{
	struct vrms_arena *arena = &failover->arena;
	const struct vrms_model *model = failover->model;
	size_t units = (size_t)model->unit_count, nodes = (size_t)model->node_count;
	size_t cells = nodes * nodes * (size_t)model->dim_count;
	size_t cases = nodes + (failover->config.losses > 1 ? nodes * nodes / 2 : 0);

	failover->host = vrms_arena_alloc(arena, units, sizeof(int));
	failover->open = vrms_arena_alloc(arena, nodes, sizeof(bool));
	failover->list =
	    vrms_arena_alloc(arena, units * (size_t)failover->config.list_length, sizeof(int));
	failover->resident = vrms_arena_alloc(arena, units, sizeof(int));
	failover->first = vrms_arena_alloc(arena, nodes + 1, sizeof(int));
	failover->used = vrms_arena_alloc(arena, cells, sizeof(*failover->used));
	failover->weight = model->measured
			       ? vrms_arena_alloc(arena, cells, sizeof(*failover->weight))
			       : failover->used;
	failover->displaced = vrms_arena_alloc(arena, units, sizeof(int));
	failover->extra =
	    vrms_arena_alloc(arena, nodes * (size_t)model->dim_count, sizeof(*failover->extra));
	failover->cases = vrms_arena_alloc(arena, cases, sizeof(*failover->cases));
	failover->detail = vrms_arena_alloc(arena, (size_t)failover->config.details + 1,
					    sizeof(*failover->detail));
	memset(failover->list, 0xff, units * (size_t)failover->config.list_length * sizeof(int));
	failover->solver = vrms_solver_new(model);
}

/* Counting sort of the units by host: first[n] .. first[n + 1] in resident[]. */
static void list_residents(struct vrms_failover *failover)
{
	const struct vrms_model *model = failover->model;
	int total = 0;

	for (int u = 0; u < model->unit_count; u++) {
		failover->host[u] = failover->state->where[u];
		if (failover->host[u] >= 0) {
			failover->first[failover->host[u]]++;
		}
	}
	for (int n = 0; n < model->node_count; n++) {
		total += failover->first[n];
		failover->first[n] = total; /* the end of its run, counted down below */
	}
	failover->first[model->node_count] = total;
	for (int u = model->unit_count - 1; u >= 0; u--) {
		if (failover->host[u] >= 0) {
			failover->resident[--failover->first[failover->host[u]]] = u;
		}
	}
}

/* Solves the loss of one node and takes the first hosts from it. */
static void solve_single(struct vrms_failover *failover, int node)
{
	struct vrms_solver *solver = failover->solver;
	struct vrms_case *found = &failover->cases[failover->case_count++];
	const struct vrms_effort effort = {.steps = failover->config.steps,
					   .shifts_max = failover->config.shifts_max};
	int displaced = vrms_failover_fail(failover, node, VRMS_NODE_NONE);

	*found = (struct vrms_case){.node = {node, VRMS_NODE_NONE}};
	memcpy(solver->unit, failover->displaced, (size_t)displaced * sizeof(int));
	solver->start = (node + 1) % failover->model->node_count;
	vrms_solver_begin(solver, failover->state, displaced);
	vrms_solver_solve(solver, &effort);
	if (failover->config.spreads) {
		vrms_spread_firsts(failover, displaced);
	}
	vrms_failover_record(failover, found, true);
	for (int i = 0; i < displaced; i++) {
		int u = failover->displaced[i], to = failover->state->where[u];

		if (to >= 0) {
			vrms_list_of(failover, u)[0] = to;
			vrms_failover_arrive(failover, u, to, 1);
		}
	}
	vrms_failover_restore(failover, node, VRMS_NODE_NONE, displaced);
}

/* The first hosts were changed after the single losses were solved: what do they give now? */
static void remeasure(struct vrms_failover *failover)
{
	const struct vrms_model *model = failover->model;
	int dims = model->dim_count;

	for (int i = 0; i < failover->case_count; i++) {
		struct vrms_case *single = &failover->cases[i];
		double highest[VRMS_DIM_MAX] = {0};

		for (int n = 0; single->by_list && n < model->node_count; n++) {
			const int64_t *more =
			    vrms_arrivals(failover, failover->weight, single->node[0], n);

			for (int d = 0; d < dims; d++) {
				size_t at = (size_t)n * dims + d;
				double load = (double)(failover->state->weight[at] + more[d]) *
					      model->inverse[at];

				if (n != single->node[0] && failover->state->alive[n] &&
				    load > highest[d]) {
					highest[d] = load;
				}
			}
		}
		if (single->by_list) {
			memcpy(single->highest, highest, sizeof(highest));
		}
	}
}

struct vrms_failover *vrms_failover_new(const struct vrms_model *model,
					const struct vrms_state *state,
					const struct vrms_failover_config *config)
{
	struct vrms_failover *failover = vrms_xcalloc(1, sizeof(*failover));

	assert(config->list_length >= 2 && config->list_length <= VRMS_LIST_MAX);
	failover->model = model;
	failover->config = *config;
	failover->state = vrms_state_new(model);
	allocate(failover);
	if (state != NULL) {
		vrms_state_copy(failover->state, state);
	}
	memcpy(failover->open, failover->state->open, (size_t)model->node_count * sizeof(bool));
	list_residents(failover);
	for (int n = 0; n < model->node_count; n++) {
		if (failover->state->alive[n]) {
			solve_single(failover, n);
		}
	}
	if (config->losses > 1) {
		vrms_pairs_adjust(failover);
		remeasure(failover);
		vrms_pairs_solve(failover);
	}
	vrms_ranks_fill(failover);
	return failover;
}

void vrms_failover_free(struct vrms_failover *failover)
{
	if (failover == NULL) {
		return;
	}
	vrms_state_free(failover->state);
	vrms_solver_free(failover->solver);
	vrms_arena_done(&failover->arena);
	free(failover);
}

const int *vrms_failover_list(const struct vrms_failover *failover, int vm, int *ret_count)
{
	const int *list = vrms_list_of(failover, failover->model->vm[vm].unit);

	*ret_count = 0;
	while (*ret_count < failover->config.list_length && list[*ret_count] >= 0) {
		(*ret_count)++;
	}
	return list;
}

int vrms_failover_host(const struct vrms_failover *failover, int vm)
{
	return failover->host[failover->model->vm[vm].unit];
}

int vrms_failover_case_count(const struct vrms_failover *failover)
{
	return failover->case_count;
}

const struct vrms_case *vrms_failover_case(const struct vrms_failover *failover, int index)
{
	return &failover->cases[index];
}

const struct vrms_case *vrms_failover_find(const struct vrms_failover *failover, int first,
					   int second)
{
	for (int i = 0; i < failover->case_count; i++) {
		const struct vrms_case *at = &failover->cases[i];

		if ((at->node[0] == first && at->node[1] == second) ||
		    (at->node[0] == second && at->node[1] == first)) {
			return at;
		}
	}
	return NULL;
}

const struct vrms_detail *vrms_failover_details(const struct vrms_failover *failover,
						const struct vrms_case *found)
{
	return &failover->detail[found->detail_first];
}

int vrms_failover_detail_vm(const struct vrms_failover *failover, const struct vrms_detail *detail,
			    int index)
{
	const struct vrms_unit *unit = &failover->model->unit[detail->unit];

	return index < unit->vm_count ? failover->model->unit_vm[unit->vm_first + index] : -ENOENT;
}
