/* load.c - CPU demand of VMs over time.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include "simulator/world/world.h"

double vrms_sim_demand(struct vrms_sim_world *world, int vm)
{
	const struct vrms_sim_scenario *scenario = world->scenario;
	double cores = (double)scenario->vm[vm].cores;

	if (scenario->load_count == 0 || scenario->load_first[vm] == scenario->load_first[vm + 1]) {
		return cores * world->settings->vm_load_pct / 100;
	}
	int64_t *at = &world->vm[vm].load_at;

	*at = *at < scenario->load_first[vm] ? scenario->load_first[vm] : *at;
	while (*at + 1 < scenario->load_first[vm + 1] &&
	       scenario->load[*at + 1].from_us <= world->now_us) {
		(*at)++;
	}
	return cores * (double)scenario->load[*at].pct / 100;
}

double vrms_sim_node_demand(struct vrms_sim_world *world, int node)
{
	double sum = 0;

	if (world->scenario->load_count == 0) {
		return (double)world->node[node].used_cores * world->settings->vm_load_pct / 100;
	}
	for (int vm = world->node[node].residents.head; vm >= 0;
	     vm = world->vm[vm].next[VRMS_SIM_RESIDENT]) {
		sum += vrms_sim_demand(world, vm);
	}
	return sum;
}
