/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The planner's answers on varied clusters are those that were recorded.
 *
 * Most of the planner is heuristics, and a fault in one gives an answer that is valid but worse.
 * The other tests judge whether an answer is valid.  This one notices that an answer has changed.
 * After a deliberate change, compare the sums in its message with the recorded ones, in which less
 * is better, and record the new line.
 */
#include <math.h>

#include "placement/core/keep.h"
#include "placement/core/survive.h"
#include "tests/unit/digest.h"
#include "tests/unit/placement/placement_cluster.h"

enum { STEPS = 300, SHIFTS_MAX = 8 };

static struct cluster cluster;
static struct vrms_planner *planner;
static struct vrms_outcome *outcome;
static int64_t down, moves, load_pct;

static void note_loads(const double *highest, const double *bound)
{
	for (int d = 0; d < cluster.dim_count; d++) {
		load_pct += llround(100 * highest[d]);
		digest_add(llround(1e6 * highest[d]));
		digest_add(llround(1e6 * bound[d]));
	}
}

static void note_outcome(void)
{
	down += outcome->stopped_count;
	moves += outcome->move_count;
	for (int i = 0; i < outcome->stopped_count; i++) {
		digest_add(outcome->stopped[i]);
	}
	for (const struct vrms_move *move = outcome->moves;
	     move < outcome->moves + outcome->move_count; move++) {
		digest_add(move->vm);
		digest_add(move->from);
		digest_add(move->to);
		digest_add(move->batch);
		digest_add(2 * move->kind + move->cold);
	}
	for (int at = 0; at < cluster.node_count * cluster.dim_count; at++) {
		digest_add(outcome->before[at]);
		digest_add(outcome->after[at]);
	}
	digest_add(2 * outcome->fewest + outcome->ordered);
	note_loads(outcome->highest_after, outcome->bound);
}

/* Also stores the lists in the form of earlier ones. */
static void note_lists(const struct vrms_failover *lists, int *ret_earlier)
{
	for (int at = 0; at < cluster.vm_count * VRMS_LIST_MAX; at++) {
		int count, rank = at % VRMS_LIST_MAX;
		const int *list = vrms_failover_list(lists, at / VRMS_LIST_MAX, &count);

		ret_earlier[at] = rank < count ? list[rank] : VRMS_NODE_NONE;
		digest_add(ret_earlier[at]);
	}
	for (int i = 0; i < vrms_failover_case_count(lists); i++) {
		const struct vrms_case *found = vrms_failover_case(lists, i);

		down += found->down;
		moves += found->shifts;
		digest_add(8 * found->is_open + 4 * found->by_list + 2 * found->fewest +
			   found->cut);
		note_loads(found->highest, found->bound);
		for (int k = 0; k < found->detail_count; k++) {
			digest_add(vrms_failover_details(lists, found)[k].unit);
			digest_add(vrms_failover_details(lists, found)[k].from);
			digest_add(vrms_failover_details(lists, found)[k].to);
		}
	}
}

static void make_usual(struct cluster *made, uint64_t seed)
{
	static void (*const makers[])(struct cluster *, uint64_t) = {
	    cluster_random,   cluster_varied, cluster_troubled, cluster_varied,
	    cluster_brittle,  cluster_varied, cluster_troubled, cluster_varied,
	    cluster_troubled, cluster_varied, cluster_brittle,
	};

	makers[seed % VRMS_COUNT_OF(makers)](made, seed);
}

/* Decides on so many clusters, and compares all answers with the recorded line. */
static void check(void (*make)(struct cluster *, uint64_t), void (*decide)(int seed), int count,
		  const char *recorded)
{
	char text[128];

	if (digest_skips_other_rounding()) {
		return;
	}
	for (int seed = 1; seed <= count; seed++) {
		make(&cluster, seed);
		planner = vrms_planner_new(cluster.model);
		outcome = vrms_outcome_new(cluster.model);
		vrms_planner_set_effort(planner, STEPS, SHIFTS_MAX);
		decide(seed);
		vrms_outcome_free(outcome);
		vrms_planner_free(planner);
		cluster_done(&cluster);
	}
	snprintf(text, sizeof(text),
		 "%" PRId64 " down, %" PRId64 " moves, load %" PRId64 ", digest %016" PRIx64, down,
		 moves, load_pct, digest);
	ck_assert_str_eq(text, recorded);
}

static void fail_and_place(int seed)
{
	for (int node = seed % 2; node < cluster.node_count; node += 2) {
		vrms_planner_reset(planner);
		vrms_planner_fail(planner, (int[]){node, seed % cluster.node_count},
				  1 + seed % 5 / 4, outcome);
		note_outcome();
	}
	vrms_planner_reset(planner);
	digest_add(vrms_planner_lose(planner, (int[]){seed / 2 % cluster.node_count}, 1));
	for (int vm = 0; vm < cluster.vm_count; vm++) {
		digest_add(vrms_planner_where(planner, vm) < 0 ? vrms_planner_lack_of(planner, vm)
							       : 0);
	}
	vrms_planner_place(planner, (int[]){2, 0, 1, 2}, 4, outcome);
	note_outcome();
}

static void drain_and_trim(int seed)
{
	vrms_planner_drain(planner, seed % cluster.node_count, 1 + seed % 2, outcome);
	note_outcome();
	vrms_planner_reset(planner);
	vrms_planner_trim(planner, 1 + seed % 7, 1 + seed % 2, outcome);
	note_outcome();
}

static void rebalance(int seed)
{
	const bool fixed[CLUSTER_VMS] = {[2] = true};
	const struct vrms_rebalance_config config = {
	    .moves_max = 1 + seed % 7,
	    .parallel = 1 + seed % 2,
	    .gain_min = 0.1,
	    .only_to = seed % 5 == 1 ? seed % cluster.node_count : VRMS_NODE_NONE,
	    .fixed = seed % 4 == 0 ? fixed : NULL,
	    .keeps_survival = cluster.node_count <= 5,
	};

	vrms_planner_rebalance(planner, &config, outcome);
	note_outcome();
}

/* The second lists are made after a change of the cluster, with the first ones as earlier lists. */
static void plan_twice(int seed)
{
	int earlier[CLUSTER_VMS * VRMS_LIST_MAX];
	struct vrms_failover_config config;
	struct vrms_survival survival;
	char text[128];

	vrms_failover_config_default(&config, cluster.model);
	config.steps = STEPS / 3;
	config.list_length += seed % 3;
	config.details = seed % 7 == 0 ? 20 : config.details;
	config.spreads = seed % 4 == 1;
	struct vrms_failover *lists = vrms_planner_lists(planner, &config);

	note_lists(lists, earlier);
	for (int i = seed % 13; seed % 5 == 0 && i < vrms_failover_case_count(lists); i += 3) {
		vrms_failover_leave_open(lists, i);
	}
	ck_assert_int_eq(vrms_survive(planner, lists, cluster.node_count < 6 ? 3 : 2, outcome,
				      &survival),
			 0);
	digest_add(survival.fatal);
	digest_add(survival.survives);
	digest_add(survival.worst.down);
	digest_add(survival.worst.node[0]);
	digest_add(survival.checked + 1000 * survival.open);
	for (int i = 0; i < vrms_failover_case_count(lists); i++) {
		const int *nodes = vrms_failover_case(lists, i)->node;

		vrms_planner_decide(planner, lists, nodes, nodes[1] < 0 ? 1 : 2, outcome);
		note_outcome();
		vrms_planner_reset(planner);
	}
	vrms_failover_free(lists);
	vrms_planner_trim(planner, seed % 2, 1, outcome);
	config.losses = 1;
	config.earlier = seed % 3 == 0 ? NULL : earlier;
	config.spreads = seed % 4 > 0;
	lists = vrms_planner_lists(planner, &config);
	struct vrms_keep_verdict verdict = vrms_keep_judge(cluster.model, earlier, lists, 0.02);

	vrms_keep_text(&verdict, text, sizeof(text));
	digest_add_text(text);
	digest_add(verdict.old_down + 1000 * verdict.new_down);
	note_lists(lists, earlier);
	vrms_failover_free(lists);
}

static void note_broken(void *context, const char *what, const char *name)
{
	(void)context;
	digest_add_text(what);
	digest_add_text(name);
}

/* Others move every third VM, and the lists are told that one loss ends that way. */
static void follow_and_amend(int seed)
{
	int where[CLUSTER_VMS], earlier[CLUSTER_VMS * VRMS_LIST_MAX];
	struct vrms_failover_config config;

	vrms_failover_config_default(&config, cluster.model);
	config.losses = seed % 5 == 0 ? 2 : 1;
	config.steps = STEPS / 10;
	struct vrms_failover *lists = vrms_planner_lists(planner, &config);

	for (int vm = 0; vm < cluster.vm_count; vm++) {
		where[vm] =
		    vm % 3 == 0 ? (seed + vm) % (cluster.node_count + 1) - 1 : cluster.host[vm];
		digest_add(vrms_failover_host(lists, vm));
		digest_add(vrms_model_vm_like(cluster.model, vm, seed % cluster.node_count));
	}
	ck_assert_ptr_null(vrms_failover_find(lists, 0, 0));
	digest_add(vrms_failover_find(lists, 1, 0) != NULL);
	vrms_failover_amend(lists, seed / 5 % vrms_failover_case_count(lists), where, seed % 2);
	vrms_failover_forget(lists, seed % cluster.vm_count);
	note_lists(lists, earlier);
	vrms_failover_free(lists);
	vrms_planner_follow(planner, where, seed % 3 - 1, outcome);
	note_outcome();
	digest_add(vrms_planner_broken(planner, note_broken, NULL));
}

/* Each decision begins with the cluster as the model says. */
static void decide_all(int seed)
{
	static void (*const decisions[])(int) = {fail_and_place, drain_and_trim, rebalance,
						 follow_and_amend, plan_twice};

	for (size_t i = 0; i < VRMS_COUNT_OF(decisions) - (seed % 3 > 0); i++) {
		decisions[i](seed);
		note_loads(outcome->highest_before, outcome->bound);
		vrms_planner_reset(planner);
	}
}

/* Asks for many small moves, with those that are possible at once in one batch. */
static void level_fully(int seed)
{
	const struct vrms_rebalance_config config = {.moves_max = 1000,
						     .parallel = 3,
						     .gain_min = seed % 3 * 0.25 + 0.001,
						     .only_to = VRMS_NODE_NONE,
						     .keeps_survival = cluster.node_count <= 4};

	vrms_planner_rebalance(planner, &config, outcome);
	note_outcome();
	vrms_planner_reset(planner);
	vrms_planner_trim(planner, 1000, 3, outcome);
	note_outcome();
	vrms_planner_reset(planner);
}

/* Each decision begins with the result of the one before, so some VMs are down already. */
static void go_on(int seed)
{
	int where[CLUSTER_VMS];

	vrms_planner_fail(planner, (int[]){seed % 3}, 1, outcome);
	note_outcome();
	vrms_planner_drain(planner, (seed + 1) % 3, 2, outcome);
	note_outcome();
	for (int vm = 0; vm < cluster.vm_count; vm++) {
		where[vm] = vm % 4 == 0 ? VRMS_NODE_NONE : vrms_planner_where(planner, vm);
	}
	vrms_planner_follow(planner, where, seed % 4 - 1, outcome);
	note_outcome();
	vrms_planner_fail(planner, NULL, 0, outcome);
	note_outcome();
	rebalance(seed);
	digest_add(vrms_planner_broken(planner, note_broken, NULL));
	vrms_planner_reset(planner);
}

static void decide_all_and_go_on(int seed)
{
	level_fully(seed);
	go_on(seed);
	decide_all(seed);
}

/* The efforts range from no search at all to one that has steps left for cheaper answers. */
static void make_room_with_each_effort(int seed)
{
	static const int steps[] = {0, 1, 3, 10, 40, 150, 1600};

	for (size_t i = 0; i < VRMS_COUNT_OF(steps); i++) {
		vrms_planner_set_effort(planner, steps[i], 2 + seed % 11);
		vrms_planner_fail(planner, (int[]){0}, 1, outcome);
		note_outcome();
		vrms_planner_reset(planner);
	}
	vrms_planner_set_effort(planner, STEPS, SHIFTS_MAX);
	drain_and_trim(seed / 2 * cluster.node_count);
	vrms_planner_reset(planner);
	rebalance(seed);
}

START_TEST(failures_are_answered_as_recorded)
{
	check(make_usual, fail_and_place, 150,
	      "363 down, 953 moves, load 84019, digest ef18343568cbb6fa");
}
END_TEST

START_TEST(drains_and_trims_are_answered_as_recorded)
{
	check(make_usual, drain_and_trim, 250,
	      "126 down, 820 moves, load 74709, digest a471f708a7a933c8");
}
END_TEST

START_TEST(rebalances_are_answered_as_recorded)
{
	check(make_usual, rebalance, 400, "0 down, 574 moves, load 55025, digest 0ee1e4fe7d299067");
}
END_TEST

START_TEST(lists_are_as_recorded)
{
	check(make_usual, plan_twice, 100,
	      "3356 down, 5659 moves, load 701611, digest 1f1ed68d5ab2de5c");
}
END_TEST

START_TEST(tight_clusters_are_answered_as_recorded)
{
	check(cluster_tight, decide_all, 300,
	      "11302 down, 8505 moves, load 1136587, digest bdd9cc1af9a8797e");
}
END_TEST

START_TEST(clusters_with_all_dimensions_are_answered_as_recorded)
{
	check(cluster_wide, decide_all, 45,
	      "674 down, 1534 moves, load 530265, digest 3e7b44393777592e");
}
END_TEST

START_TEST(contradictions_are_named_as_recorded)
{
	int count = 0;

	for (int seed = 1; seed <= 2000; seed++) {
		struct vrms_error error = {""};
		struct vrms_random random;

		vrms_random_init(&random, seed);
		cluster = (struct cluster){.node_count = 2 + seed % 5,
					   .vm_count = 4 + seed % 13,
					   .dim_count = 1,
					   .rack = {0, seed % 3 - 1, 1, 1, 2, 3}};
		while (cluster.rule_count <= seed % CLUSTER_RULES) {
			cluster_random_rule(&cluster, &random);
		}
		count += cluster_build(&cluster, &error) < 0;
		digest_add_text(error.text);
		cluster_done(&cluster);
	}
	ck_assert(count > 400 && count < 1800);
	digest_expect("c0e5908c6aae8c65");
}
END_TEST

START_TEST(odd_clusters_are_answered_as_recorded)
{
	check(cluster_odd, decide_all_and_go_on, 900,
	      "32081 down, 41486 moves, load 3992599, digest 9cc708057eeeacde");
}
END_TEST

START_TEST(room_is_made_in_packed_clusters_as_recorded)
{
	check(cluster_packed, make_room_with_each_effort, 160,
	      "1388 down, 3358 moves, load 217084, digest 2d124db634612cef");
}
END_TEST

START_TEST(many_moves_level_the_load_as_recorded)
{
	check(make_usual, level_fully, 200,
	      "0 down, 913 moves, load 53236, digest aaf6168f1b4bc68c");
}
END_TEST

START_TEST(the_lists_of_odd_clusters_are_as_recorded)
{
	check(cluster_odd, plan_twice, 500,
	      "16364 down, 20492 moves, load 1844198, digest 3b53a6d0f31cc9a2");
}
END_TEST

UNIT_MAIN("placement_answers", failures_are_answered_as_recorded,
	  drains_and_trims_are_answered_as_recorded, rebalances_are_answered_as_recorded,
	  lists_are_as_recorded, tight_clusters_are_answered_as_recorded,
	  clusters_with_all_dimensions_are_answered_as_recorded,
	  contradictions_are_named_as_recorded, odd_clusters_are_answered_as_recorded,
	  room_is_made_in_packed_clusters_as_recorded, many_moves_level_the_load_as_recorded,
	  the_lists_of_odd_clusters_are_as_recorded)
