/* round.c - one run of Pacemaker's scheduler and the beginning of its transition.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include "simulator/world/injected_bugs.h"
#include "simulator/world/proxmox.h"
#include "simulator/world/connection.h"
#include "simulator/world/scores.h"

/* Fences whom it must; returns whether somebody is still to be fenced. */
static bool fence_the_lost(struct vrms_sim_world *world, int index)
{
	bool waits = false;

	for (int i = 0; i < world->node_count; i++) {
		struct vrms_sim_node *node = &world->node[i];
		bool lost = node->state == VRMS_SIM_UNCLEAN && node->ring != index;

		if (!lost && !node->fence_wanted) {
			continue;
		}
		if (!lost && !world->settings->stonith) {
			continue; /* a stop failed: the VM is blocked for good */
		}
		if (!world->settings->stonith || vrms_sim_has_bug(world, VRMS_SIM_BUG_FENCE) ||
		    (world->manager != NULL && !vrms_sim_manager_fences(world, i))) {
			node->state = VRMS_SIM_OFFLINE;
			node->known_life = node->life;
			vrms_sim_connection_stop(world, i, false);
			vrms_sim_cluster_displace(world, i);
			continue;
		}
		waits = true;
		if (!node->fence_busy) {
			vrms_sim_fence_begin(world, index, i);
		}
	}
	return waits;
}

static bool is_member(const struct vrms_sim_world *world, int node, int ring)
{
	return world->node[node].ring == ring && world->node[node].state == VRMS_SIM_MEMBER;
}

/* Begins stops of what has failed or is not wanted; lists who needs a host in scratch_vm: who has
 * none, and who is stopped now to be started in the same transition.
 */
static int sort_todo(struct vrms_sim_world *world, int ring)
{
	int homeless = 0, next;

	for (int vm = world->todo.head; vm >= 0; vm = next) {
		struct vrms_sim_vm *item = &world->vm[vm];

		next = item->next[VRMS_SIM_WAITING];
		if (item->host < 0) {
			if (item->wanted) {
				world->scratch_vm[homeless++] = vm;
			} else {
				vrms_sim_todo_remove(world, vm);
			}
			continue;
		}
		if (item->state != VRMS_SIM_VM_FAILED && item->wanted) {
			vrms_sim_todo_remove(world, vm);
		} else if (is_member(world, item->host, ring) &&
			   (item->state == VRMS_SIM_VM_FAILED ||
			    item->state == VRMS_SIM_VM_RUNNING)) {
			vrms_sim_operation_stop(world, vm, VRMS_SIM_CAUSE_PLANNED);
			if (item->wanted && !world->node[item->host].fence_wanted) {
				world->scratch_vm[homeless++] = vm;
			}
		}
	}
	return homeless;
}

/* Pacemaker assigns by priority, then by the scores of nodes, then in the order of the
 * configuration. Source: cmp_resources() of Pacemaker 2.1.
 */
static int compare_order(const void *left, const void *right, void *context)
{
	const struct vrms_sim_world *world = context;
	const struct vrms_sim_vm_spec *vm = world->scenario->vm;
	int32_t one = *(const int32_t *)left, other = *(const int32_t *)right;
	int order = 0;

	if (vm[one].priority != vm[other].priority) {
		return vm[one].priority > vm[other].priority ? -1 : 1;
	}
	if (vm[one].ruled || vm[other].ruled) {
		order = vrms_sim_affinity_compare(world, one, other);
	}
	return order != 0 ? order : one < other ? -1 : one > other;
}

/* What is being stopped counts where it goes, not where it is. */
static void lift(struct vrms_sim_world *world, const int32_t *vms, int count, int sign)
{
	for (int i = 0; i < count; i++) {
		int host = world->vm[vms[i]].host;

		if (host >= 0) {
			world->node[host].used_memory -= sign * world->scenario->vm[vms[i]].memory;
		}
	}
}

static void start_homeless(struct vrms_sim_world *world, int count)
{
	/* Parts of one array: who, and where to. */
	int32_t *vms = world->scratch_vm;
	int32_t *target = world->scratch_vm + world->vm_count;

	if (count == 0) {
		return;
	}
	qsort_r(vms, (size_t)count, sizeof(*vms), compare_order, world);
	lift(world, vms, count, 1);
	vrms_sim_balance_bound(world, world->vm[vms[0]].failure, vms, count);
	vrms_sim_place(world, vms, count, target);
	lift(world, vms, count, -1);
	if (world->opinion != NULL) {
		vrms_sim_opinion_place(world, vms, count, target);
	}
	for (int i = 0; i < count; i++) {
		if (target[i] >= 0 && world->vm[vms[i]].host >= 0) {
			vrms_sim_operation_claim(world, vms[i], target[i]);
		} else if (target[i] >= 0) {
			/* Into room that a stop has yet to leave it goes after that. */
			if (vrms_sim_place_fits(world, vms[i], target[i])) {
				vrms_sim_operation_start(world, vms[i], target[i]);
			}
		} else {
			vrms_sim_note_no_room(world, vms[i]);
		}
	}
}

/* Moves one guest off a node that is on its way out, or stops it: nothing runs on a node in
 * standby (source: Pacemaker Explained, node attribute "standby").
 */
static void send_away(struct vrms_sim_world *world, int node, int vm)
{
	const struct vrms_sim_vm *item = &world->vm[vm];

	/* Proxmox's manager has moved what it can, and leaves the rest running. */
	if (!item->managed || world->manager != NULL) {
		if (world->node[node].stopping && world->operations == 0) {
			vrms_sim_operation_stop(world, vm, VRMS_SIM_CAUSE_NO_ROOM);
		}
		return;
	}
	int32_t target = vrms_sim_place_emptiest(world, vm);

	if (world->opinion != NULL) {
		vrms_sim_opinion_place(world, &vm, 1, &target);
	}
	if (target >= 0 && item->on == node && !item->paused) {
		vrms_sim_operation_migrate(world, vm, target);
	} else if (world->node[node].stopping || target < 0) {
		vrms_sim_operation_stop(world, vm, VRMS_SIM_CAUSE_NO_ROOM);
	}
}

static void drain(struct vrms_sim_world *world, int ring, int node)
{
	int32_t *vms = world->scratch_vm;
	int count = 0;

	for (int vm = world->node[node].residents.head; vm >= 0;
	     vm = world->vm[vm].next[VRMS_SIM_RESIDENT]) {
		if (world->vm[vm].state == VRMS_SIM_VM_RUNNING &&
		    (world->scores == NULL || !world->vm[vm].managed)) {
			vms[count++] = vm;
		}
	}
	qsort_r(vms, (size_t)count, sizeof(*vms), compare_order, world);
	for (int i = 0; i < count; i++) {
		send_away(world, node, vms[i]);
	}
	if (world->node[node].stopping && world->node[node].residents.count == 0 &&
	    is_member(world, node, ring)) {
		vrms_sim_host_emptied(world, node);
	}
}

static void decide(struct vrms_sim_world *world, int index)
{
	if (world->opinion != NULL && world->scores == NULL) {
		vrms_sim_opinion_ask(world, index);
		if (world->rc < 0) {
			return;
		}
	}
	bool waits = fence_the_lost(world, index);

	world->ring[index].waits = waits;
	int homeless = sort_todo(world, index);

	/* requires=fencing: nothing starts before all who are lost are fenced. */
	if (!waits && world->manager != NULL) {
		vrms_sim_manager_decide(world);
	} else if (!waits && world->scores != NULL) {
		vrms_sim_transition_run(world, index);
	} else if (!waits) {
		start_homeless(world, homeless);
		vrms_sim_move_enforce_rules(world);
	}
	for (int i = 0; i < world->node_count; i++) {
		vrms_sim_operation_dispatch(world, i);
		if ((world->node[i].standby || world->node[i].stopping) &&
		    is_member(world, i, index)) {
			drain(world, index, i);
		}
	}
}

static void stop_without_quorum(struct vrms_sim_world *world, int node, bool also_unmanaged)
{
	for (int vm = world->node[node].residents.head, next; vm >= 0; vm = next) {
		const struct vrms_sim_vm *item = &world->vm[vm];

		next = item->next[VRMS_SIM_RESIDENT];
		if ((item->managed || also_unmanaged) &&
		    (item->state == VRMS_SIM_VM_RUNNING || item->state == VRMS_SIM_VM_FAILED)) {
			vrms_sim_operation_stop(world, vm, VRMS_SIM_CAUSE_NO_QUORUM);
		}
	}
}

/* no-quorum-policy=stop: all guests of the partition. */
static void stop_all(struct vrms_sim_world *world, const struct vrms_sim_ring *ring)
{
	for (int i = 0; i < ring->count; i++) {
		int node = ring->member[i];

		if (world->node[node].ring != (int32_t)(ring - world->ring)) {
			continue;
		}
		stop_without_quorum(world, node, false);
		vrms_sim_operation_dispatch(world, node);
		vrms_sim_vm_stop_orphans(world, node);
	}
}

/* A host shuts down without quorum, too.  Its guests stop; under no-quorum-policy=freeze Pacemaker
 * would move them where the partition has another host with room.
 * Source: crm_simulate of Pacemaker 2.1.5, with the node attribute "shutdown". */
static void let_leave(struct vrms_sim_world *world, int ring)
{
	for (int i = 0; i < world->node_count; i++) {
		struct vrms_sim_node *node = &world->node[i];

		if (!node->stopping || !is_member(world, i, ring)) {
			continue;
		}
		stop_without_quorum(world, i, true);
		if (node->residents.count == 0) {
			vrms_sim_host_emptied(world, i);
		}
	}
}

static void suicide(struct vrms_sim_world *world, int index)
{
	struct vrms_sim_ring *ring = &world->ring[index];
	int count = 0;

	for (int i = 0; i < ring->count; i++) {
		if (world->node[ring->member[i]].ring == index) {
			world->scratch[count++] = ring->member[i];
		}
	}
	/* The ring ends with its last member, so it is not looked at any more. */
	for (int i = 0; i < count; i++) {
		if (vrms_sim_is_live(&world->node[world->scratch[i]])) {
			vrms_sim_host_die(world, world->scratch[i]);
			vrms_sim_host_power_on(world, world->scratch[i]);
		}
	}
}

/* Has dc-deadtime passed?  Else the round comes again then, where it has anything to do. */
static bool is_ready(struct vrms_sim_world *world, int index)
{
	struct vrms_sim_ring *ring = &world->ring[index];
	int64_t wait_us = vrms_sim_round_ready_us(world, index) - world->now_us;

	if (wait_us > 0) {
		ring->held = true;
		if (vrms_sim_round_decides(world, index) ||
		    world->settings->no_quorum == VRMS_SIM_SUICIDE) {
			vrms_sim_round_ask(world, index,
					   wait_us + world->settings->election_us +
					       vrms_sim_round_us(world));
		}
		return false;
	}
	if (ring->held) {
		ring->held = false;
		vrms_sim_note(world, VRMS_SIM_STEP_DC, ring->dc, -1);
	}
	return true;
}

/* Where no partition may act, that is what all VMs that are down wait for. */
static void blame_quorum(struct vrms_sim_world *world)
{
	if (world->settings->no_quorum == VRMS_SIM_IGNORE || vrms_sim_votes_anywhere(world)) {
		return;
	}
	for (int vm = 0; vm < world->vm_count; vm++) {
		vrms_sim_accounts_attribute(world, vm, VRMS_SIM_CAUSE_NO_QUORUM);
	}
}

void vrms_sim_round_run(struct vrms_sim_world *world, int index)
{
	struct vrms_sim_ring *ring = &world->ring[index];
	const struct vrms_sim_node *dc;

	if (!ring->round_pending || ring->round_us != world->now_us) {
		return; /* it was brought forward */
	}
	dc = &world->node[ring->dc];
	ring->round_pending = false;
	/* A new membership comes with a round of its own, and so does a thaw. */
	if (dc->ring != index || !vrms_sim_is_live(dc)) {
		return;
	}
	/* While the ring is broken, nothing in Pacemaker moves. */
	if (dc->gathering || ring->stuck_us <= world->now_us) {
		vrms_sim_round_ask(world, index, 100000);
		return;
	}
	blame_quorum(world);
	if (!is_ready(world, index)) {
		return;
	}
	if (vrms_sim_round_decides(world, index)) {
		decide(world, index);
		vrms_sim_sickness_wake(world);
	} else if (world->settings->no_quorum == VRMS_SIM_STOP) {
		stop_all(world, ring);
		let_leave(world, index);
	} else if (world->settings->no_quorum == VRMS_SIM_FREEZE) {
		let_leave(world, index);
	} else if (world->settings->no_quorum == VRMS_SIM_SUICIDE) {
		suicide(world, index);
		blame_quorum(world);
	}
}
