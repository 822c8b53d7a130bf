/* lab_drive.c - makes the faults of a calibration in a real cluster, through vrms-lab(8).
 *
 * Every VM has a home, to which it moves back when its node does, so that each round begins
 * alike; the victims are never the DC.  In a cluster with remote hosts, only those run VMs and
 * fail.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <errno.h>
#include <math.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "common/array.h"
#include "common/child.h"
#include "common/clock.h"
#include "common/field.h"
#include "common/format.h"
#include "simulator/calibrate/calibrate.h"
#include "simulator/calibrate/wakeup.h"

enum {
	COMMAND_TIMEOUT_MS = 330000,
	STEADY_TIMEOUT_MS = 120000,
	RECOVER_TIMEOUT_MS = 30000,
	CALM_MS = 3000,
	POLL_MS = 500,
	NAME_BYTES = 32,
};

/* Runs "vrms-lab --lab calibrate ...". */
#define LAB(ret_output, error, ...) \
	run_lab(VRMS_ARGV("vrms-lab", "--lab", "calibrate", __VA_ARGS__), ret_output, error)

struct drive {
	const struct vrms_sim_scenario *scenario;
	struct vrms_sim_samples *samples;
	FILE *tell;
	int vm_count;
	int ring_count, remote_count;
};

/* Signals wait until the lab is down; which one has come? */
static int check_interrupted(struct vrms_error *error)
{
	sigset_t pending;

	sigpending(&pending);
	if (sigismember(&pending, SIGINT) || sigismember(&pending, SIGTERM) ||
	    sigismember(&pending, SIGHUP)) {
		return vrms_error_set(error, -EINTR, "interrupted");
	}
	return 0;
}

static int64_t ms_of_day(void)
{
	struct timespec now;
	struct tm local;

	clock_gettime(CLOCK_REALTIME, &now);
	localtime_r(&now.tv_sec, &local);
	return ((local.tm_hour * 60 + local.tm_min) * INT64_C(60) + local.tm_sec) * 1000 +
	       now.tv_nsec / 1000000;
}

static int run_lab(const char *const *argv, char **ret_output, struct vrms_error *error)
{
	struct vrms_child_spec spec = {.argv = argv, .timeout_ms = COMMAND_TIMEOUT_MS};
	struct vrms_child_result result VRMS_CLEANUP(vrms_child_result_done) = {0};
	int rc = vrms_child_run(&spec, &result, error);

	if (rc < 0) {
		return rc;
	}
	if (result.exit_code != 0) {
		return vrms_error_set(error, -EIO, "vrms-lab %s: exit status %d: %.*s", argv[3],
				      result.exit_code, (int)strcspn(result.errors, "\n"),
				      result.errors);
	}
	if (ret_output != NULL) {
		*ret_output = VRMS_TAKE(result.output);
	}
	return 0;
}

static int home_of(const struct drive *drive, int vm)
{
	return drive->remote_count > 0 ? drive->ring_count + (vm - 1) % drive->remote_count + 1
				       : (vm - 1) % drive->ring_count + 1;
}

/* Is every VM started at home? */
static int count_at_home(const struct drive *drive, struct vrms_error *error)
{
	char *text VRMS_CLEANUP(vrms_freep) = NULL;
	int rc = LAB(&text, error, "vm", "list", "--json");
	json_auto_t *list = rc < 0 ? NULL : json_loads(text, 0, NULL);
	int count = 0;

	VRMS_EACH (row, list) {
		int vm = 0, at = 0;

		count += sscanf(vrms_field_text(row, "name"), "vm%d", &vm) == 1 &&
			 sscanf(vrms_field_text(row, "node"), "node%d", &at) == 1 &&
			 vrms_field_is(row, "state", "Started") && at == home_of(drive, vm);
	}
	return rc < 0 ? rc : count;
}

/* Waits until all nodes are online and all VMs at home, then until nothing happens any more. */
static int wait_until_steady(const struct drive *drive, struct vrms_error *error)
{
	struct vrms_deadline deadline = vrms_deadline_in(NULL, STEADY_TIMEOUT_MS);
	int rc = LAB(NULL, error, "wait", "--timeout", "120s");

	while (rc == 0) {
		int count = count_at_home(drive, error);

		if (count < 0 || count == drive->vm_count) {
			rc = count < 0 ? count : 0;
			break;
		}
		rc = check_interrupted(error);
		if (rc < 0) {
			return rc;
		}
		if (!vrms_deadline_pause(&deadline, POLL_MS)) {
			return vrms_error_set(error, -ETIMEDOUT, "only %d of %d VMs are at home",
					      count, drive->vm_count);
		}
	}
	vrms_sleep_ms(rc == 0 ? CALM_MS : 0);
	return rc;
}

static int add_vms(const struct drive *drive, struct vrms_error *error)
{
	int rc = 0;

	for (int vm = 1; rc == 0 && vm <= drive->vm_count; vm++) {
		struct vrms_format name = vrms_format("vm%d", vm);
		struct vrms_format node = vrms_format("node%d", home_of(drive, vm));

		rc = LAB(NULL, error, "vm", "add", name.text);
		rc = rc < 0 ? rc
			    : LAB(NULL, error, "exec", "node1", "crm_resource", "--move",
				  "--resource", name.text, "--node", node.text);
	}
	return rc;
}

static int bring_up(const struct drive *drive, struct vrms_error *error)
{
	const struct vrms_sim_settings *settings = &drive->scenario->settings;
	int token_ms = (int)(vrms_sim_token_us(settings, drive->ring_count) / 1000);
	int rc = LAB(NULL, error, "up", "-n", vrms_format("%d", drive->ring_count).text,
		     "--remotes", vrms_format("%d", drive->remote_count).text, "--token",
		     vrms_format("%d", token_ms).text, settings->vrmsd ? "--vrmsd" : NULL);

	for (int i = 1; rc == 0 && settings->vrmsd && !settings->tuner && i <= drive->ring_count;
	     i++) {
		rc = LAB(NULL, error, "exec", vrms_format("node%d", i).text, "vrms", "tune", "off");
	}
	rc = rc < 0 ? rc : add_vms(drive, error);
	return rc < 0 ? rc : wait_until_steady(drive, error);
}

/* The number of the node that is the DC now. */
static int find_dc(struct vrms_error *error)
{
	char *text VRMS_CLEANUP(vrms_freep) = NULL;
	int dc = 0;
	int rc = LAB(&text, error, "exec", "node1", "crmadmin", "--quiet", "--dc_lookup");

	if (rc == 0 && (sscanf(text, "node%d", &dc) != 1 || dc < 1)) {
		rc = vrms_error_set(error, -EIO, "crmadmin names no DC: \"%.*s\"",
				    (int)strcspn(text, "\n"), text);
	}
	return rc < 0 ? rc : dc;
}

/* Two rounds have the same victims: a fit learns from one of them, and is held against the other.
 */
static int pair_of(int round)
{
	return (round - 1) / 2;
}

/* One of the nodes that are not the DC: its loss would have an election in it. */
static int choose_node(const struct drive *drive, int round, struct vrms_error *error)
{
	if (drive->remote_count > 0) {
		return home_of(drive, pair_of(round) + 1);
	}
	int dc = find_dc(error);
	int node = pair_of(round) % (drive->ring_count - 1) + 1;

	return dc < 0 ? dc : node < dc ? node : node + 1;
}

static int make_fault(const struct drive *drive, struct vrms_sim_lab_fault *fault, char *victim,
		      struct vrms_error *error)
{
	int vm = pair_of(fault->round) % drive->vm_count + 1;
	int host = choose_node(drive, fault->round, error);

	if (host < 0) {
		return host;
	}
	snprintf(victim, NAME_BYTES, "node%d", host);
	fault->victim = victim;
	if (getloadavg(&fault->load, 1) != 1) {
		fault->load = 0;
	}
	fault->at_ms = ms_of_day();
	if (fault->trial == VRMS_SIM_TRIAL_POWER) {
		return LAB(NULL, error, "power", "off", victim);
	}
	if (fault->trial == VRMS_SIM_TRIAL_FREEZE) {
		return LAB(NULL, error, "freeze", victim);
	}
	snprintf(victim, NAME_BYTES, "vm%d", vm);
	return LAB(NULL, error, "exec", vrms_format("node%d", home_of(drive, vm)).text, "sh", "-c",
		   vrms_format("kill -9 $(cat /run/libvirt/qemu/%s.pid)", victim).text);
}

/* VMs that are expected to be started anew. */
static int expected_starts(const struct drive *drive, const struct vrms_sim_lab_fault *fault)
{
	int node = 0, count = 0;

	if (fault->trial == VRMS_SIM_TRIAL_KILL) {
		return 1;
	}
	(void)sscanf(fault->victim, "node%d", &node);
	for (int vm = 1; vm <= drive->vm_count; vm++) {
		count += home_of(drive, vm) == node ? 1 : 0;
	}
	return count;
}

static int count_running(const struct vrms_sim_samples *samples,
			 const struct vrms_sim_lab_fault *fault)
{
	int count = 0;

	VRMS_EACH_IN (sample, samples->item, samples->count) {
		count += sample->round == fault->round && sample->trial == fault->trial &&
			 sample->step == VRMS_SIM_TRIAL_RUNNING;
	}
	return count;
}

/* Reads the logs until all VMs run again. */
static int watch(const struct drive *drive, const struct vrms_sim_lab_fault *fault,
		 struct vrms_error *error)
{
	struct vrms_deadline deadline = vrms_deadline_in(NULL, RECOVER_TIMEOUT_MS);
	int wanted = expected_starts(drive, fault);

	for (;;) {
		char *text VRMS_CLEANUP(vrms_freep) = NULL;

		vrms_sleep_ms(2 * POLL_MS);
		int rc = LAB(&text, error, "logs", "-n", "3000");

		if (rc == 0) {
			vrms_sim_lab_log_parse(text, fault, drive->samples);
		}
		if (rc < 0 || count_running(drive->samples, fault) >= wanted) {
			return rc;
		}
		if (vrms_deadline_has_passed(&deadline)) {
			return vrms_error_set(error, -ETIMEDOUT, "%s: not all VMs run again",
					      vrms_sim_trial_word(
						  (enum vrms_sim_trial)fault->trial));
		}
	}
}

/* The same, and notes how busy the machine was meanwhile. */
static int watch_with_waits(const struct drive *drive, const struct vrms_sim_lab_fault *fault,
			    struct vrms_error *error)
{
	struct vrms_sim_wakeup wakeup;
	int rc = vrms_sim_wakeup_begin(&wakeup, error);

	if (rc < 0) {
		return rc;
	}
	rc = watch(drive, fault, error);
	double wait_us = round(vrms_sim_wakeup_end(&wakeup)); /* as its file keeps it */

	VRMS_EACH_IN (sample, drive->samples->item, drive->samples->count) {
		if (sample->round == fault->round && sample->trial == fault->trial) {
			sample->wait_us = wait_us;
		}
	}
	return rc;
}

static void forget(struct vrms_sim_samples *samples, const struct vrms_sim_lab_fault *fault)
{
	size_t kept = 0;

	for (size_t i = 0; i < samples->count; i++) {
		if (samples->item[i].round != fault->round ||
		    samples->item[i].trial != fault->trial) {
			samples->item[kept++] = samples->item[i];
		}
	}
	samples->count = kept;
}

static int make_trial(const struct drive *drive, int round, int trial, struct vrms_error *error)
{
	struct vrms_sim_lab_fault fault = {.round = round, .trial = trial};
	char victim[NAME_BYTES];
	int rc = make_fault(drive, &fault, victim, error);

	rc = rc < 0 ? rc : watch_with_waits(drive, &fault, error);
	if (rc == -ETIMEDOUT) {
		/* The cluster has not healed itself: told, left out, put right. */
		fprintf(drive->tell, "round %d left out: %s\n", round, error->text);
		vrms_error_clear(error);
		forget(drive->samples, &fault);
		rc = 0;
	}
	if (rc == 0 && trial == VRMS_SIM_TRIAL_KILL) {
		rc = LAB(NULL, error, "exec", "node1", "crm_resource", "--cleanup", "--resource",
			 victim);
	} else if (rc == 0) {
		/* It is off already, unless it was not fenced. */
		rc = LAB(NULL, error, "power", "off", victim);
		rc = rc < 0 ? rc : LAB(NULL, error, "power", "on", victim);
	}
	return rc < 0 ? rc : wait_until_steady(drive, error);
}

int vrms_sim_lab_measure(const struct vrms_sim_scenario *scenario, int rounds,
			 struct vrms_sim_samples *samples, FILE *tell, struct vrms_error *error)
{
	int ring_count = vrms_sim_scenario_ring_count(scenario);
	struct drive drive = {.scenario = scenario,
			      .samples = samples,
			      .tell = tell,
			      .vm_count = scenario->vm_count,
			      .ring_count = ring_count,
			      .remote_count = scenario->node_count - ring_count};
	struct vrms_error later = {""};
	sigset_t blocked, before;

	sigemptyset(&blocked);
	sigaddset(&blocked, SIGINT);
	sigaddset(&blocked, SIGTERM);
	sigaddset(&blocked, SIGHUP);
	sigprocmask(SIG_BLOCK, &blocked, &before);
	int before_first = vrms_sim_samples_last_round(samples);
	int rc = bring_up(&drive, error);

	for (int i = 0; rc == 0 && i < rounds * VRMS_SIM_TRIAL_COUNT; i++) {
		int round = before_first + i / VRMS_SIM_TRIAL_COUNT + 1;
		int trial = i % VRMS_SIM_TRIAL_COUNT;

		fprintf(tell, "round %d of %d: %s\n", round, before_first + rounds,
			vrms_sim_trial_word((enum vrms_sim_trial)trial));
		fflush(tell);
		rc = check_interrupted(error);
		rc = rc < 0 ? rc : make_trial(&drive, round, trial, error);
	}
	if (LAB(NULL, &later, "down") < 0 && rc == 0) {
		rc = vrms_error_set(error, -EIO, "%s", later.text);
	}
	sigprocmask(SIG_SETMASK, &before, NULL); /* a signal that waited ends the program here */
	return rc;
}
