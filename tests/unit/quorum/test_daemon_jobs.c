/* SPDX-License-Identifier: GPL-2.0-or-later
 *
 * Tests when vrmsd starts its periodic jobs.  No child runs: the test ends each job itself.
 */
#include "quorum/daemon/daemon_jobs.h"

#include <errno.h>
#include <string.h>

#include "common/fork.h"
#include "quorum/daemon/folder_watch.h"
#include "quorum/daemon/job.h"
#include "tests/unit/unit.h"

enum { TIDY, CHECKUP, COMPARE, TAKE_UP, JOB_COUNT, MINUTE_MS = 60000, FAILED = 1 << 8 };

static const struct vrms_settings settings = {.doctor_interval_ms = 60 * MINUTE_MS};
static struct vrms_corosync_conf conf = {.host_count = 2};
static struct vrms_daemon vrmsd = {.settings = &settings,
				   .cluster = (struct vrms_corosync *)&conf,
				   .quorate = true,
				   .ring_count = 2,
				   .group_count = 2,
				   .group_nodes = {1, 2}};
static int64_t now_ms = 1000;
static bool is_first = true, is_written;
static int start_rc, ready_count;
static struct {
	struct vrms_child_job *job;
	const char *argument;
	int count;
} runs[JOB_COUNT];

/* ---- the linker puts these in the place of the real functions */

#define WRAP(type, name, parameters)   \
	type __wrap_##name parameters; \
	type __wrap_##name parameters

WRAP(int64_t, vrms_now_ms, (void))
{
	return now_ms;
}

WRAP(bool, vrms_vg_is_any, (void))
{
	return true;
}

WRAP(bool, vrms_daemon_is_first_of_group, (const struct vrms_daemon *daemon))
{
	(void)daemon;
	return is_first;
}

WRAP(const struct vrms_corosync_conf *, vrms_corosync_conf, (const struct vrms_corosync *cluster))
{
	(void)cluster;
	return &conf;
}

WRAP(bool, vrms_folder_watch_poll, (struct vrms_folder_watch * watch))
{
	bool was_written = is_written;

	(void)watch;
	is_written = false;
	return was_written;
}

WRAP(void, vrms_child_job_tick, (struct vrms_child_job * job, int64_t at_ms))
{
	(void)job;
	(void)at_ms;
}

WRAP(int, vrms_child_job_start,
     (struct vrms_child_job * job, const struct vrms_child_job_spec *spec, const char *argument,
      int64_t at_ms, struct vrms_error *error))
{
	int which = strstr(spec->name, "tidy")      ? TIDY
		    : strstr(spec->name, "checkup") ? CHECKUP
		    : strstr(spec->name, "take-up") ? TAKE_UP
						    : COMPARE;

	(void)at_ms;
	ck_assert_int_eq(job->pid, 0);
	if (start_rc < 0) {
		return vrms_error_errno(error, start_rc, "vrms");
	}
	job->spec = *spec;
	job->pid = VRMS_FORK_NO_PID;
	runs[which].job = job;
	runs[which].argument = argument;
	runs[which].count++;
	return 0;
}

/* ---- the tests */

/* Ticks for that long, and returns how often the job has been started in all. */
static int count_after(int which, int64_t for_ms)
{
	for (int64_t until_ms = now_ms + for_ms; now_ms < until_ms; now_ms += 250) {
		ready_count += vrms_daemon_jobs_tick(&vrmsd, now_ms);
	}
	return runs[which].count;
}

static void end(int which, int status)
{
	struct vrms_child_job *job = runs[which].job;

	job->pid = 0;
	if (job->spec.done != NULL) {
		job->spec.done(job, status, (char[]){""});
	}
}

START_TEST(tidy_waits_for_all_hosts_and_then_only_the_first_repeats_it)
{
	vrmsd.group_count = 1;
	is_first = false;
	ck_assert_int_eq(count_after(TIDY, 10 * MINUTE_MS), 0);
	vrmsd.group_count = 2;
	ck_assert_int_eq(count_after(TIDY, 2000), 0);
	ck_assert_int_eq(count_after(TIDY, 2000), 1);
	ck_assert_pstr_eq(runs[TIDY].argument, "--mappings");
	end(TIDY, 0);
	ck_assert_int_eq(count_after(TIDY, 10 * MINUTE_MS), 1);
	is_first = true;
	ck_assert_int_eq(count_after(TIDY, 20 * MINUTE_MS), 2);
	ck_assert_ptr_null(runs[TIDY].argument);
}
END_TEST

START_TEST(a_tidy_that_fails_is_repeated_after_growing_pauses)
{
	ck_assert_int_eq(count_after(TIDY, 1000), 1);
	for (int i = 1; i <= 8; i++) {
		end(TIDY, FAILED);
		ck_assert_int_eq(count_after(TIDY, i < 7 ? 3000 << i : 5 * MINUTE_MS), i);
		ck_assert_int_eq(count_after(TIDY, 250), i + 1);
	}
}
END_TEST

START_TEST(the_checkup_runs_at_its_interval_and_a_minute_after_a_new_ring)
{
	ck_assert_int_eq(count_after(CHECKUP, 59 * MINUTE_MS), 0);
	ck_assert_int_eq(count_after(CHECKUP, 2 * MINUTE_MS), 1);
	end(CHECKUP, 0);
	vrmsd.ring_ms = now_ms;
	ck_assert_int_eq(count_after(CHECKUP, MINUTE_MS), 1);
	ck_assert_int_eq(count_after(CHECKUP, 250), 2);
	end(CHECKUP, 0);
	is_first = false;
	ck_assert_int_eq(count_after(CHECKUP, 120 * MINUTE_MS), 2);
}
END_TEST

static void request_checkup(void)
{
	json_decref(vrms_daemon_jobs_request_checkup(&vrmsd, NULL));
}

START_TEST(any_host_runs_a_requested_checkup_once_and_pauses_longer_after_a_slow_one)
{
	is_first = false;
	vrmsd.ring_ms = now_ms;
	request_checkup();
	ck_assert_int_eq(count_after(CHECKUP, 15000), 0);
	ck_assert_int_eq(count_after(CHECKUP, 3250), 1);
	end(CHECKUP, 0);
	request_checkup();
	ck_assert_int_eq(count_after(CHECKUP, 59000), 1);
	ck_assert_int_eq(count_after(CHECKUP, 2000), 2);
	end(CHECKUP, 0);
	ck_assert_int_eq(count_after(CHECKUP, 120 * MINUTE_MS), 2);
}
END_TEST

START_TEST(a_request_during_a_checkup_gets_a_run_of_its_own)
{
	is_first = false;
	vrmsd.ring_ms = now_ms;
	request_checkup();
	ck_assert_int_eq(count_after(CHECKUP, 15500), 1);
	request_checkup();
	ck_assert_int_eq(count_after(CHECKUP, 500), 1);
	end(CHECKUP, 0);
	ck_assert_int_eq(count_after(CHECKUP, MINUTE_MS), 2);
}
END_TEST

START_TEST(pacemaker_may_start_once_the_definitions_are_compared)
{
	vrmsd.ring_count = 1;
	ck_assert_int_eq(count_after(COMPARE, 2000), 0);
	vrmsd.ring_count = 2;
	ck_assert_int_eq(count_after(COMPARE, 2000), 1);
	ck_assert_int_eq(ready_count, 0);
	end(COMPARE, 0);
	ck_assert_int_eq(count_after(COMPARE, 250), 1);
	ck_assert_int_eq(ready_count, 1);
	ck_assert_int_eq(count_after(COMPARE, MINUTE_MS), 2);
	ck_assert_int_eq(ready_count, 1);
}
END_TEST

START_TEST(a_comparison_that_hangs_delays_pacemaker_for_a_minute)
{
	ck_assert_int_eq(count_after(COMPARE, MINUTE_MS), 1);
	ck_assert_int_eq(ready_count, 0);
	ck_assert_int_eq(count_after(COMPARE, 250), 1);
	ck_assert_int_eq(ready_count, 1);
}
END_TEST

START_TEST(a_comparison_that_cannot_start_does_not_delay_pacemaker)
{
	start_rc = -ENOENT;
	ck_assert_int_eq(count_after(COMPARE, 250), 0);
	ck_assert_int_eq(ready_count, 1);
}
END_TEST

START_TEST(a_written_definition_is_taken_up_at_once_or_as_soon_as_that_is_possible)
{
	ck_assert_int_eq(count_after(COMPARE, 250), 1);
	end(COMPARE, 0);
	ck_assert_int_eq(count_after(TAKE_UP, 2000), 0);
	is_written = true;
	ck_assert_int_eq(count_after(TAKE_UP, 250), 1);
	is_written = true;
	vrmsd.quorate = false;
	ck_assert_int_eq(count_after(TAKE_UP, 2000), 1);
	end(TAKE_UP, 0);
	ck_assert_int_eq(count_after(TAKE_UP, 2000), 1);
	vrmsd.quorate = true;
	ck_assert_int_eq(count_after(TAKE_UP, 250), 2);
}
END_TEST

START_TEST(a_host_that_leaves_starts_nothing)
{
	vrmsd.is_leaving = true;
	for (int i = 0; i < JOB_COUNT; i++) {
		ck_assert_int_eq(count_after(i, 120 * MINUTE_MS), 0);
	}
}
END_TEST

UNIT_MAIN("quorum_daemon_jobs", tidy_waits_for_all_hosts_and_then_only_the_first_repeats_it,
	  a_tidy_that_fails_is_repeated_after_growing_pauses,
	  the_checkup_runs_at_its_interval_and_a_minute_after_a_new_ring,
	  any_host_runs_a_requested_checkup_once_and_pauses_longer_after_a_slow_one,
	  a_request_during_a_checkup_gets_a_run_of_its_own,
	  pacemaker_may_start_once_the_definitions_are_compared,
	  a_comparison_that_hangs_delays_pacemaker_for_a_minute,
	  a_comparison_that_cannot_start_does_not_delay_pacemaker,
	  a_written_definition_is_taken_up_at_once_or_as_soon_as_that_is_possible,
	  a_host_that_leaves_starts_nothing)
