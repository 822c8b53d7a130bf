/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/san/san_admit.h"

#include <errno.h>
#include <sys/param.h>
#include <unistd.h>

#include "agents/san/san_cluster.h"
#include "agents/san/san_marks.h"
#include "agents/san/san_users.h"
#include "common/log.h"
#include "common/shut_out_marks.h"

enum { DOUBT_PAUSE_MS = 1000, RENEW_MS = 5000 };

struct surveyed {
	bool is_seen;
	struct vrms_pr_view view;
	struct vrms_san_marked marked;
	enum vrms_san_admission admission;
};

struct survey {
	struct surveyed luns[VRMS_SAN_LUNS_MAX];
	enum vrms_san_admission worst;
	struct vrms_error doubt;
	bool only_renews, without_reserve;
};

static int survey_one(const struct vrms_san *san, size_t index, void *survey,
		      struct vrms_error *error)
{
	struct surveyed *one = &((struct survey *)survey)->luns[index];
	struct vrms_san_marked before;
	int rc;

	one->marked = vrms_san_mark_read(san, index);
	do { /* another agent of this host may be at work */
		before = one->marked;
		rc = vrms_san_look_at(san, &san->luns.luns[index], &one->view, error);
		one->marked = vrms_san_mark_read(san, index);
	} while (one->marked.mark != before.mark || one->marked.at.tv_nsec != before.at.tv_nsec);
	one->is_seen = rc == 0;
	return rc;
}

static void judge(const struct vrms_san *san, struct survey *survey,
		  enum vrms_san_standing standing)
{
	survey->worst = VRMS_SAN_ADMITTED;
	for (size_t i = 0; i < san->luns.count; i++) {
		struct surveyed *one = &survey->luns[i];

		one->admission = one->is_seen ? vrms_san_admission_of(san->node, &one->view,
								      one->marked.mark, standing)
					      : VRMS_SAN_NEW;
		survey->worst = MAX(survey->worst, one->admission);
	}
}

static enum vrms_san_standing ask_cluster(const struct vrms_san *san, struct survey *survey)
{
	time_t since = time(NULL);

	if (access(VRMS_SHUT_OUT_MARK, F_OK) == 0) {
		return VRMS_SAN_STANDING_FENCED;
	}
	for (size_t i = 0; i < san->luns.count; i++) {
		if (survey->luns[i].admission == VRMS_SAN_UNCERTAIN) {
			since = MIN(since, survey->luns[i].marked.at.tv_sec);
		}
	}
	return vrms_san_standing_ask(san, since, &survey->doubt);
}

static void settle_doubt(const struct vrms_san *san, struct survey *survey)
{
	const struct vrms_clock *clock = san->access.clock;

	while (survey->worst == VRMS_SAN_UNCERTAIN) {
		judge(san, survey, ask_cluster(san, survey));
		if (survey->worst != VRMS_SAN_UNCERTAIN ||
		    san->access.deadline_ms - vrms_clock_now_ms(clock) < 2 * VRMS_SAN_STANDING_MS) {
			return;
		}
		vrms_clock_sleep_ms(clock, DOUBT_PAUSE_MS);
	}
}

int vrms_san_note_fence(const struct vrms_san *san, struct vrms_error *error)
{
	bool is_news = false;
	int rc = 0;

	for (size_t i = 0; i < san->luns.count && rc == 0; i++) {
		if (vrms_san_mark_read(san, i).mark != VRMS_SAN_MARK_OUT) {
			is_news = true;
			rc = vrms_san_mark_write(san, i, VRMS_SAN_MARK_OUT, error);
		}
	}
	return rc == 0 && is_news ? vrms_san_guests_tell(san, VRMS_SAN_NEWS_FENCED, error) : rc;
}

static int stay_out(const struct vrms_san *san, const struct survey *survey,
		    struct vrms_error *error)
{
	if (survey->worst == VRMS_SAN_UNCERTAIN) {
		return vrms_error_set(
		    error, -EAGAIN,
		    "the array has lost this node's key, which is not registered again while %s",
		    survey->doubt.text);
	}
	int rc = vrms_san_note_fence(san, error);
	return rc < 0 ? rc
		      : vrms_error_set(error, -EACCES,
				       "this node was fenced here: reboot it, or let it in with "
				       "fence_vrms_scsi --action=on --plug=%s",
				       san->node->name);
}

static int begin_new_term(const struct vrms_san *san, struct vrms_error *error)
{
	pid_t qemu = vrms_san_find_qemu(san);

	if (qemu != 0) {
		return vrms_error_set(
		    error, -EBUSY,
		    "this node was fenced, and a VM from before still runs (QEMU, process %d): "
		    "end it with virsh destroy, or reboot the node",
		    (int)qemu);
	}
	if (vrms_san_drop_mappings(san, error) < 0) {
		return vrms_error_wrap(
		    error, -EBUSY,
		    "this node was fenced, and stays out until it is rebooted or this has ended");
	}
	return vrms_san_guests_tell(san, VRMS_SAN_NEWS_FENCED, error);
}

static int register_one(const struct vrms_san *san, size_t index, void *survey_,
			struct vrms_error *error)
{
	const struct survey *survey = survey_;
	bool renews = survey->worst == VRMS_SAN_FORGOTTEN &&
		      survey->luns[index].admission == VRMS_SAN_FORGOTTEN;
	struct vrms_pr_job job = vrms_san_job(san, renews ? VRMS_PR_RENEW : VRMS_PR_ON);
	struct vrms_san_access access = san->access;

	if (survey->only_renews && !renews) {
		return 0;
	}
	if (survey->only_renews) { /* the cluster's word gets old */
		access.deadline_ms = vrms_clock_now_ms(access.clock) + RENEW_MS;
	}
	job.without_reserve = survey->without_reserve;
	if (vrms_san_is_kernels(&san->luns.luns[index])) {
		job.without_reserve = renews || san->has_keeper;
		job.has_let_in = survey->luns[index].admission == VRMS_SAN_ADMITTED;
	}
	int rc = vrms_san_run(&san->luns.luns[index], &access, &job, error);
	bool has_witness = vrms_pr_view_has(&job.view, san->node->witness_key);

	return rc < 0
		   ? rc
		   : vrms_san_mark_write(san, index,
					 has_witness ? VRMS_SAN_MARK_WITNESSED : VRMS_SAN_MARK_IN,
					 error);
}

int vrms_san_admit(const struct vrms_san *san, bool is_unfencing, struct vrms_error *error)
{
	struct survey survey = {0};
	int rc = vrms_san_each(san, survey_one, &survey, error);

	if (rc < 0) {
		return rc;
	}
	judge(san, &survey, VRMS_SAN_STANDING_DOUBT);
	if (!is_unfencing || (survey.worst == VRMS_SAN_UNCERTAIN && vrms_san_find_qemu(san) != 0)) {
		settle_doubt(san, &survey);
	}
	if (survey.worst >= VRMS_SAN_UNCERTAIN) {
		rc = is_unfencing ? begin_new_term(san, error) : stay_out(san, &survey, error);
	}
	rc = rc < 0 ? rc : vrms_san_guests_tell(san, VRMS_SAN_NEWS_NONE, error);
	return rc < 0 ? rc : vrms_san_each(san, register_one, &survey, error);
}

int vrms_san_renew(const struct vrms_san *san, struct vrms_error *error)
{
	/* The kernel's paths have lost their keys too, and a reservation would shut them out. */
	struct survey survey = {.only_renews = true, .without_reserve = vrms_san_kernel_uses(san)};
	int unseen = vrms_san_each(san, survey_one, &survey, error);

	judge(san, &survey, VRMS_SAN_STANDING_DOUBT);
	settle_doubt(san, &survey);
	if (survey.worst != VRMS_SAN_FORGOTTEN) {
		return survey.worst >= VRMS_SAN_UNCERTAIN ? stay_out(san, &survey, error) : unseen;
	}
	int rc = vrms_san_each(san, register_one, &survey, error);
	if (rc == 0) {
		vrms_log(LOG_WARNING, "the array had forgotten the key of %s: registered again",
			 san->node->name);
	}
	return rc < 0 ? rc : unseen;
}

int vrms_san_tend(const struct vrms_san *san, size_t index, const struct vrms_pr_view *view,
		  bool is_overdue, struct vrms_error *error)
{
	struct vrms_pr_job job = vrms_san_job(san, VRMS_PR_RENEW);
	struct vrms_san_access once = san->access;

	if (!vrms_san_is_kernels(&san->luns.luns[index]) ||
	    !vrms_pr_view_has(view, san->node->key) ||
	    vrms_san_mark_read(san, index).mark == VRMS_SAN_MARK_OUT) {
		return 0;
	}
	for (size_t i = 0; i < san->cluster.node_count && !is_overdue; i++) {
		job.without_reserve =
		    job.without_reserve || !vrms_pr_view_has(view, san->cluster.nodes[i].key);
	}
	job.has_let_in = true;
	once.deadline_ms = 0;
	return vrms_san_run(&san->luns.luns[index], &once, &job, error);
}

static int release_one(const struct vrms_san *san, size_t index, void *survey,
		       struct vrms_error *error)
{
	const struct surveyed *one = &((struct survey *)survey)->luns[index];
	struct vrms_pr_job job = vrms_san_job(san, VRMS_PR_RELEASE);

	if (one->admission != VRMS_SAN_ADMITTED || vrms_san_is_kernels(&san->luns.luns[index])) {
		return 0;
	}
	int rc = vrms_san_mark_write(san, index, VRMS_SAN_MARK_LEFT, error);
	return rc < 0 ? rc : vrms_san_run(&san->luns.luns[index], &san->access, &job, error);
}

int vrms_san_release(const struct vrms_san *san, struct vrms_error *error)
{
	struct survey survey = {0};
	struct vrms_san once = vrms_san_impatient(san); /* a stop that takes too long is a fence */
	int unseen = vrms_san_each(&once, survey_one, &survey, error);

	judge(san, &survey, VRMS_SAN_STANDING_DOUBT);
	int rc = vrms_san_each(san, release_one, &survey, error);
	if (survey.worst == VRMS_SAN_FENCED) {
		return vrms_san_note_fence(san, error);
	}
	return rc < 0 ? rc : unseen;
}
