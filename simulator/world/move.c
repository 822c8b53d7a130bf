/* move.c - VMs that run are moved with their partners: on request, and to mend broken rules.
 *
 * Source: Pacemaker Explained, location and colocation constraints: a mandatory constraint that is
 * broken moves the resource, or stops it where no node is left.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include "simulator/world/world.h"

static bool is_movable(const struct vrms_sim_world *world, int vm)
{
	const struct vrms_sim_vm *item = &world->vm[vm];

	return item->state == VRMS_SIM_VM_RUNNING && item->managed && item->on >= 0 &&
	       !item->paused && item->wanted;
}

/* The VM and its partners that have a host, in a part of scratch_vm. */
struct party {
	int32_t *vm;
	int count;
};

static struct party party_of(const struct vrms_sim_world *world, int vm)
{
	const struct vrms_sim_scenario *scenario = world->scenario;
	struct party party = {.vm = world->scratch_vm + 2 * world->vm_count, .count = 1};

	party.vm[0] = vm;
	for (int i = 0; i < scenario->ruled_count && scenario->vm[vm].together != 0; i++) {
		int other = scenario->ruled[i];

		if (other != vm && scenario->vm[other].together == scenario->vm[vm].together &&
		    world->vm[other].host >= 0) {
			party.vm[party.count++] = other;
		}
	}
	return party;
}

/* Rules look at where partners are going. */
static void aim(struct vrms_sim_world *world, const struct party *party, int node)
{
	for (int i = 0; i < party->count; i++) {
		struct vrms_sim_vm *item = &world->vm[party->vm[i]];

		item->to = item->host == node ? -1 : node;
	}
}

static bool all_movable(const struct vrms_sim_world *world, const struct party *party)
{
	for (int i = 0; i < party->count; i++) {
		if (!is_movable(world, party->vm[i])) {
			return false;
		}
	}
	return true;
}

static bool all_fit(struct vrms_sim_world *world, const struct party *party, int node)
{
	int64_t used = world->node[node].used_memory;
	bool fit = true;

	aim(world, party, node);
	for (int i = 0; i < party->count && fit; i++) {
		int vm = party->vm[i];

		if (world->vm[vm].host == node) {
			fit = vrms_sim_affinity_allows(world, vm, node);
		} else {
			fit = vrms_sim_place_fits(world, vm, node);
			world->node[node].used_memory += world->scenario->vm[vm].memory;
		}
	}
	world->node[node].used_memory = used;
	aim(world, party, -1);
	return fit;
}

bool vrms_sim_move(struct vrms_sim_world *world, int vm, int node, bool live)
{
	struct party party = party_of(world, vm);

	if (!all_movable(world, &party) || !all_fit(world, &party, node)) {
		return false;
	}
	aim(world, &party, node);
	for (int i = 0; i < party.count; i++) {
		if (world->vm[party.vm[i]].host != node) {
			vrms_sim_operation_move(world, party.vm[i], node, live);
		}
	}
	return true;
}

static bool is_misplaced(const struct vrms_sim_world *world, int vm)
{
	return !vrms_sim_affinity_allows(world, vm, world->vm[vm].host);
}

/* Is there a node that it likes better, and nothing that holds it? */
static bool is_drawn(const struct vrms_sim_world *world, int vm)
{
	int64_t here = vrms_sim_scenario_score(world->scenario, vm, world->vm[vm].host);
	struct party party = party_of(world, vm);

	for (int i = 0; i < party.count; i++) {
		if (world->vm[party.vm[i]].was_sent || world->scenario->vm[party.vm[i]].stays) {
			return false;
		}
	}
	for (int node = 0; node < world->node_count; node++) {
		if (vrms_sim_place_is_open(world, node) &&
		    vrms_sim_scenario_score(world->scenario, vm, node) > here) {
			return true;
		}
	}
	return false;
}

/* Nodes that take no guests are emptied by the round itself. */
static bool is_restless(const struct vrms_sim_world *world, int vm)
{
	return world->vm[vm].host >= 0 && vrms_sim_place_is_open(world, world->vm[vm].host) &&
	       (is_misplaced(world, vm) || is_drawn(world, vm));
}

bool vrms_sim_move_is_due(const struct vrms_sim_world *world)
{
	for (int i = 0; i < world->scenario->ruled_count; i++) {
		if (is_restless(world, world->scenario->ruled[i])) {
			return true;
		}
	}
	return false;
}

/* By what the party prefers, then by the fewest migrations, then by room; -1: none fits. */
static int best_node(struct vrms_sim_world *world, const struct party *party)
{
	int best = -1;
	double most = 0;

	for (int node = 0; node < world->node_count; node++) {
		double worth = vrms_sim_free_share(world, node) / 2;

		if (!all_fit(world, party, node)) {
			continue;
		}
		for (int i = 0; i < party->count; i++) {
			worth +=
			    (double)vrms_sim_scenario_score(world->scenario, party->vm[i], node) *
			    (party->count + 1);
			worth += world->vm[party->vm[i]].host == node;
		}
		if (best < 0 || worth > most) {
			best = node;
			most = worth;
		}
	}
	return best;
}

/* Is one that the VM must keep apart from, or together with, on its way already? */
static bool must_wait(const struct vrms_sim_world *world, int vm)
{
	const struct vrms_sim_scenario *scenario = world->scenario;
	const struct vrms_sim_vm_spec *spec = &scenario->vm[vm];

	for (int i = 0; i < scenario->ruled_count; i++) {
		const struct vrms_sim_vm_spec *other = &scenario->vm[scenario->ruled[i]];
		enum vrms_sim_vm_state state = world->vm[scenario->ruled[i]].state;

		if (((other->apart & spec->apart) != 0 ||
		     (spec->together != 0 && other->together == spec->together)) &&
		    state != VRMS_SIM_VM_RUNNING && state != VRMS_SIM_VM_STOPPED) {
			return true;
		}
	}
	return false;
}

void vrms_sim_move_mend(struct vrms_sim_world *world)
{
	/* The last gives way: Pacemaker assigns in the order of the configuration. */
	for (int i = world->scenario->ruled_count - 1; i >= 0 && world->mends; i--) {
		int vm = world->scenario->ruled[i];

		if (!is_movable(world, vm) || !is_restless(world, vm) || must_wait(world, vm)) {
			continue;
		}
		struct party party = party_of(world, vm);
		int node = all_movable(world, &party) ? best_node(world, &party) : -1;

		if (node >= 0) {
			vrms_sim_move(world, vm, node, true);
		} else if (is_misplaced(world, vm)) {
			vrms_sim_operation_stop(world, vm, VRMS_SIM_CAUSE_NO_ROOM);
		}
	}
}
