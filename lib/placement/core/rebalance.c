/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Levelling by live migration.
 *
 * Unevenness is the sum over nodes and dimensions of (load / lowest possible
 * highest load)^16: the fullest nodes dominate, a node at the bound counts 1,
 * and it depends only on where VMs are.  Every move lowers it by at least what
 * the move costs, so a state that was left is never reached again.
 *
 * A measured load wavers.  So a move has to gain even if the VM weighs a little less where it
 * leaves and a little more where it arrives; and by a wider margin to begin than to go on, so that
 * a second run, with slightly other numbers, finds nothing to do.
 */
#include "placement/core/guard.h"
#include "placement/core/planner_data.h"

enum { SOURCES = 6 /* fullest nodes looked at in each step */ };

enum { REFUSALS = 16 /* moves, and as many exchanges, put to the guard in each step */ };

static const double DOUBT_TO_BEGIN = 0.2, DOUBT_TO_GO_ON = 0.05;
static const double SCALE_MIN = 1e-6;
/* Moving something tiny is not free either. */
static const double COST_MIN = 0.25;

struct exchange {
	int unit, to;    /* unit -1: none found */
	int back;        /* another unit that goes the other way, -1: none */
	bool back_first; /* it has to go first */
	double gain;
};

struct levelling {
	struct vrms_planner *planner;
	const struct vrms_model *model;
	struct vrms_state *state;
	const struct vrms_rebalance_config *config;
	double scale[VRMS_DIM_MAX];
	double mean_cost;
	int *units, *others; /* scratch: those of two nodes */
	int moves_max;
	int load_dim; /* VRMS_DIM_LOAD, or below 0 */
	double doubt; /* share of a VM's load */
	bool is_guarded;
	struct vrms_failover *guard; /* the cluster before the first move for the balance */
	struct exchange refused[2 * REFUSALS];
	int refused_count;
};

/* May it be moved at all? */
static bool is_movable(const struct levelling *levelling, int unit)
{
	const struct vrms_unit *self = &levelling->model->unit[unit];
	const bool *fixed = levelling->config->fixed;
	bool movable = self->movable;

	for (int i = 0; fixed != NULL && movable && i < self->vm_count; i++) {
		movable = !fixed[levelling->model->unit_vm[self->vm_first + i]];
	}
	return movable;
}

/* Of the node, with the units' demand added (sign 1) or taken away (-1). */
static double unevenness(const struct levelling *levelling, int node, int plus, int minus)
{
	const struct vrms_model *model = levelling->model;
	int dims = model->dim_count;
	double total = 0;

	for (int d = 0; d < dims; d++) {
		size_t at = (size_t)node * dims + d;
		int64_t comes = plus >= 0 ? model->unit_weight[(size_t)plus * dims + d] : 0;
		int64_t goes = minus >= 0 ? model->unit_weight[(size_t)minus * dims + d] : 0;
		double x = (double)(levelling->state->weight[at] + comes - goes);

		x += d == levelling->load_dim ? levelling->doubt * (double)(comes + goes) : 0;
		x = x * model->inverse[at] * levelling->scale[d];
		x *= x;
		x *= x;
		x *= x;
		total += x * x;
	}
	return total;
}

/* What a move of the unit has to gain to be worth it. */
static double price(const struct levelling *levelling, int unit)
{
	double cost = levelling->mean_cost > 0
			  ? (double)levelling->model->unit[unit].cost / levelling->mean_cost
			  : 1;

	return levelling->config->gain_min * (cost > COST_MIN ? cost : COST_MIN);
}

static bool is_target(const struct levelling *levelling, int node)
{
	return levelling->state->open[node] &&
	       (levelling->config->only_to < 0 || levelling->config->only_to == node);
}

static bool is_refused(const struct levelling *levelling, int unit, int to, int back)
{
	for (int i = 0; i < levelling->refused_count; i++) {
		const struct exchange *refused = &levelling->refused[i];

		if (refused->unit == unit && refused->to == to && refused->back == back) {
			return true;
		}
	}
	return false;
}

static void find_move(const struct levelling *levelling, int from, struct exchange *best)
{
	const struct vrms_state *state = levelling->state;
	double full = unevenness(levelling, from, -1, -1);

	for (int i = 0, count = vrms_state_list(state, from, levelling->units); i < count; i++) {
		int u = levelling->units[i];
		double relief = full - unevenness(levelling, from, -1, u);
		double worth = price(levelling, u);

		if (!is_movable(levelling, u) || relief <= best->gain || relief < worth) {
			continue;
		}
		for (int n = 0; n < levelling->model->node_count; n++) {
			double gain;

			if (n == from || !is_target(levelling, n)) {
				continue;
			}
			gain = relief - unevenness(levelling, n, u, -1) +
			       unevenness(levelling, n, -1, -1);
			if (gain >= worth && gain > best->gain &&
			    !is_refused(levelling, u, n, -1) &&
			    vrms_state_may_move(levelling->state, u, n)) {
				*best =
				    (struct exchange){.unit = u, .to = n, .back = -1, .gain = gain};
			}
		}
	}
}

/* Can one of the two go first and the other follow? Live, so both need room in between. */
static bool can_exchange(const struct levelling *levelling, int u, int v, bool *ret_back_first)
{
	struct vrms_state *state = levelling->state;
	int a = state->where[u], b = state->where[v];

	for (int order = 0; order < 2; order++) {
		int first = order == 0 ? u : v, second = order == 0 ? v : u;
		int first_to = order == 0 ? b : a, second_to = order == 0 ? a : b;
		bool works = vrms_state_may_move(levelling->state, first, first_to);

		if (works) {
			vrms_state_move(state, first, first_to);
			works = vrms_state_may_move(levelling->state, second, second_to);
			vrms_state_move(state, first, order == 0 ? a : b);
		}
		if (works) {
			*ret_back_first = order == 1;
			return true;
		}
	}
	return false;
}

static void find_exchange(const struct levelling *levelling, int from, struct exchange *best)
{
	const struct vrms_state *state = levelling->state;
	const struct vrms_model *model = levelling->model;
	double full = unevenness(levelling, from, -1, -1);

	for (int i = 0, count = vrms_state_list(state, from, levelling->units); i < count; i++) {
		int u = levelling->units[i];

		for (int n = 0; is_movable(levelling, u) && n < model->node_count; n++) {
			double there = unevenness(levelling, n, -1, -1);
			int others = n == from || !state->open[n]
					 ? 0
					 : vrms_state_list(state, n, levelling->others);

			for (int k = 0; k < others; k++) {
				int v = levelling->others[k];
				double gain = full + there - unevenness(levelling, from, v, u) -
					      unevenness(levelling, n, u, v);
				bool back_first;

				if (gain > best->gain && is_movable(levelling, v) &&
				    gain >= price(levelling, u) + price(levelling, v) &&
				    !is_refused(levelling, u, n, v) &&
				    can_exchange(levelling, u, v, &back_first)) {
					*best = (struct exchange){.unit = u,
								  .to = n,
								  .back = v,
								  .back_first = back_first,
								  .gain = gain};
				}
			}
		}
	}
}

/* The fullest nodes, the fullest first; returns how many. */
static int find_sources(const struct levelling *levelling, int sources[SOURCES])
{
	double level[SOURCES];
	int count = 0;

	for (int n = 0; n < levelling->model->node_count; n++) {
		double here = levelling->state->alive[n] && n != levelling->config->only_to
				  ? unevenness(levelling, n, -1, -1)
				  : 0;
		int at = count < SOURCES ? count++ : SOURCES;

		while (at > 0 && level[at - 1] < here) {
			if (at < SOURCES) {
				level[at] = level[at - 1];
				sources[at] = sources[at - 1];
			}
			at--;
		}
		if (at < SOURCES) {
			level[at] = here;
			sources[at] = n;
		}
	}
	return count;
}

static void shift(struct vrms_state *state, int unit, int to)
{
	if (unit >= 0) {
		vrms_state_move(state, unit, to);
	}
}

static bool is_safe(struct levelling *levelling, const struct exchange *exchange)
{
	int from = levelling->state->where[exchange->unit];

	if (!levelling->is_guarded) {
		return true;
	}
	if (levelling->guard == NULL) {
		levelling->guard = vrms_guard_new(levelling->planner);
	}
	shift(levelling->state, exchange->unit, exchange->to);
	shift(levelling->state, exchange->back, from);
	bool holds = vrms_guard_holds(levelling->planner, levelling->guard);

	shift(levelling->state, exchange->back, exchange->to);
	shift(levelling->state, exchange->unit, from);
	return holds;
}

/* The best that find() offers and the guard lets pass. */
static struct exchange choose(struct levelling *levelling,
			      void (*find)(const struct levelling *, int, struct exchange *))
{
	int sources[SOURCES], count = find_sources(levelling, sources);

	for (int tries = 0; tries < REFUSALS; tries++) {
		struct exchange best = {.unit = -1};

		/* Exchanges are many: the fullest node that has one is enough. */
		for (int i = 0; i < count && (best.unit < 0 || best.back < 0); i++) {
			find(levelling, sources[i], &best);
		}
		if (best.unit < 0 || is_safe(levelling, &best)) {
			return best;
		}
		levelling->refused[levelling->refused_count++] = best;
	}
	return (struct exchange){.unit = -1};
}

static bool level_once(struct levelling *levelling)
{
	struct exchange best = choose(levelling, find_move);
	int to_back;

	if (best.unit < 0 && levelling->planner->step_count + 2 <= levelling->moves_max &&
	    levelling->config->only_to < 0) {
		best = choose(levelling, find_exchange);
	}
	levelling->refused_count = 0;
	if (best.unit < 0) {
		return false;
	}
	to_back = levelling->state->where[best.unit];
	if (best.back >= 0 && best.back_first) {
		vrms_planner_migrate(levelling->planner, best.back, to_back);
	}
	vrms_planner_migrate(levelling->planner, best.unit, best.to);
	if (best.back >= 0 && !best.back_first) {
		vrms_planner_migrate(levelling->planner, best.back, to_back);
	}
	return true;
}

/* Where the unit, which breaks something here, would break nothing and weigh least; or -1. */
static int find_remedy(const struct levelling *levelling, int unit)
{
	struct vrms_state *state = levelling->state;
	int from = vrms_state_take(state, unit), best = -1;
	bool fits_here =
	    vrms_state_has_room(state, unit, from) && vrms_state_keeps_rules(state, unit, from);
	int64_t best_dislike = fits_here ? vrms_state_dislike(state, unit, from) : INT64_MAX;
	double best_level = 0;

	for (int n = 0; n < levelling->model->node_count; n++) {
		int64_t dislike;
		double level;

		if (!is_target(levelling, n) || n == from || !vrms_state_fits(state, unit, n)) {
			continue;
		}
		dislike = vrms_state_dislike(state, unit, n);
		level = unevenness(levelling, n, unit, -1);
		if (dislike < best_dislike ||
		    (best >= 0 && dislike == best_dislike && level < best_level)) {
			best = n;
			best_dislike = dislike;
			best_level = level;
		}
	}
	vrms_state_put(state, unit, from);
	return best;
}

/* Broken hard rules and overloads first, then soft rules and preferences. */
static void mend(struct levelling *levelling)
{
	const struct vrms_model *model = levelling->model;

	for (int u = 0;
	     u < model->unit_count && levelling->planner->step_count < levelling->moves_max; u++) {
		const struct vrms_unit *unit = &model->unit[u];
		int at = levelling->state->where[u], to;
		bool ruled = unit->allowed >= 0 || unit->group_count > 0 || unit->like_count > 0;

		if (at < 0 || !is_movable(levelling, u) ||
		    (!ruled && !vrms_state_overloaded(levelling->state, at))) {
			continue;
		}
		to = find_remedy(levelling, u);
		if (to >= 0) {
			vrms_planner_migrate(levelling->planner, u, to);
		}
	}
}

static void begin(struct levelling *levelling)
{
	struct vrms_solver *solver = levelling->planner->solver;
	const struct vrms_model *model = levelling->model;
	int movable = 0;

	vrms_bound_free(solver->bounds, levelling->state, NULL, 0, solver->bound);
	for (int d = 0; d < model->dim_count; d++) {
		levelling->scale[d] =
		    1.0 / (solver->bound[d] > SCALE_MIN ? solver->bound[d] : SCALE_MIN);
	}
	for (int u = 0; u < model->unit_count; u++) {
		if (model->unit[u].movable) {
			levelling->mean_cost += (double)model->unit[u].cost;
			movable++;
		}
	}
	levelling->mean_cost /= movable > 0 ? movable : 1;
}

void vrms_planner_rebalance(struct vrms_planner *planner,
			    const struct vrms_rebalance_config *config,
			    struct vrms_outcome *outcome)
{
	struct levelling levelling = {
	    .planner = planner,
	    .model = planner->model,
	    .state = planner->state,
	    .config = config,
	    .load_dim = vrms_model_find_dim(planner->model, VRMS_DIM_LOAD),
	    .doubt = DOUBT_TO_BEGIN,
	    .is_guarded = config->keeps_survival && planner->model->measured,
	    .units = planner->solver->unit,
	    .others = planner->solver->cut,
	    .moves_max =
		config->moves_max < planner->step_max ? config->moves_max : planner->step_max,
	};

	vrms_planner_open_outcome(planner, outcome);
	vrms_state_copy(planner->before, planner->state);
	begin(&levelling);
	mend(&levelling);
	while (planner->step_count < levelling.moves_max && level_once(&levelling)) {
		levelling.doubt = DOUBT_TO_GO_ON;
	}
	vrms_failover_free(levelling.guard);
	outcome->ordered = vrms_batches_form(planner, planner->before, config->parallel);
	for (int d = 0; d < planner->model->dim_count; d++) {
		outcome->bound[d] = planner->solver->bound[d];
	}
	vrms_planner_close_outcome(planner, outcome);
}
