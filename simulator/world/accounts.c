/* accounts.c - records when each VM and each host is out of service, and why.
 *
 * A VM is out of service while it is meant to run and does not serve.  When a VM starts, the time
 * of its guest's boot is added in advance, under the cause of the outage.  If something ends the
 * boot early, the rest of that time is subtracted again.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <assert.h>

#include "simulator/world/world.h"

static uint32_t open_span(struct vrms_sim_world *world, struct vrms_sim_spans *spans, int subject,
			  int what)
{
	struct vrms_sim_span span = {world->now_us, world->end_us, subject, what};

	return vrms_sim_record_span(&world->record, spans, &span);
}

static void end_span(struct vrms_sim_spans *spans, uint32_t number, int64_t at_us)
{
	assert(number <= spans->count);
	if (number > 0) {
		spans->span[number - 1].to_us = at_us;
	}
}

/* Moves the recorded end of the VM's outage from from_us to to_us, which may be earlier. */
static void add_downtime(struct vrms_sim_world *world, int vm, int64_t from_us, int64_t to_us)
{
	struct vrms_sim_downtime *account = &world->record.downtime[vm];

	world->record.lost_us += to_us - from_us;
	account->lost_us += to_us - from_us;
	account->cause_us[world->vm[vm].cause] += to_us - from_us;
	end_span(&world->record.outages, world->vm[vm].outage, to_us);
}

/* Brings the VM's account to the present moment, without any time added in advance.  Returns
 * whether an outage is going on. */
static bool update_account(struct vrms_sim_world *world, int vm)
{
	struct vrms_sim_vm *item = &world->vm[vm];
	struct vrms_sim_downtime *account = &world->record.downtime[vm];
	bool is_out = item->down_us >= 0 || item->serving_us > world->now_us;

	if (is_out) {
		add_downtime(world, vm, item->down_us >= 0 ? item->down_us : item->serving_us,
			     world->now_us);
		item->serving_us = world->now_us;
		item->down_us = -1;
	}
	if (item->serving_us - item->outage_us > account->longest_us) {
		account->longest_us = item->serving_us - item->outage_us;
	}
	return is_out;
}

/* Begins an outage of the VM, or gives its current outage another cause from now on. */
void vrms_sim_vm_interrupt(struct vrms_sim_world *world, int vm, enum vrms_sim_cause cause)
{
	struct vrms_sim_vm *item = &world->vm[vm];

	cause = item->managed || item->on >= 0 ? cause : VRMS_SIM_CAUSE_UNMANAGED;
	if (!item->wanted || (item->down_us >= 0 && item->cause == cause)) {
		return;
	}
	if (!update_account(world, vm)) {
		item->outage_us = world->now_us;
		world->record.downtime[vm].outages++;
	}
	item->down_us = world->now_us;
	item->cause = cause;
	item->was_kept_down |= cause == VRMS_SIM_CAUSE_NO_QUORUM ||
			       (item->failure < 0 && (cause == VRMS_SIM_CAUSE_NO_ROOM ||
						      cause == VRMS_SIM_CAUSE_FAILED_START));
	item->outage = open_span(world, &world->record.outages, vm, (int)cause);
}

/* Ends the VM's outage at at_us, unless an illness of its host keeps it out of service. */
void vrms_sim_vm_resume(struct vrms_sim_world *world, int vm, int64_t at_us)
{
	struct vrms_sim_vm *item = &world->vm[vm];

	if (item->on < 0 || item->paused || item->waits) {
		return;
	}
	if (world->node[item->on].lacks[VRMS_SIM_STORAGE]) {
		vrms_sim_vm_interrupt(world, vm, VRMS_SIM_CAUSE_STORAGE);
	} else if (world->node[item->on].lacks[VRMS_SIM_UPLINK]) {
		vrms_sim_vm_interrupt(world, vm, VRMS_SIM_CAUSE_NO_UPLINK);
	} else if (item->down_us >= 0) {
		add_downtime(world, vm, item->down_us, at_us);
		item->serving_us = at_us;
		item->down_us = -1;
	}
}

/* Attributes the further downtime of a VM that runs nowhere to another cause. */
void vrms_sim_accounts_attribute(struct vrms_sim_world *world, int vm, enum vrms_sim_cause cause)
{
	const struct vrms_sim_vm *item = &world->vm[vm];
	/* If failed starts have banned the VM from hosts, those starts stay the cause, not a lack
	 * of capacity. */
	bool is_barred =
	    cause == VRMS_SIM_CAUSE_NO_ROOM && item->cause == VRMS_SIM_CAUSE_FAILED_START;

	if (item->on < 0 && !is_barred) {
		vrms_sim_vm_interrupt(world, vm, cause);
	}
}

/* Records the pause at the end of a live migration.  If the guest is still booting, the boot takes
 * that much longer. */
void vrms_sim_accounts_pause(struct vrms_sim_world *world, int vm, int64_t for_us)
{
	struct vrms_sim_vm *item = &world->vm[vm];

	if (item->down_us >= 0) {
		return;
	}
	if (item->serving_us > world->now_us) {
		add_downtime(world, vm, item->serving_us, item->serving_us + for_us);
		item->serving_us += for_us;
		return;
	}
	vrms_sim_vm_interrupt(world, vm, VRMS_SIM_CAUSE_PLANNED);
	vrms_sim_vm_resume(world, vm, world->now_us + for_us);
}

static void count_rest(struct vrms_sim_world *world, int vm)
{
	struct vrms_sim_vm *item = &world->vm[vm];

	world->rest_us += item->rest_us < 0 ? 0 : (double)(world->now_us - item->rest_us);
	item->rest_us = item->wanted ? -1 : world->now_us;
}

void vrms_sim_accounts_wanted(struct vrms_sim_world *world, int vm)
{
	struct vrms_sim_vm *item = &world->vm[vm];

	count_rest(world, vm);
	if (!item->wanted) {
		update_account(world, vm);
		item->gone_us = -1;
		item->rest = open_span(world, &world->record.rests, vm, 0);
		return;
	}
	end_span(&world->record.rests, item->rest, world->now_us);
	if (item->on < 0) {
		vrms_sim_vm_interrupt(world, vm, VRMS_SIM_CAUSE_PLANNED);
	} else if (world->node[item->on].frozen) {
		vrms_sim_vm_interrupt(world, vm, VRMS_SIM_CAUSE_FROZEN);
	} else if (item->paused || world->node[item->on].io_hangs) {
		vrms_sim_vm_interrupt(world, vm, VRMS_SIM_CAUSE_STORAGE);
	} else {
		vrms_sim_vm_resume(world, vm, world->now_us);
	}
}

void vrms_sim_accounts_moved(struct vrms_sim_world *world, int vm)
{
	struct vrms_sim_vm *item = &world->vm[vm];

	end_span(&world->record.stays, item->stay, world->now_us);
	item->stay = item->on < 0 ? 0 : open_span(world, &world->record.stays, vm, item->on);
}

static enum vrms_sim_health health_of(const struct vrms_sim_world *world, int index)
{
	const struct vrms_sim_node *node = &world->node[index];

	if (node->absent) {
		return VRMS_SIM_ABSENT;
	}
	if (!vrms_sim_is_live(node) || node->io_hangs || node->lacks[VRMS_SIM_STORAGE] ||
	    node->lacks[VRMS_SIM_UPLINK]) {
		return VRMS_SIM_DOWN;
	}
	if (node->health == VRMS_SIM_WELL && node->ring >= 0 &&
	    !world->ring[node->ring].operational) {
		return VRMS_SIM_WELL; /* the votes of its new ring are counted in a moment */
	}
	return vrms_sim_place_is_open(world, index) ? VRMS_SIM_WELL : VRMS_SIM_IDLE;
}

void vrms_sim_accounts_host(struct vrms_sim_world *world, int index)
{
	struct vrms_sim_node *node = &world->node[index];
	enum vrms_sim_health health = health_of(world, index);

	if (health == node->health) {
		return;
	}
	end_span(&world->record.troubles, node->trouble, world->now_us);
	node->health = health;
	node->trouble = health == VRMS_SIM_WELL
			    ? 0
			    : open_span(world, &world->record.troubles, index, (int)health);
}

void vrms_sim_accounts_hosts(struct vrms_sim_world *world)
{
	for (int i = 0; i < world->node_count && world->record.span_limit > 0; i++) {
		vrms_sim_accounts_host(world, i);
	}
}

void vrms_sim_accounts_close(struct vrms_sim_world *world)
{
	struct vrms_sim_record *record = &world->record;

	for (int vm = 0; vm < world->vm_count; vm++) {
		const struct vrms_sim_vm *item = &world->vm[vm];

		count_rest(world, vm);
		record->downtime[vm].host = item->on;
		record->downtime[vm].is_down = item->down_us >= 0;
		record->unfinished += item->down_us >= 0;
		if (item->down_us >= 0 && world->now_us - item->outage_us > record->unfinished_us) {
			record->unfinished_us = world->now_us - item->outage_us;
		}
		update_account(world, vm);
	}
}

/* A node that is joining will add its capacity in a moment. */
static bool is_anybody_joining(const struct vrms_sim_world *world)
{
	for (int i = 0; i < world->node_count; i++) {
		if (world->node[i].state == VRMS_SIM_PENDING) {
			return true;
		}
	}
	return false;
}

/* Records that no host has capacity for the VM.  The step is recorded only once for each failure.
 */
void vrms_sim_note_no_room(struct vrms_sim_world *world, int vm)
{
	int failure = world->vm[vm].failure;

	if (world->vm[vm].cause != VRMS_SIM_CAUSE_NO_ROOM && !is_anybody_joining(world)) {
		vrms_sim_accounts_attribute(world, vm, VRMS_SIM_CAUSE_NO_ROOM);
	}
	if (failure >= 0 && !world->record.failure[failure].no_room) {
		world->record.failure[failure].no_room = true;
		vrms_sim_note(world, VRMS_SIM_STEP_NO_ROOM, -1, vm);
	}
}
