/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "simulator/world/world.h"

#include <math.h>

void vrms_sim_schedule_extra(struct vrms_sim_world *world, const struct vrms_sim_event *event)
{
	if (event->at_us <= world->end_us) {
		vrms_sim_queue_push(world->queue, event);
	}
}

void vrms_sim_schedule(struct vrms_sim_world *world, int64_t at_us, enum vrms_sim_event_kind kind,
		       int32_t subject, uint32_t stamp)
{
	struct vrms_sim_event event = {.at_us = at_us,
				       .kind = (uint16_t)kind,
				       .subject = subject,
				       .stamp = stamp};

	vrms_sim_schedule_extra(world, &event);
}

void vrms_sim_note(struct vrms_sim_world *world, enum vrms_sim_step_kind kind, int32_t node,
		   int32_t vm)
{
	struct vrms_sim_step step = {.at_us = world->now_us,
				     .node = node,
				     .vm = vm,
				     .kind = (int16_t)kind};

	step.detail =
	    kind == VRMS_SIM_STEP_TOKEN ? (int32_t)(world->node[node].token_us / 1000) : 0;
	vrms_sim_record_step(&world->record, &step);
}

void vrms_sim_break_rule(struct vrms_sim_world *world, enum vrms_sim_rule rule, int32_t node,
			 int32_t vm)
{
	struct vrms_sim_record *record = &world->record;
	struct vrms_sim_broken broken = {.at_us = world->now_us,
					 .node = node,
					 .vm = vm,
					 .rule = (int16_t)rule};

	if (record->broken_count < (int64_t)VRMS_COUNT_OF(record->broken)) {
		record->broken[record->broken_count] = broken;
	}
	record->broken_count++;
	record->rule_count[rule]++;
}

int64_t vrms_sim_vary(struct vrms_sim_world *world, int64_t typical_us)
{
	/* Twelve uniform numbers less six are as good as normal for a spread of a tenth. */
	double sum = -6;

	if (!world->settings->vary) {
		return typical_us;
	}

	for (int i = 0; i < 12; i++) {
		sum += vrms_random_unit(&world->random);
	}
	return (int64_t)((double)typical_us * exp(0.1 * sum));
}

bool vrms_sim_chance(struct vrms_sim_world *world, double pct)
{
	return pct > 0 && vrms_random_unit(&world->random) * 100 < pct;
}
