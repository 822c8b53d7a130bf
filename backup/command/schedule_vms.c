/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/command/schedule_vms.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <time.h>
#include <unistd.h>

#include "backup/command/command_hook.h"
#include "backup/command/command_take.h"
#include "backup/policy/schedule_facts.h"
#include "backup/repository/status_record.h"
#include "backup/vm/live.h"
#include "cluster/announce.h"
#include "common/alloc.h"
#include "common/clock.h"
#include "common/field.h"
#include "common/fork.h"
#include "common/format.h"
#include "common/progress.h"
#include "hypervisor/libvirt/block_copy.h"

enum {
	POLL_MS = 20,
	LOOK_MS = 10000,      /* Each look fetches the CIB, so a younger one is used again. */
	PASS_MS = 600000,     /* This is the timer's interval. */
	ANNOUNCER_MS = 10000, /* for its end */
};

struct job {
	pid_t pid; /* 0 for a free place */
	char vm[VRMS_POLICY_NAME_BYTES];
	bool is_first; /* It was due when the run began. */
};

struct run {
	struct vrms_policy_world *world;
	struct job jobs[VRMS_POLICY_PARALLEL_MAX];
	int64_t job_count;
	int failed;
	int64_t looked_ms;
	pid_t announcer;
	bool has_passed_stop_on;
};

int vrms_schedule_judge(const struct vrms_policy_world *world, struct vrms_repository *repository,
			const char *vm, struct vrms_schedule_decision *ret_decision,
			struct vrms_error *error)
{
	struct vrms_point_list list VRMS_CLEANUP(vrms_point_list_done) = {0};
	json_t *record VRMS_CLEANUP(json_decrefp) = NULL;
	struct vrms_schedule_done done;
	int rc = vrms_points_read(repository, vm, &list, error);

	if (rc == 0) {
		rc = vrms_status_read(repository, &record, error);
	}
	if (rc == 0) {
		struct vrms_point *backups VRMS_CLEANUP(vrms_freep) =
		    vrms_xcalloc(list.count + 1, sizeof(*backups));
		size_t count =
		    vrms_points_choose_backups(list.points, list.count,
					       vrms_live_list_uuid(&world->vms, vm), backups);

		vrms_schedule_facts(backups, count, record, vm, &done);
		vrms_schedule_decide(vrms_policies_find(world->policies, vm), &done,
				     vrms_zone_here(), time(NULL), ret_decision);
	}
	return rc;
}

/* ---- one backup */

/* The index is a vrms_policy_job. */
static const enum vrms_mode modes[] = {VRMS_MODE_FULL, VRMS_MODE_DIFFERENTIAL,
				       VRMS_MODE_INCREMENTAL};

static int take(const struct vrms_cli *cli, struct vrms_repository *repository,
		struct vrms_hooked *hooked, const struct vrms_take *take, struct vrms_error *error)
{
	struct vrms_take_files files VRMS_CLEANUP(vrms_take_files_done) = {0};
	struct vrms_point point VRMS_CLEANUP(vrms_point_done) = {0};
	int rc = vrms_hook_before(hooked, error);

	if (rc == 0) {
		rc = vrms_take_vm_by_policy(cli, hooked->policy, repository, take, &files, &point,
					    error);
	}
	if (rc == 0) {
		vrms_take_print(&point);
		hooked->sequence = point.sequence;
	}
	return rc;
}

static void note_attempt(const struct vrms_open *open, const char *vm, const char *failure)
{
	struct vrms_error why = {0};

	if (vrms_lock_raise(open->lock, &why) < 0 ||
	    vrms_status_note_attempt(open->repository, vm, failure, &why) < 0) {
		vrms_cli_note(why.text);
	}
}

/* Runs the after_command, and returns the first of the two failures. */
static int finish(struct vrms_hooked *hooked, int rc, struct vrms_error *error)
{
	struct vrms_error why = {0};

	if (rc == 0) {
		return vrms_hook_after(hooked, error);
	}
	hooked->failure = error->text;
	if (vrms_hook_after(hooked, &why) < 0) {
		vrms_cli_note(why.text);
	}
	return rc;
}

/* A backup would make the copy begin anew, so one that is longer than the backups' interval would
 * never end.  The status warns as usual when the backup is overdue. */
static bool waits_for_move(const struct vrms_cli *cli, const char *vm)
{
	struct vrms_live *live VRMS_CLEANUP(vrms_live_closep) = NULL;

	if (vrms_live_open(cli->connect, vm, &live, NULL) < 0 ||
	    !vrms_block_copy_is_under_way(vrms_live_domain(live))) {
		return false;
	}
	VRMS_CLI_SAY("the backup of '%s' waits until a disk of that VM has moved\n", vm);
	return true;
}

/* The lock may have been waited for: what another node did meanwhile is not done again. */
static int take_if_still_due(const struct vrms_policy_world *world, const char *vm,
			     struct vrms_error *error)
{
	const struct vrms_cli *cli = &world->cli;
	struct vrms_open open VRMS_CLEANUP(vrms_open_done) = {0};
	struct vrms_schedule_decision decision;
	struct vrms_hooked hooked = {.policy = vrms_policies_find(world->policies, vm),
				     .vm = vm,
				     .repository = cli->repository};
	const struct vrms_format purpose = vrms_format(VRMS_BACKUP_PURPOSE, vm);

	vrms_lock_give_way(&(struct vrms_lock_request){cli->repository, VRMS_LOCK_READER,
						       purpose.text, cli->lock_wait_ms, cli->stop});
	int rc = vrms_open_for_subject(cli, vm, purpose.text, &open, error);

	if (rc == 0) {
		rc = vrms_schedule_judge(world, open.repository, vm, &decision, error);
	}
	if (rc < 0 || decision.hold != VRMS_SCHEDULE_GO || waits_for_move(cli, vm)) {
		return rc;
	}
	const struct vrms_take request = {
	    .vm = vm,
	    .mode = modes[decision.job],
	    .is_self_contained = decision.is_self_contained,
	    .thread_count = vrms_take_thread_count(cli),
	    .stop = cli->stop,
	    .lock = open.lock,
	};

	rc = take(cli, open.repository, &hooked, &request, error);
	/* One that moved or ended meanwhile is no failure: whoever has it now takes it. */
	if (rc != -ECANCELED && rc != -ENOENT && rc != -EREMOTE) {
		note_attempt(&open, vm, rc < 0 ? error->text : NULL);
	}
	vrms_open_done(&open); /* The after_command may use the repository. */
	return finish(&hooked, rc, error);
}

static _Noreturn void run_job(const struct vrms_policy_world *world, const char *vm)
{
	struct vrms_error error = {0};

	vrms_progress_begin(vm);
	int rc = take_if_still_due(world, vm, &error);

	vrms_progress_end();
	if (rc < 0) {
		VRMS_CLI_SAY("backup of '%s': %s\n", vm, error.text);
	}
	fflush(NULL);
	_exit(rc < 0);
}

/* ---- the processes */

/* One announcement covers all backups.  It has a process, because this one has to fork and must
 * therefore have no thread. */
static pid_t start_announcer(const atomic_bool *stop)
{
	int fd = -1;
	pid_t pid = vrms_fork(VRMS_FORK_PIPE_FROM_CHILD | VRMS_FORK_DIE_WITH_PARENT, &fd, NULL);

	if (pid == 0) {
		struct vrms_announce *announce = vrms_announce_begin("scheduled backups");

		close(fd);
		while (!atomic_load(stop)) {
			vrms_sleep_ms(POLL_MS);
		}
		vrms_announce_end(announce);
		_exit(0);
	}
	if (pid > 0) {
		(void)!read(fd, &(char){0}, 1); /* The pipe ends when the token can be longer. */
		close(fd);
	}
	return pid;
}

static struct job *find_job(struct run *run, const char *vm)
{
	for (struct job *job = run->jobs; job < run->jobs + VRMS_COUNT_OF(run->jobs); job++) {
		if (vm == NULL ? job->pid == 0 : job->pid != 0 && strcmp(job->vm, vm) == 0) {
			return job;
		}
	}
	return NULL;
}

static void tell_failure(struct run *run, const struct vrms_error *error)
{
	VRMS_CLI_SAY("%s\n", error->text);
	run->failed++;
}

static void start_job(struct run *run, const char *vm, bool is_first)
{
	struct vrms_error error = {0};

	fflush(NULL);
	run->announcer = run->announcer ?: start_announcer(run->world->cli.stop);
	pid_t pid = vrms_fork(VRMS_FORK_DIE_WITH_PARENT, NULL, &error);

	if (pid == 0) {
		run_job(run->world, vm);
	}
	if (pid < 0) {
		tell_failure(run, &error);
		return;
	}
	struct job *job = find_job(run, NULL);

	*job = (struct job){.pid = pid, .is_first = is_first};
	snprintf(job->vm, sizeof(job->vm), "%s", vm);
	run->job_count++;
}

/* Waits for a moment, and reaps the jobs that have ended.  systemd signals only this process.
 * Returns whether one of the first jobs goes on. */
static bool reap_jobs(struct run *run)
{
	bool stops = !run->has_passed_stop_on && atomic_load(run->world->cli.stop);
	bool has_first = false;

	vrms_sleep_ms(POLL_MS);
	run->has_passed_stop_on |= stops;
	for (struct job *job = run->jobs; job < run->jobs + VRMS_COUNT_OF(run->jobs); job++) {
		if (job->pid == 0) {
			continue;
		}
		int status = vrms_fork_wait(job->pid, 0);

		if (status == -ETIMEDOUT) {
			has_first |= job->is_first;
			if (stops) {
				kill(job->pid, SIGTERM);
			}
			continue;
		}
		if (status > 1) {
			VRMS_CLI_SAY("the backup of '%s' has ended with status %d\n", job->vm,
				     status);
		}
		run->failed += status != 0;
		run->job_count--;
		job->pid = 0;
	}
	return has_first;
}

/* ---- all VMs */

static int look(struct run *run, struct vrms_error *error)
{
	if (vrms_now_ms() - run->looked_ms < LOOK_MS) {
		return 0;
	}
	int rc = vrms_policy_world_look(run->world, error);

	run->looked_ms = rc == 0 ? vrms_now_ms() : run->looked_ms;
	return rc;
}

static bool is_ours(struct run *run, const char *vm)
{
	const char *node;
	enum vrms_place place = vrms_policy_place(run->world, vm, &node);

	return (place == VRMS_PLACE_HERE || place == VRMS_PLACE_OFF) &&
	       vrms_policies_find(run->world->policies, vm) != NULL && find_job(run, vm) == NULL;
}

/* Fills `due` with {VM: kind of backup}.  One VM's failure is not another's. */
static int list_due(struct run *run, json_t *due, struct vrms_error *error)
{
	const struct vrms_policy_world *world = run->world;
	struct vrms_open open VRMS_CLEANUP(vrms_open_done) = {0};
	int rc = look(run, error);

	for (size_t i = 0; i < world->vms.count && rc == 0; i++) {
		const char *vm = world->vms.rows[i].name;
		struct vrms_schedule_decision decision;
		struct vrms_error why = {0};

		if (!is_ours(run, vm)) {
			continue;
		}
		if (open.repository == NULL) {
			rc = vrms_open_repository(&world->cli, VRMS_LOCK_READER, "schedule", &open,
						  error);
		}
		if (rc == 0 &&
		    vrms_schedule_judge(world, open.repository, vm, &decision, &why) < 0) {
			tell_failure(run, &why);
		} else if (rc == 0 && decision.hold == VRMS_SCHEDULE_GO) {
			json_object_set_new_nocheck(due, vm,
						    json_string(
							vrms_policy_job_name(decision.job)));
		}
	}
	return rc;
}

/* A VM may move away while it waits for a free place. */
static void start_due(struct run *run, bool is_first)
{
	const struct vrms_cli *cli = &run->world->cli;
	json_auto_t *due = json_object();
	struct vrms_error error = {0};

	if (list_due(run, due, &error) < 0) {
		tell_failure(run, &error);
	}
	VRMS_EACH_MEMBER (vm, kind, due) {
		while (run->job_count >= vrms_policies_parallel(run->world->policies)) {
			reap_jobs(run);
		}
		if (atomic_load(cli->stop)) {
			return;
		}
		if (look(run, &error) < 0) {
			tell_failure(run, &error);
		} else if (is_ours(run, vm)) {
			printf("%s: %s is due\n", vm, json_string_value(kind));
			if (!cli->dry_run) {
				start_job(run, vm, is_first);
			}
		}
	}
}

/* The timer starts no run while this one lasts.  So the others' backups go on here beside a large
 * VM's, and the run still ends after those that were due at its beginning. */
int vrms_schedule_run_vms(struct vrms_policy_world *world)
{
	struct run run = {.world = world, .looked_ms = vrms_now_ms() - LOOK_MS};
	struct vrms_error error = {0};

	vrms_progress_end(); /* It has a thread. */
	start_due(&run, true);
	for (int64_t passed_ms = vrms_now_ms(); run.job_count > 0;) {
		if (reap_jobs(&run) && vrms_now_ms() - passed_ms >= PASS_MS &&
		    run.job_count < vrms_policies_parallel(world->policies)) {
			start_due(&run, false);
			passed_ms = vrms_now_ms();
		}
	}
	if (run.announcer > 0) {
		vrms_fork_end(run.announcer, ANNOUNCER_MS, ANNOUNCER_MS);
	}
	vrms_progress_begin("schedule");
	if (look(&run, &error) < 0) {
		tell_failure(&run, &error);
	}
	return run.failed;
}
