/* affinity.c - rules about VMs and nodes: where a VM may run, which run together, which apart.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <limits.h>

#include "simulator/world/world.h"

int vrms_sim_affinity_place(const struct vrms_sim_world *world, int vm)
{
	int best = -1;
	int64_t most = 0;

	for (int node = 0; node < world->node_count; node++) {
		int64_t likes = vrms_sim_scenario_score(world->scenario, vm, node);

		if (node == world->vm[vm].host || !vrms_sim_place_fits(world, vm, node) ||
		    (best >= 0 && likes < most)) {
			continue;
		}
		if (best < 0 || likes > most || world->room[node] > world->room[best] ||
		    (world->room[node] == world->room[best] &&
		     world->rank[node] < world->rank[best])) {
			best = node;
			most = likes;
		}
	}
	return best;
}

int vrms_sim_affinity_compare(const struct vrms_sim_world *world, int one, int other)
{
	int first = INT_MAX, order = 0;

	for (int node = 0; node < world->node_count; node++) {
		int64_t left, right;

		if (world->rank[node] > first || !vrms_sim_place_is_open(world, node)) {
			continue;
		}
		left = vrms_sim_scenario_score(world->scenario, one, node);
		right = vrms_sim_scenario_score(world->scenario, other, node);
		if (left != right) {
			first = world->rank[node];
			order = left > right ? -1 : 1;
		}
	}
	return order;
}
