/* rebalance.c - moves of running VMs: onto a node that is back, and away from the fullest.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include "simulator/world/world.h"

/* A guest of a node that may move and is not larger than `most` bytes; the largest of those, or -1.
 */
static int pick_guest(const struct vrms_sim_world *world, int from, int to, int64_t most)
{
	int best = -1;

	for (int vm = world->node[from].residents.head; vm >= 0;
	     vm = world->vm[vm].next[VRMS_SIM_RESIDENT]) {
		int64_t memory = world->scenario->vm[vm].memory;

		if (world->vm[vm].state == VRMS_SIM_VM_RUNNING && memory <= most &&
		    world->vm[vm].managed && vrms_sim_place_fits(world, vm, to) &&
		    (best < 0 || memory > world->scenario->vm[best].memory)) {
			best = vm;
		}
	}
	return best;
}

static int fullest(const struct vrms_sim_world *world)
{
	int worst = -1;

	for (int node = 0; node < world->node_count; node++) {
		if (world->node[node].state == VRMS_SIM_MEMBER &&
		    (worst < 0 ||
		     vrms_sim_free_share(world, node) < vrms_sim_free_share(world, worst))) {
			worst = node;
		}
	}
	return worst;
}

void vrms_sim_place_rebalance(struct vrms_sim_world *world, int node)
{
	for (int moves = 0; moves <= world->vm_count / world->node_count; moves++) {
		int from = fullest(world);

		if (from < 0 || from == node) {
			return;
		}
		/* Not more than half the difference: the source must not become the emptier one. */
		double difference =
		    vrms_sim_free_share(world, node) - vrms_sim_free_share(world, from);
		int64_t most =
		    (int64_t)(difference / 2 * (double)world->scenario->node[from].memory);
		int vm = pick_guest(world, from, node, most);

		if (vm < 0) {
			return;
		}
		vrms_sim_operation_migrate(world, vm, node);
	}
}

void vrms_sim_affinity_return(struct vrms_sim_world *world, int node)
{
	const struct vrms_sim_scenario *scenario = world->scenario;

	for (int i = 0; i < scenario->ruled_count; i++) {
		int vm = scenario->ruled[i];
		const struct vrms_sim_vm *item = &world->vm[vm];

		if (!scenario->vm[vm].stays && item->state == VRMS_SIM_VM_RUNNING &&
		    item->on >= 0 && !item->paused && item->host != node &&
		    vrms_sim_scenario_score(scenario, vm, node) >
			vrms_sim_scenario_score(scenario, vm, item->host)) {
			vrms_sim_move(world, vm, node, true);
		}
	}
}
