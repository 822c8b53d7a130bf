/* report_text.c - the figures for a terminal.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <inttypes.h>

#include "common/field.h"
#include "common/format.h"
#include "simulator/report/report.h"
#include "simulator/report/format.h"

enum { FAILURES_SHOWN = 3, VMS_SHOWN = 5, RATE_LEAST_S = 30 * 86400 };

static double figure(const json_t *figures, const char *object, const char *key)
{
	return json_number_value(json_object_get(json_object_get(figures, object), key));
}

static void print_quantiles(FILE *out, const char *label, const json_t *row)
{
	static const char *const keys[] = {"p50_ms", "p90_ms", "p99_ms", "max_ms"};
	static const int percents[] = {50, 90, 99, 100};
	int64_t count = vrms_field_int(row, "count");

	if (count == 0) {
		fprintf(out, "  %-28s %10s\n", label, "none seen");
		return;
	}
	fprintf(out, "  %-28s", label);
	for (size_t i = 0; i < VRMS_COUNT_OF(keys); i++) {
		if (vrms_sim_has_quantile(count, percents[i])) {
			fprintf(out, " %10.3f", vrms_field_real(row, keys[i]) / 1000);
		} else {
			fprintf(out, " %10s", "-");
		}
	}
	fprintf(out, " %8" PRId64 "\n", count);
}

static void print_times(FILE *out, const json_t *figures)
{
	const json_t *split = json_object_get(figures, "split");

	fprintf(out, "  %-28s %10s %10s %10s %10s %8s\n", "seconds", "median", "90 %", "99 %",
		"longest", "count");
	print_quantiles(out, "host lost: noticed", json_object_get(figures, "detect"));
	print_quantiles(out, "  then fence asked for", json_object_get(split, "decide"));
	print_quantiles(out, "  then fenced", json_object_get(split, "fence"));
	print_quantiles(out, "  then all VMs running", json_object_get(split, "start"));
	if (figure(figures, "sick_detect", "count") > 0) {
		print_quantiles(out, "host sick: noticed", json_object_get(figures, "sick_detect"));
	}
	print_quantiles(out, "VM failed: noticed", json_object_get(figures, "vm_detect"));
	print_quantiles(out, "any failure: VM running", json_object_get(figures, "recover"));
}

static void print_fences(FILE *out, const struct vrms_sim_result *result, const json_t *figures)
{
	const struct vrms_sim_record *record = &result->record;

	fprintf(out, "  fences %" PRId64 ", needless %" PRId64, record->fences,
		record->needless_fences);
	/* A short run with staged faults says nothing about a year. */
	if (result->simulated_us / 1000000 >= RATE_LEAST_S) {
		fprintf(out, " (%.2f per host and year)",
			figure(figures, "fence", "needless_per_node_year"));
	}
	fprintf(out, ", refused %" PRId64 ", failed %" PRId64 "\n", record->refused_fences,
		record->failed_fences);
}

static void print_downtime(FILE *out, const struct vrms_sim_scenario *scenario,
			   const struct vrms_sim_result *result)
{
	const struct vrms_sim_record *record = &result->record;
	struct vrms_sim_downtime sum = vrms_sim_downtime_sum(result);
	int vms[VMS_SHOWN], count = vrms_sim_downtime_worst(result, vms, VMS_SHOWN);

	fprintf(out, "  VMs out of service %.1f s, availability %.6f, migrations %" PRId64 "\n",
		result->vm_lost_s, result->availability, record->migrations);
	if (sum.lost_us > 0) {
		fprintf(out, "    %s; the VMs that were down longest:\n",
			vrms_sim_format_causes(&sum).text);
	}
	for (int i = 0; i < count && record->downtime[vms[i]].lost_us > 0; i++) {
		fprintf(out, "    %s: %s\n", scenario->vm[vms[i]].name,
			vrms_sim_format_causes(&record->downtime[vms[i]]).text);
	}
	if (record->unfinished > 0) {
		fprintf(out, "  STILL DOWN at the end: %" PRId64 " of the VMs, for up to %s\n",
			record->unfinished,
			vrms_units_span_precise((double)record->unfinished_us).text);
	}
	if (record->refused_moves > 0) {
		fprintf(out, "  refused requests to migrate or relocate: %" PRId64 "\n",
			record->refused_moves);
	}
}

/* The first failures, step by step. */
static void print_failures(FILE *out, const struct vrms_sim_scenario *scenario,
			   const struct vrms_sim_record *record)
{
	int shown = 0;
	int64_t from_us = 0;
	size_t i;

	for (i = 0; i < record->step_count; i++) {
		const struct vrms_sim_step *step = &record->step[i];

		if (step->kind == VRMS_SIM_STEP_FAULT) {
			if (++shown > FAILURES_SHOWN) {
				break;
			}
			from_us = step->at_us;
			fprintf(out, "\nat %.3f s\n", (double)from_us / 1e6);
		}
		if (shown > 0) {
			fprintf(out, "  %+12.3f s  %s\n", (double)(step->at_us - from_us) / 1e6,
				vrms_sim_format_step(scenario, step, " ").text);
		}
	}
	int64_t left_out = (int64_t)(record->step_count - i) + record->steps_left_out;

	if (left_out > 0) {
		fprintf(out,
			"\n%" PRId64 " later steps are left out; --html and --json have more\n",
			left_out);
	}
}

static void print_rules(FILE *out, const struct vrms_sim_scenario *scenario,
			const struct vrms_sim_record *record)
{
	for (int64_t i = 0; i < record->broken_count && i < (int64_t)VRMS_COUNT_OF(record->broken);
	     i++) {
		const struct vrms_sim_broken *broken = &record->broken[i];

		fprintf(out, "  RULE BROKEN at %.3f s: %s", (double)broken->at_us / 1e6,
			vrms_sim_rule_text((enum vrms_sim_rule)broken->rule));
		if (broken->vm >= 0) {
			fprintf(out, ": %s", scenario->vm[broken->vm].name);
		}
		if (broken->node >= 0) {
			fprintf(out, " on %s", scenario->node[broken->node].name);
		}
		fputc('\n', out);
	}
	if (record->broken_count > (int64_t)VRMS_COUNT_OF(record->broken)) {
		fprintf(out, "  these are the first of %" PRId64 " broken rules\n",
			record->broken_count);
	}
}

static void print_head(FILE *out, const struct vrms_sim_scenario *scenario,
		       const struct vrms_sim_result *result, const json_t *figures)
{
	size_t tests = vrms_field_count(figures, "tests");

	fprintf(out, "%d host%s, %s, %s simulated, %zu failure%s, seed %" PRId64 "\n",
		result->node_count, result->node_count == 1 ? "" : "s",
		vrms_format_vm_count(result->vm_count).text,
		vrms_units_span_precise((double)result->simulated_us).text,
		result->record.failure_count, result->record.failure_count == 1 ? "" : "s",
		scenario->settings.seed);
	fprintf(out, "%zu of %zu tests passed\n", tests - vrms_sim_tests_failed(figures), tests);
	VRMS_EACH (test, json_object_get(figures, "tests")) {
		if (!vrms_field_true(test, "holds")) {
			fprintf(out, "FAILED: %s\n", vrms_field_text(test, "message"));
		}
	}
	if (vrms_field_has(figures, "change")) {
		vrms_sim_change_print(out, figures);
		fputs("\nafter the change:\n", out);
	}
}

void vrms_sim_report_text(FILE *out, const struct vrms_sim_scenario *scenario,
			  const struct vrms_sim_result *result, const json_t *figures)
{
	const struct vrms_sim_record *record = &result->record;

	print_head(out, scenario, result, figures);
	print_times(out, figures);
	print_fences(out, result, figures);
	fprintf(out,
		"  live hosts lost by mistake %" PRId64 ", rings formed again %" PRId64
		", quorum lost %" PRId64 " time%s\n",
		record->mistakes, record->reformed, record->quorum_losses,
		record->quorum_losses == 1 ? "" : "s");
	print_downtime(out, scenario, result);
	if (figure(figures, "balance", "count") > 0) {
		fprintf(out,
			"  after a failure, the fullest host has %.1f %% more load than the "
			"average one\n",
			(figure(figures, "balance", "max_over_mean") - 1) * 100);
	}
	fprintf(out, "  failures that left a VM without a host: %.0f\n",
		vrms_field_real(figures, "n_plus_k_violations"));
	if (record->load.looks > 0) {
		fprintf(
		    out,
		    "  CPU over time: mean %.1f %%, peak %.1f %%, overloaded %.2f %% of the time\n",
		    figure(figures, "load", "mean") * 100, figure(figures, "load", "peak") * 100,
		    figure(figures, "load", "overloaded") * 100);
	}
	if (record->token_changes > 0) {
		fprintf(out, "  token: mean %.0f ms, %.0f to %.0f ms, changed %" PRId64 " time%s\n",
			figure(figures, "token", "mean_ms"), figure(figures, "token", "min_ms"),
			figure(figures, "token", "max_ms"), record->token_changes,
			record->token_changes == 1 ? "" : "s");
	}
	if (record->agreement.asked > 0) {
		const struct vrms_sim_agreement *agreement = &record->agreement;

		fprintf(out,
			"  Pacemaker's scheduler was asked %" PRId64
			" times; the model had other fences %" PRId64 ", stops %" PRId64
			", starts %" PRId64 ", places %" PRId64 "%s%s\n",
			agreement->asked, agreement->fences, agreement->stops, agreement->starts,
			agreement->places, agreement->first[0] == '\0' ? "" : "; first ",
			agreement->first);
	}
	print_rules(out, scenario, record);
	for (int i = 0; i < scenario->note_count; i++) {
		fprintf(out, "note: %s\n", scenario->note[i]);
	}
	print_failures(out, scenario, record);
}
