/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/san/san_keeper.h"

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
#include "common/log.h"
#include "san/wait.h"

enum { LOOK_MS = 1000, CONFIGURATION_MS = 30000, SILENCES_MAX = 3, PID_BYTES = 16 };
enum { UNRESERVED_MS = 30000 }; /* for all hosts to register; and a look at each LUN more */

struct keeper {
	struct vrms_san san;
	struct vrms_san_session
	    *sessions[VRMS_SAN_LUNS_MAX]; /* stay open: arrays log every login */
	char path[PATH_MAX], pid[PID_BYTES];
	int64_t unreserved_ms[VRMS_SAN_LUNS_MAX]; /* since when; 0: it is reserved */
	time_t since;
	bool is_admitted, is_standby_over;
	int64_t asked_ms;
	unsigned silence_count;
	size_t turn; /* the LUN that is looked at next while all is well */
	int trouble; /* the last one that was logged */
};

/* Of the keepers of the same LUNs the youngest stays: its parameters are those in force. */
static int take_office(struct keeper *keeper, struct vrms_error *error)
{
	const struct vrms_san_luns *luns = &keeper->san.luns;
	uint32_t sum = 0;

	for (size_t i = 0; i < luns->count; i++) {
		for (const char *c = vrms_san_lun_unit(&luns->luns[i]); *c != '\0'; c++) {
			sum = sum * 31 + (unsigned char)*c;
		}
	}
	snprintf(keeper->path, sizeof(keeper->path), VRMS_SAN_MARKS_FOLDER "/keeper-%08x.pid", sum);
	snprintf(keeper->pid, sizeof(keeper->pid), "%d\n", (int)getpid());
	int rc = vrms_file_mkdir_all(VRMS_SAN_MARKS_FOLDER, 0755, error);
	return rc < 0
		   ? rc
		   : vrms_file_write(keeper->path, keeper->pid, strlen(keeper->pid), 0644, error);
}

static bool is_in_office(const struct keeper *keeper)
{
	char *text VRMS_CLEANUP(vrms_freep) = NULL;

	return keeper->silence_count < SILENCES_MAX &&
	       vrms_file_read(keeper->path, PID_BYTES, &text, NULL, NULL) == 0 &&
	       strcmp(text, keeper->pid) == 0;
}

/* Pacemaker is asked now and then, and before a key is registered. */
static bool is_wanted(struct keeper *keeper, bool is_urgent)
{
	int64_t now_ms = vrms_clock_now_ms(keeper->san.access.clock);
	bool is_due = now_ms - keeper->asked_ms >= CONFIGURATION_MS;
	int rc = is_due || is_urgent ? vrms_san_is_configured(&keeper->san) : 1;

	if (is_due) {
		keeper->asked_ms = now_ms;
		keeper->silence_count = rc < 0 ? keeper->silence_count + 1 : 0;
	}
	return rc != 0;
}

struct round {
	struct keeper *keeper;
	atomic_bool is_lost;
};

static int tend(struct keeper *keeper, size_t index, const struct vrms_pr_view *view,
		struct vrms_error *error)
{
	int64_t now_ms = vrms_clock_now_ms(keeper->san.access.clock),
		*since_ms = &keeper->unreserved_ms[index];

	*since_ms = view->is_reserved ? 0 : *since_ms ?: now_ms;
	return vrms_san_tend(&keeper->san, index, view,
			     *since_ms != 0 &&
				 now_ms - *since_ms >=
				     UNRESERVED_MS + (int64_t)keeper->san.luns.count * LOOK_MS,
			     error);
}

static int look_at_one(const struct vrms_san *san, size_t index, void *round_,
		       struct vrms_error *error)
{
	struct round *round = round_;
	const struct vrms_san_lun *lun = &san->luns.luns[index];
	struct vrms_san_session **session = &round->keeper->sessions[index];
	struct vrms_pr_view view;
	int rc = 0;

	for (unsigned path = 0; *session == NULL && path < lun->path_count; path++) {
		rc =
		    vrms_san_session_open(lun, path, &san->access, VRMS_PR_CLUSTER, session, error);
	}
	rc = rc < 0 ? rc : vrms_san_look(*session, &view, error);
	if (rc < 0) {
		vrms_san_session_close(VRMS_TAKE(*session));
	} else if (!vrms_pr_view_has(&view, san->node->key)) {
		enum vrms_san_mark mark = vrms_san_mark_read(san, index).mark;

		if (mark == VRMS_SAN_MARK_IN || mark == VRMS_SAN_MARK_WITNESSED) {
			round->is_lost = true;
		}
		round->keeper->unreserved_ms[index] = 0;
	} else {
		rc = tend(round->keeper, index, &view, error);
	}
	return rc;
}

static int admit_late(struct keeper *keeper, struct vrms_error *error)
{
	if (vrms_san_standing_ask(&keeper->san, keeper->since, error) != VRMS_SAN_STANDING_GOOD) {
		return -EPERM;
	}
	int rc = vrms_san_admit(&keeper->san, true, error);
	if (rc == 0) {
		keeper->is_admitted = true;
		vrms_log(LOG_NOTICE, "%s has its key, and leaves standby", keeper->san.node->name);
	}
	return rc;
}

/* -ECANCELED: the fence device is gone. */
static int keep_once(struct keeper *keeper, struct vrms_error *error)
{
	struct round round = {.keeper = keeper};
	const struct vrms_san *san = &keeper->san;
	bool is_well = keeper->is_admitted && keeper->trouble == 0;
	int rc = is_well ? look_at_one(san, keeper->turn++ % san->luns.count, &round, error)
			 : vrms_san_each(san, look_at_one, &round, error);
	bool is_lost = round.is_lost;

	if (!is_wanted(keeper, is_lost)) {
		return -ECANCELED;
	}
	if (!keeper->is_admitted) {
		rc = rc < 0 ? rc : admit_late(keeper, error);
	} else if (is_lost) {
		rc = vrms_san_renew(&keeper->san, error);
	}
	if (rc == 0 && !keeper->is_standby_over) {
		rc = vrms_san_standby_end(&keeper->san, error);
		keeper->is_standby_over = rc == 0;
	}
	return rc;
}

static void report(struct keeper *keeper, int rc, const struct vrms_error *error)
{
	if (rc < 0 && rc != keeper->trouble) {
		vrms_log(LOG_WARNING, "%s%s",
			 vrms_san_may_pass(rc) ? "waiting for the storage: " : "", error->text);
	} else if (rc == 0 && vrms_san_may_pass(keeper->trouble)) {
		vrms_log(LOG_NOTICE, "the storage answers again");
	}
	keeper->trouble = rc;
}

static int keep(struct keeper *keeper, struct vrms_error *error)
{
	int rc = take_office(keeper, error);

	if (rc < 0) {
		return rc;
	}
	while (is_in_office(keeper)) {
		rc = keep_once(keeper, error);
		if (rc == -ECANCELED) {
			unlink(keeper->path);
			return keeper->is_admitted ? 0 : vrms_san_standby_end(&keeper->san, error);
		}
		report(keeper, rc, error);
		vrms_clock_sleep_ms(keeper->san.access.clock, LOOK_MS);
	}
	return 0;
}

static int start_keeper(const struct vrms_san *san, bool is_admitted, struct vrms_error *error)
{
	int rc = vrms_san_guests_tell(san, VRMS_SAN_NEWS_KEPT, error);

	rc = rc < 0 ? rc : vrms_san_detach(error);
	if (rc <= 0) {
		return rc;
	}
	struct keeper keeper = {.san = vrms_san_impatient(san),
				.since = time(NULL),
				.is_admitted = is_admitted,
				.asked_ms = vrms_clock_now_ms(san->access.clock)};
	keeper.san.access.note = NULL;
	prctl(PR_SET_NAME, "vrms-san-keeper");
	rc = keep(&keeper, error);
	if (rc < 0) {
		vrms_log(LOG_ERR, "the keeper of the keys ends: %s", error->text);
	}
	_exit(rc < 0 ? EXIT_FAILURE : EXIT_SUCCESS);
}

static int put_off(const struct vrms_san *san, struct vrms_error *error)
{
	const struct vrms_error cause = *error;
	int rc = vrms_san_standby_begin(san, error);

	rc = rc < 0 ? rc : start_keeper(san, false, error);
	return rc < 0 ? rc
		      : vrms_error_set(error, 0, "in standby until the storage answers: %s",
				       cause.text);
}

int vrms_san_unfence_self(const struct vrms_san *san, struct vrms_error *error)
{
	if (vrms_san_is_configured(san) <= 0) {
		return vrms_san_admit(san, true, error);
	}
	struct vrms_san once = vrms_san_impatient(san);

	once.has_keeper = true;
	int rc = vrms_san_admit(&once, true, error);

	if (vrms_san_may_pass(rc) || rc == -ENODEV) {
		/* Pacemaker also unfences when a parameter changes: standby would stop the VMs. */
		if (vrms_san_is_idle(san)) {
			return put_off(san, error);
		}
		vrms_error_clear(error);
		rc = vrms_san_admit(san, true, error);
	}
	return rc < 0 ? rc : start_keeper(san, true, error);
}
