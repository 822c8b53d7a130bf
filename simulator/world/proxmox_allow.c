/* proxmox_allow.c - finds the nodes on which the rules allow a VM to run, as Proxmox HA interprets
 * them.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include "simulator/world/proxmox.h"

bool vrms_sim_manager_is_partner(const struct vrms_sim_world *world, int vm, int other)
{
	const struct vrms_sim_vm_spec *spec = world->scenario->vm;

	return vm == other || (spec[vm].together != 0 && spec[vm].together == spec[other].together);
}

/* Partners inherit each other's rules. */
void vrms_sim_manager_read_rules(struct vrms_sim_world *world)
{
	const struct vrms_sim_scenario *scenario = world->scenario;

	for (int i = 0; i < scenario->ruled_count; i++) {
		int vm = scenario->ruled[i], rule_owner = -1;
		struct vrms_sim_service *service = &world->manager->service[vm];

		for (int k = 0; k < scenario->ruled_count; k++) {
			if (vrms_sim_manager_is_partner(world, vm, scenario->ruled[k])) {
				service->group_apart |= scenario->vm[scenario->ruled[k]].apart;
			}
		}
		for (int k = 0; k < scenario->preference_count && rule_owner != vm; k++) {
			if (vrms_sim_manager_is_partner(world, vm, scenario->preference[k].vm)) {
				rule_owner = scenario->preference[k].vm;
			}
		}
		service->rule_owner = rule_owner >= 0 ? rule_owner : vm;
	}
}

static int64_t priority_of(const struct vrms_sim_world *world, int vm, int node)
{
	return vrms_sim_scenario_score(world->scenario, world->manager->service[vm].rule_owner,
				       node);
}

/* A VM that a rule names is also kept apart from the other VM's partners.  The partners of the two
 * VMs may share a node. */
static bool are_apart(const struct vrms_sim_world *world, int one, int other)
{
	const struct vrms_sim_vm_spec *spec = world->scenario->vm;
	const struct vrms_sim_service *service = world->manager->service;

	return !vrms_sim_manager_is_partner(world, one, other) &&
	       ((spec[one].apart & service[other].group_apart) != 0 ||
		(spec[other].apart & service[one].group_apart) != 0);
}

static bool is_at(const struct vrms_sim_world *world, int vm, int node)
{
	return world->manager->service[vm].at == node || world->manager->service[vm].to == node;
}

bool vrms_sim_manager_forbids(const struct vrms_sim_world *world, int vm, int node)
{
	for (int i = 0; i < world->scenario->ruled_count; i++) {
		int other = world->scenario->ruled[i];

		if (is_at(world, other, node) && are_apart(world, vm, other)) {
			return true;
		}
	}
	return priority_of(world, vm, node) == VRMS_SIM_FORBIDDEN;
}

static int partners_at(const struct vrms_sim_world *world, int vm, int node)
{
	int count = 0;

	for (int i = 0; i < world->scenario->ruled_count; i++) {
		int other = world->scenario->ruled[i];

		count += other != vm && vrms_sim_manager_is_partner(world, vm, other) &&
			 is_at(world, other, node);
	}
	return count;
}

/* True if the VM's rule gives its nodes different priorities.  Proxmox never uses a node below the
 * highest priority.  The simulator does so for such a VM when VMs that it must stay apart from
 * occupy the better nodes. */
static bool ranks_nodes(const struct vrms_sim_world *world, int vm)
{
	int64_t seen = -1;

	for (int i = 0; i < world->scenario->preference_count; i++) {
		const struct vrms_sim_preference *preference = &world->scenario->preference[i];

		if (preference->vm != world->manager->service[vm].rule_owner) {
			continue;
		}
		if (seen >= 0 && preference->priority != seen) {
			return true;
		}
		seen = preference->priority;
	}
	return false;
}

void vrms_sim_manager_allow(struct vrms_sim_world *world, int vm, bool with_partners)
{
	struct vrms_sim_manager *manager = world->manager;
	int64_t highest = 0;
	bool ranks = ranks_nodes(world, vm);
	int meeting = -1, most = 0;

	for (int node = 0; node < world->node_count; node++) {
		if (vrms_sim_place_is_open(world, node) && priority_of(world, vm, node) > highest &&
		    !(ranks && vrms_sim_manager_forbids(world, vm, node))) {
			highest = priority_of(world, vm, node);
		}
	}
	for (int i = 0; i < world->node_count; i++) {
		int node = manager->nodes[i];

		manager->allowed[node] = vrms_sim_place_is_open(world, node) &&
					 priority_of(world, vm, node) == highest &&
					 !vrms_sim_vm_banned(world, vm, node) &&
					 !vrms_sim_manager_forbids(world, vm, node);
		if (with_partners && manager->allowed[node] &&
		    partners_at(world, vm, node) > most) {
			most = partners_at(world, vm, node);
			meeting = node;
		}
	}
	for (int node = 0; node < world->node_count && meeting >= 0; node++) {
		manager->allowed[node] = node == meeting;
	}
}
