/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What must hold for every cluster: seeds are printed, a seed replays its cluster.
 *
 * By hand, more of them: CK_TIMEOUT_MULTIPLIER=60 VRMS_PROPERTY_TIMES=20
 * tests/unit/placement/test_properties
 */
#include <sys/param.h>

#include "placement/core/growth.h"
#include "tests/unit/placement/placement_outcome.h"
#include "tests/unit/unit.h"

/* A seed named for what it once showed is always tried. */
enum { CLUSTERS = 1000, LISTED_CLUSTERS = 120, TWICE_IN_A_BATCH = 1063 };

/* How many clusters are tried. */
static uint64_t times(uint64_t count)
{
	const char *wanted = getenv("VRMS_PROPERTY_TIMES");

	return wanted == NULL ? count : (uint64_t)((double)count * strtod(wanted, NULL));
}

START_TEST(failures_break_no_rule_and_no_capacity)
{
	struct cluster cluster;

	for (uint64_t seed = 1; seed <= times(CLUSTERS); seed++) {
		cluster_random(&cluster, seed);
		struct vrms_planner *planner = vrms_planner_new(cluster.model);
		struct vrms_outcome *outcome = vrms_outcome_new(cluster.model);
		int nodes[2] = {(int)(seed % cluster.node_count),
				(int)(seed / 7 % cluster.node_count)};
		int count = seed % 3 == 0 && nodes[0] != nodes[1] ? 2 : 1;
		int where[CLUSTER_VMS];

		vrms_planner_set_effort(planner, 300, 8);
		lose(&cluster, where, nodes, count);
		vrms_planner_fail(planner, nodes, count, outcome);
		follow(&cluster, outcome, where, seed);
		check_end(&cluster, where, seed);
		for (int v = 0; v < cluster.vm_count; v++) {
			ck_assert_int_eq(where[v], vrms_planner_where(planner, v));
		}
		vrms_outcome_free(outcome);
		vrms_planner_free(planner);
		cluster_done(&cluster);
	}
}
END_TEST

START_TEST(whoever_stays_down_would_not_have_fitted)
{
	struct cluster cluster;

	for (uint64_t seed = 1; seed <= times(CLUSTERS); seed++) {
		cluster_random(&cluster, seed);
		struct vrms_planner *planner = vrms_planner_new(cluster.model);
		struct vrms_outcome *outcome = vrms_outcome_new(cluster.model);
		int node = (int)(seed % cluster.node_count), where[CLUSTER_VMS];

		vrms_planner_set_effort(planner, 300, 8);
		lose(&cluster, where, &node, 1);
		vrms_planner_fail(planner, &node, 1, outcome);
		follow(&cluster, outcome, where, seed);
		for (int i = 0; cluster.rule_count == 0 && i < outcome->stopped_count; i++) {
			int vm = outcome->stopped[i];

			for (int n = 0; n < cluster.node_count; n++) {
				ck_assert_msg(n == node || cluster.pinned[vm] ||
						  !has_room(&cluster, where, vm, n),
					      "seed %d: vm%d is down and fits on n%d", (int)seed,
					      vm, n);
			}
		}
		vrms_outcome_free(outcome);
		vrms_planner_free(planner);
		cluster_done(&cluster);
	}
}
END_TEST

/* Every case that lists alone are said to survive, played by the plain reading of a list. */
START_TEST(lists_hold_for_every_loss_they_claim)
{
	struct cluster cluster;
	int claimed = 0, all = 0;

	for (uint64_t seed = 1; seed <= times(LISTED_CLUSTERS); seed++) {
		cluster_random(&cluster, seed);
		struct vrms_failover_config config;

		vrms_failover_config_default(&config, cluster.model);
		config.steps = 200;
		struct vrms_failover *lists = vrms_failover_new(cluster.model, NULL, &config);

		for (int i = 0; i < vrms_failover_case_count(lists); i++) {
			const struct vrms_case *found = vrms_failover_case(lists, i);
			int where[CLUSTER_VMS], nodes = found->node[1] < 0 ? 1 : 2;

			all++;
			if (!found->by_list) {
				continue;
			}
			claimed++;
			lose(&cluster, where, found->node, nodes);
			for (int v = 0; v < cluster.vm_count; v++) {
				int count, k = 0;
				const int *list = vrms_failover_list(lists, v, &count);

				while (where[v] < 0 && k < count &&
				       (list[k] == found->node[0] || list[k] == found->node[1])) {
					k++;
				}
				if (where[v] < 0 && cluster.host[v] >= 0) {
					ck_assert_int_lt(k, count);
					where[v] = list[k];
				}
			}
			ck_assert_msg(cluster_keeps_capacity(&cluster, where) &&
					  cluster_keeps_rules(&cluster, where),
				      "seed %d: the lists do not survive n%d and n%d", (int)seed,
				      found->node[0], found->node[1]);
		}
		vrms_failover_free(lists);
		cluster_done(&cluster);
	}
	ck_assert_int_gt(claimed, all / 4);
}
END_TEST

START_TEST(rebalance_is_feasible_and_never_turns_back)
{
	struct cluster cluster;
	struct vrms_rebalance_config config = {.moves_max = 4,
					       .parallel = 2,
					       .gain_min = 0.05,
					       .only_to = VRMS_NODE_NONE};

	for (uint64_t run = 0; run <= times(CLUSTERS); run++) {
		uint64_t seed = run == 0 ? TWICE_IN_A_BATCH : run;

		cluster_random(&cluster, seed);
		struct vrms_planner *planner = vrms_planner_new(cluster.model);
		struct vrms_outcome *outcome = vrms_outcome_new(cluster.model);
		int where[CLUSTER_VMS], states = 0;
		static int past[64][CLUSTER_VMS];

		memcpy(where, cluster.host, sizeof(where));
		do {
			memcpy(past[states++], where, sizeof(where));
			vrms_planner_rebalance(planner, &config, outcome);
			ck_assert_int_le(outcome->move_count, CLUSTER_VMS);
			follow(&cluster, outcome, where, seed);
			check_end(&cluster, where, seed);
			for (int i = 0; outcome->move_count > 0 && i < states; i++) {
				ck_assert_msg(memcmp(past[i], where, sizeof(where)) != 0,
					      "seed %d: back at state %d", (int)seed, i);
			}
		} while (outcome->move_count > 0 && states < 64);
		ck_assert_msg(outcome->move_count == 0, "seed %d: never rests", (int)seed);
		vrms_outcome_free(outcome);
		vrms_planner_free(planner);
		cluster_done(&cluster);
	}
}
END_TEST

START_TEST(same_cluster_same_answer)
{
	struct cluster cluster;

	for (uint64_t seed = 1; seed <= times(CLUSTERS / 5); seed++) {
		int moves[2][4 * CLUSTER_VMS], counts[2];

		for (int run = 0; run < 2; run++) {
			cluster_random(&cluster, seed);
			struct vrms_planner *planner = vrms_planner_new(cluster.model);
			struct vrms_outcome *outcome = vrms_outcome_new(cluster.model);
			int node = (int)(seed % cluster.node_count);

			/* The second planner has decided something else before. */
			if (run == 1) {
				vrms_planner_fail(planner, (int[]){(node + 1) % cluster.node_count},
						  1, outcome);
				vrms_planner_reset(planner);
			}
			vrms_planner_set_effort(planner, 300, 8);
			vrms_planner_fail(planner, &node, 1, outcome);
			counts[run] = outcome->move_count;
			for (int i = 0; i < outcome->move_count; i++) {
				moves[run][2 * i] = outcome->moves[i].vm;
				moves[run][2 * i + 1] = outcome->moves[i].to;
			}
			vrms_outcome_free(outcome);
			vrms_planner_free(planner);
			cluster_done(&cluster);
		}
		ck_assert_int_eq(counts[0], counts[1]);
		ck_assert_msg(memcmp(moves[0], moves[1], 2 * sizeof(int) * counts[0]) == 0,
			      "seed %d", (int)seed);
	}
}
END_TEST

enum { PRIORITIES = 3 }; /* 0, 10 and 20 in random clusters */

/* Counts the VMs that are down after the loss of a node, by priority, the highest first. */
static void count_down(const struct cluster *cluster, int node, int ret_down[PRIORITIES])
{
	struct vrms_planner *planner = vrms_planner_new(cluster->model);
	struct vrms_outcome *outcome = vrms_outcome_new(cluster->model);

	vrms_planner_set_effort(planner, 2000, 8);
	vrms_planner_fail(planner, &node, 1, outcome);
	memset(ret_down, 0, PRIORITIES * sizeof(*ret_down));
	for (int i = 0; i < outcome->stopped_count; i++) {
		ret_down[PRIORITIES - 1 - cluster->priority[outcome->stopped[i]] / 10]++;
	}
	vrms_outcome_free(outcome);
	vrms_planner_free(planner);
}

/* Tolerance: with a tenth more capacity, one cluster in a hundred may have a VM more down of the
 * highest priority at which anything changed, and a twentieth of all VMs where half a cluster is
 * lost: who stays down is chosen by rules of thumb.
 */
START_TEST(more_capacity_is_never_worse)
{
	struct cluster cluster;
	struct vrms_error error = {""};
	int worse = 0;

	for (uint64_t seed = 1; seed <= times(CLUSTERS / 2); seed++) {
		int before[PRIORITIES], after[PRIORITIES], p = 0, node;

		cluster_random(&cluster, seed);
		node = (int)(seed % cluster.node_count);
		count_down(&cluster, node, before);
		for (int n = 0; n < cluster.node_count; n++) {
			for (int d = 0; d < cluster.dim_count; d++) {
				cluster.capacity[n][d] += cluster.capacity[n][d] / 10 + 1;
			}
		}
		ck_assert_int_eq(cluster_build(&cluster, &error), 0);
		count_down(&cluster, node, after);
		while (p < PRIORITIES - 1 && before[p] == after[p]) {
			p++;
		}
		ck_assert_msg(after[p] <= before[p] + 1 + cluster.vm_count / 20,
			      "seed %d: %d down, with more capacity %d", (int)seed, before[p],
			      after[p]);
		worse += after[p] > before[p];
		cluster_done(&cluster);
	}
	ck_assert_msg((uint64_t)worse <= MAX(times(CLUSTERS), CLUSTERS) / 2 / 100,
		      "%d clusters are worse", worse);
}
END_TEST

enum { MANY_NODES = 100, MANY_VMS = 300 };

/* More nodes than one block of growth.h. */
static struct vrms_model *many_nodes(struct vrms_random *random, int dims)
{
	static const char *const names[] = {"memory", "cpu", "disk"};
	struct vrms_model_limits limits = {.nodes = MANY_NODES,
					   .vms = MANY_VMS,
					   .name_bytes = 8 * (MANY_NODES + MANY_VMS) + 64};
	struct vrms_model *model = vrms_model_new(&limits);
	struct vrms_error error = {""};
	char name[16];
	int64_t amount[VRMS_DIM_MAX];

	for (int d = 0; d < dims; d++) {
		ck_assert_int_ge(vrms_model_add_dim(model, names[d], 1000, &error), 0);
	}
	for (int i = 0; i < MANY_NODES + MANY_VMS; i++) {
		bool is_node = i < MANY_NODES;

		snprintf(name, sizeof(name), "%s%d", is_node ? "n" : "v", i);
		for (int d = 0; d < VRMS_DIM_MAX; d++) {
			amount[d] = (is_node ? 64 : 1) + (int64_t)vrms_random_below(random, 16);
		}
		struct vrms_node_spec node = {.name = name, .state = VRMS_NODE_ONLINE};
		struct vrms_vm_spec vm = {.name = name,
					  .host = (int)vrms_random_below(random, MANY_NODES)};

		memcpy(node.capacity, amount, sizeof(node.capacity));
		memcpy(vm.demand, amount, sizeof(vm.demand));
		ck_assert_int_ge(is_node ? vrms_model_add_node(model, &node, &error)
					 : vrms_model_add_vm(model, &vm, &error),
				 0);
	}
	ck_assert_int_eq(vrms_model_seal(model, &error), 0);
	return model;
}

START_TEST(short_cuts_of_levelling_answer_as_the_long_way)
{
	static const double scale[VRMS_DIM_MAX] = {1.5, 0.75, 1};
	struct vrms_random random;

	vrms_random_init(&random, 5);
	for (int run = 0; run < 30; run++) {
		struct vrms_model *model = many_nodes(&random, run % 3 + 1);
		struct vrms_state *state = vrms_state_new(model), *other = vrms_state_new(model);
		struct vrms_arena arena = {0};
		struct vrms_growth *growth = vrms_growth_new(model, &arena);

		vrms_growth_note_all(growth, state, scale);
		for (int step = 0; step < 300; step++) {
			int unit = (int)vrms_random_below(&random, MANY_VMS), n = 0;
			int to = (int)vrms_random_below(&random, MANY_NODES);
			struct vrms_growth_weights weights = vrms_growth_weights(model, unit);
			double where = vrms_growth_where(growth, state, scale, unit);
			int from = vrms_state_take(state, unit);

			vrms_growth_note(growth, state, scale, from);
			ck_assert(where == vrms_growth_with(growth, &weights, from));
			struct vrms_growth_range range = {to / 2, MANY_NODES,
							  vrms_growth_with(growth, &weights, to)};

			for (n = range.from; n < MANY_NODES; n++) {
				if (vrms_growth_with(growth, &weights, n) < range.limit) {
					break;
				}
			}
			ck_assert_int_eq(vrms_growth_next(growth, &weights, &range), n);
			vrms_state_put(state, unit, to);
			vrms_growth_note(growth, state, scale, to);
			vrms_state_take(other, unit);
			vrms_state_put(other, unit, to);
			/* The first of its node, without being taken up. */
			unit = (int)vrms_random_below(&random, MANY_VMS);
			vrms_state_to_front(state, unit);
			to = vrms_state_take(other, unit);
			vrms_state_put(other, unit, to);
			ck_assert_int_eq(state->head[to], unit);
		}
		size_t bytes = MANY_VMS * sizeof(int);

		ck_assert_mem_eq(state->where, other->where, bytes);
		ck_assert_mem_eq(state->next, other->next, bytes);
		ck_assert_mem_eq(state->prev, other->prev, bytes);
		vrms_arena_done(&arena);
		vrms_state_free(state);
		vrms_state_free(other);
		vrms_model_free(model);
	}
}
END_TEST

UNIT_MAIN("placement_properties", failures_break_no_rule_and_no_capacity,
	  whoever_stays_down_would_not_have_fitted, lists_hold_for_every_loss_they_claim,
	  rebalance_is_feasible_and_never_turns_back, same_cluster_same_answer,
	  more_capacity_is_never_worse, short_cuts_of_levelling_answer_as_the_long_way)
