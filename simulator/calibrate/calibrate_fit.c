/* calibrate_fit.c - what a calibration learns from the lab: times of this machine, not of the
 * model.
 *
 * Never fitted: the time to a new membership (it follows from the token), who is
 * started where, in which order and how many at once.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "common/array.h"
#include "simulator/calibrate/calibrate.h"
#include "simulator/scenario/settings.h"
#include "simulator/world/record.h"

enum { RETRY_FROM_MS = 600 }; /* the controller's sleep is a second; no scheduler takes as long */

/* Time from one step to another of each failure of these trials that had both.  So many `wakeups`
 * of a thread are the load's, and left out. */
static void collect(const struct vrms_sim_samples *samples, unsigned trial_bits, int from, int to,
		    double wakeups, struct vrms_sim_series *spans)
{
	VRMS_EACH_IN (end, samples->item, samples->count) {
		if (end->step != to || (trial_bits >> end->trial & 1) == 0) {
			continue;
		}
		for (size_t j = 0; j < samples->count; j++) {
			const struct vrms_sim_sample *begin = &samples->item[j];

			/* A step of no VM, or of the same one. */
			if (begin->step == from && begin->round == end->round &&
			    begin->trial == end->trial &&
			    (begin->vm == end->vm || begin->vm == 0 || end->vm == 0)) {
				double ms = end->ms - begin->ms - wakeups * end->wait_us / 1e3;

				vrms_sim_series_add(spans, fmax(0, ms));
				break;
			}
		}
	}
}

enum {
	POWER = 1 << VRMS_SIM_TRIAL_POWER,
	FREEZE = 1 << VRMS_SIM_TRIAL_FREEZE,
	HOST = POWER | FREEZE,
	KILL = 1 << VRMS_SIM_TRIAL_KILL
};

/* Leaves those that are on one side of the controller's sleep; returns their share. */
static double keep(struct vrms_sim_series *spans, bool slept)
{
	size_t kept = 0, all = spans->count;

	for (size_t i = 0; i < all; i++) {
		if ((spans->value[i] >= RETRY_FROM_MS) == slept) {
			spans->value[kept++] = spans->value[i];
		}
	}
	spans->count = kept;
	return all > 0 ? (double)kept / (double)all : 0;
}

struct learned {
	double scheduler_ms, retry_pct, retry_ms, fence_ms, power_off_ms, notice_ms, cleanup_ms,
	    start_ms, elsewhere_ms, wakeup_us, event_ms;
};

/* Returns the median and frees the values.  Their count stays. */
static double take_median(struct vrms_sim_series *spans)
{
	double *value VRMS_CLEANUP(vrms_freep) = VRMS_TAKE(spans->value);

	return vrms_sim_quantile(value, spans->count, 0.5);
}

static void learn(const struct vrms_sim_samples *samples, double wakeups, struct learned *learned)
{
	struct vrms_sim_series decided = {0}, again = {0}, fenced = {0}, ended = {0}, noticed = {0},
			       cleaned = {0}, started = {0}, moved = {0};

	collect(samples, HOST, VRMS_SIM_TRIAL_MEMBERSHIP, VRMS_SIM_TRIAL_DECIDED, 0, &decided);

	collect(samples, HOST, VRMS_SIM_TRIAL_MEMBERSHIP, VRMS_SIM_TRIAL_DECIDED, 0, &again);
	collect(samples, POWER, VRMS_SIM_TRIAL_DECIDED, VRMS_SIM_TRIAL_FENCED, 0, &fenced);
	/* A frozen host still runs: the switch has to end it. */
	collect(samples, FREEZE, VRMS_SIM_TRIAL_DECIDED, VRMS_SIM_TRIAL_FENCED, 0, &ended);
	/* The fence of a remote host begins with vrmsd's request. */
	collect(samples, POWER, VRMS_SIM_TRIAL_ASKED, VRMS_SIM_TRIAL_FENCED, 0, &fenced);
	collect(samples, FREEZE, VRMS_SIM_TRIAL_ASKED, VRMS_SIM_TRIAL_FENCED, 0, &ended);
	collect(samples, KILL, VRMS_SIM_TRIAL_NOTICED, VRMS_SIM_TRIAL_DECIDED, 0, &noticed);
	collect(samples, KILL, VRMS_SIM_TRIAL_DECIDED, VRMS_SIM_TRIAL_STARTED, 0, &cleaned);
	collect(samples, KILL, VRMS_SIM_TRIAL_STARTED, VRMS_SIM_TRIAL_RUNNING, wakeups, &started);
	collect(samples, HOST, VRMS_SIM_TRIAL_STARTED, VRMS_SIM_TRIAL_RUNNING, wakeups, &moved);
	learned->retry_pct = 100 * keep(&decided, true);
	(void)keep(&again, false);
	double again_ms = take_median(&again), ended_ms = take_median(&ended);

	learned->notice_ms = take_median(&noticed); /* the scheduler's time after a report */
	learned->scheduler_ms = again.count > 0 ? again_ms : learned->notice_ms;
	learned->retry_ms = fmax(0, take_median(&decided) - learned->scheduler_ms);
	learned->fence_ms = fenced.count > 0 ? take_median(&fenced) : ended_ms;
	learned->power_off_ms = fmax(0, ended_ms - learned->fence_ms);
	learned->cleanup_ms = take_median(&cleaned);
	learned->start_ms = take_median(&started);
	learned->elsewhere_ms = fmax(0, take_median(&moved) - learned->start_ms);
}

static void learn_delays(const struct vrms_sim_samples *samples, struct learned *learned)
{
	struct vrms_sim_series waits = {0}, events = {0};

	VRMS_EACH_IN (sample, samples->item, samples->count) {
		if (sample->wait_us > 0) {
			vrms_sim_series_add(&waits, sample->wait_us);
		}
		if (sample->trial == VRMS_SIM_TRIAL_KILL &&
		    sample->step == VRMS_SIM_TRIAL_NOTICED) {
			vrms_sim_series_add(&events, sample->ms);
		}
	}
	learned->wakeup_us = take_median(&waits);
	learned->event_ms = take_median(&events); /* from a QEMU's death to its report */
}

int vrms_sim_calibrate_fit(struct vrms_sim_scenario *scenario,
			   const struct vrms_sim_samples *samples, FILE *out,
			   struct vrms_error *error)
{
	struct learned learned = {0};
	int rc = 0;

	learn(samples, (double)scenario->settings.vm_start_wakeups, &learned);
	learn_delays(samples, &learned);
	/* What the scheduler needs for each VM and node is in the scenario already. */
	double pairs_ms = (double)scenario->vm_count * scenario->node_count *
			  (double)scenario->settings.scheduler_per_vm_node_ns / 1e6;
	double delay_ms = (double)scenario->settings.transition_delay_us / 1e3;
	double window_ms = (double)scenario->settings.sync_window_us / 1e3;

	/* Waits, and sleeps all the same at times: this machine would need a longer wait. */
	if (learned.retry_pct > 0) {
		window_ms = fmax(delay_ms + 1, window_ms);
	}
	const struct {
		const char *section, *key, *unit;
		double value;
	} rows[] = {
	    {"pacemaker", "scheduler", "ms", fmax(0, learned.scheduler_ms - pairs_ms - delay_ms)},
	    {"pacemaker", "report", "ms", fmax(0, learned.notice_ms - pairs_ms - delay_ms)},
	    {"pacemaker", "sync_window", "ms", window_ms},
	    {"pacemaker", "sync_retry_pct", "", learned.retry_pct},
	    {"pacemaker", "sync_retry", "ms", learned.retry_ms},
	    {"pacemaker", "fence_overhead", "ms", learned.fence_ms},
	    {"host", "power_off", "ms", learned.power_off_ms},
	    {"host", "wakeup", "us", learned.wakeup_us},
	    {"vrmsd", "vm_event", "ms", learned.event_ms},
	    {"vm", "start", "ms", learned.start_ms},
	    {"vm", "start_elsewhere", "ms", learned.elsewhere_ms},
	    {"vm", "cleanup", "ms", learned.cleanup_ms},
	};

	fprintf(out,
		"# Fitted by \"vrms-sim calibrate\" to %zu samples of a lab; not a prediction.\n",
		samples->count);
	for (size_t i = 0; rc == 0 && i < VRMS_COUNT_OF(rows); i++) {
		char text[128];

		if (i == 0 || strcmp(rows[i - 1].section, rows[i].section) != 0) {
			fprintf(out, "\n[%s]\n", rows[i].section);
		}
		fprintf(out, "%s = %.0f%s\n", rows[i].key, rows[i].value, rows[i].unit);
		snprintf(text, sizeof(text), "%s.%s=%.0f%s", rows[i].section, rows[i].key,
			 rows[i].value, rows[i].unit);
		rc = vrms_sim_settings_assign(&scenario->settings, text, error);
	}
	return rc;
}
