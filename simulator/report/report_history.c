/* report_history.c - adds the history of each VM and the list of events to the JSON output.
 *
 * Points in time are whole milliseconds, so that they stay exact in runs of several years.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */

#include "common/field.h"
#include "simulator/report/report.h"
#include "simulator/report/format.h"

static json_t *causes(const struct vrms_sim_downtime *account)
{
	json_t *object = json_object();

	for (int i = 0; i < VRMS_SIM_CAUSE_COUNT; i++) {
		json_object_set_new(object, vrms_sim_cause_key((enum vrms_sim_cause)i),
				    json_real((double)account->cause_us[i] / 1e6));
	}
	return object;
}

static void add_vms(json_t *vms, const struct vrms_sim_scenario *scenario,
		    const struct vrms_sim_result *result)
{
	for (int vm = 0; vm < result->vm_count; vm++) {
		const struct vrms_sim_downtime *account = &result->record.downtime[vm];

		json_object_set_new(
		    vms, scenario->vm[vm].name,
		    json_pack("{s:f, s:f, s:I, s:o, s:s?, s:b, s:[], s:[]}", "lost_s",
			      (double)account->lost_us / 1e6, "longest_s",
			      (double)account->longest_us / 1e6, "outages",
			      (json_int_t)account->outages, "cause_s", causes(account), "node",
			      account->host < 0 ? NULL : scenario->node[account->host].name,
			      "unrecovered", account->is_down, "down", "ran"));
	}
}

static void add_spans(json_t *vms, const struct vrms_sim_scenario *scenario,
		      const struct vrms_sim_spans *spans, size_t rows, bool are_stays)
{
	for (size_t i = 0; i < spans->count && i < rows; i++) {
		const struct vrms_sim_span *span = &spans->span[i];
		const json_t *vm = json_object_get(vms, scenario->vm[span->subject].name);
		const char *what = are_stays ? scenario->node[span->what].name
					     : vrms_sim_cause_key((enum vrms_sim_cause)span->what);

		if (are_stays || span->to_us > span->from_us) {
			json_array_append_new(json_object_get(vm, are_stays ? "ran" : "down"),
					      json_pack("{s:I, s:I, s:s}", "from_ms",
							(json_int_t)(span->from_us / 1000), "to_ms",
							(json_int_t)(span->to_us / 1000),
							are_stays ? "node" : "cause", what));
		}
	}
}

static json_t *event(const struct vrms_sim_scenario *scenario, const struct vrms_sim_step *step)
{
	bool is_fault = step->kind == VRMS_SIM_STEP_FAULT || step->kind == VRMS_SIM_STEP_GIVEN;

	return json_pack("{s:I, s:s, s:s*, s:s*, s:s*, s:o*}", "time_ms",
			 (json_int_t)(step->at_us / 1000), "event",
			 vrms_sim_step_text(is_fault ? VRMS_SIM_STEP_FAULT
						     : (enum vrms_sim_step_kind)step->kind),
			 "fault",
			 is_fault ? vrms_sim_fault_word((enum vrms_sim_fault_kind)step->fault)
				  : NULL,
			 "vm", step->vm < 0 ? NULL : scenario->vm[step->vm].name, "node",
			 step->node < 0 ? NULL : scenario->node[step->node].name,
			 step->kind == VRMS_SIM_STEP_TOKEN ? "token_ms" : "members",
			 step->detail > 0 ? json_integer(step->detail) : NULL);
}

static json_int_t beyond(size_t kept, int64_t left_out, size_t rows)
{
	return left_out + (kept > rows ? (json_int_t)(kept - rows) : 0);
}

void vrms_sim_report_history(json_t *figures, const struct vrms_sim_scenario *scenario,
			     const struct vrms_sim_result *result, size_t rows)
{
	const struct vrms_sim_record *record = &result->record;
	struct vrms_sim_downtime sum = vrms_sim_downtime_sum(result);

	json_object_update_new(json_object_get(figures, "vm"),
			       json_pack("{s:f, s:I, s:o}", "longest_s",
					 (double)sum.longest_us / 1e6, "outages",
					 (json_int_t)sum.outages, "cause_s", causes(&sum)));

	json_object_update_new(
	    figures, json_pack("{s:{s:I, s:f}, s:I, s:[], s:{s:I, s:I, s:I}, s:{}, s:[]}",
			       "unrecovered", "count", (json_int_t)record->unfinished, "max_ms",
			       (double)record->unfinished_us / 1000, "refused_moves",
			       (json_int_t)record->refused_moves, "notes", "left_out", "timeline",
			       beyond(record->step_count, record->steps_left_out, rows), "down",
			       beyond(record->outages.count, record->outages.left_out, rows), "ran",
			       beyond(record->stays.count, record->stays.left_out, rows), "per_vm",
			       "timeline"));
	json_t *vms = json_object_get(figures, "per_vm");

	add_vms(vms, scenario, result);
	add_spans(vms, scenario, &record->outages, rows, false);
	add_spans(vms, scenario, &record->stays, rows, true);
	for (int i = 0; i < scenario->note_count; i++) {
		vrms_field_append(json_object_get(figures, "notes"), scenario->note[i]);
	}
	for (size_t i = 0; i < record->step_count && i < rows; i++) {
		json_array_append_new(json_object_get(figures, "timeline"),
				      event(scenario, &record->step[i]));
	}
}
