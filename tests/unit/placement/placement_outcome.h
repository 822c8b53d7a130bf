/* placement_outcome.h - carries out the planner's answers on a test's cluster, and checks them.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_TESTS_UNIT_PLACEMENT_PLACEMENT_OUTCOME_H
#define VRMS_TESTS_UNIT_PLACEMENT_PLACEMENT_OUTCOME_H

#include "tests/unit/placement/placement_cluster.h"

/* Does a live migration of vm find room, its old place still taken? Cold moves need no such room.
 */
static inline bool has_room(const struct cluster *cluster, const int *where, int vm, int to)
{
	for (int d = 0; d < cluster->dim_count; d++) {
		if (cluster->demand[vm][d] > 0 &&
		    cluster_load(cluster, where, to, d) + cluster->demand[vm][d] >
			cluster->capacity[to][d]) {
			return false;
		}
	}
	return true;
}

/* What is stopped and started elsewhere leaves its host when the batch begins. */
static inline void stop_cold(const struct vrms_outcome *outcome, int first, int *where)
{
	int batch = outcome->moves[first].batch;

	for (int i = first; i < outcome->move_count && outcome->moves[i].batch == batch; i++) {
		const struct vrms_move *move = &outcome->moves[i];

		if (move->cold && where[move->vm] == move->from) {
			where[move->vm] = VRMS_NODE_NONE;
		}
	}
}

/* Carries the moves out one by one and checks each of them. */
static inline void follow(const struct cluster *cluster, const struct vrms_outcome *outcome,
			  int *where, uint64_t seed)
{
	for (int i = 0; i < outcome->stopped_count; i++) {
		where[outcome->stopped[i]] = VRMS_NODE_NONE;
	}
	for (int i = 0; i < outcome->move_count; i++) {
		const struct vrms_move *move = &outcome->moves[i];

		if (i == 0 || move->batch != outcome->moves[i - 1].batch) {
			stop_cold(outcome, i, where);
		}
		ck_assert_msg(move->from < 0 || where[move->vm] == move->from ||
				  where[move->vm] < 0,
			      "seed %d: move %d does not begin where vm%d is", (int)seed, i,
			      move->vm);
		for (int k = 0; k < i; k++) {
			ck_assert_msg(outcome->moves[k].vm != move->vm ||
					  outcome->moves[k].batch < move->batch,
				      "seed %d: vm%d moves twice at once", (int)seed, move->vm);
		}
		ck_assert_msg(has_room(cluster, where, move->vm, move->to),
			      "seed %d: no room for move %d of vm%d", (int)seed, i, move->vm);
		ck_assert_msg(move->kind == VRMS_MOVE_RECOVER || move->cold ||
				  !cluster->cold[move->vm],
			      "seed %d: vm%d cannot be live-migrated", (int)seed, move->vm);
		where[move->vm] = move->to;
	}
}

static inline void check_end(const struct cluster *cluster, const int *where, uint64_t seed)
{
	ck_assert_msg(cluster_keeps_capacity(cluster, where), "seed %d: over capacity", (int)seed);
	ck_assert_msg(cluster_keeps_rules(cluster, where), "seed %d: a rule is broken", (int)seed);
}

static inline void lose(const struct cluster *cluster, int *where, const int *nodes, int count)
{
	memcpy(where, cluster->host, sizeof(cluster->host));
	for (int v = 0; v < cluster->vm_count; v++) {
		for (int i = 0; i < count; i++) {
			where[v] = cluster->host[v] == nodes[i] ? VRMS_NODE_NONE : where[v];
		}
	}
}

/* Returns the highest share of a capacity among the nodes that are neither offline nor lost. */
static inline double highest_share(const struct cluster *cluster, const int *where,
				   const int lost[2], int d)
{
	bool is_measured = cluster->is_measured && d == cluster->dim_count - 1;
	double highest = 0;

	for (int n = 0; n < cluster->node_count; n++) {
		int64_t load = cluster_load(cluster, where, n, d);

		for (int v = 0; is_measured && v < cluster->vm_count; v++) {
			load += where[v] == n ? cluster->load[v] : 0;
		}
		double share = (double)load / (double)cluster->capacity[n][d];

		if (cluster->state[n] != VRMS_NODE_OFFLINE && n != lost[0] && n != lost[1] &&
		    share > highest) {
			highest = share;
		}
	}
	return highest;
}

#endif
