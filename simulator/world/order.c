/* order.c - the start order: a guest stays paused until the VMs before it are ready.
 *
 * Source: vrms-vm(8), "Start order", and agents/vm/guest/wait.c.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <errno.h>
#include <sys/param.h>

#include "simulator/scenario/constraints.h"
#include "simulator/world/world.h"

enum { POLL_US = 500000, READY_TIMEOUT_US = 300000000 };

static int64_t boot_limit_us(const struct vrms_sim_vm_spec *spec)
{
	return spec->ready_timeout_us ?: spec->ready_us + READY_TIMEOUT_US;
}

/* The time-outs of a chain add up.  Those of a circle would grow without end. */
int vrms_sim_order_begin(struct vrms_sim_world *world)
{
	const struct vrms_sim_scenario *scenario = world->scenario;
	int grown = 0;

	for (int pass = 0; grown >= 0 && pass <= MIN(world->vm_count,
						     scenario->constraints[VRMS_SIM_AFTER].count);
	     pass++) {
		grown = -1;
		VRMS_SIM_EACH_CONSTRAINT (row, scenario, VRMS_SIM_AFTER) {
			int64_t limit_us = world->vm[row->object].wait_limit_us +
					   boot_limit_us(&scenario->vm[row->object]);

			if (limit_us > world->vm[row->resource].wait_limit_us) {
				world->vm[row->resource].wait_limit_us =
				    MIN(limit_us, INT64_MAX / 2);
				grown = row->resource;
			}
		}
	}
	if (grown >= 0) {
		return vrms_error_set(world->error, -ELOOP,
				      "the start order before %s has a circle",
				      scenario->vm[grown].name);
	}
	return 0;
}

/* Lack of quorum or room keeps VMs down that no failure has displaced; the former also outlasts the
 * failures of others. */
static void account_recovery(struct vrms_sim_world *world, int vm)
{
	struct vrms_sim_vm *item = &world->vm[vm];
	int index = item->failure;
	int64_t since_us = index < 0 ? VRMS_SIM_NEVER : world->record.failure[index].at_us;

	if (item->was_kept_down && item->gone_us >= 0 && item->gone_us < since_us) {
		since_us = item->gone_us;
	}
	item->gone_us = -1;
	if (since_us != VRMS_SIM_NEVER) {
		vrms_sim_series_add(&world->record.recover_ms,
				    (double)(world->now_us - since_us) / 1000);
	}
	if (index < 0) {
		return;
	}
	item->failure = -1;
	world->record.failure[index].running_us = world->now_us;
	if (--world->record.failure[index].waiting == 0) {
		vrms_sim_balance_settle(world, index);
	}
}

static bool is_awaited(const struct vrms_sim_world *world, const struct vrms_sim_vm *first)
{
	bool runs = first->state == VRMS_SIM_VM_RUNNING || first->state == VRMS_SIM_VM_MIGRATING;

	return first->wanted && (!runs || world->node[first->host].state != VRMS_SIM_MEMBER ||
				 first->waits || world->now_us < first->ready_us);
}

static bool must_wait(const struct vrms_sim_world *world, int vm)
{
	if (world->now_us - world->vm[vm].created_us >= world->vm[vm].wait_limit_us) {
		return false;
	}
	VRMS_SIM_EACH_CONSTRAINT (row, world->scenario, VRMS_SIM_AFTER) {
		if (row->resource == vm && is_awaited(world, &world->vm[row->object])) {
			return true;
		}
	}
	return false;
}

void vrms_sim_order_look(struct vrms_sim_world *world, int vm)
{
	const struct vrms_sim_vm_spec *spec = &world->scenario->vm[vm];
	struct vrms_sim_vm *item = &world->vm[vm];
	int64_t boot_us = world->settings->vm_boot_us;
	int node = item->other >= 0 ? item->other : item->on;

	if (!item->waits || node < 0) {
		return;
	}
	if (world->node[node].frozen || must_wait(world, vm)) {
		vrms_sim_schedule(world, world->now_us + POLL_US, VRMS_SIM_EVENT_WAIT, vm, 0);
		return;
	}
	item->waits = false;
	item->ready_us = world->now_us +
			 MIN(spec->ready_by_test ? boot_us : spec->ready_us, boot_limit_us(spec));
	item->ready_us +=
	    item->ready_us > world->now_us ? POLL_US / 2 : 0; /* the mean lag of its test */
	if (item->other < 0 && !world->node[node].io_hangs) {
		vrms_sim_vm_resume(world, vm, world->now_us + boot_us);
	}
	vrms_sim_note(world, VRMS_SIM_STEP_RUNNING, node, vm);
	account_recovery(world, vm);
}
