/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The search for room after the loss of n0, beside a search through all placements. */
#include "tests/unit/placement/placement_outcome.h"

enum { MOVE_COST = 1000, NO_WAY = 1000 * MOVE_COST };

static struct cluster cluster;

/* Returns the cost of the planner's answer: MOVE_COST and the memory of each VM that makes room. */
static int64_t plan(int seed, bool *ret_fewest)
{
	ck_assert_int_eq(cluster_build(&cluster, NULL), 0);
	struct vrms_planner *planner = vrms_planner_new(cluster.model);
	struct vrms_outcome *outcome = vrms_outcome_new(cluster.model);
	int where[CLUSTER_VMS];
	int64_t cost = 0;

	lose(&cluster, where, (int[]){0}, 1);
	vrms_planner_fail(planner, (int[]){0}, 1, outcome);
	follow(&cluster, outcome, where, seed);
	for (int i = 0; i < outcome->move_count; i++) {
		const struct vrms_move *move = &outcome->moves[i];

		cost += move->kind == VRMS_MOVE_ROOM ? MOVE_COST + cluster.demand[move->vm][0] : 0;
	}
	cost = outcome->stopped_count > 0 ? NO_WAY : cost;
	*ret_fewest = outcome->fewest;
	vrms_outcome_free(outcome);
	vrms_planner_free(planner);
	cluster_done(&cluster);
	return cost;
}

/* Returns the least cost for the VMs from `vm` on.  The order of the moves is not considered. */
static int64_t least_cost(int64_t (*room)[VRMS_DIM_MAX], int vm)
{
	const int64_t *demand = cluster.demand[vm];
	int64_t least = vm == cluster.vm_count ? 0 : NO_WAY;

	for (int n = 1; least > 0 && n < cluster.node_count; n++) {
		room[n][0] -= demand[0];
		room[n][1] -= demand[1];
		if (room[n][0] >= 0 && room[n][1] >= 0) {
			bool is_free = cluster.host[vm] == 0 || cluster.host[vm] == n;
			int64_t cost =
			    least_cost(room, vm + 1) + (is_free ? 0 : MOVE_COST + demand[0]);

			least = cost < least ? cost : least;
		}
		room[n][0] += demand[0];
		room[n][1] += demand[1];
	}
	return least;
}

START_TEST(in_two_dimensions_the_moves_are_the_fewest_and_then_the_cheapest)
{
	int with_one = 0, with_more = 0, dearer = 0;

	for (int seed = 1; seed <= 300; seed++) {
		int64_t room[CLUSTER_NODES][VRMS_DIM_MAX];
		struct vrms_random random;
		bool is_fewest;

		vrms_random_init(&random, seed);
		cluster = (struct cluster){.node_count = 4, .vm_count = 10, .dim_count = 2};
		for (int at = 0; at < 2 * cluster.vm_count; at++) {
			int v = at / 2, d = at % 2;

			cluster.host[v] = v < 2 ? 0 : 1 + v % 3;
			cluster.demand[v][d] = (v < 2 ? 8 : 0) + cluster_pick(&random, 12);
			cluster.capacity[cluster.host[v]][d] += cluster.demand[v][d];
		}
		for (int at = 2; at < 2 * cluster.node_count; at++) {
			cluster.capacity[at / 2][at % 2] += 6 + cluster_pick(&random, 12);
		}
		memcpy(room, cluster.capacity, sizeof(room));
		int64_t least = least_cost(room, 0), cost = plan(seed, &is_fewest);

		/* Two moves may each need the other's room, so only a single one is sure to be
		 * found. */
		ck_assert_msg(cost == least || (cost > least && least >= 2 * MOVE_COST),
			      "seed %d: cost %d, the least is %d", seed, (int)cost, (int)least);
		ck_assert(is_fewest || cost >= 2 * MOVE_COST);
		with_one += least / MOVE_COST == 1;
		with_more += least >= 2 * MOVE_COST && least < NO_WAY;
		dearer += cost > least;
	}
	ck_assert(with_one > 20 && with_more > 20 && dearer < with_more / 20);
}
END_TEST

/* Only n1 is large enough for the lost VM, and it is full of VMs of the sizes 1 to `count`. */
static int64_t plan_for_crowd(int count, int64_t lost_size, bool *ret_fewest)
{
	cluster = (struct cluster){.node_count = 10,
				   .vm_count = count + 1,
				   .dim_count = 1,
				   .demand = {{lost_size}}};
	for (int v = 1; v <= count; v++) {
		cluster.host[v] = 1;
		cluster.demand[v][0] = 1 + v * 7 % count;
		cluster.capacity[1][0] += cluster.demand[v][0];
	}
	for (int n = 2; n < cluster.node_count; n++) {
		cluster.capacity[n][0] = count;
	}
	return plan(0, ret_fewest);
}

START_TEST(up_to_six_of_the_largest_vms_leave_a_host_for_one)
{
	bool is_fewest;

	ck_assert_int_eq(plan_for_crowd(8, 33, &is_fewest), 6 * MOVE_COST + 33);
	ck_assert(is_fewest);
	ck_assert_int_eq(plan_for_crowd(8, 34, &is_fewest), NO_WAY);
	ck_assert_int_eq(plan_for_crowd(24, 69, &is_fewest), 3 * MOVE_COST + 69);
	ck_assert(is_fewest);
	/* Of more than 24 VMs the smallest are not considered, so nothing is proven. */
	ck_assert_int_eq(plan_for_crowd(30, 87, &is_fewest), 3 * MOVE_COST + 87);
	ck_assert(!is_fewest);
}
END_TEST

START_TEST(more_than_six_moves_are_not_called_the_fewest_without_a_proof)
{
	bool is_fewest;

	/* Two lost VMs need four moves each.  The search does not try seven from one host. */
	cluster = (struct cluster){.node_count = 5,
				   .vm_count = 10,
				   .dim_count = 1,
				   .demand = {{40}, {40}},
				   .capacity = {{80}, {40}, {40}, {39}, {39}}};
	for (int v = 2; v < cluster.vm_count; v++) {
		cluster.host[v] = 1 + v % 2;
		cluster.demand[v][0] = 9;
	}
	ck_assert_int_eq(plan(0, &is_fewest), 8 * (MOVE_COST + 9));
	ck_assert(!is_fewest);
}
END_TEST

UNIT_MAIN("placement_room", in_two_dimensions_the_moves_are_the_fewest_and_then_the_cheapest,
	  up_to_six_of_the_largest_vms_leave_a_host_for_one,
	  more_than_six_moves_are_not_called_the_fewest_without_a_proof)
