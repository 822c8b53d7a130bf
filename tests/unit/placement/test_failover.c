/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The fail-over lists and their cases on varied clusters, and the proof that is read from them. */
#include <errno.h>
#include <malloc.h>
#include <math.h>

#include "placement/core/solver.h"
#include "placement/core/survive.h"
#include "tests/unit/placement/placement_outcome.h"

enum { CLUSTERS = 50, STEPS = 100 };

static struct cluster cluster;

static struct vrms_failover *make_lists(int seed)
{
	struct vrms_failover_config config;

	cluster_varied(&cluster, seed);
	vrms_failover_config_default(&config, cluster.model);
	config.steps = STEPS;
	config.spreads = seed % 4 == 0;
	return vrms_failover_new(cluster.model, NULL, &config);
}

/* Reads where the VMs end up in a case from the lists and the details.  Returns how many are down.
 */
static int play(const struct vrms_failover *lists, const struct vrms_case *found, int *where)
{
	const struct vrms_detail *details = vrms_failover_details(lists, found);
	int down = 0;

	lose(&cluster, where, found->node, 2);
	for (int v = 0; v < cluster.vm_count; v++) {
		int count;
		const int *list = vrms_failover_list(lists, v, &count);

		for (int k = 0; where[v] < 0 && k < count; k++) {
			where[v] =
			    list[k] == found->node[0] || list[k] == found->node[1] ? -1 : list[k];
		}
	}
	for (int i = 0; i < found->detail_count; i++) {
		for (int k = 0, vm; (vm = vrms_failover_detail_vm(lists, &details[i], k)) >= 0;
		     k++) {
			ck_assert_int_eq(details[i].from, cluster.host[vm]);
			where[vm] = details[i].to;
		}
	}
	for (int v = 0; v < cluster.vm_count; v++) {
		down += where[v] < 0 && cluster.host[v] >= 0;
	}
	return down;
}

static void check_case(const struct vrms_failover *lists, const struct vrms_case *found, int seed)
{
	int where[CLUSTER_VMS];

	ck_assert_msg(play(lists, found, where) == found->down, "seed %d: n%d and n%d", seed,
		      found->node[0], found->node[1]);
	check_end(&cluster, where, seed);
	ck_assert(!found->by_list || found->detail_count + found->down + found->shifts == 0);
	for (int d = 0; d < cluster.dim_count; d++) {
		double highest = highest_share(&cluster, where, found->node, d);

		ck_assert_msg(fabs(found->highest[d] - highest) < 1e-9 &&
				  (!found->by_list || found->bound[d] <= highest + 1e-9),
			      "seed %d: the load after n%d and n%d", seed, found->node[0],
			      found->node[1]);
	}
}

START_TEST(every_case_is_what_its_lists_and_details_lead_to)
{
	for (int seed = 1; seed <= CLUSTERS; seed++) {
		struct vrms_failover *lists = make_lists(seed);

		for (int i = 0; i < vrms_failover_case_count(lists); i++) {
			const struct vrms_case *found = vrms_failover_case(lists, i);

			ck_assert_ptr_eq(vrms_failover_find(lists, found->node[1], found->node[0]),
					 found);
			check_case(lists, found, seed);
		}
		vrms_failover_free(lists);
		cluster_done(&cluster);
	}
}
END_TEST

START_TEST(a_list_names_other_online_hosts_once)
{
	for (int seed = 1; seed <= CLUSTERS; seed++) {
		struct vrms_failover *lists = make_lists(seed);

		for (int v = 0; v < cluster.vm_count; v++) {
			int count, seen = 0;
			const int *list = vrms_failover_list(lists, v, &count);

			ck_assert_int_eq(vrms_failover_host(lists, v), cluster.host[v]);
			ck_assert(count == 0 || !vrms_model_vm_is_pinned(cluster.model, v));
			for (int k = 0; k < count; k++) {
				ck_assert_msg(list[k] != cluster.host[v] &&
						  (seen >> list[k] & 1) == 0 &&
						  cluster.state[list[k]] == VRMS_NODE_ONLINE,
					      "seed %d: the list of vm%d", seed, v);
				seen |= 1 << list[k];
			}
			vrms_failover_forget(lists, v);
			vrms_failover_list(lists, v, &count);
			ck_assert_int_eq(count, 0);
		}
		vrms_failover_free(lists);
		cluster_done(&cluster);
	}
}
END_TEST

START_TEST(a_case_that_is_amended_with_its_own_result_stays_as_it_was)
{
	for (int seed = 1; seed <= CLUSTERS; seed++) {
		struct vrms_failover *lists = make_lists(seed);

		for (int i = 0; i < vrms_failover_case_count(lists); i++) {
			const struct vrms_case *found = vrms_failover_case(lists, i), old = *found;
			int where[CLUSTER_VMS], again[CLUSTER_VMS];

			play(lists, found, where);
			vrms_failover_leave_open(lists, i);
			vrms_failover_amend(lists, i, where, old.shifts);
			check_case(lists, found, seed);
			play(lists, found, again);
			ck_assert_mem_eq(where, again, sizeof(where));
			ck_assert(found->by_list || !old.by_list);
			ck_assert(found->shifts == old.shifts && !found->is_open && !found->fewest);
			vrms_failover_amend(lists, i, where, 1);
			ck_assert(!found->by_list);
		}
		vrms_failover_free(lists);
		cluster_done(&cluster);
	}
}
END_TEST

/* Six hosts have room for three VMs each and run two, so they survive the loss of two. */
static struct vrms_survival prove(int k, int open_case, int expected_rc)
{
	struct vrms_survival survival = {0};
	struct vrms_failover_config config;

	cluster_plain(&cluster, 7, 3, (int64_t[]){1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1},
		      (int[]){0, 0, 1, 1, 3, 3, 4, 4, 5, 5, 6, 6}, 12);
	cluster.state[2] = VRMS_NODE_OFFLINE;
	ck_assert_int_eq(cluster_build(&cluster, NULL), 0);
	struct vrms_planner *planner = vrms_planner_new(cluster.model);
	struct vrms_outcome *outcome = vrms_outcome_new(cluster.model);

	vrms_failover_config_default(&config, cluster.model);
	struct vrms_failover *lists = vrms_planner_lists(planner, &config);

	if (open_case >= 0) {
		vrms_failover_leave_open(lists, open_case);
	}
	ck_assert_int_eq(vrms_survive(planner, lists, k, outcome, &survival), expected_rc);
	for (int v = 0; v < cluster.vm_count; v++) {
		ck_assert_int_eq(vrms_planner_where(planner, v), cluster.host[v]);
	}
	vrms_failover_free(lists);
	vrms_outcome_free(outcome);
	vrms_planner_free(planner);
	cluster_done(&cluster);
	return survival;
}

START_TEST(the_proof_counts_every_loss_and_names_the_first_of_the_worst)
{
	static const struct {
		int k, open_case, survives, checked, fatal, down;
	} rows[] = {
	    {1, -1, 1, 6, 0, 0}, {2, -1, 2, 21, 0, 0}, {3, -1, 2, 41, 20, 3}, {4, -1, 2, 56, 35, 6},
	    {1, 0, 0, 5, 0, 0},  {1, 6, 1, 6, 0, 0},   {2, 6, 1, 20, 0, 0},
	};

	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		struct vrms_survival survival = prove(rows[i].k, rows[i].open_case, 0);

		ck_assert_int_eq(survival.survives, rows[i].survives);
		ck_assert_int_eq(survival.checked, rows[i].checked);
		ck_assert_int_eq(survival.fatal, rows[i].fatal);
		ck_assert_int_eq(survival.open,
				 rows[i].open_case >= 0 && rows[i].survives < rows[i].k);
		ck_assert_int_eq(survival.worst.down, rows[i].down);
		ck_assert_int_eq(survival.worst.count, rows[i].down > 0 ? rows[i].k : 0);
		ck_assert_mem_eq(survival.worst.node, ((int[]){0, 1, 3, 4}),
				 survival.worst.count * sizeof(int));
	}
	prove(VRMS_SURVIVE_MAX + 1, -1, -E2BIG);
}
END_TEST

START_TEST(the_proof_takes_four_of_48_hosts_and_refuses_four_of_49)
{
	for (int count = 48; count <= 49; count++) {
		struct vrms_model *model VRMS_CLEANUP(vrms_model_freep) =
		    vrms_model_new(&(struct vrms_model_limits){.nodes = count, .name_bytes = 1024});
		struct vrms_failover_config config;
		struct vrms_survival survival;
		char name[16];

		for (int n = 0; n < count; n++) {
			snprintf(name, sizeof(name), "n%d", n);
			ck_assert_int_eq(vrms_model_add_node(model,
							     &(struct vrms_node_spec){.name = name},
							     NULL),
					 n);
		}
		ck_assert_int_eq(vrms_model_seal(model, NULL), 0);
		struct vrms_planner *planner VRMS_CLEANUP(vrms_planner_freep) =
		    vrms_planner_new(model);
		struct vrms_outcome *outcome = vrms_outcome_new(model);

		vrms_failover_config_default(&config, model);
		struct vrms_failover *lists VRMS_CLEANUP(vrms_failover_freep) =
		    vrms_planner_lists(planner, &config);

		ck_assert_int_eq(vrms_survive(planner, lists, 4, outcome, &survival),
				 count == 48 ? 0 : -E2BIG);
		vrms_outcome_free(outcome);
	}
}
END_TEST

START_TEST(planning_gives_its_memory_back)
{
	enum { ROUNDS = 1000, HALF_THE_SMALLEST_CHUNK = 16 };
	size_t before = 0;

	/* The allocator's caches count as used, and grow for many rounds.  A leak costs a whole
	 * chunk in each round. */
	for (int round = 0; round < 2 * ROUNDS; round++) {
		before = round == ROUNDS ? mallinfo2().uordblks : before;
		prove(3, -1, 0);
	}
	vrms_solver_free(NULL);
	vrms_state_free(NULL);
	ck_assert_uint_le(mallinfo2().uordblks, before + ROUNDS * HALF_THE_SMALLEST_CHUNK);
}
END_TEST

START_TEST(pairs_of_losses_are_planned_up_to_100_nodes)
{
	for (int nodes = 100; nodes <= 101; nodes++) {
		const struct vrms_model_limits limits = {.nodes = nodes, .name_bytes = 1024};
		struct vrms_model *model VRMS_CLEANUP(vrms_model_freep) = vrms_model_new(&limits);
		struct vrms_failover_config config;
		char name[16];

		for (int n = 0; n < nodes; n++) {
			snprintf(name, sizeof(name), "n%d", n);
			ck_assert_int_eq(vrms_model_add_node(model,
							     &(struct vrms_node_spec){.name = name},
							     NULL),
					 n);
		}
		ck_assert_int_eq(vrms_model_seal(model, NULL), 0);
		vrms_failover_config_default(&config, model);
		ck_assert_int_eq(config.losses, nodes == 100 ? 2 : 1);
	}
}
END_TEST

START_TEST(a_cluster_without_vms_or_without_nodes_gets_empty_answers)
{
	for (int i = 0; i < 8; i++) {
		struct cluster empty = {.node_count = i % 4, .dim_count = VRMS_DIM_MAX};
		struct vrms_failover_config config;

		empty.vm_count = i == 4;
		empty.host[0] = VRMS_NODE_NONE;
		ck_assert_int_eq(cluster_build(&empty, NULL), 0);
		struct vrms_planner *planner = vrms_planner_new(empty.model);
		struct vrms_outcome *outcome = vrms_outcome_new(empty.model);

		vrms_failover_config_default(&config, empty.model);
		config.spreads = i > 3;
		struct vrms_failover *lists = vrms_planner_lists(planner, &config);

		ck_assert_int_eq(vrms_failover_case_count(lists),
				 empty.node_count * (empty.node_count + 1) / 2);
		vrms_planner_fail(planner, NULL, 0, outcome);
		ck_assert_int_eq(outcome->stopped_count, empty.vm_count);
		vrms_planner_trim(planner, 1, 1, outcome);
		ck_assert_int_eq(outcome->move_count, 0);
		vrms_planner_rebalance(planner,
				       &(struct vrms_rebalance_config){.moves_max = 1,
								       .parallel = 1,
								       .only_to = VRMS_NODE_NONE},
				       outcome);
		ck_assert_int_eq(outcome->move_count, 0);
		vrms_failover_free(lists);
		vrms_outcome_free(outcome);
		vrms_planner_free(planner);
		cluster_done(&empty);
	}
}
END_TEST

START_TEST(the_proof_begins_with_the_planners_state_and_leaves_it_as_it_was)
{
	struct vrms_failover_config config;
	struct vrms_survival survival;

	cluster_plain(&cluster, 5, 1, (int64_t[]){1}, (int[]){0}, 1);
	struct vrms_planner *planner = vrms_planner_new(cluster.model);
	struct vrms_outcome *outcome = vrms_outcome_new(cluster.model);

	vrms_planner_fail(planner, (int[]){0}, 1, outcome);
	vrms_failover_config_default(&config, cluster.model);
	struct vrms_failover *lists = vrms_planner_lists(planner, &config);

	ck_assert_int_eq(vrms_survive(planner, lists, 4, outcome, &survival), 0);
	ck_assert(survival.survives == 3 && survival.checked == 15 && survival.fatal == 1);
	ck_assert(vrms_planner_where(planner, 0) == 1 && !vrms_planner_is_alive(planner, 0));
	vrms_failover_free(lists);
	vrms_outcome_free(outcome);
	vrms_planner_free(planner);
	cluster_done(&cluster);
}
END_TEST

UNIT_MAIN("placement_failover", every_case_is_what_its_lists_and_details_lead_to,
	  a_list_names_other_online_hosts_once,
	  a_case_that_is_amended_with_its_own_result_stays_as_it_was,
	  the_proof_counts_every_loss_and_names_the_first_of_the_worst,
	  the_proof_takes_four_of_48_hosts_and_refuses_four_of_49, planning_gives_its_memory_back,
	  pairs_of_losses_are_planned_up_to_100_nodes,
	  a_cluster_without_vms_or_without_nodes_gets_empty_answers,
	  the_proof_begins_with_the_planners_state_and_leaves_it_as_it_was)
