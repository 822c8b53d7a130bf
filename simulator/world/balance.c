/* balance.c - how level the load is over time, and once all VMs of a failure run again.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include "simulator/world/world.h"

#include <math.h>

static bool counts(const struct vrms_sim_node *node)
{
	return node->state == VRMS_SIM_MEMBER && !node->is_avoided;
}

/* What is levelled: CPU demand where there are load traces, else memory. */
static double capacity(const struct vrms_sim_world *world, int node)
{
	return world->scenario->load_count > 0 ? (double)world->scenario->node[node].cores
					       : (double)world->scenario->node[node].memory;
}

static double weight(struct vrms_sim_world *world, int vm)
{
	return world->scenario->load_count > 0 ? vrms_sim_demand(world, vm)
					       : (double)world->scenario->vm[vm].memory;
}

static double share(struct vrms_sim_world *world, int node)
{
	double used = world->scenario->load_count > 0 ? vrms_sim_node_demand(world, node)
						      : (double)world->node[node].used_memory;

	return used / capacity(world, node);
}

/* What fits below a level on all members. */
static double room_below(struct vrms_sim_world *world, double level)
{
	double room = 0;

	for (int i = 0; i < world->node_count; i++) {
		if (counts(&world->node[i]) && share(world, i) < level) {
			room += (level - share(world, i)) * capacity(world, i);
		}
	}
	return room;
}

void vrms_sim_balance_bound(struct vrms_sim_world *world, int failure, const int32_t *vms,
			    int count)
{
	double needed = 0, low = 0, high = 1;

	if (failure < 0) {
		return;
	}
	for (int i = 0; i < count; i++) {
		needed += weight(world, vms[i]);
	}
	for (int i = 0; i < world->node_count; i++) {
		low = counts(&world->node[i]) ? fmax(low, share(world, i)) : low;
	}
	/* Poured in like water, the displaced VMs raise nothing above what is the highest already
	 * ... */
	if (room_below(world, low) < needed) {
		/* ... or fill all members to one level. */
		for (int i = 0; i < 50; i++) {
			double middle = (low + high) / 2;

			if (room_below(world, middle) < needed) {
				low = middle;
			} else {
				high = middle;
			}
		}
	}
	world->record.failure[failure].bound = low;
}

/* How evenly the members are loaded.  Members without any load count as even. */
struct evenness {
	int count, overloaded;
	double mean, highest, max_over_mean, cv, jain;
};

static struct evenness measure(struct vrms_sim_world *world)
{
	struct evenness now = {.max_over_mean = 1, .jain = 1};
	double sum = 0, squares = 0;

	for (int i = 0; i < world->node_count; i++) {
		if (counts(&world->node[i])) {
			double load = share(world, i);

			sum += load;
			squares += load * load;
			now.highest = fmax(now.highest, load);
			now.overloaded += load > 1;
			now.count++;
		}
	}
	if (sum > 0) {
		now.mean = sum / now.count;
		now.max_over_mean = now.highest / now.mean;
		now.cv = sqrt(fmax(0, squares / now.count - now.mean * now.mean)) / now.mean;
		now.jain = sum * sum / (now.count * squares);
	}
	return now;
}

void vrms_sim_balance_settle(struct vrms_sim_world *world, int index)
{
	struct vrms_sim_failure *failure = &world->record.failure[index];
	struct evenness now = measure(world);

	if (now.mean > 0) {
		failure->max_over_mean = now.max_over_mean;
		failure->cv = now.cv;
		failure->jain = now.jain;
		failure->gap = failure->bound > 0 ? now.highest / failure->bound - 1 : 0;
	}
}

void vrms_sim_load_look(struct vrms_sim_world *world)
{
	struct vrms_sim_load_record *record = &world->record.load;
	struct evenness now = measure(world);
	int64_t next_us = world->now_us + world->settings->load_step_us;

	if (now.count > 0) {
		record->looks++;
		record->nodes += now.count;
		record->overloaded += now.overloaded;
		record->mean += now.mean;
		record->max_over_mean += now.max_over_mean;
		record->cv += now.cv;
		record->jain += now.jain;
		record->peak = fmax(record->peak, now.highest);
	}
	if (next_us <= world->scenario->load_end_us) {
		vrms_sim_schedule(world, next_us, VRMS_SIM_EVENT_LOAD, 0, 0);
	}
}
