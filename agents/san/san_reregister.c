/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/san/san_reregister.h"

#include <errno.h>
#include <limits.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <unistd.h>

#include "agents/san/san_admit.h"
#include "agents/san/san_cluster.h"
#include "agents/san/san_marks.h"
#include "common/file.h"
#include "common/fork_call.h"
#include "common/log.h"
#include "san/wait.h"

enum { POLL_MS = 1000, CONFIGURATION_MS = 30000, UNANSWERED_MAX = 3, PID_BYTES = 16 };
/* All hosts have this long to register, plus one poll of each LUN, before a LUN is reserved without
 * them. */
enum { UNRESERVED_MS = 30000 };
/* A target may be unable to store its keys, and then logs each attempt. */
enum { PERSIST_MS = 60000 };

struct poller {
	struct vrms_san san;
	struct vrms_san_session
	    *sessions[VRMS_SAN_LUNS_MAX]; /* These stay open, because arrays log every login. */
	char pid[PID_BYTES];
	/* Since when each LUN has had no reservation; 0 while it has one. */
	int64_t unreserved_ms[VRMS_SAN_LUNS_MAX];
	/* When each LUN may next be asked to make its keys persistent. */
	int64_t persist_at_ms[VRMS_SAN_LUNS_MAX];
	time_t since;
	bool is_admitted, is_standby_over;
	int64_t asked_ms;
	unsigned unanswered_count;
	size_t next_lun; /* the LUN that is polled next while nothing is wrong */
	int last_rc;     /* the result of the last poll, so that an error is logged once */
};

/* Each LUN has a file with the pid of the newest process that serves it, because that one has the
 * current parameters.  A process ends when it is the newest for none of its LUNs. */
static void name_pid_file(const struct vrms_san_lun *lun, char path[PATH_MAX])
{
	uint32_t sum = 0;

	for (const char *c = vrms_san_lun_unit(lun); *c != '\0'; c++) {
		sum = sum * 31 + (unsigned char)*c;
	}
	snprintf(path, PATH_MAX, VRMS_SAN_MARKS_FOLDER "/keeper-%08x.pid", sum);
}

static int write_pid_files(struct poller *poller, struct vrms_error *error)
{
	int rc = vrms_file_mkdir_all(VRMS_SAN_MARKS_FOLDER, 0755, error);
	char path[PATH_MAX];

	snprintf(poller->pid, sizeof(poller->pid), "%d\n", (int)getpid());
	for (size_t i = 0; rc == 0 && i < poller->san.luns.count; i++) {
		name_pid_file(&poller->san.luns.luns[i], path);
		rc = vrms_file_write_text(path, poller->pid, 0644, error);
	}
	return rc;
}

static bool is_newest(const struct poller *poller, size_t index, char path[PATH_MAX])
{
	name_pid_file(&poller->san.luns.luns[index], path);
	char *text VRMS_CLEANUP(vrms_freep) = vrms_file_load(PID_BYTES, "%s", path);

	return text != NULL && strcmp(text, poller->pid) == 0;
}

static void remove_pid_files(const struct poller *poller)
{
	char path[PATH_MAX];

	for (size_t i = 0; i < poller->san.luns.count; i++) {
		if (is_newest(poller, i, path)) {
			unlink(path);
		}
	}
}

static bool should_continue(const struct poller *poller)
{
	char path[PATH_MAX];
	bool is_needed = false;

	for (size_t i = 0; i < poller->san.luns.count && !is_needed; i++) {
		is_needed = is_newest(poller, i, path);
	}
	return is_needed && poller->unanswered_count < UNANSWERED_MAX;
}

/* Returns false once Pacemaker no longer has the fence device.  Pacemaker is asked at intervals,
 * and always before a key is registered. */
static bool is_wanted(struct poller *poller, bool is_urgent)
{
	int64_t now_ms = vrms_clock_now_ms(poller->san.access.clock);
	bool is_due = now_ms - poller->asked_ms >= CONFIGURATION_MS;
	int rc = is_due || is_urgent ? vrms_san_is_configured(&poller->san) : 1;

	if (is_due) {
		poller->asked_ms = now_ms;
		poller->unanswered_count = rc < 0 ? poller->unanswered_count + 1 : 0;
	}
	return rc != 0;
}

struct round {
	struct poller *poller;
	atomic_bool is_lost;
};

static int repair_paths(struct poller *poller, size_t index, const struct vrms_pr_view *view,
			struct vrms_error *error)
{
	int64_t now_ms = vrms_clock_now_ms(poller->san.access.clock),
		*since_ms = &poller->unreserved_ms[index];
	bool persists = now_ms >= poller->persist_at_ms[index];

	if (view->is_persistent || persists) {
		poller->persist_at_ms[index] = view->is_persistent ? 0 : now_ms + PERSIST_MS;
	}
	*since_ms = view->is_reserved ? 0 : *since_ms ?: now_ms;
	return vrms_san_repair_paths(&poller->san, index, view,
				     *since_ms != 0 &&
					 now_ms - *since_ms >=
					     UNRESERVED_MS +
						 (int64_t)poller->san.luns.count * POLL_MS,
				     persists, error);
}

static int poll_lun(const struct vrms_san *san, size_t index, void *round_,
		    struct vrms_error *error)
{
	struct round *round = round_;
	const struct vrms_san_lun *lun = &san->luns.luns[index];
	struct vrms_san_session **session = &round->poller->sessions[index];
	struct vrms_pr_view view;
	int rc = 0;

	for (unsigned path = 0; *session == NULL && path < lun->path_count; path++) {
		rc =
		    vrms_san_session_open(lun, path, &san->access, VRMS_PR_CLUSTER, session, error);
	}
	if (rc < 0) {
		return rc;
	}
	rc = vrms_san_session_read_keys(*session, &view, error);
	if (rc < 0) {
		vrms_san_session_close(VRMS_TAKE(*session));
		return rc;
	}
	if (vrms_pr_view_has(&view, san->node->key)) {
		return repair_paths(round->poller, index, &view, error);
	}
	enum vrms_san_mark mark = vrms_san_mark_read(san, index).mark;

	if (mark == VRMS_SAN_MARK_IN || mark == VRMS_SAN_MARK_IN_WITH_MARKER) {
		round->is_lost = true;
	}
	round->poller->unreserved_ms[index] = 0;
	return 0;
}

static int admit_late(struct poller *poller, struct vrms_error *error)
{
	if (vrms_san_fence_status_query(&poller->san, poller->since, error) !=
	    VRMS_SAN_STATUS_NOT_FENCED) {
		return -EPERM;
	}
	int rc = vrms_san_admit(&poller->san, true, error);
	if (rc == 0) {
		poller->is_admitted = true;
		vrms_log(LOG_NOTICE, "%s has its key, and leaves standby", poller->san.node->name);
	}
	return rc;
}

/* Returns -ECANCELED when the fence device has been removed. */
static int poll_once(struct poller *poller, struct vrms_error *error)
{
	struct round round = {.poller = poller};
	const struct vrms_san *san = &poller->san;
	bool is_healthy = poller->is_admitted && poller->last_rc == 0;
	int rc = is_healthy ? poll_lun(san, poller->next_lun++ % san->luns.count, &round, error)
			    : vrms_san_each(san, poll_lun, &round, error);

	if (!is_wanted(poller, round.is_lost)) {
		return -ECANCELED;
	}
	if (!poller->is_admitted && rc == 0) {
		rc = admit_late(poller, error);
	} else if (poller->is_admitted && round.is_lost) {
		rc = vrms_san_renew(&poller->san, error);
	}
	if (rc == 0 && !poller->is_standby_over) {
		rc = vrms_san_standby_end(&poller->san, error);
		poller->is_standby_over = rc == 0;
	}
	return rc;
}

static void report(struct poller *poller, int rc, const struct vrms_error *error)
{
	if (rc < 0 && rc != poller->last_rc) {
		vrms_log(LOG_WARNING, "%s%s",
			 vrms_san_is_transient(rc) ? "waiting for the storage: " : "", error->text);
	} else if (rc == 0 && vrms_san_is_transient(poller->last_rc)) {
		vrms_log(LOG_NOTICE, "the storage answers again");
	}
	poller->last_rc = rc;
}

static int poll_until_replaced(struct poller *poller, struct vrms_error *error)
{
	int rc = write_pid_files(poller, error);

	if (rc < 0) {
		return rc;
	}
	while (should_continue(poller)) {
		rc = poll_once(poller, error);
		if (rc == -ECANCELED) {
			remove_pid_files(poller);
			return poller->is_admitted ? 0 : vrms_san_standby_end(&poller->san, error);
		}
		report(poller, rc, error);
		vrms_fork_call_reap();
		vrms_clock_sleep_ms(poller->san.access.clock, POLL_MS);
	}
	return 0;
}

static int start_process(const struct vrms_san *san, bool is_admitted, struct vrms_error *error)
{
	int rc = vrms_san_guests_tell(san, VRMS_SAN_NEWS_REREGISTRATION, error);

	if (rc < 0) {
		return rc;
	}
	pid_t pid = vrms_fork(VRMS_SAN_DETACHED, NULL, error);
	if (pid != 0) {
		return pid < 0 ? pid : 0;
	}
	struct poller poller = {.san = vrms_san_impatient(san),
				.since = time(NULL),
				.is_admitted = is_admitted,
				.asked_ms = vrms_clock_now_ms(san->access.clock)};
	poller.san.access.note = NULL;
	prctl(PR_SET_NAME, "vrms-san-keeper");
	rc = poll_until_replaced(&poller, error);
	if (rc < 0) {
		vrms_log(LOG_ERR, "lost keys are no longer registered again: %s", error->text);
	}
	_exit(rc < 0 ? EXIT_FAILURE : EXIT_SUCCESS);
}

static int postpone(const struct vrms_san *san, struct vrms_error *error)
{
	const struct vrms_error cause = *error;
	int rc = vrms_san_standby_begin(san, error);

	if (rc < 0) {
		return rc;
	}
	rc = start_process(san, false, error);
	if (rc < 0) {
		return rc;
	}
	return vrms_error_set(error, 0, "in standby until the storage answers: %s", cause.text);
}

int vrms_san_unfence_self(const struct vrms_san *san, struct vrms_error *error)
{
	if (vrms_san_is_configured(san) <= 0) {
		return vrms_san_admit(san, true, error);
	}
	struct vrms_san patient = *san;

	patient.has_reregistration = true;
	struct vrms_san once = vrms_san_impatient(&patient);
	int rc = vrms_san_admit(&once, true, error);

	if (vrms_san_is_transient(rc) || rc == -ENODEV) {
		/* Pacemaker also unfences a host when a parameter changes.  A standby would then
		 * stop the host's VMs. */
		if (vrms_san_is_idle(san)) {
			return postpone(san, error);
		}
		vrms_error_clear(error);
		rc = vrms_san_admit(&patient, true, error);
	}
	return rc < 0 ? rc : start_process(san, true, error);
}
