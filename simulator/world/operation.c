/* operation.c - start, stop and migrate operations: queued on a node, run within limits, ended.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <math.h>

#include "simulator/world/injected_bugs.h"
#include "simulator/world/world.h"

/* CPU load of a node: its guests and one core for each operation, percent of its cores. */
static double load_pct(struct vrms_sim_world *world, const struct vrms_sim_node *node)
{
	int index = (int)(node - world->node);
	double cores = (double)world->scenario->node[index].cores;

	return (vrms_sim_node_demand(world, index) + node->operations) / cores * 100;
}

/* How many operations the controller lets a node run at once.
 * Source: throttle_get_job_limit() of Pacemaker 2.1: load relative to load-threshold.
 */
static int job_limit(struct vrms_sim_world *world, const struct vrms_sim_node *node)
{
	int64_t most = world->settings->node_action_limit;
	double relative = load_pct(world, node) / (world->settings->load_threshold_pct + 1e-9);

	if (most == 0) {
		most = 2 * world->scenario->node[node - world->node].cores;
	}
	if (relative > 2.0) {
		most = 1;
	} else if (relative > 1.6) {
		most /= 4;
	} else if (relative > 1.2) {
		most /= 2;
	}
	return most > 1 ? (int)most : 1;
}

/* Pre-copy: each round sends what was written during the one before, until the rest fits into the
 * permitted pause or the rounds are used up.
 */
static int64_t migration_us(const struct vrms_sim_world *world, int vm)
{
	double bandwidth = (double)world->settings->bandwidth;
	double left = (double)world->scenario->vm[vm].memory;
	double dirty = (double)world->scenario->vm[vm].dirty;
	double pause = (double)world->settings->downtime_us / 1e6 * bandwidth;
	double seconds = 0;

	for (int64_t round = 0; round < world->settings->migration_rounds && left > pause;
	     round++) {
		double took = left / bandwidth;

		seconds += took;
		/* A guest cannot dirty more than it has. */
		left = fmin(took * dirty, (double)world->scenario->vm[vm].memory);
	}
	return (int64_t)((seconds + left / bandwidth) * 1e6);
}

static int64_t duration_us(struct vrms_sim_world *world, int vm)
{
	const struct vrms_sim_vm *item = &world->vm[vm];
	const struct vrms_sim_settings *settings = world->settings;
	const struct vrms_sim_node *node = &world->node[item->host];

	if (item->state == VRMS_SIM_VM_MIGRATING) {
		return vrms_sim_vary(world, 500000) + migration_us(world, vm);
	}
	if (item->state == VRMS_SIM_VM_STOPPING) {
		/* What does not run any more is only cleaned up. */
		return vrms_sim_vary(world, item->on >= 0 && !item->paused
						? settings->vm_stop_us
						: settings->vm_cleanup_us);
	}
	if (node->lacks[VRMS_SIM_STORAGE] || node->lacks[VRMS_SIM_LIBVIRT]) {
		return settings->start_timeout_us;
	}
	double others = (double)(node->operations - 1);
	int64_t start_us = settings->vm_start_us + settings->vm_start_wakeups * settings->wakeup_us;

	start_us += item->last_on != item->host ? settings->vm_start_elsewhere_us : 0;
	return vrms_sim_vary(world, (int64_t)((double)start_us *
					      (1 + others * settings->start_contention_pct / 100)));
}

static void begin(struct vrms_sim_world *world, int vm)
{
	struct vrms_sim_vm *item = &world->vm[vm];

	vrms_sim_waiting_remove(world, vm, item->host);
	item->begun = true;
	world->operations++;
	world->node[item->host].operations++;
	if (item->state == VRMS_SIM_VM_STARTING) {
		vrms_sim_rules_start(world, vm, item->host);
		vrms_sim_note(world, VRMS_SIM_STEP_START, item->host, vm);
	} else if (item->state == VRMS_SIM_VM_STOPPING) {
		vrms_sim_note(world, VRMS_SIM_STEP_STOP, item->host, vm);
	} else {
		world->node[item->host].migrations++;
		world->node[item->to].migrations++;
		vrms_sim_rules_place(world, vm, item->to);
		vrms_sim_note(world, VRMS_SIM_STEP_MIGRATE, item->to, vm);
	}
	vrms_sim_schedule(world, world->now_us + duration_us(world, vm), VRMS_SIM_EVENT_OPERATION,
			  vm, item->stamp);
}

static bool may_begin(struct vrms_sim_world *world, int vm)
{
	const struct vrms_sim_vm *item = &world->vm[vm];
	const struct vrms_sim_node *node = &world->node[item->host];
	int64_t moves = world->settings->migration_limit;

	if (node->operations >= job_limit(world, node) ||
	    (world->settings->batch_limit > 0 &&
	     world->operations >= world->settings->batch_limit)) {
		return false;
	}
	return item->state != VRMS_SIM_VM_MIGRATING || moves == 0 ||
	       (node->migrations < moves && world->node[item->to].migrations < moves);
}

/* A start that has not begun is taken back: its transition has been aborted. */
static void abort_start(struct vrms_sim_world *world, int vm)
{
	vrms_sim_operation_cancel(world, vm);
	vrms_sim_resident_remove(world, vm);
	world->vm[vm].state = VRMS_SIM_VM_STOPPED;
	vrms_sim_todo_add(world, vm);
}

/* What has happened to a VM while it moved, or was to, is seen to now. */
static void settle_move(struct vrms_sim_world *world, int vm)
{
	const struct vrms_sim_vm *item = &world->vm[vm];

	world->may_break_rules |= world->scenario->vm[vm].together != 0;
	if (item->on < 0 || item->paused) {
		vrms_sim_vm_failed(world, vm);
	} else if (!item->wanted && !vrms_sim_has_bug(world, VRMS_SIM_BUG_STOP)) {
		vrms_sim_todo_add(world, vm);
	}
}

/* Nor does a migration begin whose target has left, or takes no guests any more. */
static void abort_move(struct vrms_sim_world *world, int vm)
{
	vrms_sim_operation_cancel(world, vm);
	world->vm[vm].state = VRMS_SIM_VM_RUNNING;
	settle_move(world, vm);
	vrms_sim_round_for_node(world, world->vm[vm].host, vrms_sim_round_us(world));
}

/* While a start or a migration waited, a partner's migration may have failed. */
static bool keeps_rules(const struct vrms_sim_world *world, int vm, int node)
{
	return world->manager != NULL || world->opinion != NULL || world->scores != NULL ||
	       world->scenario->vm[vm].together == 0 || vrms_sim_affinity_allows(world, vm, node);
}

void vrms_sim_operation_dispatch(struct vrms_sim_world *world, int index)
{
	const struct vrms_sim_node *node = &world->node[index];

	/* While the ring is broken, nothing moves. */
	while (node->waiting.head >= 0 && vrms_sim_is_live(node) && node->ring >= 0 &&
	       !node->gathering) {
		int vm = node->waiting.head;

		if (world->vm[vm].state == VRMS_SIM_VM_STARTING &&
		    !vrms_sim_round_decides(world, node->ring)) {
			abort_start(world, vm);
		} else if (world->vm[vm].state == VRMS_SIM_VM_STARTING &&
			   !keeps_rules(world, vm, index)) {
			abort_start(world, vm);
			vrms_sim_round_for_node(world, index, vrms_sim_round_us(world));
		} else if (world->vm[vm].state == VRMS_SIM_VM_MIGRATING &&
			   (!vrms_sim_place_is_open(world, world->vm[vm].to) ||
			    !keeps_rules(world, vm, world->vm[vm].to))) {
			abort_move(world, vm);
		} else if (may_begin(world, vm)) {
			begin(world, vm);
		} else {
			return;
		}
	}
}

static void enqueue(struct vrms_sim_world *world, int vm, int node)
{
	vrms_sim_todo_remove(world, vm);
	world->vm[vm].stamp++;
	world->vm[vm].begun = false;
	world->vm[vm].due = false;
	vrms_sim_waiting_add(world, vm, node);
	vrms_sim_operation_dispatch(world, node);
}

void vrms_sim_operation_start(struct vrms_sim_world *world, int vm, int node)
{
	world->vm[vm].state = VRMS_SIM_VM_STARTING;
	world->vm[vm].home = -1;
	vrms_sim_resident_add(world, vm, node);
	vrms_sim_check_capacity(world, node, vm);
	enqueue(world, vm, node);
}

void vrms_sim_operation_stop(struct vrms_sim_world *world, int vm, enum vrms_sim_cause cause)
{
	world->vm[vm].stop_cause = cause;
	world->vm[vm].state = VRMS_SIM_VM_STOPPING;
	enqueue(world, vm, world->vm[vm].host);
}

/* Both hosts need the memory until it is over. */
void vrms_sim_operation_claim(struct vrms_sim_world *world, int vm, int node)
{
	world->vm[vm].to = world->vm[vm].target = node;
	if (node != world->vm[vm].host) {
		world->node[node].used_memory += world->scenario->vm[vm].memory;
		world->node[node].used_cores += world->scenario->vm[vm].cores;
	}
}

static void release_target(struct vrms_sim_world *world, int vm)
{
	struct vrms_sim_vm *item = &world->vm[vm];

	if (item->to >= 0 && item->to != item->host) {
		world->node[item->to].used_memory -= world->scenario->vm[vm].memory;
		world->node[item->to].used_cores -= world->scenario->vm[vm].cores;
		if (item->begun && item->state == VRMS_SIM_VM_MIGRATING) {
			world->node[item->to].migrations--;
		}
	}
	item->to = -1;
}

void vrms_sim_operation_migrate(struct vrms_sim_world *world, int vm, int node)
{
	world->vm[vm].state = VRMS_SIM_VM_MIGRATING;
	vrms_sim_operation_claim(world, vm, node);
	enqueue(world, vm, world->vm[vm].host);
}

void vrms_sim_operation_move(struct vrms_sim_world *world, int vm, int node, bool live)
{
	if (live) {
		vrms_sim_operation_migrate(world, vm, node);
		return;
	}
	world->vm[vm].home = node;
	vrms_sim_operation_claim(world, vm, node);
	vrms_sim_operation_stop(world, vm, VRMS_SIM_CAUSE_PLANNED);
}

/* The operation no longer runs. */
static void finish(struct vrms_sim_world *world, int vm)
{
	struct vrms_sim_vm *item = &world->vm[vm];

	if (item->state == VRMS_SIM_VM_MIGRATING) {
		world->node[item->host].migrations--;
	}
	world->node[item->host].operations--;
	world->operations--;
	item->due = false;
}

void vrms_sim_operation_cancel(struct vrms_sim_world *world, int vm)
{
	struct vrms_sim_vm *item = &world->vm[vm];

	if (item->state != VRMS_SIM_VM_STARTING && item->state != VRMS_SIM_VM_STOPPING &&
	    item->state != VRMS_SIM_VM_MIGRATING) {
		return;
	}
	if (item->begun) {
		finish(world, vm);
	} else {
		vrms_sim_waiting_remove(world, vm, item->host);
	}
	release_target(world, vm);
	item->begun = false;
	item->stamp++;
}

static void start_failed(struct vrms_sim_world *world, int vm)
{
	struct vrms_sim_vm *item = &world->vm[vm];
	int node = item->host;

	world->record.failed_starts++;
	vrms_sim_note(world, VRMS_SIM_STEP_START_FAILED, node, vm);
	vrms_sim_accounts_attribute(world, vm, VRMS_SIM_CAUSE_FAILED_START);
	item->failed_on = node;
	if (world->settings->start_failure_is_fatal && world->manager == NULL) {
		vrms_sim_vm_ban(world, vm, node);
	}
	vrms_sim_resident_remove(world, vm);
	item->state = VRMS_SIM_VM_STOPPED;
	if (!vrms_sim_has_bug(world, VRMS_SIM_BUG_FORGET)) {
		vrms_sim_todo_add(world, vm);
	}
	vrms_sim_round_for_node(world, node, vrms_sim_round_us(world));
}

/* Does the scenario make this try fail?  So many in a row do, then one succeeds. */
static bool must_fail(const struct vrms_sim_world *world, int vm, int8_t *failed, int failing)
{
	int node = world->scenario->vm[vm].fails_on;

	if (node >= 0 && node != world->vm[vm].host) {
		return false;
	}
	*failed = (int8_t)(*failed < failing ? *failed + 1 : 0);
	return *failed > 0;
}

/* I/O that has hung for as long as it takes to fail is as good as none. */
static bool has_storage(const struct vrms_sim_world *world, int index)
{
	const struct vrms_sim_node *node = &world->node[index];

	return node->paths && world->array_up &&
	       (!node->io_hangs || world->now_us - node->io_us < world->settings->io_error_us);
}

static void start_done(struct vrms_sim_world *world, int vm)
{
	struct vrms_sim_vm *item = &world->vm[vm];
	int node = item->host;

	item->begun = false;
	world->record.starts++;
	if (!has_storage(world, node) || !vrms_sim_can_operate(&world->node[node]) ||
	    must_fail(world, vm, &item->failed_starts, world->scenario->vm[vm].failing_starts) ||
	    vrms_sim_chance(world, world->settings->start_failure_pct)) {
		start_failed(world, vm);
		return;
	}
	item->state = VRMS_SIM_VM_RUNNING;
	vrms_sim_vm_begin(world, vm, node);
	item->waits = true;
	item->created_us = world->now_us;
	vrms_sim_order_look(world, vm);
	if (!item->wanted) {
		vrms_sim_todo_add(world, vm);
		vrms_sim_round_for_node(world, node, vrms_sim_round_us(world));
	}
}

/* Does the transition that stopped a VM go on?  Not when it has been aborted since. */
static bool goes_on(const struct vrms_sim_world *world, int vm, int node, int target)
{
	const struct vrms_sim_ring *ring;

	if (target < 0 || world->scores != NULL || !world->vm[vm].wanted ||
	    world->node[node].ring < 0) {
		return false;
	}
	ring = &world->ring[world->node[node].ring];
	return ring->dc >= 0 && !ring->round_pending && !ring->waits &&
	       vrms_sim_is_live(&world->node[ring->dc]) &&
	       world->node[target].ring == world->node[node].ring &&
	       vrms_sim_place_fits(world, vm, target);
}

static void stop_done(struct vrms_sim_world *world, int vm)
{
	struct vrms_sim_vm *item = &world->vm[vm];
	int node = item->host, target = item->to;

	release_target(world, vm);
	item->begun = false;
	if (vrms_sim_chance(world, world->settings->stop_failure_pct)) {
		/* Nobody knows whether it still runs: only a fence makes sure. */
		vrms_sim_note(world, VRMS_SIM_STEP_STOP_FAILED, node, vm);
		item->state = VRMS_SIM_VM_FAILED;
		world->node[node].fence_wanted = true;
		vrms_sim_round_for_node(world, node, vrms_sim_round_us(world));
		return;
	}
	if (item->on == node) {
		vrms_sim_vm_end(world, vm,
				item->paused ? VRMS_SIM_CAUSE_STORAGE : item->stop_cause);
	}
	vrms_sim_resident_remove(world, vm);
	item->state = VRMS_SIM_VM_STOPPED;
	vrms_sim_note(world, VRMS_SIM_STEP_STOPPED, node, vm);
	if (goes_on(world, vm, node, target)) {
		vrms_sim_operation_start(world, vm, target);
		if (world->todo.head >= 0) {
			vrms_sim_round_for_node(world, node, VRMS_SIM_NEXT_ACTION_US);
		}
		return;
	}
	if (item->wanted) {
		vrms_sim_todo_add(world, vm);
	}
	vrms_sim_round_for_node(world, node, vrms_sim_round_us(world));
}

static void migrate_done(struct vrms_sim_world *world, int vm)
{
	struct vrms_sim_vm *item = &world->vm[vm];
	int source = item->host, target = item->to;
	bool arrives =
	    item->on == source && vrms_sim_is_live(&world->node[target]) &&
	    world->node[target].ring == world->node[source].ring && has_storage(world, target) &&
	    vrms_sim_can_operate(&world->node[source]) &&
	    vrms_sim_can_operate(&world->node[target]) &&
	    !must_fail(world, vm, &item->failed_moves, world->scenario->vm[vm].failing_moves);

	release_target(world, vm);
	item->begun = false;
	item->state = VRMS_SIM_VM_RUNNING;
	if (arrives && vrms_sim_has_bug(world, VRMS_SIM_BUG_MIGRATION)) {
		vrms_sim_vm_begin(world, vm, target);
	}
	if (arrives) {
		vrms_sim_vm_move(world, vm, target);
		vrms_sim_resident_remove(world, vm);
		vrms_sim_resident_add(world, vm, target);
		world->record.migrations++;
		vrms_sim_note(world, VRMS_SIM_STEP_MIGRATED, target, vm);
		vrms_sim_operation_dispatch(world, target);
	}
	settle_move(world, vm);
	vrms_sim_round_for_node(world, source, vrms_sim_round_us(world));
}

static void dispatch_all(struct vrms_sim_world *world)
{
	for (int i = 0; i < world->node_count; i++) {
		vrms_sim_operation_dispatch(world, i);
	}
}

void vrms_sim_operation_done(struct vrms_sim_world *world, int vm)
{
	struct vrms_sim_vm *item = &world->vm[vm];
	int node = item->host;

	if (world->node[node].frozen) {
		item->due = true;
		return;
	}
	/* Further actions may wait for this one, unless a new transition is being worked out. */
	int ring = world->node[node].ring;
	bool is_in_transition =
	    world->scores != NULL && ring >= 0 && !world->ring[ring].round_pending;

	finish(world, vm);
	if (item->state == VRMS_SIM_VM_STARTING) {
		start_done(world, vm);
	} else if (item->state == VRMS_SIM_VM_STOPPING) {
		stop_done(world, vm);
	} else {
		migrate_done(world, vm);
	}
	if (is_in_transition) {
		vrms_sim_round_for_node(world, node, VRMS_SIM_NEXT_ACTION_US);
	}
	if (world->settings->batch_limit > 0 || world->settings->migration_limit > 0) {
		dispatch_all(world);
	} else {
		vrms_sim_operation_dispatch(world, node);
	}
}

void vrms_sim_operation_thawed(struct vrms_sim_world *world, int node)
{
	for (int vm = world->node[node].residents.head; vm >= 0;
	     vm = world->vm[vm].next[VRMS_SIM_RESIDENT]) {
		if (world->vm[vm].due) {
			vrms_sim_schedule(world, world->now_us, VRMS_SIM_EVENT_OPERATION, vm,
					  world->vm[vm].stamp);
		}
	}
	vrms_sim_operation_dispatch(world, node);
}
