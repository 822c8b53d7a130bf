/* ask.c - when the scheduler is asked to run, and whose ring may decide.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include "simulator/world/injected_bugs.h"
#include "simulator/world/world.h"

bool vrms_sim_round_decides(const struct vrms_sim_world *world, int ring)
{
	return world->ring[ring].quorate || world->settings->no_quorum == VRMS_SIM_IGNORE ||
	       vrms_sim_has_bug(world, VRMS_SIM_BUG_QUORUM);
}

int64_t vrms_sim_round_us(const struct vrms_sim_world *world)
{
	/* Measured: the scheduler's time grows with VMs times nodes. */
	double pairs = (double)world->vm_count * world->node_count;

	return world->settings->transition_delay_us + world->settings->scheduler_us +
	       (int64_t)(pairs * (double)world->settings->scheduler_per_vm_node_ns / 1000);
}

/* A controller that starts and finds no DC waits for dc-deadtime before it calls an election.
 * Source: Pacemaker Explained, cluster options, dc-deadtime.
 */
int64_t vrms_sim_round_ready_us(const struct vrms_sim_world *world, int index)
{
	const struct vrms_sim_ring *ring = &world->ring[index];
	int64_t first_us = VRMS_SIM_NEVER;

	for (int i = 0; i < ring->count && first_us > world->now_us; i++) {
		int64_t ready_us = world->node[ring->member[i]].ready_us;

		first_us = ready_us < first_us ? ready_us : first_us;
	}
	return first_us;
}

void vrms_sim_round_ask(struct vrms_sim_world *world, int index, int64_t delay_us)
{
	struct vrms_sim_ring *ring = &world->ring[index];

	int64_t at_us = world->now_us + delay_us;

	if (ring->dc >= 0 && (!ring->round_pending || at_us < ring->round_us)) {
		ring->round_pending = true;
		ring->round_us = at_us;
		vrms_sim_schedule(world, at_us, VRMS_SIM_EVENT_ROUND, index, ring->round_stamp);
	}
}

void vrms_sim_round_for_node(struct vrms_sim_world *world, int node, int64_t delay_us)
{
	if (world->node[node].ring >= 0) {
		vrms_sim_round_ask(world, world->node[node].ring, delay_us);
	}
}

void vrms_sim_round_for_all(struct vrms_sim_world *world)
{
	for (int i = 0; i < world->ring_count; i++) {
		if (world->ring[i].used && world->ring[i].quorate) {
			vrms_sim_round_ask(world, i, vrms_sim_round_us(world));
		}
	}
}
