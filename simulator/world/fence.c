/* fence.c - the fencer: levels of the topology, devices one after the other, the verdict first.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include "simulator/world/injected_bugs.h"
#include "simulator/world/connection.h"

enum { PHASE_LEVEL, PHASE_VERDICT, PHASE_DEVICE };
enum { ATTEMPTS_MAX = 10, LOOK_US = 100000, RETRY_US = 1000000 };

static void later(struct vrms_sim_world *world, int target, int64_t delay_us)
{
	vrms_sim_schedule(world, world->now_us + delay_us, VRMS_SIM_EVENT_FENCE, target,
			  world->node[target].fence_stamp);
}

void vrms_sim_fence_begin(struct vrms_sim_world *world, int ring, int target)
{
	struct vrms_sim_node *node = &world->node[target];

	node->fence_busy = true;
	node->fence_stamp++;
	node->fence_by = world->ring[ring].dc;
	if (node->fence_by == target) {
		/* A node does not fence itself: another member runs the agent. */
		for (int i = 0; i < world->ring[ring].count; i++) {
			int member = world->ring[ring].member[i];

			if (member != target && world->node[member].ring == ring &&
			    vrms_sim_is_live(&world->node[member])) {
				node->fence_by = member;
				break;
			}
		}
	}
	node->fence_level = 1;
	node->fence_device = -1;
	node->fence_phase = PHASE_LEVEL;
	vrms_sim_note(world, VRMS_SIM_STEP_FENCE_ASKED, target, -1);
	if (node->failure >= 0 && world->record.failure[node->failure].asked_us < 0) {
		world->record.failure[node->failure].asked_us = world->now_us;
	}
	later(world, target, vrms_sim_vary(world, world->settings->fence_overhead_us));
}

/* The next device of this level after `after`, or -1. */
static int next_device(const struct vrms_sim_world *world, int level, int after)
{
	for (int i = after + 1; i < world->scenario->device_count; i++) {
		const struct vrms_sim_device *device = &world->scenario->device[i];

		if (device->level == level && device->kind != VRMS_SIM_DEVICE_VERDICT) {
			return i;
		}
	}
	return -1;
}

static bool has_verdict(const struct vrms_sim_world *world, int level)
{
	if (world->settings->vrmsd && world->settings->verdict && level == 1) {
		return true;
	}
	for (int i = 0; i < world->scenario->device_count; i++) {
		if (world->scenario->device[i].level == level &&
		    world->scenario->device[i].kind == VRMS_SIM_DEVICE_VERDICT) {
			return true;
		}
	}
	return false;
}

/* Number of the last beat on the SAN: they are written on a grid that begins with the boot. */
static uint64_t beats_of(const struct vrms_sim_world *world, const struct vrms_sim_node *target)
{
	int64_t every_us = world->settings->beat_interval_us;
	int64_t now_us = world->now_us;

	if (world->exact) {
		return target->beat;
	}
	if (vrms_sim_writes_beats(world, target)) {
		int64_t number = (now_us - target->up_us) / every_us;

		/* None has been due since it writes again. */
		if (target->up_us + number * every_us >= target->beats_from_us) {
			return (uint64_t)number;
		}
	}
	return (uint64_t)((target->silent_us - target->up_us) / every_us);
}

static struct vrms_verdict_look look(struct vrms_sim_world *world, int index)
{
	struct vrms_sim_node *target = &world->node[index];
	const struct vrms_sim_node *by = &world->node[target->fence_by];
	uint64_t beats = beats_of(world, target);
	int64_t beat_us = target->up_us + (int64_t)beats * world->settings->beat_interval_us;
	struct vrms_verdict_look seen = {
	    .now_ms = world->now_us / 1000,
	    .beat = by->paths && world->array_up ? VRMS_BEAT_READ : VRMS_BEAT_UNREADABLE,
	    .sequence = beats + 1,
	    .boot = target->life + 1,
	    .unchanged_ms = (world->now_us - beat_us) / 1000,
	    .member = target->ring >= 0 && target->ring == by->ring && !target->gathering
			  ? VRMS_VERDICT_MEMBER_IN
			  : VRMS_VERDICT_MEMBER_OUT,
	    /* This includes no-quorum-policy=ignore. */
	    .is_quorate = vrms_sim_round_decides(world, by->ring),
	};

	if (vrms_sim_is_remote(world, index)) {
		seen.member = VRMS_VERDICT_MEMBER_REMOTE;
		seen.has_beaten =
		    seen.beat == VRMS_BEAT_READ && beat_us / 1000 > target->verdict.begin_ms;
	}
	return seen;
}

/* This is the context of the verdict's queries. */
struct query {
	struct vrms_sim_world *world;
	int index;
	const struct vrms_sim_node *target;
};

static bool is_lost_remote(const struct query *query)
{
	return vrms_sim_is_remote(query->world, query->index) &&
	       query->target->state == VRMS_SIM_UNCLEAN;
}

static enum vrms_verdict_schedule query_scheduler(void *context)
{
	const struct query *query = context;

	return query->target->fence_wanted || is_lost_remote(query)
		   ? VRMS_VERDICT_SCHEDULE_FENCE_ONLINE
		   : VRMS_VERDICT_SCHEDULE_NO_FENCE;
}

/* No admin asks for fences in a scenario. */
static enum vrms_verdict_client query_client(void *context)
{
	const struct query *query = context;

	if (vrms_sim_is_remote(query->world, query->index) &&
	    query_scheduler(context) == VRMS_VERDICT_SCHEDULE_NO_FENCE) {
		return VRMS_VERDICT_CLIENT_VRMSD;
	}
	return VRMS_VERDICT_CLIENT_CONTROLLER;
}

/* The model has no probes of resources, so only a fence recovers a host that has booted again. */
static bool is_reachable(void *context, int64_t wait_ms)
{
	const struct query *query = context;

	(void)wait_ms;
	return query->target->known_life == query->target->life &&
	       vrms_sim_reaches(query->world, query->target->fence_by, query->index);
}

static enum vrms_verdict_connection query_connection(void *context)
{
	const struct query *query = context;

	if (query->target->fence_wanted ||
	    (query->target->up && query->target->known_life != query->target->life)) {
		return VRMS_VERDICT_CONNECTION_OTHER;
	}
	return vrms_sim_connections_are_many_lost(query->world, query->target->fence_by)
		   ? VRMS_VERDICT_CONNECTION_MANY_LOST
		   : VRMS_VERDICT_CONNECTION_LOST;
}

static bool reconnect(void *context)
{
	const struct query *query = context;

	if (!is_reachable(context, 0)) {
		return false;
	}
	vrms_sim_connection_renew(query->world, query->index);
	return true;
}

static void begin_verdict(struct vrms_sim_world *world, int index)
{
	struct vrms_sim_node *target = &world->node[index];
	struct vrms_verdict_config config = {
	    .grace_ms = world->settings->grace_us / 1000,
	    .silent_ms = world->settings->beat_interval_us * world->settings->silent_count / 1000,
	};

	vrms_verdict_begin(&target->verdict, &config, world->now_us / 1000);
	target->fence_phase = PHASE_VERDICT;
}

static void give_up(struct vrms_sim_world *world, int index, int64_t retry_us)
{
	struct vrms_sim_node *target = &world->node[index];
	int by = target->fence_by;

	target->fence_busy = false;
	target->fence_stamp++;
	target->fence_wanted &= !target->has_sick_fence; /* The rule decides anew. */
	target->has_sick_fence = false;
	vrms_sim_round_for_node(world, by, retry_us);
}

/* Does the device answer, as things stand? */
static bool can_work(const struct vrms_sim_world *world, const struct vrms_sim_node *target,
		     const struct vrms_sim_device *device)
{
	if (!world->scenario->node[target - world->node].fenceable) {
		return false;
	}
	switch (device->kind) {
	case VRMS_SIM_DEVICE_IPMI:
		return target->bmc && target->supply;
	case VRMS_SIM_DEVICE_SCSI:
	case VRMS_SIM_DEVICE_SBD:
		return world->array_up && world->node[target->fence_by].paths;
	default:
		return true;
	}
}

/* Returns the first device of the lowest level from this one on, or -1. */
static int first_device(const struct vrms_sim_world *world, int level)
{
	int device = -1;

	for (; level <= 9 && device < 0; level++) {
		device = next_device(world, level, -1);
	}
	return device;
}

static void begin_device(struct vrms_sim_world *world, int index)
{
	struct vrms_sim_node *target = &world->node[index];
	const struct vrms_sim_device *device = &world->scenario->device[target->fence_device];
	bool answers = can_work(world, target, device);
	int64_t wait_us = device->delay_us;

	if (target->fence_device == first_device(world, 1)) {
		wait_us += world->scenario->node[index].fence_delay_us;
	}
	/* A switch that finds the host off says so at once; one that runs has to be ended. */
	if (answers && target->up && world->settings->power_off_us > 0 &&
	    (device->kind == VRMS_SIM_DEVICE_IPMI || device->kind == VRMS_SIM_DEVICE_PDU)) {
		wait_us += vrms_sim_vary(world, world->settings->power_off_us);
	}
	if (device->delay_random_us > 0) {
		wait_us +=
		    (int64_t)(vrms_random_unit(&world->random) * (double)device->delay_random_us);
	}
	target->fence_phase = PHASE_DEVICE;
	later(world, index,
	      wait_us + (answers ? vrms_sim_vary(world, device->time_us) : device->timeout_us));
}

static void begin_level(struct vrms_sim_world *world, int index, int level)
{
	struct vrms_sim_node *target = &world->node[index];
	int device = first_device(world, level);

	if (device < 0) {
		target->fence_attempts++;
		/* After that many attempts only the cluster's recheck tries again. */
		give_up(world, index,
			target->fence_attempts % ATTEMPTS_MAX == 0 ? INT64_C(900) * 1000000
								   : RETRY_US);
		return;
	}
	target->fence_level = (int)world->scenario->device[device].level;
	target->fence_device = device;
	if (has_verdict(world, target->fence_level)) {
		begin_verdict(world, index);
		later(world, index, 0);
	} else {
		begin_device(world, index);
	}
}

static void ask_verdict(struct vrms_sim_world *world, int index)
{
	struct vrms_sim_node *target = &world->node[index];
	struct vrms_verdict_look seen = look(world, index);
	enum vrms_reason reason = VRMS_REASON_NONE;
	struct query query = {world, index, target};
	const struct vrms_verdict_pacemaker pacemaker = {&query,           query_client,
							 query_scheduler,  is_reachable,
							 query_connection, reconnect};
	enum vrms_verdict_answer answer =
	    vrms_verdict_step(&target->verdict, &seen, &pacemaker, &reason);

	if (answer == VRMS_VERDICT_WAIT) {
		int64_t left_us = vrms_verdict_left_ms(&target->verdict, seen.now_ms) * 1000;

		later(world, index, left_us < LOOK_US ? left_us + 1000 : LOOK_US);
		return;
	}
	if (answer == VRMS_VERDICT_REFUSE && !vrms_sim_has_bug(world, VRMS_SIM_BUG_VERDICT)) {
		world->record.refused_fences++;
		vrms_sim_note(world, VRMS_SIM_STEP_FENCE_REFUSED, index, -1);
		give_up(world, index, RETRY_US);
		return;
	}
	/* The rule once more, independently of the verdict: the cluster has no reason now. */
	if (seen.member == VRMS_VERDICT_MEMBER_IN ? !target->fence_wanted : !seen.is_quorate) {
		vrms_sim_break_rule(world, VRMS_SIM_RULE_WRONG_FENCE, index, -1);
	}
	begin_device(world, index);
}

static void confirm(struct vrms_sim_world *world, int index)
{
	struct vrms_sim_node *target = &world->node[index];
	int by = target->fence_by;
	/* The transition that asked for the fence goes on at once, but vrmsd's request has none. */
	bool is_external = vrms_sim_is_remote(world, index) && target->state == VRMS_SIM_MEMBER &&
			   !target->fence_wanted;

	target->fence_busy = false;
	target->fence_stamp++;
	target->fence_attempts = 0;
	target->state = VRMS_SIM_OFFLINE;
	target->known_life = target->life;
	world->record.fences++;
	vrms_sim_note(world, VRMS_SIM_STEP_FENCED, index, -1);
	if (target->failure >= 0 && world->record.failure[target->failure].fenced_us < 0) {
		world->record.failure[target->failure].fenced_us = world->now_us;
	}
	vrms_sim_connection_stop(world, index, true);
	vrms_sim_cluster_displace(world, index);
	if (world->settings->fence_action == VRMS_SIM_REBOOT) {
		vrms_sim_host_power_on(world, index);
	}
	vrms_sim_round_for_node(world, by,
				is_external ? vrms_sim_round_us(world) : VRMS_SIM_NEXT_ACTION_US);
}

static void switch_off(struct vrms_sim_world *world, int index)
{
	struct vrms_sim_node *target = &world->node[index];

	if (target->up) {
		if (!target->fence_wanted && vrms_sim_is_sound(world, index, target->fence_by)) {
			world->record.needless_fences++;
		}
		vrms_sim_note(world, VRMS_SIM_STEP_POWER_OFF, index, -1);
		vrms_sim_host_die(world, index);
	}
	target->confirmed_us = world->now_us;
}

static void end_device(struct vrms_sim_world *world, int index)
{
	struct vrms_sim_node *target = &world->node[index];
	const struct vrms_sim_device *device = &world->scenario->device[target->fence_device];
	bool works =
	    can_work(world, target, device) && !vrms_sim_chance(world, device->failure_pct);

	if (!works && !vrms_sim_has_bug(world, VRMS_SIM_BUG_EARLY)) {
		world->record.failed_fences++;
		vrms_sim_note(world, VRMS_SIM_STEP_FENCE_FAILED, index, -1);
		begin_level(world, index, target->fence_level + 1);
		return;
	}
	if (works) {
		switch_off(world, index);
	}
	int next = next_device(world, target->fence_level, target->fence_device);

	if (next >= 0) {
		target->fence_device = next;
		begin_device(world, index);
	} else {
		confirm(world, index);
	}
}

void vrms_sim_fence_step(struct vrms_sim_world *world, int index)
{
	struct vrms_sim_node *target = &world->node[index];
	const struct vrms_sim_node *by = &world->node[target->fence_by];

	/* The agent dies with its node; who takes over asks anew. */
	if (!vrms_sim_is_live(by) || by->ring < 0) {
		target->fence_busy = false;
		target->fence_stamp++;
		return;
	}
	switch (target->fence_phase) {
	case PHASE_LEVEL:
		begin_level(world, index, 1);
		break;
	case PHASE_VERDICT:
		ask_verdict(world, index);
		break;
	default:
		end_device(world, index);
		break;
	}
}
