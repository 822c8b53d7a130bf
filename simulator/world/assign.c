/* assign.c - gives each resource the node that Pacemaker's scheduler would give it.
 *
 * Pacemaker assigns all resources anew in each run, one after the other.  So a VM of a lost host
 * can take the room of one that runs.  The comments name the functions of Pacemaker 2.1.5 whose
 * results are modelled, and tests/cli/sim_property.sh compares the two.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <math.h>

#include "simulator/world/scores.h"

/* The paths through a set of colocations double with each member. */
enum { MERGES_MAX = 4096 };

#define EACH_COLOCATION(row, resource, side) \
	VRMS_EACH_IN (row, (resource)->colocations[side].rows, (resource)->colocations[side].count)

static int compare(int64_t one, int64_t other)
{
	return (one > other) - (one < other);
}

/* ---- nodes */

static bool is_possible(const struct vrms_sim_scores *scores, const int32_t *table, int node)
{
	return scores->offer[node].is_open && table[node] >= 0;
}

static bool has_any_node(const struct vrms_sim_scores *scores, const int32_t *table)
{
	for (int node = 0; node < scores->node_count; node++) {
		if (is_possible(scores, table, node)) {
			return true;
		}
	}
	return false;
}

/* Each size has one vote on which node has more room (pcmk__compare_node_capacities()). */
static int compare_room(const struct vrms_sim_offer *one, const struct vrms_sim_offer *other)
{
	return compare(one->free.memory, other->free.memory) +
	       compare(one->free.cores, other->free.cores);
}

/* Decides between two nodes with equal scores (compare_nodes()). */
static bool wins_tie(const struct vrms_sim_scores *scores, int node, int rival, int current)
{
	const struct vrms_sim_offer *one = &scores->offer[node], *other = &scores->offer[rival];
	int strategy = scores->scenario->settings.strategy;

	if (one->is_open != other->is_open) {
		return one->is_open;
	}
	if (strategy == VRMS_SIM_STRATEGY_BALANCED && compare_room(one, other) != 0) {
		return compare_room(one, other) > 0;
	}
	if (strategy != VRMS_SIM_STRATEGY_MINIMAL && one->resources != other->resources) {
		return one->resources < other->resources;
	}
	if (strategy != VRMS_SIM_STRATEGY_MINIMAL && (node == current || rival == current)) {
		return node == current;
	}
	return strcmp(scores->scenario->node[node].name, scores->scenario->node[rival].name) < 0;
}

/* ---- colocations */

/* Pacemaker 3 applies the mandatory colocations before the optional ones. */
enum pass { PASS_ALL, PASS_MANDATORY, PASS_OPTIONAL };

static bool is_in_pass(const struct vrms_sim_constraint *row, enum pass pass)
{
	return pass == PASS_ALL ||
	       (pass == PASS_MANDATORY) == (abs(row->score) == VRMS_SIM_INFINITY);
}

/* In Pacemaker 3, a primary makes way for a dependent that it repels and that has only one node. */
static bool makes_way(const struct vrms_sim_scores *scores, const struct vrms_sim_constraint *row,
		      enum vrms_sim_side side, int32_t score)
{
	int primary = side == VRMS_SIM_PRIMARIES ? row->object : row->resource;
	int dependent = side == VRMS_SIM_PRIMARIES ? row->resource : row->object, allowed = 0;

	if (!scores->scenario->settings.pacemaker3 ||
	    scores->resource[primary].spec->stickiness >= -score) {
		return false;
	}
	for (int node = 0; node < scores->node_count && allowed < 2; node++) {
		allowed += scores->resource[dependent].score[node] >= 0;
	}
	return allowed == 1;
}

/* Returns the part of the other resource's score for a node that a colocation passes on
 * (add_node_scores_matching_attr()). */
static int64_t share_of(const struct vrms_sim_scores *scores, const struct vrms_sim_constraint *row,
			enum vrms_sim_side side, float factor, int node)
{
	int32_t score = scores->offer[node].is_open ? scores->resource[row->object].score[node]
						    : -VRMS_SIM_INFINITY;

	if (score == 0 || (factor < 0 && score < 0 && !makes_way(scores, row, side, score))) {
		return 0;
	}
	return lroundf(factor * (float)score) ?: (factor > 0) - (factor < 0);
}

/* Adds to the table the scores of the resources on one side of this one, and of those behind them.
 * A resource whose scores would leave no node is left out (pcmk__add_colocated_node_scores()).
 * Pacemaker 3 multiplies the factors along a chain, and 2.1.5 keeps only their sign. */
static void merge(struct vrms_sim_scores *scores, const struct vrms_sim_resource *resource,
		  enum vrms_sim_side side, enum pass pass, float outer, int32_t *table)
{
	bool multiplies = scores->scenario->settings.pacemaker3;

	EACH_COLOCATION (row, resource, side) {
		struct vrms_sim_resource *other = &scores->resource[row->object];
		size_t bytes = (size_t)scores->node_count * sizeof(*table);
		float factor = outer * (float)row->score / VRMS_SIM_INFINITY;

		if (!is_in_pass(row, pass) || other->is_merging || scores->merges_left-- <= 0) {
			continue;
		}
		int32_t *sums VRMS_CLEANUP(vrms_freep) = vrms_xcalloc(1, bytes);

		for (int node = 0; node < scores->node_count; node++) {
			sums[node] = vrms_sim_score_add(table[node],
							share_of(scores, row, side, factor, node));
		}
		if (has_any_node(scores, sums)) {
			memcpy(table, sums, bytes);
			other->is_merging = true;
			merge(scores, other, side, PASS_ALL,
			      multiplies ? factor : (float)((factor > 0) - (factor < 0)), table);
			other->is_merging = false;
		}
	}
}

/* Changes a dependent's scores for the node of its primary (pcmk__apply_coloc_to_weights()). */
static void follow(const struct vrms_sim_scores *scores, struct vrms_sim_resource *dependent,
		   int primary_node, int32_t weight)
{
	for (int node = 0; node < scores->node_count; node++) {
		int32_t change = 0;

		if (node == primary_node) {
			change = weight < VRMS_SIM_INFINITY ? weight : 0;
		} else if (weight == VRMS_SIM_INFINITY || (primary_node < 0 && weight > 0)) {
			change = -weight;
		}
		dependent->merged[node] = vrms_sim_score_add(dependent->score[node], change);
	}
	if (abs(weight) == VRMS_SIM_INFINITY || has_any_node(scores, dependent->merged)) {
		memcpy(dependent->score, dependent->merged,
		       (size_t)scores->node_count * sizeof(int32_t));
	}
}

/* ---- sizes */

/* Adds up the needs of the resources that have no node yet and must run with this one. */
static void add_needs(struct vrms_sim_scores *scores, struct vrms_sim_resource *resource,
		      struct vrms_sim_amounts *sum)
{
	resource->visit = scores->visit;
	if (!resource->is_assigned) {
		sum->memory += resource->needs.memory;
		sum->cores += resource->needs.cores;
	}
	for (int side = 0; side < VRMS_SIM_SIDES; side++) {
		EACH_COLOCATION (row, resource, side) {
			if (row->score == VRMS_SIM_INFINITY &&
			    scores->resource[row->object].visit != scores->visit) {
				add_needs(scores, &scores->resource[row->object], sum);
			}
		}
	}
}

static bool has_room(const struct vrms_sim_offer *offer, struct vrms_sim_amounts needs)
{
	return (needs.memory == 0 || needs.memory <= offer->free.memory) &&
	       (needs.cores == 0 || needs.cores <= offer->free.cores);
}

/* Bans the nodes that lack room for the resource with its partners, and returns -1.  If all lack
 * it, the resource alone counts, and the emptiest node is returned
 * (pcmk__ban_insufficient_capacity()). */
static int ban_full_nodes(struct vrms_sim_scores *scores, struct vrms_sim_resource *resource)
{
	const struct vrms_sim_offer *offer = scores->offer;
	struct vrms_sim_amounts all = {0};
	bool all_fit = false;
	int emptiest = -1;

	scores->visit++;
	add_needs(scores, resource, &all);
	for (int node = 0; node < scores->node_count && !all_fit; node++) {
		if (is_possible(scores, resource->score, node)) {
			all_fit = has_room(&offer[node], all);
			if (emptiest < 0 || compare_room(&offer[node], &offer[emptiest]) > 0) {
				emptiest = node;
			}
		}
	}
	for (int node = 0; node < scores->node_count; node++) {
		if (is_possible(scores, resource->score, node) &&
		    !has_room(&offer[node], all_fit ? all : resource->needs)) {
			resource->score[node] = -VRMS_SIM_INFINITY;
		}
	}
	return all_fit ? -1 : emptiest;
}

/* ---- one resource */

/* Source: assign_best_node(). */
static int choose(struct vrms_sim_scores *scores, struct vrms_sim_resource *resource)
{
	bool counts_sizes = scores->scenario->settings.strategy != VRMS_SIM_STRATEGY_DEFAULT;
	int emptiest = counts_sizes ? ban_full_nodes(scores, resource) : -1;
	int best = -1, current = resource->current;
	const int32_t *score = resource->score;
	int32_t most = 0;

	for (int node = 0; node < scores->node_count; node++) {
		most = scores->offer[node].is_open && score[node] > most ? score[node] : most;
	}
	if (emptiest >= 0 && score[emptiest] == most) {
		return emptiest;
	}
	if (most > 0 && current >= 0 && scores->offer[current].is_open && score[current] == most) {
		return current;
	}
	for (int node = 0; node < scores->node_count; node++) {
		if (scores->offer[node].is_open && score[node] == most &&
		    (best < 0 || wins_tie(scores, node, best, current))) {
			best = node;
		}
	}
	return best;
}

static void put(struct vrms_sim_scores *scores, struct vrms_sim_resource *resource, int node)
{
	resource->is_begun = resource->is_assigned = true;
	resource->target = node;
	if (node >= 0) {
		scores->offer[node].resources += resource->spec->members;
		scores->offer[node].free.memory -= resource->needs.memory;
		scores->offer[node].free.cores -= resource->needs.cores;
	}
}

static void assign(struct vrms_sim_scores *scores, struct vrms_sim_resource *resource);

static void apply_colocations(struct vrms_sim_scores *scores, struct vrms_sim_resource *resource,
			      enum pass pass)
{
	EACH_COLOCATION (row, resource, VRMS_SIM_PRIMARIES) {
		struct vrms_sim_resource *primary = &scores->resource[row->object];

		if (!is_in_pass(row, pass)) {
			continue;
		}
		assign(scores, primary);
		if (primary->is_assigned) {
			follow(scores, resource, primary->target, row->score);
		}
	}
	/* A dependent that is under way cannot follow, so its primary has to. */
	EACH_COLOCATION (row, resource, VRMS_SIM_DEPENDENTS) {
		const struct vrms_sim_resource *dependent = &scores->resource[row->object];

		if (is_in_pass(row, pass) && dependent->is_pinned && dependent->spec->managed &&
		    dependent->target >= 0) {
			follow(scores, resource, dependent->target, row->score);
		}
	}
	scores->merges_left = MERGES_MAX;
	merge(scores, resource, VRMS_SIM_DEPENDENTS, pass, 1, resource->score);
}

/* Source: pcmk__primitive_assign(). */
static void assign(struct vrms_sim_scores *scores, struct vrms_sim_resource *resource)
{
	if (resource->is_begun) {
		return;
	}
	resource->is_begun = true;
	if (scores->scenario->settings.pacemaker3) {
		apply_colocations(scores, resource, PASS_MANDATORY);
		apply_colocations(scores, resource, PASS_OPTIONAL);
	} else {
		apply_colocations(scores, resource, PASS_ALL);
	}
	put(scores, resource, resource->is_wanted ? choose(scores, resource) : -1);
}

/* ---- all resources */

static int32_t merged_at(const struct vrms_sim_resource *resource, int node)
{
	return node < 0 ? -VRMS_SIM_INFINITY : resource->merged[node];
}

/* Source: cmp_resources(), which the default strategy leaves out. */
static int compare_resources(const void *left, const void *right, void *context)
{
	const struct vrms_sim_scores *scores = context;
	int32_t a = *(const int32_t *)left, b = *(const int32_t *)right;
	const struct vrms_sim_resource *one = &scores->resource[a], *other = &scores->resource[b];
	int order = compare(other->spec->priority, one->spec->priority);

	if (order == 0 && scores->scenario->settings.strategy != VRMS_SIM_STRATEGY_DEFAULT) {
		order = compare(merged_at(other, other->current), merged_at(one, one->current));
		for (int i = 0; order == 0 && i < scores->node_count; i++) {
			order = compare(other->merged[scores->node_order[i]],
					one->merged[scores->node_order[i]]);
		}
	}
	if (order == 0) {
		order = compare(a < 0 ? 2 * one->spec->position - 1 : 2 * a,
				b < 0 ? 2 * other->spec->position - 1 : 2 * b);
	}
	return order != 0 ? order : compare(b, a);
}

static void reset_nodes(const struct vrms_sim_world *world, struct vrms_sim_scores *scores)
{
	for (int node = 0; node < scores->node_count; node++) {
		const struct vrms_sim_node_spec *spec = &scores->scenario->node[node];
		int at = node;

		scores->offer[node] =
		    (struct vrms_sim_offer){.is_open = vrms_sim_seems_open(world, node),
					    .free = {spec->memory, spec->cores}};
		for (; at > 0 && wins_tie(scores, node, scores->node_order[at - 1], -1); at--) {
			scores->node_order[at] = scores->node_order[at - 1];
		}
		scores->node_order[at] = node;
	}
}

static void reset_resource(const struct vrms_sim_world *world, int index)
{
	struct vrms_sim_resource *resource = &world->scores->resource[index];
	int32_t *score = resource->score;

	for (int node = 0; node < world->node_count; node++) {
		score[node] = vrms_sim_scores_at(resource, node);
	}
	if (resource->current >= 0 && resource->spec->stickiness > 0) {
		score[resource->current] =
		    vrms_sim_score_add(score[resource->current], resource->spec->stickiness);
	}
	for (int i = 0; index >= 0 && i < VRMS_SIM_BANS_MAX; i++) {
		int node = world->vm[index].ban[i];

		if (node >= 0 && vrms_sim_vm_banned(world, index, node)) {
			score[node] = -VRMS_SIM_INFINITY;
		}
	}
	for (int node = 0; index >= 0 && world->sickness && node < world->node_count; node++) {
		score[node] =
		    vrms_sim_score_add(score[node], vrms_sim_sickness_score(world, index, node));
	}
	memcpy(resource->merged, score, (size_t)world->node_count * sizeof(*score));
	resource->is_begun = resource->is_assigned = false;
	if (resource->is_pinned) {
		put(world->scores, resource, resource->current);
	}
}

void vrms_sim_assign(struct vrms_sim_world *world)
{
	struct vrms_sim_scores *scores = world->scores;
	int count = scores->end - scores->first;

	reset_nodes(world, scores);
	for (int i = scores->first; i < scores->end; i++) {
		reset_resource(world, i);
	}
	VRMS_EACH_IN (resource, scores->resource + scores->first, count) {
		if (has_any_node(scores, resource->merged)) {
			scores->merges_left = MERGES_MAX;
			resource->is_merging = true;
			merge(scores, resource, VRMS_SIM_PRIMARIES, PASS_ALL, 1, resource->merged);
			resource->is_merging = false;
		}
	}
	qsort_r(scores->order, (size_t)count, sizeof(*scores->order), compare_resources, scores);
	VRMS_EACH_IN (index, scores->order, count) {
		assign(scores, &scores->resource[*index]);
	}
}
