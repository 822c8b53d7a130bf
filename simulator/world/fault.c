/* fault.c - carries out the faults of a scenario.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include "simulator/world/daemon.h"
#include "simulator/world/proxmox.h"

/* Of faults that overlap, the one that ends last counts.  Returns whether this is the one. */
static bool prolong(const struct vrms_sim_world *world, int64_t *until_us, int64_t for_us)
{
	int64_t end_us = for_us > 0 ? world->now_us + for_us : VRMS_SIM_NEVER;

	if (end_us <= *until_us) {
		return false;
	}
	*until_us = end_us;
	return true;
}

static void freeze(struct vrms_sim_world *world, const struct vrms_sim_fault *fault)
{
	struct vrms_sim_node *node = &world->node[fault->first];

	if (vrms_sim_is_live(node)) {
		vrms_sim_host_failure(world, fault->first, fault->kind);
		vrms_sim_host_freeze(world, fault->first, fault->for_us);
	} else if (node->frozen && prolong(world, &node->frozen_until_us, fault->for_us)) {
		vrms_sim_schedule(world, node->frozen_until_us, VRMS_SIM_EVENT_THAW, fault->first,
				  ++node->freeze);
	}
}

static void break_host(struct vrms_sim_world *world, int index, int kind)
{
	struct vrms_sim_node *node = &world->node[index];

	if (node->up) {
		vrms_sim_host_failure(world, index, kind);
	}
	node->broken |= kind != VRMS_SIM_FAULT_CRASH;
	if (kind == VRMS_SIM_FAULT_POWER) {
		node->supply = false;
	}
	vrms_sim_host_die(world, index);
}

static void repair_host(struct vrms_sim_world *world, int index)
{
	struct vrms_sim_node *node = &world->node[index];

	node->broken = false;
	node->broken_until_us = 0;
	node->supply = true;
	node->bmc = true;
	node->returning |= node->stopping;
	vrms_sim_host_boot(world, index);
}

static void keep_down(struct vrms_sim_world *world, const struct vrms_sim_fault *fault)
{
	if (fault->kind != VRMS_SIM_FAULT_CRASH) {
		prolong(world, &world->node[fault->first].broken_until_us, fault->for_us);
	}
	if (fault->for_us > 0) {
		vrms_sim_schedule(world, world->now_us + fault->for_us, VRMS_SIM_EVENT_REPAIR,
				  fault->first, 1);
	}
}

static void leave(struct vrms_sim_world *world, int index, bool returns)
{
	struct vrms_sim_node *node = &world->node[index];

	if (!vrms_sim_is_live(node)) {
		node->broken |= !returns;
		return;
	}
	node->stopping = true;
	node->returning = returns;
	vrms_sim_round_for_node(world, index, vrms_sim_round_us(world));
}

static void stall(struct vrms_sim_world *world, const struct vrms_sim_fault *fault)
{
	struct vrms_sim_node *node = &world->node[fault->first];

	node->stall_from_us = world->now_us;
	node->stall_until_us =
	    world->now_us + (fault->for_us > 0 ? fault->for_us : INT64_C(60) * 1000000);
	node->dying = fault->kind == VRMS_SIM_FAULT_SLOW_DEATH;
	vrms_sim_schedule(world, world->now_us, VRMS_SIM_EVENT_STALL, fault->first, node->life);
}

static void kill_corosync(struct vrms_sim_world *world, int index)
{
	struct vrms_sim_node *node = &world->node[index];

	if (vrms_sim_is_live(node) && node->corosync) {
		vrms_sim_host_failure(world, index, VRMS_SIM_FAULT_KILL_COROSYNC);
		node->corosync = false;
		vrms_sim_totem_dead(world, index);
		/* Pacemaker's daemons end with it; the guests go on. */
	}
}

static void fail_io(struct vrms_sim_world *world, const struct vrms_sim_fault *fault)
{
	switch (fault->kind) {
	case VRMS_SIM_FAULT_PATHS_LOST:
	case VRMS_SIM_FAULT_SLOW_IO:
		vrms_sim_host_set_io(world, fault->first, false);
		prolong(world, &world->node[fault->first].io_until_us, fault->for_us);
		world->node[fault->first].paths &= fault->kind == VRMS_SIM_FAULT_SLOW_IO;
		if (fault->for_us > 0) {
			vrms_sim_schedule(world, world->now_us + fault->for_us,
					  VRMS_SIM_EVENT_REPAIR, fault->first, 0);
		}
		break;
	case VRMS_SIM_FAULT_PATHS_BACK:
		world->node[fault->first].paths = true;
		world->node[fault->first].io_until_us = 0;
		vrms_sim_host_set_io(world, fault->first, world->array_up);
		break;
	default:
		for (int i = 0; i < world->node_count; i++) {
			vrms_sim_host_set_io(world, i,
					     fault->kind == VRMS_SIM_FAULT_ARRAY_UP &&
						 world->node[i].paths &&
						 world->node[i].io_until_us <= world->now_us);
		}
		world->array_up = fault->kind == VRMS_SIM_FAULT_ARRAY_UP;
		break;
	}
}

static void cut_network(struct vrms_sim_world *world, const struct vrms_sim_fault *fault)
{
	int width = world->node_count;

	if (fault->kind == VRMS_SIM_FAULT_CUT) {
		const int16_t *row = &world->scenario->group[(size_t)fault->first * (size_t)width];

		for (int i = 0; i < width; i++) {
			if (row[i] != 0 && world->node[i].up) {
				vrms_sim_host_failure(world, i, fault->kind);
			}
		}
	} else if (fault->kind == VRMS_SIM_FAULT_ISOLATE && world->node[fault->first].up) {
		vrms_sim_host_failure(world, fault->first, fault->kind);
	} else if (fault->kind == VRMS_SIM_FAULT_RECONNECT) {
		vrms_sim_host_over(world, fault->first);
	} else if (fault->kind == VRMS_SIM_FAULT_HEAL) {
		for (int i = 0; i < width; i++) {
			vrms_sim_host_over(world, i);
		}
	} else if (fault->kind == VRMS_SIM_FAULT_ONEWAY && world->node[fault->second].up) {
		vrms_sim_host_failure(world, fault->second, fault->kind);
	}
	if (fault->origin == VRMS_SIM_EXPIRED) {
		vrms_sim_net_expire(world);
	} else {
		vrms_sim_net_fault(world, fault);
	}
	vrms_sim_totem_reviewed_links(world);
	vrms_sim_net_notice(world);
}

static void want(struct vrms_sim_world *world, int vm, bool wanted)
{
	struct vrms_sim_vm *item = &world->vm[vm];

	if (item->wanted == wanted) {
		return;
	}
	item->wanted = wanted;
	vrms_sim_accounts_wanted(world, vm);
	vrms_sim_todo_add_idle(world, vm);
	vrms_sim_round_for_all(world);
}

static void disable(struct vrms_sim_world *world, int vm)
{
	world->vm[vm].managed = true;
	want(world, vm, false);
	vrms_sim_todo_add_idle(world, vm);
}

/* On a host that is no member it cannot be found running, and is started like any other. */
static void adopt(struct vrms_sim_world *world, int vm, int node)
{
	struct vrms_sim_vm *item = &world->vm[vm];

	if (item->host < 0 && item->on < 0 && vrms_sim_is_live(&world->node[node]) &&
	    world->node[node].state == VRMS_SIM_MEMBER) {
		item->state = VRMS_SIM_VM_RUNNING;
		item->last_on = node;
		vrms_sim_resident_add(world, vm, node);
		vrms_sim_guest_add(world, vm, node);
		vrms_sim_vm_resume(world, vm, world->now_us);
		vrms_sim_note(world, VRMS_SIM_STEP_ADOPTED, node, vm);
		world->may_break_rules = true;
	}
	want(world, vm, true);
}

static void move(struct vrms_sim_world *world, int vm, int node, bool live)
{
	if (world->vm[vm].host == node && world->vm[vm].to < 0) {
		return;
	}
	if (world->manager != NULL ? vrms_sim_manager_request(world, vm, node, live)
				   : vrms_sim_move(world, vm, node, live)) {
		world->vm[vm].was_sent = true;
		return;
	}
	world->record.refused_moves++;
	vrms_sim_note(world, VRMS_SIM_STEP_MOVE_REFUSED, node, vm);
}

static void count_device_vote(struct vrms_sim_world *world, bool up)
{
	world->qdevice_up = up;
	for (int i = 0; i < world->ring_count; i++) {
		struct vrms_sim_ring *ring = &world->ring[i];
		bool before = ring->quorate;

		if (ring->used && ring->operational) {
			vrms_sim_votes_count(world, ring);
			if (ring->quorate != before) {
				vrms_sim_cluster_quorum_changed(world, i);
			}
		}
	}
}

static void to_host(struct vrms_sim_world *world, const struct vrms_sim_fault *fault)
{
	int node = fault->first;

	switch (fault->kind) {
	case VRMS_SIM_FAULT_UP:
		repair_host(world, node);
		break;
	case VRMS_SIM_FAULT_SHUTDOWN:
		leave(world, node, false);
		keep_down(world, fault);
		break;
	case VRMS_SIM_FAULT_RESTART:
		leave(world, node, true);
		break;
	case VRMS_SIM_FAULT_FREEZE:
		freeze(world, fault);
		break;
	case VRMS_SIM_FAULT_THAW:
		vrms_sim_host_thaw(world, node);
		break;
	case VRMS_SIM_FAULT_OVERLOAD:
	case VRMS_SIM_FAULT_SLOW_DEATH:
		stall(world, fault);
		break;
	case VRMS_SIM_FAULT_ANNOUNCE:
		vrms_sim_daemon_announce(world, node, fault->for_us);
		break;
	case VRMS_SIM_FAULT_KILL_COROSYNC:
		kill_corosync(world, node);
		break;
	case VRMS_SIM_FAULT_BMC_DOWN:
	case VRMS_SIM_FAULT_BMC_UP:
		world->node[node].bmc = fault->kind == VRMS_SIM_FAULT_BMC_UP;
		break;
	case VRMS_SIM_FAULT_STANDBY:
	case VRMS_SIM_FAULT_ONLINE:
		world->node[node].standby = fault->kind == VRMS_SIM_FAULT_STANDBY;
		vrms_sim_round_for_node(world, node, vrms_sim_round_us(world));
		break;
	default:
		break_host(world, node, fault->kind);
		keep_down(world, fault);
		break;
	}
}

/* A step for what makes none of its own, as a failure of a host and a boot do. */
static void tell(struct vrms_sim_world *world, const struct vrms_sim_fault *fault)
{
	static const enum vrms_sim_fault_kind told[] = {
	    VRMS_SIM_FAULT_CRASH, VRMS_SIM_FAULT_DOWN,   VRMS_SIM_FAULT_UP,
	    VRMS_SIM_FAULT_POWER, VRMS_SIM_FAULT_FREEZE, VRMS_SIM_FAULT_KILL_COROSYNC,
	    VRMS_SIM_FAULT_CUT,   VRMS_SIM_FAULT_ONEWAY, VRMS_SIM_FAULT_ISOLATE};
	const char *subject = vrms_sim_fault_subject((enum vrms_sim_fault_kind)fault->kind);
	struct vrms_sim_step step = {
	    .at_us = world->now_us,
	    .node = subject[0] == 'n'   ? fault->first
		    : subject[1] == 'n' ? fault->second
					: -1,
	    .vm = subject[0] == 'v' ? fault->first : -1,
	    .kind = VRMS_SIM_STEP_GIVEN,
	    .fault = (int16_t)fault->kind,
	};

	for (size_t i = 0; i < VRMS_COUNT_OF(told); i++) {
		if (told[i] == fault->kind || vrms_sim_fault_is_illness(fault->kind)) {
			return;
		}
	}
	vrms_sim_record_step(&world->record, &step);
}

void vrms_sim_fault_apply(struct vrms_sim_world *world, const struct vrms_sim_fault *fault)
{
	tell(world, fault);
	if (vrms_sim_fault_is_of_network(fault->kind)) {
		cut_network(world, fault);
		return;
	}
	switch (fault->kind) {
	case VRMS_SIM_FAULT_PATHS_LOST:
	case VRMS_SIM_FAULT_PATHS_BACK:
	case VRMS_SIM_FAULT_SLOW_IO:
	case VRMS_SIM_FAULT_ARRAY_DOWN:
	case VRMS_SIM_FAULT_ARRAY_UP:
		fail_io(world, fault);
		break;
	case VRMS_SIM_FAULT_QDEVICE_DOWN:
	case VRMS_SIM_FAULT_QDEVICE_UP:
		count_device_vote(world, fault->kind == VRMS_SIM_FAULT_QDEVICE_UP);
		break;
	case VRMS_SIM_FAULT_STORAGE_LOST ... VRMS_SIM_FAULT_MOUNT_BACK:
		vrms_sim_sickness_fault(world, fault);
		break;
	case VRMS_SIM_FAULT_VM_CRASH:
		vrms_sim_vm_crash(world, fault->first);
		break;
	case VRMS_SIM_FAULT_VM_PAUSE:
		vrms_sim_vm_pause(world, fault->first);
		break;
	case VRMS_SIM_FAULT_VM_START:
	case VRMS_SIM_FAULT_VM_STOP:
		want(world, fault->first, fault->kind == VRMS_SIM_FAULT_VM_START);
		break;
	case VRMS_SIM_FAULT_VM_MIGRATE:
	case VRMS_SIM_FAULT_VM_RELOCATE:
		move(world, fault->first, fault->second, fault->kind == VRMS_SIM_FAULT_VM_MIGRATE);
		break;
	case VRMS_SIM_FAULT_VM_DISABLE:
		disable(world, fault->first);
		break;
	case VRMS_SIM_FAULT_VM_ADOPT:
		adopt(world, fault->first, fault->second);
		break;
	default:
		to_host(world, fault);
		vrms_sim_accounts_host(world, fault->first);
		break;
	}
	if (world->manager != NULL) {
		vrms_sim_manager_on_fault(world, fault);
	}
}

static bool is_overlapped(const struct vrms_sim_world *world, const struct vrms_sim_fault *fault)
{
	bool goes_on = false;

	for (size_t i = 0; i < world->scenario->fault_count; i++) {
		const struct vrms_sim_fault *other = &world->scenario->fault[i];

		if ((other->kind == fault->kind ||
		     other->kind == vrms_sim_fault_ended_by(fault->kind)) &&
		    other->first == fault->first && vrms_sim_fault_counts(world, other)) {
			goes_on = other->kind == fault->kind;
		}
	}
	return goes_on;
}

void vrms_sim_fault_expire(struct vrms_sim_world *world, const struct vrms_sim_fault *fault)
{
	const struct vrms_sim_fault end = {.kind = (uint16_t)vrms_sim_fault_ended_by(fault->kind),
					   .origin = VRMS_SIM_EXPIRED,
					   .first = fault->first};

	if (vrms_sim_fault_is_of_network(fault->kind) || !is_overlapped(world, fault)) {
		vrms_sim_fault_apply(world, &end);
	}
}
