/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "simulator/report/sweep.h"

#include "common/array.h"
#include "simulator/world/detector.h"

#define YEAR_US (365.25 * 86400e6)

/* What stands beside the grid: each detector with a row of parameters. */
static const struct {
	enum vrms_sim_detector_kind kind;
	double interval_ms, parameter[VRMS_SIM_RIVAL_POINTS];
} rivals[] = {
    {VRMS_SIM_DETECTOR_FIXED, 100, {300, 600, 1000, 2000, 4000, 8000}},
    {VRMS_SIM_DETECTOR_CHEN, 100, {200, 500, 1000, 2000, 4000, 8000}},
    {VRMS_SIM_DETECTOR_PHI, 100, {1, 3, 5, 8, 12, 16}},
    {VRMS_SIM_DETECTOR_SWIM, 200, {1, 2, 4, 8, 16, 32}},
};

/* Time from the fault to the membership, for each host that was lost. */
static void measure_detection(struct vrms_sim_cell *cell, struct vrms_sim_record *record)
{
	struct vrms_sim_series series = {0};

	VRMS_EACH_IN (failure, record->failure, record->failure_count) {
		if (failure->vm < 0 && !vrms_sim_fault_is_illness(failure->fault) &&
		    failure->detected_us >= 0) {
			vrms_sim_series_add(&series,
					    (double)(failure->detected_us - failure->at_us) / 1000);
		}
	}
	cell->detect_p50_ms = vrms_sim_series_quantile(&series, 0.5);
	cell->detect_p99_ms = vrms_sim_series_quantile(&series, 0.99);
	cell->detections = (int64_t)series.count;
	free(series.value);
}

void vrms_sim_cell_run(struct vrms_sim_cell *cell)
{
	struct vrms_sim_options options = {.exact = false};
	struct vrms_sim_result result VRMS_CLEANUP(vrms_sim_result_done) = {0};

	cell->rc = vrms_sim_run(&cell->scenario, &options, &result, &cell->error);
	if (cell->rc < 0) {
		return;
	}
	double node_years = (double)result.simulated_us / YEAR_US * result.node_count;

	measure_detection(cell, &result.record);
	cell->recover_p50_ms = vrms_sim_series_quantile(&result.record.recover_ms, 0.5);
	cell->availability = result.availability;
	cell->needless_per_node_year = (double)result.record.needless_fences / node_years;
	cell->mistakes_per_node_year = (double)result.record.mistakes / node_years;
	cell->fences = result.record.fences;
	cell->broken = result.record.broken_count;
	cell->recoveries = (int64_t)result.record.recover_ms.count;
	cell->unrecovered = result.record.unfinished;
	cell->token_ms = result.record.token_sum / (double)result.simulated_us / 1000;
	cell->node_years = node_years;
}

struct vrms_sim_detection vrms_sim_sweep_rival(const struct vrms_sim_cell *cells, size_t rival,
					       int parameter)
{
	return vrms_sim_detector_judge(&cells[0].scenario.settings, rivals[rival].kind,
				       rivals[rival].interval_ms,
				       rivals[rival].parameter[parameter]);
}

static void print_seconds(FILE *out, double ms, int64_t count)
{
	if (count > 0) {
		fprintf(out, " %9.3f", ms / 1000);
	} else {
		fprintf(out, " %9s", "none seen");
	}
}

static void print_rate(FILE *out, double per_year)
{
	if (per_year > 0) {
		fprintf(out, " %12.4g", per_year);
	} else {
		fprintf(out, " %12s", "none seen");
	}
}

void vrms_sim_sweep_print(FILE *out, const struct vrms_sim_cell *cells, int count)
{
	fprintf(out, "%-44s %9s %9s %9s %12s %12s %9s\n", "", "noticed", "", "running",
		"false losses", "false fences", "");
	fprintf(out, "%-44s %9s %9s %9s %12s %12s %9s\n", "settings", "p50 s", "p99 s", "p50 s",
		"/host/year", "/host/year", "available");
	VRMS_EACH_IN (cell, cells, count) {
		fprintf(out, "%-44s", cell->label);
		print_seconds(out, cell->detect_p50_ms, cell->detections);
		print_seconds(out, cell->detect_p99_ms, cell->detections);
		print_seconds(out, cell->recover_p50_ms, cell->recoveries);
		print_rate(out, cell->mistakes_per_node_year);
		print_rate(out, cell->needless_per_node_year);
		fprintf(out, " %9.6f%s%s\n", cell->availability,
			cell->unrecovered > 0 ? "  VMS STILL DOWN" : "",
			cell->broken > 0 ? "  RULE BROKEN" : "");
	}
	fprintf(out, "\ntextbook detectors on the first row's network (closed formulas)\n");
	for (size_t i = 0; i < VRMS_COUNT_OF(rivals); i++) {
		for (int p = 0; p < VRMS_SIM_RIVAL_POINTS; p++) {
			struct vrms_sim_detection detection = vrms_sim_sweep_rival(cells, i, p);

			fprintf(out, "%-6s interval %3.0f ms, parameter %-18g %9.3f %19s %12.4g\n",
				vrms_sim_detector_name(rivals[i].kind), rivals[i].interval_ms,
				rivals[i].parameter[p], detection.detect_ms / 1000, "",
				detection.mistakes_per_node_year);
		}
	}
}

static json_t *rows_of_rivals(const struct vrms_sim_cell *cells)
{
	json_t *rows = json_array();

	for (size_t i = 0; i < VRMS_COUNT_OF(rivals); i++) {
		for (int p = 0; p < VRMS_SIM_RIVAL_POINTS; p++) {
			struct vrms_sim_detection detection = vrms_sim_sweep_rival(cells, i, p);

			json_array_append_new(rows,
					      json_pack("{s:s, s:f, s:f, s:f, s:f}", "detector",
							vrms_sim_detector_name(rivals[i].kind),
							"interval_ms", rivals[i].interval_ms,
							"parameter", rivals[i].parameter[p],
							"detect_ms", detection.detect_ms,
							"mistakes_per_node_year",
							detection.mistakes_per_node_year));
		}
	}
	return rows;
}

json_t *vrms_sim_sweep_json(const struct vrms_sim_cell *cells, int count)
{
	json_t *rows = json_array();

	VRMS_EACH_IN (cell, cells, count) {
		json_array_append_new(
		    rows,
		    json_pack("{s:s, s:f, s:f, s:f, s:f, s:f, s:f, s:I, s:I, s:I, s:I, s:I, s:f}",
			      "settings", cell->label, "detect_p50_ms", cell->detect_p50_ms,
			      "detect_p99_ms", cell->detect_p99_ms, "recover_p50_ms",
			      cell->recover_p50_ms, "availability", cell->availability,
			      "needless_per_node_year", cell->needless_per_node_year,
			      "mistakes_per_node_year", cell->mistakes_per_node_year, "fences",
			      (json_int_t)cell->fences, "violations", (json_int_t)cell->broken,
			      "detections", (json_int_t)cell->detections, "recoveries",
			      (json_int_t)cell->recoveries, "unrecovered",
			      (json_int_t)cell->unrecovered, "token_ms", cell->token_ms));
	}
	return json_pack("{s:o, s:o}", "grid", rows, "detectors", rows_of_rivals(cells));
}
