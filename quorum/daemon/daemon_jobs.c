/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "quorum/daemon/daemon_jobs.h"

#include <string.h>
#include <sys/param.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/child.h"
#include "common/file.h"
#include "common/remote_hosts.h"
#include "common/utf8.h"
#include "hypervisor/records/move_record.h"
#include "lvm/group.h"
#include "quorum/daemon/folder_watch.h"
#include "quorum/daemon/job.h"
#include "quorum/daemon/marked_jobs.h"

enum { MINUTE_MS = 60000, DAY_MS = 86400000, MARKED_OUTPUT_BYTES = 16384 };

/* ---- vrms storage tidy */

enum { TIDY_SOON_MS = 3000, TIDY_EVERY_MS = 5 * MINUTE_MS };

static struct {
	bool has_run;
	int64_t due_ms, pause_ms;
} tidy;

/* Each host removes its leftover mappings once.  After that the first host works for all. */
static bool is_tidy_due(struct vrms_daemon *daemon, int64_t now_ms, bool is_idle,
			const char **ret_argument)
{
	if (!vrms_daemon_is_attached(daemon) || daemon->is_leaving ||
	    (daemon->cluster != NULL &&
	     daemon->group_count < vrms_corosync_conf(daemon->cluster)->host_count)) {
		tidy.due_ms = now_ms + TIDY_SOON_MS;
		tidy.pause_ms = TIDY_SOON_MS;
		return false;
	}
	if (!is_idle || now_ms < tidy.due_ms) {
		return false;
	}
	*ret_argument = tidy.has_run ? NULL : "--mappings";
	tidy.has_run = true;
	tidy.due_ms = now_ms + TIDY_EVERY_MS;
	return (*ret_argument != NULL || vrms_daemon_is_first_of_group(daemon)) && vrms_vg_is_any();
}

static void on_tidied(struct vrms_child_job *job, int status, char *output)
{
	(void)job;
	(void)output;
	if (status == 0) {
		tidy.pause_ms = TIDY_SOON_MS;
		return;
	}
	tidy.pause_ms = MIN(2 * MAX(tidy.pause_ms, TIDY_SOON_MS), TIDY_EVERY_MS);
	tidy.due_ms = vrms_now_ms() + tidy.pause_ms;
}

/* ---- vrms checkup */

/* The checks wait this long after a change of the membership, so that they do not slow down a
 * fail-over. */
enum { CHECKUP_CALM_MS = MINUTE_MS };

/* A run that a status has asked for keeps this distance from the last run and from a change of the
 * membership.  A slow run lengthens the distance, so that an error which nobody fixes keeps the
 * checks running for a twentieth of the time at most. */
enum { CHECKUP_AGAIN_MS = 15000, CHECKUP_AGAIN_FACTOR = 20 };

static struct {
	int64_t idle_since_ms;
	int64_t begun_ms; /* of the last run; 0: none yet */
	bool is_requested;
} checkup;

json_t *vrms_daemon_jobs_request_checkup(struct vrms_daemon *daemon, const json_t *request)
{
	(void)daemon;
	(void)request;
	checkup.is_requested = true;
	return json_pack("{s:b}", "ok", 1);
}

static bool is_request_due(const struct vrms_daemon *daemon, int64_t now_ms)
{
	int64_t took_ms = checkup.idle_since_ms - checkup.begun_ms;
	int64_t pause_ms = MAX(CHECKUP_AGAIN_MS, CHECKUP_AGAIN_FACTOR * took_ms);

	return checkup.is_requested && now_ms - daemon->ring_ms >= CHECKUP_AGAIN_MS &&
	       (checkup.begun_ms == 0 || now_ms - checkup.idle_since_ms >= pause_ms);
}

static bool is_checkup_due(struct vrms_daemon *daemon, int64_t now_ms, bool is_idle,
			   const char **ret_argument)
{
	int64_t every_ms = daemon->settings->doctor_interval_ms;
	bool is_outdated = checkup.begun_ms != 0 && daemon->ring_ms > checkup.begun_ms;

	(void)ret_argument;
	if (!is_idle || checkup.idle_since_ms == 0) {
		checkup.idle_since_ms = now_ms;
	}
	if (!is_idle || every_ms <= 0 || daemon->cluster == NULL || daemon->is_leaving) {
		return false;
	}
	bool is_periodic = now_ms - daemon->ring_ms >= MIN(CHECKUP_CALM_MS, every_ms) &&
			   (is_outdated || now_ms - checkup.idle_since_ms >= every_ms) &&
			   vrms_daemon_is_first_of_group(daemon);

	if (!is_periodic && !is_request_due(daemon, now_ms)) {
		return false;
	}
	checkup.is_requested = false;
	checkup.idle_since_ms = checkup.begun_ms = now_ms;
	return true;
}

/* ---- vrms compare-definitions */

enum {
	COROSYNC_MS = 1500, /* leaves time for two attempts to connect */
	ALONE_MS = 10000,
	READY_MS = MINUTE_MS, /* systemd allows 90 s for the start */
	COMPARE_EVERY_MS = MINUTE_MS,
	JOIN_MS = 500, /* a vrmsd joins the group for requests one tick after the main group */
	COMPARE_AGAIN_MS = 2000,
	WARNING_BYTES = 512,
};

static struct {
	int64_t first_tick_ms, begun_ms;
	int64_t due_ms; /* 0: no event has called for a run */
	bool was_quorate;
	bool is_ready, was_ready; /* Pacemaker may start */
	unsigned group_count;
	char warning[WARNING_BYTES]; /* of the last run */
} compare;

static bool is_compare_due(struct vrms_daemon *daemon, int64_t now_ms, bool is_idle,
			   const char **ret_argument)
{
	(void)ret_argument;
	if (!vrms_daemon_is_attached(daemon)) {
		compare.was_quorate = compare.was_quorate && daemon->quorate;
		return false;
	}
	bool is_first = daemon->group_count > 1 && vrms_daemon_is_first_of_group(daemon);
	/* One of two hosts can have quorum before it has heard from the other. */
	bool has_peers = vrms_daemon_is_remote(daemon) || daemon->ring_count > 1 ||
			 vrms_corosync_conf(daemon->cluster)->host_count <= 1;

	if (daemon->quorate && !compare.was_quorate) {
		compare.due_ms = now_ms;
	} else if (is_first && daemon->group_count > compare.group_count && compare.begun_ms != 0) {
		compare.due_ms = now_ms + JOIN_MS;
	}
	compare.was_quorate = daemon->quorate;
	compare.group_count = daemon->group_count;
	bool is_due =
	    compare.begun_ms == 0
		? (daemon->quorate && has_peers) || now_ms - compare.first_tick_ms >= ALONE_MS
		: (compare.due_ms != 0 && now_ms >= compare.due_ms) ||
		      (is_first && now_ms - compare.begun_ms >= COMPARE_EVERY_MS);

	if (!is_due || !is_idle || daemon->is_leaving) {
		return false;
	}
	compare.begun_ms = now_ms;
	compare.due_ms = 0;
	return true;
}

static void on_compared(struct vrms_child_job *job, int status, char *warning)
{
	int64_t now_ms = vrms_now_ms();

	vrms_utf8_mend(warning);
	bool is_new = strcmp(warning, compare.warning) != 0;

	if (status != 0) {
		compare.due_ms = now_ms + (is_new ? COMPARE_AGAIN_MS : COMPARE_EVERY_MS);
	}
	if (warning[0] != '\0' && is_new) {
		vrms_log(LOG_WARNING, "definitions of VMs: %s", warning);
		vrms_daemon_record(job->context, "definitions",
				   json_pack("{s:s}", "text", warning));
	}
	strcpy(compare.warning, warning);
	compare.is_ready =
	    compare.is_ready || status == 0 || now_ms - compare.first_tick_ms > ALONE_MS;
}

/* ---- vrms take-up-edits */

/* An edit that this job cannot take up is left to the next comparison, which logs the reason. */
static bool is_take_up_due(struct vrms_daemon *daemon, int64_t now_ms, bool is_idle,
			   const char **ret_argument)
{
	static struct vrms_folder_watch definitions = {.path = VRMS_CONFDIR "/vm"};

	(void)now_ms;
	(void)ret_argument;
	return is_idle && compare.is_ready && vrms_daemon_is_attached(daemon) && daemon->quorate &&
	       !daemon->is_leaving && vrms_folder_watch_poll(&definitions);
}

/* ---- vrms notify run */

enum {
	NOTIFY_SOON_MS = 5000,
	NOTIFY_VM_MS = 10000,
	NOTIFY_EVERY_MS = MINUTE_MS,
	NOTIFY_AGAIN_STATUS = 2
};

static struct {
	int64_t due_ms, ring_ms;
	unsigned group_count;
} notify;

/* The runs on all hosts choose the sender among themselves, because the first vrmsd of the group
 * may be too old to send, or may be new and not have the targets yet. */
static bool is_notify_due(struct vrms_daemon *daemon, int64_t now_ms, bool is_idle,
			  const char **ret_argument)
{
	(void)ret_argument;
	if (daemon->ring_ms != notify.ring_ms || daemon->group_count != notify.group_count) {
		notify.ring_ms = daemon->ring_ms;
		notify.group_count = daemon->group_count;
		notify.due_ms = now_ms + NOTIFY_SOON_MS;
	}
	if (daemon->has_vm_news && notify.due_ms > now_ms + NOTIFY_VM_MS) {
		notify.due_ms = now_ms + NOTIFY_VM_MS;
	}
	daemon->has_vm_news = false;
	if (!is_idle || now_ms < notify.due_ms || daemon->cluster == NULL || daemon->is_leaving) {
		return false;
	}
	notify.due_ms = now_ms + NOTIFY_EVERY_MS;
	return access(VRMS_STATEDIR "/notify.json", F_OK) == 0;
}

static void on_notified(struct vrms_child_job *job, int status, char *output)
{
	(void)job;
	(void)output;
	if (WIFEXITED(status) && WEXITSTATUS(status) == NOTIFY_AGAIN_STATUS) {
		notify.due_ms = vrms_now_ms() + NOTIFY_SOON_MS;
	}
}

/* ---- vrms node leave-if-removed */

enum { REMOVED_SOON_MS = 15000, REMOVED_EVERY_MS = 5 * MINUTE_MS };

/* A host that was removed while it was dead never gets quorum after its boot. */
static bool is_removed_due(struct vrms_daemon *daemon, int64_t now_ms, bool is_idle,
			   const char **ret_argument)
{
	static int64_t due_ms;

	(void)ret_argument;
	if (daemon->cluster == NULL || daemon->is_leaving) {
		return false;
	}
	due_ms = daemon->quorate ? INT64_MAX : due_ms ?: now_ms + REMOVED_SOON_MS;
	if (!is_idle || now_ms < due_ms) {
		return false;
	}
	due_ms = now_ms + REMOVED_EVERY_MS;
	return true;
}

/* ---- vrms roll-step */

enum { ROLL_SOON_MS = 2000, ROLL_STOPPED_MS = 5000, ROLL_AGAIN_STATUS = 2 };

static int64_t roll_due_ms;

/* The file is the host's order (cli/maintenance/roll_host.h), which the job deletes at the end. */
static bool is_roll_due(struct vrms_daemon *daemon, int64_t now_ms, bool is_idle,
			const char **ret_argument)
{
	(void)ret_argument;
	if (!is_idle || now_ms < roll_due_ms || !vrms_daemon_is_attached(daemon) ||
	    daemon->is_leaving) {
		return false;
	}
	roll_due_ms = now_ms + ROLL_SOON_MS;
	return access(VRMS_STATEDIR "/roll.json", F_OK) == 0;
}

static void on_rolled(struct vrms_child_job *job, int status, char *output)
{
	bool goes_on = WIFEXITED(status) && WEXITSTATUS(status) == ROLL_AGAIN_STATUS;

	(void)job;
	(void)output;
	roll_due_ms = vrms_now_ms() + (goes_on ? ROLL_SOON_MS : ROLL_STOPPED_MS);
}

/* ---- vrms move-disks */

enum { MOVE_AGAIN_MS = 2000 };

static bool is_move_due(struct vrms_daemon *daemon, int64_t now_ms, bool is_idle,
			const char **ret_argument)
{
	static int64_t due_ms;

	(void)ret_argument;
	if (!is_idle || now_ms < due_ms || daemon->is_leaving || !vrms_daemon_is_attached(daemon)) {
		return false;
	}
	glob_t found VRMS_CLEANUP(globfree) = vrms_glob(0, VRMS_MOVE_PROGRESS_PATH, "*");

	due_ms = found.gl_pathc > 0 ? now_ms + MOVE_AGAIN_MS : 0;
	return found.gl_pathc > 0;
}

/* ---- vrms relay */

enum { RELAY_AGAIN_MS = 2000, RELAY_STOP_MS = 1000 };

static int64_t relay_due_ms;

/* A cluster that has never had a remote host opens no port. */
static bool is_relay_due(struct vrms_daemon *daemon, int64_t now_ms, bool is_idle,
			 const char **ret_argument)
{
	if (!is_idle || now_ms < relay_due_ms || daemon->is_leaving ||
	    !vrms_remote_has_relay_key() ||
	    (!vrms_daemon_is_remote(daemon) && access(VRMS_REMOTE_HOSTS_PATH, F_OK) < 0)) {
		return false;
	}
	*ret_argument = daemon->settings->remote_name;
	relay_due_ms = now_ms + RELAY_AGAIN_MS;
	return true;
}

static void on_relay_ended(struct vrms_child_job *job, int status, char *output)
{
	static struct vrms_log_trouble trouble;

	(void)job;
	if (WIFEXITED(status)) {
		vrms_log_trouble(&trouble, "requests of other hosts are not answered: %s",
				 vrms_child_last_line(output));
	}
}

/* ---- vrms watch-firmware */

enum { FIRMWARE_AGAIN_MS = 2000 };

/* The directory appears with the first record (cluster/firmware_record.h). */
static bool is_firmware_due(struct vrms_daemon *daemon, int64_t now_ms, bool is_idle,
			    const char **ret_argument)
{
	static int64_t due_ms;

	(void)ret_argument;
	if (!is_idle || now_ms < due_ms || daemon->is_leaving || !vrms_daemon_is_attached(daemon) ||
	    access(VRMS_STATEDIR "/firmware", F_OK) < 0) {
		return false;
	}
	due_ms = now_ms + FIRMWARE_AGAIN_MS;
	return true;
}

/* ---- the table */

enum {
	TIDY,
	CHECKUP,
	COMPARE,
	TAKE_UP,
	NOTIFY,
	REMOVED,
	ROLL,
	RETRY,
	CURE,
	LEFTOVERS,
	NEEDS,
	MOVE,
	FIRMWARE,
	RELAY,
	JOB_COUNT
};

static const struct {
	struct vrms_child_job_spec spec;
	/* Is called at each tick.  It may return true only if is_idle, and the job then starts. */
	bool (*is_due)(struct vrms_daemon *daemon, int64_t now_ms, bool is_idle,
		       const char **ret_argument);
	const char *failure; /* the log has this before the error when the job cannot start */
} rows[JOB_COUNT] = {
    /* Wiping a large volume can take days, and an interrupted wipe begins again at its start.  A
     * killed run leaves the volume marked for the next one.  An lvm command that it has started
     * keeps the storage lock until it ends. */
    [TIDY] = {{"vrms storage tidy",
	       {VRMS_BINDIR "/vrms", "storage", "tidy"},
	       .limit_ms = 7 * DAY_MS,
	       .done = on_tidied},
	      is_tidy_due,
	      ""},
    /* These three end themselves after ten minutes, so the limit only catches a child that does
     * not. They replace files atomically, and the next run does what a killed one has left undone.
     */
    [CHECKUP] = {{"vrms checkup",
		  {VRMS_BINDIR "/vrms", "checkup"},
		  .limit_ms = 15 * MINUTE_MS,
		  .resets_nice = true},
		 is_checkup_due,
		 "the doctor's checks are not run: "},
    [COMPARE] = {{"vrms compare-definitions",
		  {VRMS_BINDIR "/vrms", "compare-definitions"},
		  .limit_ms = 15 * MINUTE_MS,
		  .resets_nice = true,
		  .streams = VRMS_CHILD_JOB_FD_3,
		  .output_max = WARNING_BYTES - 1,
		  .done = on_compared},
		 is_compare_due,
		 "definitions of VMs are not copied to the other hosts: "},
    [TAKE_UP] = {{"vrms take-up-edits",
		  {VRMS_BINDIR "/vrms", "take-up-edits"},
		  .limit_ms = 15 * MINUTE_MS,
		  .resets_nice = true},
		 is_take_up_due,
		 "edited definitions of VMs are not taken up: "},
    /* The next run sends the messages that a killed one has not marked as sent. */
    [NOTIFY] = {{"vrms notify run",
		 {VRMS_BINDIR "/vrms", "notify", "run"},
		 .limit_ms = 10 * MINUTE_MS,
		 .resets_nice = true,
		 .done = on_notified},
		is_notify_due,
		"notifications are not sent: "},
    [REMOVED] = {{"vrms node leave-if-removed",
		  {VRMS_BINDIR "/vrms", "node", "leave-if-removed"},
		  .limit_ms = 15 * MINUTE_MS,
		  .resets_nice = true},
		 is_removed_due,
		 "the other hosts are not asked whether this one was removed: "},
    /* A run can be a whole drain, and the roll has a time limit of its own. */
    [ROLL] = {{"vrms roll-step",
	       {VRMS_BINDIR "/vrms", "roll-step"},
	       .limit_ms = 7 * DAY_MS,
	       .resets_nice = true,
	       .done = on_rolled},
	      is_roll_due,
	      "the roll does not go on: "},
    /* The job may hang on a file server.  The next run goes on where a killed one has ended. */
    [RETRY] = {{"vrms retry",
		{VRMS_BINDIR "/vrms", "retry"},
		.limit_ms = 15 * MINUTE_MS,
		.resets_nice = true,
		.streams = VRMS_CHILD_JOB_STDOUT,
		.output_max = MARKED_OUTPUT_BYTES,
		.done = vrms_marked_on_retried},
	       vrms_marked_is_retry_due,
	       "failed starts are not tried again: "},
    [CURE] = {{"vrms cure-hosts",
	       {VRMS_BINDIR "/vrms", "cure-hosts"},
	       .limit_ms = 15 * MINUTE_MS,
	       .resets_nice = true,
	       .streams = VRMS_CHILD_JOB_STDOUT,
	       .output_max = MARKED_OUTPUT_BYTES,
	       .done = vrms_marked_on_cured},
	      vrms_marked_is_cure_due,
	      "VMs do not leave sick hosts: "},
    [LEFTOVERS] = {{"vrms clear-leftovers",
		    {VRMS_BINDIR "/vrms", "clear-leftovers"},
		    .limit_ms = 15 * MINUTE_MS,
		    .resets_nice = true,
		    .streams = VRMS_CHILD_JOB_STDOUT,
		    .output_max = MARKED_OUTPUT_BYTES,
		    .done = vrms_marked_on_cleared},
		   vrms_marked_is_clearing_due,
		   "what killed commands have left behind is not removed: "},
    /* A run ends itself after a minute, and QEMU copies without it. */
    [MOVE] = {{"vrms move-disks",
	       {VRMS_BINDIR "/vrms", "move-disks"},
	       .limit_ms = 15 * MINUTE_MS,
	       .resets_nice = true},
	      is_move_due,
	      "the moves of disks do not go on: "},
    /* These run as long as vrmsd does. */
    [NEEDS] = {{"vrms watch-needs",
		{VRMS_BINDIR "/vrms", "watch-needs"},
		.limit_ms = INT64_MAX / 2},
	       vrms_marked_is_needs_due,
	       "the storage and the networks of the VMs are not probed: "},
    [FIRMWARE] = {{"vrms watch-firmware",
		   {VRMS_BINDIR "/vrms", "watch-firmware"},
		   .limit_ms = INT64_MAX / 2,
		   .resets_nice = true},
		  is_firmware_due,
		  "firmware states are not copied: "},
    [RELAY] = {{"vrms relay",
		{VRMS_BINDIR "/vrms", "relay"},
		.limit_ms = INT64_MAX / 2,
		.resets_nice = true,
		.streams = VRMS_CHILD_JOB_STDERR,
		.output_max = WARNING_BYTES,
		.done = on_relay_ended},
	       is_relay_due,
	       "requests of other hosts are not answered: "},
};

static struct vrms_child_job jobs[JOB_COUNT];

/* Returns how long the definitions may hold up Pacemaker.  A remote host that has never reached the
 * ring can find it only through Pacemaker. */
static int64_t ready_limit_ms(const struct vrms_daemon *daemon)
{
	if (vrms_daemon_is_attached(daemon)) {
		return READY_MS;
	}
	return vrms_daemon_is_remote(daemon) && access(VRMS_REMOTE_STORED_HOSTS_PATH, F_OK) == 0
		   ? ALONE_MS
		   : COROSYNC_MS;
}

bool vrms_daemon_jobs_tick(struct vrms_daemon *daemon, int64_t now_ms)
{
	compare.first_tick_ms = compare.first_tick_ms ?: now_ms;
	for (int i = 0; i < JOB_COUNT; i++) {
		const char *argument = NULL;
		struct vrms_error error;

		jobs[i].loop = daemon->loop;
		jobs[i].context = daemon;
		vrms_child_job_tick(&jobs[i], now_ms);
		if (rows[i].is_due(daemon, now_ms, jobs[i].pid == 0, &argument) &&
		    vrms_child_job_start(&jobs[i], &rows[i].spec, argument, now_ms, &error) < 0) {
			vrms_log(LOG_WARNING, "%s%s", rows[i].failure, error.text);
			compare.is_ready = compare.is_ready || i == COMPARE;
		}
	}
	if (now_ms - compare.first_tick_ms >= ready_limit_ms(daemon)) {
		compare.is_ready = true;
	}
	bool has_become_ready = compare.is_ready && !compare.was_ready;

	compare.was_ready = compare.is_ready;
	return has_become_ready;
}

/* "vrms storage tidy" is left running, so that new settings of vrmsd do not interrupt a wipe.
 * So is "vrms roll-step", which SIGTERM would make abort its migrations, and so is
 * "vrms move-disks", which may have paused a guest. */
void vrms_daemon_jobs_stop(void)
{
	vrms_child_job_stop(&jobs[CHECKUP], 0);
	vrms_child_job_stop(&jobs[COMPARE], 0);
	vrms_child_job_stop(&jobs[TAKE_UP], 0);
	vrms_child_job_stop(&jobs[NOTIFY], 0);
	vrms_child_job_stop(&jobs[REMOVED], 0);
	vrms_child_job_stop(&jobs[RETRY], 0);
	vrms_child_job_stop(&jobs[CURE], 0);
	vrms_child_job_stop(&jobs[NEEDS], 0);
	vrms_child_job_stop(&jobs[FIRMWARE], 0);
	vrms_child_job_stop(&jobs[RELAY], RELAY_STOP_MS);
}
