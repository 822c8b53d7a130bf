/* samples.c - samples of a calibration: kept, read, printed, compared.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <errno.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "common/array.h"
#include "simulator/calibrate/calibrate.h"
#include "simulator/calibrate/line.h"
#include "common/word_list.h"
#include "simulator/world/record.h"

static const char *const trials[] = {"power-cut", "freeze", "qemu-kill"};

#define WORD(name, word) word,
static const char *const steps[] = {VRMS_SIM_TRIAL_STEPS(WORD)};
#undef WORD

const char *vrms_sim_trial_word(enum vrms_sim_trial trial)
{
	return trials[trial];
}

void vrms_sim_samples_done(struct vrms_sim_samples *samples)
{
	free(samples->item);
	memset(samples, 0, sizeof(*samples));
}

void vrms_sim_samples_add(struct vrms_sim_samples *samples, const struct vrms_sim_sample *sample)
{
	for (size_t i = samples->count; i > 0; i--) {
		struct vrms_sim_sample *known = &samples->item[i - 1];

		if (known->round == sample->round && known->trial == sample->trial &&
		    known->step == sample->step && known->vm == sample->vm) {
			known->ms = fmin(known->ms, sample->ms);
			return;
		}
	}
	*VRMS_APPEND(samples->item, samples->count) = *sample;
}

/* ",LOAD", ",LOAD,WAIT" or nothing. */
static bool read_conditions(const char *text, struct vrms_sim_sample *sample)
{
	double *const value[] = {&sample->load, &sample->wait_us};

	for (size_t i = 0; i < VRMS_COUNT_OF(value) && text[0] != '\0'; i++) {
		int used = 0;

		if (sscanf(text, ",%lf%n", value[i], &used) != 1 || !(*value[i] >= 0)) {
			return false;
		}
		text += used;
	}
	return text[0] == '\0';
}

static int parse_line(const char *text, struct vrms_sim_samples *samples, struct vrms_error *error)
{
	struct vrms_sim_sample sample = {0};
	char trial[32], step[32];
	int used = 0;

	if (sscanf(text, "%d,%31[a-z-],%31[a-z-],%d,%lf%n", &sample.round, trial, step, &sample.vm,
		   &sample.ms, &used) != 5 ||
	    !read_conditions(text + used, &sample) || sample.round < 1 || sample.vm < 0 ||
	    !(sample.ms >= 0)) {
		return vrms_error_set(error, -EINVAL,
				      "\"%s\" is not round,fault,step,vm,ms,load,wait_us", text);
	}
	sample.trial = vrms_word_list_find(trials, VRMS_SIM_TRIAL_COUNT, trial);
	sample.step = vrms_word_list_find(steps, VRMS_SIM_TRIAL_STEP_COUNT, step);
	if (sample.trial < 0 || sample.step < 0) {
		return vrms_error_set(error, -EINVAL, "there is no \"%s\"",
				      sample.trial < 0 ? trial : step);
	}
	vrms_sim_samples_add(samples, &sample);
	return 0;
}

int vrms_sim_samples_parse(const char *path, const char *text, struct vrms_sim_samples *samples,
			   struct vrms_error *error)
{
	struct vrms_sim_lines lines = {.next = text};

	while (vrms_sim_lines_next(&lines)) {
		if (lines.text[0] == '\0' || lines.text[0] == '#' ||
		    strncmp(lines.text, "round,", 6) == 0) {
			continue;
		}
		int rc = parse_line(lines.text, samples, error);

		if (rc < 0) {
			return vrms_error_wrap(error, rc, "%s:%d", path, lines.number);
		}
	}
	return 0;
}

void vrms_sim_samples_print(FILE *out, const struct vrms_sim_samples *samples)
{
	fprintf(out, "round,fault,step,vm,ms,load,wait_us\n");
	VRMS_EACH_IN (sample, samples->item, samples->count) {
		fprintf(out, "%d,%s,%s,%d,%.0f,%.1f,%.0f\n", sample->round, trials[sample->trial],
			steps[sample->step], sample->vm, sample->ms, sample->load, sample->wait_us);
	}
}

int vrms_sim_samples_last_round(const struct vrms_sim_samples *samples)
{
	int last = 0;

	for (size_t i = 0; i < samples->count; i++) {
		last = samples->item[i].round > last ? samples->item[i].round : last;
	}
	return last;
}

double vrms_sim_quantile(double *value, size_t count, double share)
{
	struct vrms_sim_series series = {.value = value, .count = count};
	double quantile = vrms_sim_series_quantile(&series, share);

	/* The median of an even number lies between the middle two. */
	if (share == 0.5 && count > 0 && count % 2 == 0) {
		return (value[count / 2 - 1] + value[count / 2]) / 2;
	}
	return quantile;
}

struct row {
	size_t count;
	double p10, p50, p90;
};

static void summarize(const struct vrms_sim_samples *samples, int trial, int step, struct row *row)
{
	double *value VRMS_CLEANUP(vrms_freep) = vrms_xcalloc(samples->count, sizeof(*value));

	*row = (struct row){0};
	for (size_t i = 0; i < samples->count; i++) {
		if (samples->item[i].trial == trial && samples->item[i].step == step) {
			value[row->count++] = samples->item[i].ms;
		}
	}
	row->p10 = vrms_sim_quantile(value, row->count, 0.1);
	row->p50 = vrms_sim_quantile(value, row->count, 0.5);
	row->p90 = vrms_sim_quantile(value, row->count, 0.9);
}

/* What a calibration learns: times of the machine.  What it does not is the model's. */
static const char *basis_of(int trial, int step)
{
	bool of_vm = trial == VRMS_SIM_TRIAL_KILL;

	switch (step) {
	case VRMS_SIM_TRIAL_MEMBERSHIP:
	case VRMS_SIM_TRIAL_ASKED:
		return "predicted";
	case VRMS_SIM_TRIAL_STARTED:
		return of_vm ? "fitted" : "follows";
	default:
		return "fitted";
	}
}

static json_t *describe(const struct row *row)
{
	return json_pack("{s:I, s:f, s:f, s:f}", "count", (json_int_t)row->count, "p10_ms",
			 round(row->p10), "p50_ms", round(row->p50), "p90_ms", round(row->p90));
}

/* Returns whether the two medians agree. */
static bool print_row(FILE *out, int trial, int step, const struct row *lab,
		      const struct row *simulated)
{
	double apart = simulated->p50 - lab->p50;
	bool agrees = fabs(apart) <= fmax(100, 0.15 * lab->p50);

	fprintf(out,
		"%-10s %-14s %-9s %4zu %7.0f %7.0f %7.0f   %4zu %7.0f %7.0f %7.0f  %+7.0f %+6.1f "
		"%%%s\n",
		trials[trial], steps[step], basis_of(trial, step), lab->count, lab->p10, lab->p50,
		lab->p90, simulated->count, simulated->p10, simulated->p50, simulated->p90, apart,
		lab->p50 > 0 ? apart / lab->p50 * 100 : 0, agrees ? "" : "  OUTSIDE");
	return agrees;
}

static void print_condition(FILE *out, const char *text, struct vrms_sim_series *series)
{
	if (series->count > 0) {
		double median = vrms_sim_quantile(series->value, series->count, 0.5);

		fprintf(out, "%s %.2f to %.2f, median %.2f\n", text, series->value[0],
			series->value[series->count - 1], median);
	}
	free(series->value);
}

/* Others at work on the lab's machine disturb what is measured there. */
static void print_conditions(FILE *out, const struct vrms_sim_samples *lab)
{
	struct vrms_sim_series loads = {0}, waits = {0};

	VRMS_EACH_IN (sample, lab->item, lab->count) {
		if (sample->load > 0) {
			vrms_sim_series_add(&loads, sample->load);
		}
		if (sample->wait_us > 0) {
			vrms_sim_series_add(&waits, sample->wait_us / 1e3);
		}
	}
	print_condition(out, "load average of the lab's machine:", &loads);
	print_condition(out, "ms that a woken thread waited there:", &waits);
}

int vrms_sim_calibrate_compare(const struct vrms_sim_samples *lab,
			       const struct vrms_sim_samples *simulated, FILE *out, json_t *rows)
{
	int outside = 0;

	fprintf(out, "%-25s %-9s %31s   %31s  %16s\n", "ms after the fault", "basis",
		"lab:  n     p10     p50     p90", "simulated:  n  p10     p50     p90",
		"p50 differs by");
	for (int i = 0; i < VRMS_SIM_TRIAL_COUNT * VRMS_SIM_TRIAL_STEP_COUNT; i++) {
		int trial = i / VRMS_SIM_TRIAL_STEP_COUNT, step = i % VRMS_SIM_TRIAL_STEP_COUNT;
		struct row one, other;

		summarize(lab, trial, step, &one);
		summarize(simulated, trial, step, &other);
		if (one.count == 0 || other.count == 0) {
			continue;
		}
		bool agrees = print_row(out, trial, step, &one, &other);

		outside += agrees ? 0 : 1;
		json_array_append_new(rows,
				      json_pack("{s:s, s:s, s:s, s:o, s:o, s:b}", "fault",
						trials[trial], "step", steps[step], "basis",
						basis_of(trial, step), "lab", describe(&one),
						"simulated", describe(&other), "agrees", agrees));
	}
	print_conditions(out, lab);
	return outside;
}
