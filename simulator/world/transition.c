/* transition.c - stops, migrates and starts VMs until each is on the node that assign.c gave it.
 *
 * Resources that are no VMs move at once.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include "simulator/world/scores.h"

/* Some constraints make Pacemaker move VMs back and forth for ever.  The model stops that. */
enum { REPEATS_MAX = 8 };

static uint64_t mix(uint64_t digest, int64_t value)
{
	return (digest ^ digest >> 29 ^ (uint64_t)value) * UINT64_C(0x9e3779b97f4a7c15) + 1;
}

/* Returns a digest of the facts whose change aborts a transition. */
static uint64_t digest_causes(const struct vrms_sim_world *world)
{
	uint64_t digest = mix(1 + world->sick_digest, world->record.failed_starts);

	for (int i = 0; i < world->node_count; i++) {
		digest =
		    mix(digest,
			vrms_sim_seems_open(world, i) ? (int64_t)world->node[i].known_life : -1);
	}
	VRMS_EACH_IN (vm, world->vm, world->vm_count) {
		int64_t facts = vm->fail_count * INT64_C(4) + vm->wanted * 2 + vm->managed;

		for (int i = 0; i < VRMS_SIM_BANS_MAX; i++) {
			facts = facts * 2 + (vm->ban[i] >= 0);
		}
		digest = mix(digest, facts);
	}
	return digest;
}

static uint64_t digest_places(const struct vrms_sim_world *world)
{
	uint64_t digest = 1;

	for (int i = world->scores->first; i < world->vm_count; i++) {
		digest = mix(digest, i < 0 ? world->scores->resource[i].target : world->vm[i].host);
	}
	return digest;
}

/* The scheduler plans the fence and the starts in one run.  So the VMs of a lost host still have
 * their stickiness there, which `home` remembers. */
static void describe_vm(struct vrms_sim_world *world, int vm)
{
	struct vrms_sim_resource *resource = &world->scores->resource[vm];
	struct vrms_sim_vm *item = &world->vm[vm];
	int way = item->state == VRMS_SIM_VM_STARTING ? item->host : item->to;
	bool is_under_way = way >= 0 && vrms_sim_seems_open(world, way);

	resource->is_wanted = item->wanted;
	resource->is_pinned = is_under_way || (!item->managed && world->events > 0);
	resource->current = is_under_way ? way : item->host;
	if (resource->current < 0 && item->wanted && item->managed && world->opinion == NULL) {
		resource->current = item->home;
		item->home = -1;
	}
}

void vrms_sim_transition_assign(struct vrms_sim_world *world)
{
	struct vrms_sim_scores *scores = world->scores;

	VRMS_EACH_IN (other, scores->resource + scores->first, -scores->first) {
		/* The other scheduler is asked after the fence, and both must see the same. */
		bool is_gone = world->opinion != NULL && other->target >= 0 &&
			       world->node[other->target].state == VRMS_SIM_OFFLINE;

		other->current = is_gone ? -1 : other->target;
		other->is_wanted = !other->spec->stopped;
		other->is_pinned = !other->spec->managed || world->events == 0;
	}
	for (int vm = 0; vm < world->vm_count; vm++) {
		describe_vm(world, vm);
		/* Before the first event, only the VMs without a host are placed. */
		scores->resource[vm].is_pinned |= world->events == 0 && world->vm[vm].host >= 0;
	}
	vrms_sim_assign(world);
	for (int vm = 0; vm < world->vm_count; vm++) {
		world->vm[vm].target = scores->resource[vm].target;
	}
}

static void plan(struct vrms_sim_world *world, int ring)
{
	int32_t *homeless = world->scratch_vm;
	int count = 0;

	world->scores->places = digest_places(world);
	world->scores->is_list_new = false;
	vrms_sim_transition_assign(world);
	if (world->opinion != NULL) {
		vrms_sim_opinion_ask(world, ring);
	}
	for (int vm = 0; vm < world->vm_count; vm++) {
		const struct vrms_sim_vm *item = &world->vm[vm];

		if (item->host < 0 && item->target >= 0) {
			homeless[count++] = vm;
		} else if (item->host < 0 && item->wanted && item->managed) {
			vrms_sim_note_no_room(world, vm);
		}
	}
	if (count > 0) {
		vrms_sim_balance_bound(world, world->vm[homeless[0]].failure, homeless, count);
	}
}

/* A VM arrives on a node only after the others have left it (pcmk__create_utilization_constraints()
 * of Pacemaker 2.1.5). */
static bool is_being_left(const struct vrms_sim_world *world, int node)
{
	for (int vm = world->node[node].residents.head; vm >= 0;
	     vm = world->vm[vm].next[VRMS_SIM_RESIDENT]) {
		if (world->vm[vm].target != node) {
			return true;
		}
	}
	return false;
}

/* The start order is also an optional ordering constraint. */
static bool follows_a_start(const struct vrms_sim_world *world, int vm)
{
	VRMS_SIM_EACH_CONSTRAINT (row, world->scenario, VRMS_SIM_AFTER) {
		const struct vrms_sim_vm *first = &world->vm[row->object];

		if (row->resource == vm && first->target >= 0 &&
		    (first->host < 0 || first->state == VRMS_SIM_VM_STARTING)) {
			return true;
		}
	}
	return false;
}

/* is_forced: VMs that exchange their hosts cannot all wait for each other. */
static void advance(struct vrms_sim_world *world, int vm, bool is_forced)
{
	const struct vrms_sim_vm *item = &world->vm[vm];
	int target = item->target;

	if (item->host < 0) {
		if (item->wanted && !is_being_left(world, target) && !follows_a_start(world, vm)) {
			vrms_sim_operation_start(world, vm, target);
		}
	} else if (target < 0) {
		vrms_sim_operation_stop(world, vm, VRMS_SIM_CAUSE_NO_ROOM);
	} else if (!world->scenario->vm[vm].migrates || item->on != item->host || item->paused) {
		vrms_sim_operation_stop(world, vm, VRMS_SIM_CAUSE_PLANNED);
	} else if (is_forced || !is_being_left(world, target)) {
		vrms_sim_operation_migrate(world, vm, target);
	}
}

/* Begins the actions that can begin, and returns whether the transition is complete. */
static bool advance_all(struct vrms_sim_world *world, bool is_forced)
{
	const struct vrms_sim_scores *scores = world->scores;
	bool is_complete = true;

	VRMS_EACH_IN (vm, scores->order, scores->end - scores->first) {
		if (*vm < 0 || !world->vm[*vm].managed ||
		    world->vm[*vm].target == world->vm[*vm].host) {
			continue;
		}
		is_complete = false;
		if (world->vm[*vm].host < 0 || world->vm[*vm].state == VRMS_SIM_VM_RUNNING) {
			advance(world, *vm, is_forced);
		}
	}
	if (!is_complete && !is_forced && world->operations == 0) {
		return advance_all(world, true);
	}
	return is_complete && world->operations == 0;
}

void vrms_sim_transition_run(struct vrms_sim_world *world, int ring)
{
	struct vrms_sim_scores *scores = world->scores;
	uint64_t causes = digest_causes(world);

	if (causes != scores->causes) {
		scores->causes = causes;
		scores->repeats = 0;
		scores->has_made_room = false;
		vrms_sim_keep_ask(world);
		plan(world, ring);
	}
	while (advance_all(world, false) && scores->repeats < REPEATS_MAX) {
		if (digest_places(world) != scores->places) {
			vrms_sim_keep_ask(world);
		} else if (!scores->is_list_new) {
			scores->repeats = 0;
			return;
		}
		scores->repeats++;
		plan(world, ring);
	}
}
