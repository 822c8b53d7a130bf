/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "san/lun.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>

#include "san/session.h"
#include "san/wait.h"

enum { BUSY_WAIT_MS = 20 };

/* A job under way. */
struct run {
	const struct vrms_san_lun *lun;
	const struct vrms_san_access *access;
	struct vrms_pr_job *job;
	struct vrms_iscsi *sessions[VRMS_PR_PARTY_COUNT]; /* of one path */
	unsigned path;
	int fatal; /* not to be mended by another path */
	int lost;  /* why the paths of this round failed; what may pass comes first */
};

static void close_all(struct run *run)
{
	for (size_t i = 0; i < VRMS_COUNT_OF(run->sessions); i++) {
		vrms_iscsi_close(run->sessions[i]);
		run->sessions[i] = NULL;
	}
}

static void lose_path(struct run *run, int rc)
{
	run->lost = vrms_san_is_transient(run->lost) ? run->lost : rc;
	close_all(run);
}

static struct vrms_iscsi *session_of(struct run *run, enum vrms_pr_party party,
				     struct vrms_error *error)
{
	if (run->path != run->job->path) {
		close_all(run);
		run->path = run->job->path;
	}
	if (run->sessions[party] == NULL) {
		int rc = vrms_san_open(run->lun, run->path, run->access, party,
				       &run->sessions[party], error);
		/* An access list need not know the marker's name: the path is well all the same.
		 */
		if (party == VRMS_PR_MARKER && (!vrms_san_is_transient(rc) || rc == -ECONNRESET)) {
			return run->sessions[party];
		}
		run->fatal = rc == -ESTALE || rc == -EINVAL ? rc : run->fatal;
		if (rc < 0) {
			lose_path(run, rc);
		}
	}
	return run->sessions[party];
}

static void note_step(const struct run *run, const struct vrms_pr_step *step,
		      enum vrms_pr_answer answer, const struct vrms_error *error)
{
	const struct vrms_pr_view *view = &run->job->view;
	char line[512];
	char name[128];
	int used;

	if (run->access->note == NULL) {
		return;
	}
	used = snprintf(line, sizeof(line), "%.120s path %u: %s",
			vrms_san_lun_name(run->lun, name, sizeof(name)), run->path,
			vrms_pr_step_name(step));
	if (step->key != 0) {
		used += snprintf(line + used, sizeof(line) - (size_t)used, " key=%016" PRIx64,
				 step->key);
	}
	if (step->subject != 0) {
		used += snprintf(line + used, sizeof(line) - (size_t)used, " of=%016" PRIx64,
				 step->subject);
	}
	used += snprintf(line + used, sizeof(line) - (size_t)used, " -> %s",
			 vrms_pr_answer_name(answer));
	if (step->kind == VRMS_PR_READ && answer == VRMS_PR_GOOD) {
		snprintf(line + used, sizeof(line) - (size_t)used,
			 ": %zu keys; holder %016" PRIx64 " type %u", view->key_count, view->holder,
			 view->type);
	} else if (answer != VRMS_PR_GOOD) {
		snprintf(line + used, sizeof(line) - (size_t)used, " (%.200s)", error->text);
	}
	run->access->note(line);
}

static void settle(const struct run *run, const struct vrms_pr_step *step)
{
	vrms_clock_sleep_ms(run->access->clock, run->access->settle_ms);
	vrms_pr_answered(run->job, VRMS_PR_GOOD);
	note_step(run, step, VRMS_PR_GOOD, NULL);
}

static void do_step(struct run *run, const struct vrms_pr_step *step, struct vrms_error *error)
{
	struct vrms_iscsi *session = session_of(run, step->party, error);
	bool is_path_lost = run->sessions[VRMS_PR_CLUSTER] == NULL;
	enum vrms_pr_answer answer = is_path_lost ? VRMS_PR_LOST : VRMS_PR_OTHER;
	struct vrms_pr_view view;

	if (session != NULL && step->kind == VRMS_PR_READ) {
		answer = vrms_iscsi_pr_read(session, &view, error);
	} else if (session != NULL && step->kind == VRMS_PR_PROBE) {
		answer = vrms_iscsi_probe(session, error);
	} else if (session != NULL) {
		answer = vrms_iscsi_pr_write(session, step, error);
	}
	if (answer == VRMS_PR_AGAIN) {
		vrms_clock_sleep_ms(run->access->clock, BUSY_WAIT_MS / 10);
	}
	if (step->kind == VRMS_PR_READ && answer == VRMS_PR_GOOD) {
		vrms_pr_seen(run->job, &view);
	} else {
		vrms_pr_answered(run->job, answer);
	}
	note_step(run, step, answer, error);
	if (session != NULL && run->job->path != run->path) {
		lose_path(run, vrms_iscsi_errno_of(answer));
	}
}

static int verdict_of(const struct run *run, enum vrms_pr_reason reason, struct vrms_error *error)
{
	static const int errors[] = {
	    [VRMS_PR_REASON_STRANGER] = -EBUSY,      [VRMS_PR_REASON_TYPE] = -EBUSY,
	    [VRMS_PR_REASON_UNSUPPORTED] = -ENOTSUP, [VRMS_PR_REASON_FULL] = -ENOSPC,
	    [VRMS_PR_REASON_STUBBORN] = -EIO,        [VRMS_PR_REASON_NOT_REFUSED] = -EIO,
	    [VRMS_PR_REASON_UNPROVED] = -EIO,        [VRMS_PR_REASON_REFUSED] = -EIO,
	    [VRMS_PR_REASON_ATTENTION] = -EAGAIN,    [VRMS_PR_REASON_FOREIGN] = -EPERM,
	};
	const struct vrms_pr_view *view = &run->job->view;
	const char *text = vrms_pr_reason_text(reason);

	switch (reason) {
	case VRMS_PR_REASON_NONE:
		vrms_error_clear(error);
		return 0;
	case VRMS_PR_REASON_STRANGER:
	case VRMS_PR_REASON_TYPE:
		return vrms_error_set(error, errors[reason], "%s: 0x%" PRIx64 ", %s (%u)", text,
				      view->holder, vrms_pr_type_name(view->type), view->type);
	case VRMS_PR_REASON_SELF_OUT:
		return vrms_error_set(error, -EKEYREVOKED, "%s", text);
	case VRMS_PR_REASON_UNREACHABLE:
		return vrms_error_wrap(error, run->lost < 0 ? run->lost : -EHOSTUNREACH, "%s",
				       text);
	case VRMS_PR_REASON_FOREIGN:
		return vrms_error_set(error, errors[reason], "%s: 0x%" PRIx64, text,
				      vrms_pr_foreign_key(run->job, view));
	default:
		return vrms_error_wrap(error, errors[reason], "%s", text);
	}
}

static int run_to_the_end(struct run *run, struct vrms_error *error)
{
	const struct vrms_san_access *access = run->access;
	struct vrms_pr_step step;

	if (vrms_san_is_kernels(run->lun)) {
		return vrms_san_kernel_run(run->lun, access, run->job, error)
			   ?: verdict_of(run, run->job->reason, error);
	}
	for (;;) {
		vrms_pr_next(run->job, &step);
		if (step.kind == VRMS_PR_DONE || step.kind == VRMS_PR_FAILED) {
			return verdict_of(run, step.reason, error);
		}
		if (access->deadline_ms != 0 &&
		    vrms_clock_now_ms(access->clock) >= access->deadline_ms) {
			return vrms_error_wrap(error, -ETIMEDOUT, "out of time before %s",
					       vrms_pr_step_name(&step));
		}
		vrms_error_clear(error);
		if (step.kind == VRMS_PR_SETTLE) {
			settle(run, &step);
		} else {
			do_step(run, &step, error);
		}
		if (run->fatal != 0) {
			return run->fatal;
		}
	}
}

int vrms_san_run(const struct vrms_san_lun *lun, const struct vrms_san_access *access,
		 struct vrms_pr_job *job, struct vrms_error *error)
{
	struct vrms_san_wait wait = vrms_san_wait_begin(lun, access);
	struct run run = {.lun = lun, .access = &wait.access, .job = job};

	job->path_count = lun->path_count;
	run.lost = job->path > 0 ? -EHOSTUNREACH : 0; /* the paths before it get their turn */
	int rc = run_to_the_end(&run, error);
	while (vrms_san_wait_again(&wait, rc, error)) {
		vrms_pr_resume(job);
		run.lost = 0;
		rc = run_to_the_end(&run, error);
	}
	close_all(&run);
	return rc;
}
