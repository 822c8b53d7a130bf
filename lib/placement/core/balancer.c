/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "placement/core/balancer.h"

#include <sys/param.h>

#include "common/alloc.h"
#include "placement/core/guard.h"
#include "placement/core/planner_data.h"

/* The last minute counts as the slot before the newest one. */
enum { MINUTE = -1, RECENT_SLOTS = 2, GUARD_REFUSALS = 16 };

/* A host's strain is the square of its level above STRAIN_FROM.  Gains and prices are in that unit.
 * doc/internals/figures.md says on which load traces the constants were chosen. */
static const double STRAIN_FROM = 0.87, MINUTE_WEIGHT = 0.25, TARGET_WEIGHT = 1.3;
static const double HIDES_FROM = 0.9, ROOM_UP_TO = 0.65;
static const double PRICE = 0.06, MEMORY_WEIGHT = 0.5, SIZE_LIMIT = 0.15;
static const double CROWDED_FROM = 0.75, CROWDED_PRICE = 7;
static const double FULL = 1.03, BUSY = 0.8, FAR_APART = 0.55, CALMER_BY = 0.1;

struct host {
	/* Both loads are of all its guests, after the moves that have been chosen. */
	struct vrms_balancer_load load; /* with the demand that a full host hides */
	double measured;                /* in the last minute */
	/* A level is a load times this.  Another threshold than the default counts as if the host
	 * had fewer or more processors. */
	double level_per_processor;
	bool is_full; /* in the last minute, before any move */
	double hidden_factor, memory_bytes;
	int vm_count;
};

struct search {
	struct vrms_planner *planner;
	const struct vrms_model *model;
	const struct vrms_balancer_input *input;
	struct host *hosts;
	double
	    *profits; /* [vm][node] gain minus price; 0: no candidate; -1: the guard refuses it */
	const char **reasons;
	double crowding; /* how far the whole cluster's mean level is above CROWDED_FROM */
	struct vrms_failover *before;
};

static void search_done(struct search *search)
{
	vrms_failover_free(search->before);
	free(search->hosts);
	free(search->profits);
}

/* ---- loads */

void vrms_balancer_add_load(struct vrms_balancer_load *sum, const struct vrms_balancer_load *load)
{
	sum->minute += load->minute;
	for (int i = 0; i < VRMS_BALANCER_SLOTS; i++) {
		sum->slot[i] += load->slot[i];
	}
}

static double load_in(const struct vrms_balancer_load *load, int slot)
{
	return slot == MINUTE ? load->minute : load->slot[slot];
}

static double weight_of(const struct search *search, int slot)
{
	return slot == MINUTE ? MINUTE_WEIGHT : (1 - MINUTE_WEIGHT) / search->input->slot_count;
}

static double mean_level(const struct search *search, const struct host *host)
{
	double mean = 0;

	for (int slot = MINUTE; slot < search->input->slot_count; slot++) {
		mean += weight_of(search, slot) * load_in(&host->load, slot);
	}
	return mean * host->level_per_processor;
}

static double share_of(const struct search *search, int node, double load)
{
	double processors = search->input->hosts[node].processors;

	return processors > 0 ? load / processors : 0;
}

static bool is_overloaded(const struct search *search, int node, double load)
{
	return 100 * share_of(search, node, load) > search->input->threshold_pct;
}

/* The guests of a full host get less than they want, so their last minute counts up to a tenth
 * more. */
static void sum_loads(struct search *search)
{
	double levels = 0, processors = 0;

	for (int vm = 0; vm < search->model->vm_count; vm++) {
		int node = vrms_planner_where(search->planner, vm);

		if (node >= 0) {
			struct host *host = &search->hosts[node];

			vrms_balancer_add_load(&host->load, &search->input->vms[vm].load);
			host->memory_bytes += (double)search->input->vms[vm].memory_bytes;
			host->vm_count++;
		}
	}
	for (int node = 0; node < search->model->node_count; node++) {
		struct host *host = &search->hosts[node];

		vrms_balancer_add_load(&host->load, &search->input->hosts[node].other);
		host->measured = host->load.minute;
		double share = MIN(share_of(search, node, host->measured), 1);

		host->level_per_processor = share_of(search, node, VRMS_BALANCER_THRESHOLD_PCT) /
					    search->input->threshold_pct;
		host->hidden_factor = 1 + MAX(share - HIDES_FROM, 0);
		host->load.minute *= host->hidden_factor;
		host->is_full =
		    host->load.minute * MAX(host->level_per_processor, share_of(search, node, 1)) >=
		    FULL;
		if (search->planner->state->open[node]) {
			levels += mean_level(search, host) * search->input->hosts[node].processors;
			processors += search->input->hosts[node].processors;
		}
	}
	search->crowding = MAX(levels / MAX(processors, 1) - CROWDED_FROM, 0);
}

/* ---- what a move is worth */

struct candidate {
	const struct host *source, *target;
	struct vrms_balancer_load load;
	double size; /* its share of the source's VMs and of their memory, below SIZE_LIMIT */
};

static struct candidate make_candidate(const struct search *search, int vm, int from, int to)
{
	const struct host *source = &search->hosts[from];
	double memory = (double)search->input->vms[vm].memory_bytes / MAX(source->memory_bytes, 1);
	double size = (1 - MEMORY_WEIGHT) / source->vm_count + MEMORY_WEIGHT * memory;
	struct candidate move = {source, &search->hosts[to], search->input->vms[vm].load,
				 size / (1 + size / SIZE_LIMIT)};

	move.load.minute *= source->hidden_factor;
	return move;
}

static double strain(const struct host *host, double load)
{
	double excess = load * host->level_per_processor - STRAIN_FROM;

	return excess > 0 ? excess * excess : 0;
}

/* The target weighs more, so that VMs do not go back and forth. */
static double gain_in(const struct candidate *move, int slot)
{
	double moved = load_in(&move->load, slot);
	double source = load_in(&move->source->load, slot);
	double target = load_in(&move->target->load, slot);

	return strain(move->source, source) - strain(move->source, source - moved) -
	       TARGET_WEIGHT *
		   (strain(move->target, target + moved) - strain(move->target, target));
}

/* The older history must not keep a host full while another has room.  So this returns the profit
 * in the last five to ten minutes alone, if the hosts were far apart for all that time, or if the
 * source was busy while a busy target has calmed down. */
static double recent_profit(const struct search *search, const struct candidate *move,
			    double target_mean)
{
	bool are_apart = true, is_calmer = target_mean > ROOM_UP_TO;
	double gain = 0;

	if (search->input->slot_count < RECENT_SLOTS || !move->source->is_full) {
		return 0;
	}
	for (int slot = MINUTE; slot < RECENT_SLOTS; slot++) {
		double source =
		    load_in(&move->source->load, slot) * move->source->level_per_processor;
		double target =
		    load_in(&move->target->load, slot) * move->target->level_per_processor;

		are_apart = are_apart && source - target >= FAR_APART;
		is_calmer = is_calmer && source > BUSY && target < target_mean - CALMER_BY;
		gain += gain_in(move, slot) / (1 + RECENT_SLOTS);
	}
	return are_apart || is_calmer ? gain - PRICE * move->size : 0;
}

/* In a crowded cluster most moves only pass the overload on, so they cost more. */
static double profit_of(const struct search *search, int vm, int from, int to)
{
	const struct candidate move = make_candidate(search, vm, from, to);
	double level = mean_level(search, move.target);
	double price = PRICE + (level > ROOM_UP_TO ? CROWDED_PRICE * search->crowding : 0);
	double profit = -price * move.size;

	for (int slot = MINUTE; slot < search->input->slot_count; slot++) {
		profit += weight_of(search, slot) * gain_in(&move, slot);
	}
	/* Of the targets that the move does not strain, the emptiest one wins. */
	return (profit > 0 ? profit : recent_profit(search, &move, level)) /
	       (1 + share_of(search, to, move.target->load.minute) / 100);
}

/* ---- choosing the moves */

static const char *find_unit_hold(const struct vrms_model *model, int vm)
{
	const struct vrms_unit *unit = &model->unit[model->vm[vm].unit];

	if (!unit->movable) {
		return "it cannot be migrated live, or is not managed";
	}
	return unit->vm_count > 1 ? "it must stay together with another VM" : NULL;
}

static bool may_move(const struct vrms_planner *planner, int vm, int to)
{
	return to != vrms_planner_where(planner, vm) && planner->state->open[to] &&
	       vrms_state_may_move(planner->state, planner->model->vm[vm].unit, to);
}

/* Fills in the profits of a VM's moves.  Returns the reason to report if the VM stays. */
static const char *rate_moves(const struct search *search, int vm, int from)
{
	const struct vrms_balancer_vm *self = &search->input->vms[vm];
	const char *reason = self->hold ?: find_unit_hold(search->model, vm);
	double *profits = &search->profits[(size_t)vm * search->model->node_count];
	bool has_target = false, has_profit = false, is_refused = false, is_guarded = false;

	if (reason != NULL) {
		return reason;
	}
	if (self->stay_ms < search->input->rest_ms) {
		return "it rests after its last move or start";
	}
	for (int to = 0; to < search->model->node_count; to++) {
		if (search->input->hosts[to].processors <= 0 ||
		    !may_move(search->planner, vm, to)) {
			continue;
		}
		double profit = profit_of(search, vm, from, to);

		has_target = true;
		if (profits[to] < 0) {
			is_guarded = true;
		} else if (profit > 0 && self->refused != NULL && self->refused[to]) {
			is_refused = true;
		} else if (profit > 0) {
			profits[to] = profit;
			has_profit = true;
		}
	}
	return is_guarded   ? "a host loss that is survived now would then leave VMs down"
	       : has_profit ? "other moves would help more"
	       : is_refused ? "a check has refused its move"
	       : has_target ? "its move would help too little"
			    : "it fits on no other host, or its rules keep it here";
}

/* Returns the place in the profits of the best move from a host that is still overloaded, or -1.
 * Only the VMs that began on an overloaded host and have not moved have a reason. */
static int find_best(const struct search *search)
{
	int nodes = search->model->node_count, best = -1;

	for (int vm = 0; vm < search->model->vm_count; vm++) {
		int from = vrms_planner_where(search->planner, vm);

		if (search->reasons[vm] == NULL ||
		    !is_overloaded(search, from, search->hosts[from].load.minute)) {
			continue;
		}
		for (int at = vm * nodes; at < (vm + 1) * nodes; at++) {
			search->profits[at] = MIN(search->profits[at], 0);
		}
		search->reasons[vm] = rate_moves(search, vm, from);
		for (int at = vm * nodes; at < (vm + 1) * nodes; at++) {
			best = search->profits[at] > (best < 0 ? 0 : search->profits[best]) ? at
											    : best;
		}
	}
	return best;
}

static struct vrms_balancer_move book_move(const struct search *search, int vm, int from, int to)
{
	const struct candidate candidate = make_candidate(search, vm, from, to);
	struct host *source = &search->hosts[from], *target = &search->hosts[to];
	struct vrms_balancer_move move = {vm, from, to,
					  .host_share = {share_of(search, from, source->measured)},
					  .to_share = {share_of(search, to, target->measured)}};

	for (int slot = 0; slot < search->input->slot_count; slot++) {
		move.helped_slots += gain_in(&candidate, slot) > 0;
		source->load.slot[slot] -= candidate.load.slot[slot];
	}
	source->measured -= search->input->vms[vm].load.minute;
	target->measured += search->input->vms[vm].load.minute;
	move.host_share[1] = share_of(search, from, source->measured);
	move.to_share[1] = share_of(search, to, target->measured);
	source->load.minute -= candidate.load.minute;
	vrms_balancer_add_load(&target->load, &candidate.load);
	search->reasons[vm] = NULL;
	return move;
}

/* Leaves the moves in the planner's state.  The guard plans every loss anew, which is slow, so the
 * search ends when it has refused a few candidates. */
static void choose(struct search *search, struct vrms_balancer_decision *decision)
{
	for (int refusals = 0;
	     refusals < GUARD_REFUSALS && decision->move_count < search->input->moves_max;) {
		int best = find_best(search);

		if (best < 0) {
			return;
		}
		search->before = search->before ?: vrms_guard_new(search->planner);
		int vm = best / search->model->node_count, to = best % search->model->node_count;
		int from = vrms_state_move(search->planner->state, search->model->vm[vm].unit, to);

		if (vrms_guard_holds(search->planner, search->before)) {
			decision->moves[decision->move_count++] = book_move(search, vm, from, to);
		} else {
			vrms_state_move(search->planner->state, search->model->vm[vm].unit, from);
			search->profits[best] = -1;
			refusals++;
		}
	}
}

struct vrms_balancer_decision vrms_balancer_decide(struct vrms_planner *planner,
						   const struct vrms_balancer_input *input,
						   const char **reasons)
{
	const struct vrms_model *model = planner->model;
	size_t nodes = (size_t)model->node_count;
	struct search search VRMS_CLEANUP(
	    search_done) = {planner,
			    model,
			    input,
			    vrms_xcalloc(nodes, sizeof(struct host)),
			    vrms_xcalloc(nodes * (size_t)model->vm_count, sizeof(double)),
			    reasons};
	struct vrms_balancer_decision decision = {.host = VRMS_NODE_NONE};

	sum_loads(&search);
	for (int node = 0; node < model->node_count; node++) {
		double load = search.hosts[node].measured;

		if (is_overloaded(&search, node, load) &&
		    share_of(&search, node, load) > decision.host_share) {
			decision.host = node;
			decision.host_share = share_of(&search, node, load);
		}
	}
	for (int vm = 0; vm < model->vm_count; vm++) {
		int node = vrms_planner_where(planner, vm);

		reasons[vm] = node >= 0 && is_overloaded(&search, node, search.hosts[node].measured)
				  ? ""
				  : NULL;
	}
	choose(&search, &decision);
	for (int i = decision.move_count - 1; i >= 0; i--) {
		vrms_state_move(planner->state, model->vm[decision.moves[i].vm].unit,
				decision.moves[i].from);
	}
	return decision;
}

bool vrms_balancer_apply(struct vrms_planner *planner, const struct vrms_balancer_move *moves,
			 int count, struct vrms_outcome *outcome)
{
	struct vrms_failover *before VRMS_CLEANUP(vrms_failover_freep) = vrms_guard_new(planner);

	vrms_planner_open_outcome(planner, outcome);
	vrms_state_copy(planner->before, planner->state);
	for (int i = 0; i < count; i++) {
		int vm = moves[i].vm;

		if (find_unit_hold(planner->model, vm) == NULL &&
		    vrms_planner_where(planner, vm) >= 0 && may_move(planner, vm, moves[i].to)) {
			vrms_planner_migrate(planner, planner->model->vm[vm].unit, moves[i].to);
		}
	}
	bool may = planner->step_count == count && vrms_guard_holds(planner, before) &&
		   vrms_batches_form(planner, planner->before, VRMS_BALANCER_PARALLEL);

	if (!may) {
		vrms_state_copy(planner->state, planner->before);
		planner->step_count = 0;
	}
	vrms_planner_close_outcome(planner, outcome);
	return may;
}
