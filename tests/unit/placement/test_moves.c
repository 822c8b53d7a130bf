/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Every decision that moves VMs is carried out on varied clusters and held against its outcome. */
#include "tests/unit/placement/placement_outcome.h"

enum { CLUSTERS = 150, PARALLEL = 2 };

static const int none[2] = {VRMS_NODE_NONE, VRMS_NODE_NONE};
static struct cluster cluster;
static struct vrms_planner *planner;
static struct vrms_outcome *outcome;
static int where[CLUSTER_VMS];
static int seed;

/* Ends the last cluster and makes the next one.  Returns false after the last. */
static bool next_cluster(void (*make)(struct cluster *, uint64_t))
{
	vrms_outcome_free(outcome);
	vrms_planner_free(planner);
	cluster_done(&cluster);
	if (++seed > CLUSTERS) {
		return false;
	}
	make(&cluster, seed);
	planner = vrms_planner_new(cluster.model);
	outcome = vrms_outcome_new(cluster.model);
	vrms_planner_set_effort(planner, 300, 8);
	memcpy(where, cluster.host, sizeof(where));
	return true;
}

/* Carries the outcome out, and checks that it describes what the planner now has. */
static void check_outcome(const int lost[2])
{
	follow(&cluster, outcome, where, seed);
	for (int v = 0; v < cluster.vm_count; v++) {
		ck_assert_msg(where[v] == vrms_planner_where(planner, v),
			      "seed %d: the outcome does not say where vm%d goes", seed, v);
	}
	for (int i = 0; i < outcome->move_count; i++) {
		ck_assert_int_eq(cluster.state[outcome->moves[i].to], VRMS_NODE_ONLINE);
		ck_assert(i == 0 || outcome->moves[i].batch >= outcome->moves[i - 1].batch);
	}
	for (int d = 0; d < cluster.dim_count; d++) {
		ck_assert_double_eq_tol(outcome->highest_before[d],
					highest_share(&cluster, cluster.host, none, d), 1e-9);
		ck_assert_double_eq_tol(outcome->highest_after[d],
					highest_share(&cluster, where, lost, d), 1e-9);
		ck_assert_msg(outcome->stopped_count > 0 ||
				  outcome->bound[d] <= outcome->highest_after[d] + 1e-9,
			      "seed %d: the plan beats its bound", seed);
	}
	for (int at = 0; at < cluster.node_count * cluster.dim_count; at++) {
		int node = at / cluster.dim_count, d = at % cluster.dim_count;

		if (!cluster.is_measured || d < cluster.dim_count - 1) {
			ck_assert_int_eq(outcome->before[at],
					 cluster_load(&cluster, cluster.host, node, d));
			ck_assert_int_eq(outcome->after[at],
					 cluster_load(&cluster, where, node, d));
		}
	}
}

/* All moves of a batch run at once, and a VM that migrates takes up room on both hosts. */
static void check_batches(void)
{
	int before[CLUSTER_VMS], arriving[CLUSTER_VMS];

	ck_assert_msg(outcome->ordered, "seed %d: the moves have no order", seed);
	memcpy(before, cluster.host, sizeof(before));
	for (int first = 0, end = 0; first < outcome->move_count; first = end) {
		const struct vrms_move *moves = outcome->moves;

		memset(arriving, 0xff, sizeof(arriving));
		for (; end < outcome->move_count && moves[end].batch == moves[first].batch; end++) {
			arriving[moves[end].vm] = moves[end].to;
		}
		for (int at = 0; at < cluster.node_count * cluster.dim_count; at++) {
			int node = at / cluster.dim_count, d = at % cluster.dim_count;
			int64_t more =
			    cluster_load(&cluster, arriving, node, d) - cluster.other[node][d];

			ck_assert_msg(more == 0 || cluster_load(&cluster, before, node, d) + more <=
						       cluster.capacity[node][d],
				      "seed %d: a batch overfills n%d", seed, node);
		}
		for (int i = first; i < end; i++) {
			before[moves[i].vm] = moves[i].to;
		}
	}
}

static int first_online(void)
{
	int node = seed % cluster.node_count;

	while (cluster.state[node] != VRMS_NODE_ONLINE) {
		node = (node + 1) % cluster.node_count;
	}
	return node;
}

START_TEST(a_failure_is_described_as_it_was_decided)
{
	while (next_cluster(cluster_varied)) {
		const int lost[2] = {first_online(), VRMS_NODE_NONE};

		lose(&cluster, where, lost, 1);
		vrms_planner_fail(planner, lost, 1, outcome);
		check_outcome(lost);
		check_end(&cluster, where, seed);
		ck_assert(!vrms_planner_is_alive(planner, lost[0]));
		for (int i = 0; i < outcome->stopped_count; i++) {
			ck_assert_int_ne(vrms_planner_lack_of(planner, outcome->stopped[i]),
					 VRMS_PLANNER_LACKS_NOTHING);
		}
	}
}
END_TEST

START_TEST(a_drain_empties_its_node_and_stops_no_vm_elsewhere)
{
	while (next_cluster(cluster_varied)) {
		int node = first_online();

		vrms_planner_drain(planner, node, PARALLEL, outcome);
		check_outcome(none);
		check_end(&cluster, where, seed);
		check_batches();
		ck_assert(vrms_planner_is_alive(planner, node));
		for (int v = 0; v < cluster.vm_count; v++) {
			ck_assert_int_ne(where[v], node);
			ck_assert(where[v] >= 0 || cluster.host[v] == node || cluster.host[v] < 0);
		}
	}
}
END_TEST

START_TEST(trimming_raises_no_highest_load)
{
	int lowered = 0;

	while (next_cluster(cluster_varied)) {
		vrms_planner_trim(planner, 4, PARALLEL, outcome);
		check_outcome(none);
		check_end(&cluster, where, seed);
		check_batches();
		for (int d = 0; d < cluster.dim_count; d++) {
			ck_assert_double_le(outcome->highest_after[d],
					    outcome->highest_before[d] + 1e-9);
		}
		lowered += outcome->highest_after[0] < outcome->highest_before[0];
	}
	ck_assert_int_gt(lowered, CLUSTERS / 10);
}
END_TEST

static void count_kind(void *context, const char *what, const char *name)
{
	bool is_rule = strcmp(what, "rule") == 0;

	ck_assert_int_eq(name[0], is_rule ? 'r' : 'n');
	((int *)context)[is_rule]++;
}

/* Returns the number of broken rules and overloaded nodes, which the planner has to know too. */
static int count_broken(void)
{
	int told[2] = {0}, rules = 0, nodes = 0;

	for (int r = 0; r < cluster.rule_count; r++) {
		rules += !cluster_keeps_rule(&cluster, &cluster.rule[r], where);
	}
	for (int n = 0; n < cluster.node_count; n++) {
		bool is_over = false;

		for (int d = 0; d < cluster.dim_count; d++) {
			is_over |= cluster_load(&cluster, where, n, d) > cluster.capacity[n][d];
		}
		nodes += is_over;
	}
	ck_assert_int_eq(vrms_planner_broken(planner, count_kind, told), rules + nodes);
	ck_assert_int_eq(told[true], rules);
	ck_assert_int_eq(told[false], nodes);
	return rules + nodes;
}

START_TEST(a_rebalance_mends_most_of_what_is_broken_and_moves_no_fixed_vm)
{
	int all_before = 0, all_after = 0;

	while (next_cluster(cluster_troubled)) {
		const bool fixed[CLUSTER_VMS] = {[1] = true};
		const struct vrms_rebalance_config config = {.moves_max = 8,
							     .parallel = PARALLEL,
							     .gain_min = 0.05,
							     .only_to = VRMS_NODE_NONE,
							     .fixed = fixed};
		int before = count_broken();

		vrms_planner_rebalance(planner, &config, outcome);
		check_outcome(none);
		check_batches();
		ck_assert_int_eq(where[1], cluster.host[1]);
		ck_assert_int_le(count_broken(), before);
		all_before += before;
		all_after += count_broken();
	}
	ck_assert_int_lt(all_after, all_before * 2 / 3);
}
END_TEST

START_TEST(the_planner_follows_what_another_one_has_decided)
{
	while (next_cluster(cluster_varied)) {
		const int lost[2] = {first_online(), VRMS_NODE_NONE};
		int decided[CLUSTER_VMS];
		bool drains = seed % 2 == 0;

		if (drains) {
			vrms_planner_drain(planner, lost[0], PARALLEL, outcome);
		} else {
			vrms_planner_fail(planner, lost, 1, outcome);
		}
		int stopped = outcome->stopped_count, moved = 0;

		for (int v = 0; v < cluster.vm_count; v++) {
			decided[v] = vrms_planner_where(planner, v);
			moved += decided[v] >= 0 && decided[v] != cluster.host[v];
		}
		vrms_planner_reset(planner);
		vrms_planner_lose(planner, lost, !drains);
		vrms_planner_follow(planner, decided, drains ? lost[0] : VRMS_NODE_NONE, outcome);
		ck_assert_int_eq(outcome->stopped_count, stopped);
		ck_assert_int_eq(outcome->move_count, moved);
		for (int i = 0; i < moved; i++) {
			const struct vrms_move *move = &outcome->moves[i];
			enum vrms_move_kind leaving = drains ? VRMS_MOVE_DRAIN : VRMS_MOVE_RECOVER;

			ck_assert_int_eq(move->from, cluster.host[move->vm]);
			ck_assert_int_eq(move->to, decided[move->vm]);
			ck_assert_int_eq(move->kind, move->from < 0          ? VRMS_MOVE_RECOVER
						     : move->from == lost[0] ? leaving
									     : VRMS_MOVE_FOLLOW);
			ck_assert(move->cold || move->from < 0 || !cluster.cold[move->vm]);
		}
	}
}
END_TEST

/* Returns the single losses that leave no VM down, and above them those that need no move either.
 */
static unsigned survived_bits(void)
{
	struct vrms_failover_config config;
	unsigned bits = 0;

	vrms_failover_config_default(&config, cluster.model);
	struct vrms_failover *lists = vrms_planner_lists(planner, &config);

	for (int n = 0; n < cluster.node_count; n++) {
		const struct vrms_case *found = vrms_failover_case(lists, n);

		bits |= (found->down > 0 ? 0 : found->shifts > 0 ? 1U : 0x10001U) << n;
	}
	vrms_failover_free(lists);
	return bits;
}

START_TEST(a_rebalance_gives_up_no_survived_loss_when_it_is_asked_to_keep_them)
{
	int harmed[2] = {0}, moved = 0;

	while (next_cluster(cluster_brittle)) {
		struct vrms_rebalance_config config = {6, PARALLEL, 0.05, VRMS_NODE_NONE};
		unsigned before = survived_bits();

		for (int keeps = 0; count_broken() == 0 && keeps < 2; keeps++) {
			config.keeps_survival = keeps;
			vrms_planner_rebalance(planner, &config, outcome);
			harmed[keeps] += (before & ~survived_bits()) != 0;
			moved += keeps && outcome->move_count > 0;
			vrms_planner_reset(planner);
		}
	}
	ck_assert_int_gt(harmed[false], 3);
	ck_assert_int_eq(harmed[true], 0);
	ck_assert_int_gt(moved, CLUSTERS / 4);
}
END_TEST

UNIT_MAIN("placement_moves", a_failure_is_described_as_it_was_decided,
	  a_drain_empties_its_node_and_stops_no_vm_elsewhere, trimming_raises_no_highest_load,
	  a_rebalance_mends_most_of_what_is_broken_and_moves_no_fixed_vm,
	  the_planner_follows_what_another_one_has_decided,
	  a_rebalance_gives_up_no_survived_loss_when_it_is_asked_to_keep_them)
