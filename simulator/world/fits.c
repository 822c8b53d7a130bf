/* fits.c - may a VM run on a node, and is there room for it?
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include "quorum/core/sickness.h"
#include "simulator/world/injected_bugs.h"
#include "simulator/world/scores.h"

/* May the node take new guests, as far as the cluster knows? */
bool vrms_sim_place_is_open(const struct vrms_sim_world *world, int index)
{
	const struct vrms_sim_node *node = &world->node[index];

	return vrms_sim_seems_open(world, index) && node->ring >= 0 &&
	       vrms_sim_round_decides(world, node->ring);
}

bool vrms_sim_place_fits(const struct vrms_sim_world *world, int vm, int node)
{
	return vrms_sim_place_is_open(world, node) && !vrms_sim_vm_banned(world, vm, node) &&
	       vrms_sim_affinity_allows(world, vm, node) &&
	       (vrms_sim_has_bug(world, VRMS_SIM_BUG_CAPACITY) ||
		world->node[node].used_memory + world->scenario->vm[vm].memory <=
		    world->scenario->node[node].memory);
}

/* The memory of a VM without utilization is only assumed, so it breaks no rule. */
void vrms_sim_check_capacity(struct vrms_sim_world *world, int node, int started_vm)
{
	int64_t used = world->scores == NULL ? world->node[node].used_memory : 0;

	for (int vm = world->node[node].residents.head; world->scores != NULL && vm >= 0;
	     vm = world->vm[vm].next[VRMS_SIM_RESIDENT]) {
		used += world->scores->resource[vm].needs.memory;
	}
	if (used <= world->scenario->node[node].memory) {
		return;
	}
	/* With this strategy, the admin has told Pacemaker to ignore sizes. */
	if (world->settings->strategy == VRMS_SIM_STRATEGY_DEFAULT) {
		world->record.overcommits++;
	} else {
		vrms_sim_break_rule(world, VRMS_SIM_RULE_OVER_CAPACITY, node, started_vm);
	}
}

double vrms_sim_free_share(const struct vrms_sim_world *world, int node)
{
	double capacity = (double)world->scenario->node[node].memory;

	return (capacity - (double)world->node[node].used_memory) / capacity;
}

int32_t vrms_sim_sickness_score(const struct vrms_sim_world *world, int vm, int node)
{
	const struct vrms_sick_vm *sick = &world->sick_vms[vm];

	if (sick->is_held && sick->host == node && !sick->bans[node]) {
		return VRMS_SICK_HOLD_SCORE;
	}
	return sick->target == node ? VRMS_SIM_INFINITY : sick->bans[node] ? -VRMS_SIM_INFINITY : 0;
}

bool vrms_sim_vm_banned(const struct vrms_sim_world *world, int vm, int node)
{
	const struct vrms_sim_vm *item = &world->vm[vm];

	for (int i = 0; i < VRMS_SIM_BANS_MAX; i++) {
		if (item->ban[i] == node && item->ban_life[i] == world->node[node].life) {
			return true;
		}
	}
	return world->sickness != NULL && vrms_sim_sickness_score(world, vm, node) < 0;
}

/* Is it there, or on its way? */
static bool is_at(const struct vrms_sim_world *world, const struct vrms_sim_vm *vm, int node)
{
	return vm->host == node || (vm->to == node && !vrms_sim_has_bug(world, VRMS_SIM_BUG_APART));
}

/* Where those who run together with it have to be looked for; -1: nowhere. */
static int home_of(const struct vrms_sim_world *world, int vm)
{
	int to = world->vm[vm].to;
	int node = to >= 0 && vrms_sim_place_is_open(world, to) ? to : world->vm[vm].host;

	return node >= 0 && vrms_sim_seems_open(world, node) ? node : -1;
}

/* Returns whether a score of -INFINITY keeps the VM from the node. */
static bool is_repelled(const struct vrms_sim_world *world, int vm, int node)
{
	const struct vrms_sim_resource *resource = &world->scores->resource[vm];

	for (int side = 0; side < VRMS_SIM_SIDES; side++) {
		VRMS_EACH_IN (row, resource->colocations[side].rows,
			      resource->colocations[side].count) {
			if (row->score == -VRMS_SIM_INFINITY && row->object >= 0 &&
			    is_at(world, &world->vm[row->object], node)) {
				return true;
			}
		}
	}
	return vrms_sim_scores_at(resource, node) == -VRMS_SIM_INFINITY;
}

bool vrms_sim_affinity_allows(const struct vrms_sim_world *world, int vm, int node)
{
	const struct vrms_sim_scenario *scenario = world->scenario;
	const struct vrms_sim_vm_spec *spec = &scenario->vm[vm];

	if (world->scores != NULL && is_repelled(world, vm, node)) {
		return false;
	}
	if (!spec->ruled || vrms_sim_has_bug(world, VRMS_SIM_BUG_AFFINITY)) {
		return true;
	}
	if (spec->strict && vrms_sim_scenario_score(scenario, vm, node) == VRMS_SIM_FORBIDDEN) {
		return false;
	}
	for (int i = 0; i < scenario->ruled_count; i++) {
		int other = scenario->ruled[i];
		const struct vrms_sim_vm_spec *rule = &scenario->vm[other];

		if (other == vm) {
			continue;
		}
		if ((rule->apart & spec->apart) != 0 && is_at(world, &world->vm[other], node)) {
			return false;
		}
		if (spec->together != 0 && rule->together == spec->together &&
		    home_of(world, other) >= 0 && home_of(world, other) != node) {
			return false;
		}
	}
	return true;
}
