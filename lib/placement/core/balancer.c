/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "placement/core/balancer.h"

#include "common/alloc.h"
#include "placement/core/guard.h"
#include "placement/core/planner_data.h"

enum { HOUR_MS = 3600000, HOURLY_MOVES_PER_HOST = 2, GUARD_TRIES = 16 };

/* A host's strain is the square of its share above STRAIN_FROM.  Gains and prices are in that unit.
 * doc/figures.md says on which load traces the constants were chosen. */
static const double STRAIN_FROM = 0.85, MINUTE_WEIGHT = 0.25;
static const double PRICE = 0.002, PRICE_PER_GIB = 0.0001;

struct search {
	struct vrms_planner *planner;
	const struct vrms_model *model;
	const struct vrms_balancer_input *input;
	struct vrms_balancer_load *loads; /* [node] of all its guests */
	double *profits;                  /* [vm][node] gain minus price; 0: no candidate */
	const char **reasons;
};

void vrms_balancer_add_load(struct vrms_balancer_load *sum, const struct vrms_balancer_load *load)
{
	sum->minute += load->minute;
	for (int i = 0; i < VRMS_BALANCER_SLOTS; i++) {
		sum->slot[i] += load->slot[i];
	}
}

static void sum_loads(const struct search *search)
{
	for (int node = 0; node < search->model->node_count; node++) {
		search->loads[node] = search->input->hosts[node].other;
	}
	for (int vm = 0; vm < search->model->vm_count; vm++) {
		int node = vrms_planner_where(search->planner, vm);

		if (node >= 0) {
			vrms_balancer_add_load(&search->loads[node], &search->input->vms[vm].load);
		}
	}
}

/* Returns the node's share in the last minute, with `more` processors added to its load. */
static double share_of(const struct search *search, int node, double more)
{
	double processors = search->input->hosts[node].processors;

	return processors > 0 ? (search->loads[node].minute + more) / processors : 0;
}

static bool is_overloaded(const struct search *search, int node)
{
	return node >= 0 && 100 * share_of(search, node, 0) > search->input->threshold_pct;
}

/* Another threshold than the default counts as if the host had fewer or more processors. */
static double strain(const struct search *search, int node, double load)
{
	double usable = search->input->hosts[node].processors * search->input->threshold_pct /
			VRMS_BALANCER_THRESHOLD_PCT;
	double excess = load / usable - STRAIN_FROM;

	return excess > 0 ? excess * excess : 0;
}

/* Returns how much the move lowers the strain of both hosts in a slot, or with -1 in the last
 * minute. */
static double gain_in(const struct search *search, int vm, int to, int slot)
{
	int from = vrms_planner_where(search->planner, vm);
	const struct vrms_balancer_load *load = &search->input->vms[vm].load;
	double moved = slot < 0 ? load->minute : load->slot[slot];
	double source = slot < 0 ? search->loads[from].minute : search->loads[from].slot[slot];
	double target = slot < 0 ? search->loads[to].minute : search->loads[to].slot[slot];

	return (strain(search, from, source) - strain(search, from, source - moved)) -
	       (strain(search, to, target + moved) - strain(search, to, target));
}

static double profit_of(const struct search *search, int vm, int to)
{
	int slots = search->input->slot_count;
	double gib = (double)search->input->vms[vm].memory_bytes / (1 << 30);
	double gain = MINUTE_WEIGHT * gain_in(search, vm, to, -1);

	for (int slot = 0; slot < slots; slot++) {
		gain += (1 - MINUTE_WEIGHT) / slots * gain_in(search, vm, to, slot);
	}
	return gain - PRICE - PRICE_PER_GIB * gib;
}

/* A drain and an administrator's migrations count too. */
static bool is_at_hourly_limit(const struct search *search)
{
	int moves = 0;

	for (int vm = 0; vm < search->model->vm_count; vm++) {
		moves +=
		    search->input->vms[vm].has_migrated && search->input->vms[vm].stay_ms < HOUR_MS;
	}
	return moves >= HOURLY_MOVES_PER_HOST * search->model->node_count;
}

static const char *find_unit_hold(const struct vrms_model *model, int vm)
{
	const struct vrms_unit *unit = &model->unit[model->vm[vm].unit];

	if (!unit->movable) {
		return "it cannot be migrated live, or is not managed";
	}
	return unit->vm_count > 1 ? "it must stay together with another VM" : NULL;
}

/* Fills in the profits of a VM's moves.  Returns the reason to report if the VM stays. */
static const char *rate_moves(const struct search *search, int vm)
{
	const struct vrms_balancer_vm *self = &search->input->vms[vm];
	const char *reason = self->hold ?: find_unit_hold(search->model, vm);
	bool has_target = false, has_profit = false, is_refused = false;

	if (reason != NULL) {
		return reason;
	}
	if (self->stay_ms < search->input->rest_ms) {
		return "it rests after its last move or start";
	}
	for (int to = 0; to < search->model->node_count; to++) {
		if (to == vrms_planner_where(search->planner, vm) ||
		    !search->planner->state->open[to] || search->input->hosts[to].processors <= 0 ||
		    !vrms_state_may_move(search->planner->state, search->model->vm[vm].unit, to)) {
			continue;
		}
		double profit = profit_of(search, vm, to);

		has_target = true;
		if (profit > 0 && self->refused != NULL && self->refused[to]) {
			is_refused = true;
		} else if (profit > 0) {
			search->profits[(size_t)vm * search->model->node_count + to] = profit;
			has_profit = true;
		}
	}
	return has_profit   ? "other moves would help more"
	       : is_refused ? "a check has refused its move"
	       : has_target ? "its move would help too little for its memory size"
			    : "it fits on no other host, or its rules keep it here";
}

static bool keeps_survival(struct vrms_planner *planner, const struct vrms_failover *before, int vm,
			   int to)
{
	int unit = planner->model->vm[vm].unit;
	int from = vrms_state_move(planner->state, unit, to);
	bool holds = vrms_guard_holds(planner, before);

	vrms_state_move(planner->state, unit, from);
	return holds;
}

/* Takes the most profitable move out of the candidates.  Returns false if there is none. */
static bool take_best(const struct search *search, int *ret_vm, int *ret_to)
{
	size_t nodes = (size_t)search->model->node_count, best = 0;

	for (size_t at = 1; at < nodes * (size_t)search->model->vm_count; at++) {
		best = search->profits[at] > search->profits[best] ? at : best;
	}
	if (search->profits[best] <= 0) {
		return false;
	}
	search->profits[best] = 0;
	*ret_vm = (int)(best / nodes);
	*ret_to = (int)(best % nodes);
	return true;
}

static struct vrms_balancer_decision describe_move(const struct search *search, int vm, int to)
{
	int from = vrms_planner_where(search->planner, vm);
	double moved = search->input->vms[vm].load.minute;
	struct vrms_balancer_decision decision = {
	    .host = from,
	    .vm = vm,
	    .to = to,
	    .host_share = {share_of(search, from, 0), share_of(search, from, -moved)},
	    .to_share = {share_of(search, to, 0), share_of(search, to, moved)},
	};

	for (int slot = 0; slot < search->input->slot_count; slot++) {
		decision.helped_slots += gain_in(search, vm, to, slot) > 0;
	}
	return decision;
}

/* The guard plans every loss anew, which is slow, so it sees only the best few candidates. */
static void choose(const struct search *search, struct vrms_balancer_decision *decision)
{
	struct vrms_failover *before VRMS_CLEANUP(vrms_failover_freep) = NULL;
	int vm, to;

	for (int tries = 0; tries < GUARD_TRIES && take_best(search, &vm, &to); tries++) {
		before = before ?: vrms_guard_new(search->planner);
		if (keeps_survival(search->planner, before, vm, to)) {
			search->reasons[vm] = NULL;
			*decision = describe_move(search, vm, to);
			return;
		}
		search->reasons[vm] = "a host loss that is survived now would then leave VMs down";
	}
}

struct vrms_balancer_decision vrms_balancer_decide(struct vrms_planner *planner,
						   const struct vrms_balancer_input *input,
						   const char **reasons)
{
	const struct vrms_model *model = planner->model;
	size_t nodes = (size_t)model->node_count;
	struct vrms_balancer_load *loads VRMS_CLEANUP(vrms_freep) =
	    vrms_xcalloc(nodes, sizeof(*loads));
	double *profits VRMS_CLEANUP(vrms_freep) =
	    vrms_xcalloc(nodes * (size_t)model->vm_count + 1, sizeof(*profits));
	const struct search search = {planner, model, input, loads, profits, reasons};
	struct vrms_balancer_decision decision = {.host = VRMS_NODE_NONE, .vm = -1, .to = -1};
	bool is_limited = is_at_hourly_limit(&search);

	sum_loads(&search);
	for (int node = 0; node < model->node_count; node++) {
		double share = share_of(&search, node, 0);

		if (is_overloaded(&search, node) && share > decision.host_share[0]) {
			decision.host = node;
			decision.host_share[0] = share;
		}
	}
	for (int vm = 0; vm < model->vm_count; vm++) {
		reasons[vm] = !is_overloaded(&search, vrms_planner_where(planner, vm)) ? NULL
			      : is_limited ? "the cluster has reached its limit of moves per hour"
					   : rate_moves(&search, vm);
	}
	choose(&search, &decision);
	return decision;
}

bool vrms_balancer_move(struct vrms_planner *planner, int vm, int to, struct vrms_outcome *outcome)
{
	struct vrms_failover *before VRMS_CLEANUP(vrms_failover_freep) = vrms_guard_new(planner);
	int unit = planner->model->vm[vm].unit;
	bool may = find_unit_hold(planner->model, vm) == NULL && planner->state->where[unit] >= 0 &&
		   planner->state->open[to] && vrms_state_may_move(planner->state, unit, to) &&
		   keeps_survival(planner, before, vm, to);

	vrms_planner_open_outcome(planner, outcome);
	if (may) {
		vrms_planner_migrate(planner, unit, to);
	}
	vrms_planner_close_outcome(planner, outcome);
	return may;
}
