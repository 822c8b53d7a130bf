/* votes.c - votequorum: has this membership the right to act?  Source: votequorum(5).
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <sys/param.h>

#include "simulator/world/world.h"

static int live_members(const struct vrms_sim_world *world, const struct vrms_sim_ring *ring)
{
	int live = 0;

	for (int i = 0; i < ring->count; i++) {
		const struct vrms_sim_node *node = &world->node[ring->member[i]];

		live +=
		    node->ring == (int32_t)(ring - world->ring) && vrms_sim_is_live(node) ? 1 : 0;
	}
	return live;
}

int vrms_sim_votes_of(const struct vrms_sim_world *world, const int32_t *nodes, int count)
{
	int votes = 0;

	for (int i = 0; i < count; i++) {
		votes += (int)world->scenario->node[nodes[i]].votes;
	}
	return votes;
}

bool vrms_sim_votes_anywhere(const struct vrms_sim_world *world)
{
	for (int i = 0; i < world->node_count; i++) {
		const struct vrms_sim_node *node = &world->node[i];

		if (vrms_sim_is_live(node) && !vrms_sim_is_remote(world, i) && node->ring >= 0 &&
		    world->ring[node->ring].quorate) {
			return true;
		}
	}
	return false;
}

/* corosync-qnetd answers a new membership only when all of its clients have reported or timed out.
 * They send a heartbeat after 0.8 of quorum.device.timeout, and time out after 1.5 such intervals
 * (qnetd_algo_ffsplit_is_membership_stable(); corosync-qnetd(8), dpd_interval_coefficient). */
int64_t vrms_sim_votes_due_us(const struct vrms_sim_world *world)
{
	int64_t interval_us = world->settings->qdevice_timeout_us / 5 * 4, due_us = 0;

	if (world->settings->qdevice == VRMS_SIM_QDEVICE_NONE || !world->qdevice_up ||
	    interval_us == 0) {
		return 0;
	}
	for (int i = 0; i < world->node_count; i++) {
		const struct vrms_sim_node *node = &world->node[i];
		int64_t heard_us = node->silent_us - (node->silent_us - node->up_us) % interval_us;

		if (!vrms_sim_is_live(node) && node->state == VRMS_SIM_MEMBER &&
		    !vrms_sim_is_remote(world, i)) {
			due_us = MAX(due_us, heard_us + interval_us * 3 / 2);
		}
	}
	return due_us;
}

/* Returns -1 for the ring with the tie breaker, and otherwise its first member. */
static int tie_rank(const struct vrms_sim_world *world, const struct vrms_sim_ring *ring, int lost)
{
	int breaker = world->node_count - 1;

	while (breaker > 0 && !world->scenario->node[breaker].breaks_ties) {
		breaker--;
	}
	for (int i = 0; i < ring->count; i++) {
		if (ring->member[i] == breaker && breaker != lost) {
			return -1;
		}
	}
	return ring->member[0];
}

/* The quorum device votes for the largest partition, of equal ones for that with the tie breaker.
 */
static bool has_device_vote(const struct vrms_sim_world *world, const struct vrms_sim_ring *ring)
{
	int mine = live_members(world, ring);

	if (world->settings->qdevice == VRMS_SIM_QDEVICE_NONE || !world->qdevice_up || mine == 0) {
		return false;
	}
	for (int i = 0; i < world->ring_count; i++) {
		const struct vrms_sim_ring *rival = &world->ring[i];

		if (rival == ring || !rival->used || !rival->operational) {
			continue;
		}
		int theirs = live_members(world, rival);

		if (theirs > mine ||
		    (theirs == mine && tie_rank(world, rival, -1) < tie_rank(world, ring, -1))) {
			return false;
		}
	}
	return true;
}

bool vrms_sim_votes_suffice(const struct vrms_sim_world *world, const struct vrms_sim_ring *ring,
			    int lost)
{
	const struct vrms_sim_settings *settings = world->settings;
	int votes = vrms_sim_votes_of(world, ring->member, ring->count);
	int expected = settings->last_man_standing ? ring->expected : world->votes;
	int device = settings->qdevice == VRMS_SIM_QDEVICE_LMS ? world->votes - 1 : 1;

	votes -= lost >= 0 ? (int)world->scenario->node[lost].votes : 0;
	if (settings->two_node) {
		return votes > 0;
	}
	if (settings->qdevice != VRMS_SIM_QDEVICE_NONE) {
		device = settings->qdevice_votes > 0 ? (int)settings->qdevice_votes : device;
		expected += device;
		votes += has_device_vote(world, ring) ? device : 0;
	}
	if (votes * 2 > expected) {
		return true;
	}
	return settings->auto_tie_breaker && votes * 2 == expected &&
	       tie_rank(world, ring, lost) < 0;
}

/* wait_for_all: nobody in here has seen all nodes since it was started. */
static bool waits_for_all(struct vrms_sim_world *world, const struct vrms_sim_ring *ring)
{
	bool seen = vrms_sim_votes_of(world, ring->member, ring->count) >= world->votes;

	if (!world->settings->wait_for_all &&
	    !(world->settings->two_node && world->settings->two_node_waits)) {
		return false;
	}
	for (int i = 0; i < ring->count && !seen; i++) {
		seen = world->node[ring->member[i]].seen_all;
	}
	for (int i = 0; i < ring->count && seen; i++) {
		world->node[ring->member[i]].seen_all = true;
	}
	return !seen;
}

void vrms_sim_votes_count(struct vrms_sim_world *world, struct vrms_sim_ring *ring)
{
	ring->quorate = !waits_for_all(world, ring) && vrms_sim_votes_suffice(world, ring, -1);
}

void vrms_sim_votes_last_man(struct vrms_sim_world *world, int index)
{
	struct vrms_sim_ring *ring = &world->ring[index];
	int least = world->settings->auto_tie_breaker ? 1 : 2;
	int votes = vrms_sim_votes_of(world, ring->member, ring->count);

	/* Only a quorate partition may lower what is expected of it. */
	if (ring->quorate) {
		ring->expected = votes > least ? votes : least;
	}
}
