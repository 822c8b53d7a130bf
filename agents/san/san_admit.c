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

enum { RETRY_MS = 1000, RENEW_MS = 5000 };

struct lun_state {
	bool has_view;
	struct vrms_pr_view view;
	struct vrms_san_marked marked;
	enum vrms_san_admission admission;
};

struct survey {
	struct lun_state luns[VRMS_SAN_LUNS_MAX];
	enum vrms_san_admission worst;
	struct vrms_error uncertainty;
	bool only_renews, without_reserve;
};

static int survey_one(const struct vrms_san *san, size_t index, void *survey,
		      struct vrms_error *error)
{
	struct lun_state *one = &((struct survey *)survey)->luns[index];
	struct vrms_san_marked before;
	int rc;

	one->marked = vrms_san_mark_read(san, index);
	do { /* Another agent on this host may change the mark while the keys are read. */
		before = one->marked;
		rc = vrms_san_look_at(san, &san->luns.luns[index], &one->view, error);
		one->marked = vrms_san_mark_read(san, index);
	} while (one->marked.mark != before.mark || one->marked.at.tv_nsec != before.at.tv_nsec);
	one->has_view = rc == 0;
	return rc;
}

static void evaluate(const struct vrms_san *san, struct survey *survey,
		     enum vrms_san_fence_status fence_status)
{
	survey->worst = VRMS_SAN_ADMITTED;
	for (size_t i = 0; i < san->luns.count; i++) {
		struct lun_state *one = &survey->luns[i];

		one->admission = one->has_view
				     ? vrms_san_admission_of(san->node, &one->view,
							     one->marked.mark, fence_status)
				     : VRMS_SAN_NEW;
		/* multipathd may have put the key back that a fence had removed. */
		if (one->marked.mark == VRMS_SAN_MARK_OUT && one->admission == VRMS_SAN_ADMITTED &&
		    vrms_san_is_kernels(&san->luns.luns[i])) {
			one->admission = VRMS_SAN_FENCED;
		}
		survey->worst = MAX(survey->worst, one->admission);
	}
}

static enum vrms_san_fence_status ask_cluster(const struct vrms_san *san, struct survey *survey)
{
	time_t since = time(NULL);

	if (access(VRMS_SHUT_OUT_MARK, F_OK) == 0) {
		return VRMS_SAN_STATUS_FENCED;
	}
	for (size_t i = 0; i < san->luns.count; i++) {
		if (survey->luns[i].admission == VRMS_SAN_UNCERTAIN) {
			since = MIN(since, survey->luns[i].marked.at.tv_sec);
		}
	}
	return vrms_san_fence_status_query(san, since, &survey->uncertainty);
}

static void resolve_uncertainty(const struct vrms_san *san, struct survey *survey)
{
	struct vrms_deadline deadline =
	    vrms_deadline_at(san->access.clock,
			     san->access.deadline_ms - 2 * VRMS_SAN_FENCE_STATUS_MS);

	while (survey->worst == VRMS_SAN_UNCERTAIN) {
		evaluate(san, survey, ask_cluster(san, survey));
		if (survey->worst != VRMS_SAN_UNCERTAIN ||
		    !vrms_deadline_pause(&deadline, RETRY_MS)) {
			return;
		}
	}
}

int vrms_san_note_fence(const struct vrms_san *san, struct vrms_error *error)
{
	bool is_new = false;
	int rc = 0;

	for (size_t i = 0; i < san->luns.count && rc == 0; i++) {
		if (vrms_san_mark_read(san, i).mark != VRMS_SAN_MARK_OUT) {
			is_new = true;
			rc = vrms_san_mark_write(san, i, VRMS_SAN_MARK_OUT, error);
		}
	}
	return rc == 0 && is_new ? vrms_san_guests_tell(san, VRMS_SAN_NEWS_FENCED, error) : rc;
}

static int refuse_admission(const struct vrms_san *san, const struct survey *survey,
			    struct vrms_error *error)
{
	if (survey->worst == VRMS_SAN_UNCERTAIN) {
		return vrms_error_set(
		    error, -EAGAIN,
		    "the array has lost this node's key, which is not registered again while %s",
		    survey->uncertainty.text);
	}
	int rc = vrms_san_note_fence(san, error);
	if (rc < 0) {
		return rc;
	}
	return vrms_error_set(error, -EACCES,
			      "this node was fenced here: reboot it, or let it in with "
			      "fence_vrms_scsi --action=on --plug=%s",
			      san->node->name);
}

static int begin_new_epoch(const struct vrms_san *san, struct vrms_error *error)
{
	pid_t qemu = vrms_san_find_qemu(san);

	if (qemu != 0) {
		return vrms_error_set(
		    error, -EBUSY,
		    "this node was fenced, and a VM from before still runs (QEMU, process %d): "
		    "end it with virsh destroy, or reboot the node",
		    (int)qemu);
	}
	if (vrms_san_drop_mappings(san, error) < 0 || vrms_san_await_writes(san, error) < 0) {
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
	if (survey->only_renews) { /* The cluster's answer is valid only for a short time. */
		access.deadline_ms = vrms_clock_now_ms(access.clock) + RENEW_MS;
	}
	job.without_reserve = survey->without_reserve;
	if (vrms_san_is_kernels(&san->luns.luns[index])) {
		job.without_reserve = renews || san->has_reregistration;
		job.has_let_in = survey->luns[index].admission == VRMS_SAN_ADMITTED;
	}
	int rc = vrms_san_run(&san->luns.luns[index], &access, &job, error);
	if (rc < 0) {
		return rc;
	}
	bool has_marker = vrms_pr_view_has(&job.view, san->node->marker_key);

	return vrms_san_mark_write(san, index,
				   has_marker ? VRMS_SAN_MARK_IN_WITH_MARKER : VRMS_SAN_MARK_IN,
				   error);
}

int vrms_san_admit(const struct vrms_san *san, bool is_unfencing, struct vrms_error *error)
{
	struct survey survey = {0};
	int rc = vrms_san_each(san, survey_one, &survey, error);

	if (rc < 0) {
		return rc;
	}
	evaluate(san, &survey, VRMS_SAN_STATUS_UNKNOWN);
	if (!is_unfencing || (survey.worst == VRMS_SAN_UNCERTAIN && vrms_san_find_qemu(san) != 0)) {
		resolve_uncertainty(san, &survey);
	}
	if (survey.worst >= VRMS_SAN_UNCERTAIN) {
		if (!is_unfencing) {
			return refuse_admission(san, &survey, error);
		}
		rc = begin_new_epoch(san, error);
		if (rc < 0) {
			return rc;
		}
	}
	rc = vrms_san_guests_tell(san, VRMS_SAN_NEWS_NONE, error);
	return rc < 0 ? rc : vrms_san_each(san, register_one, &survey, error);
}

int vrms_san_renew(const struct vrms_san *san, struct vrms_error *error)
{
	/* The kernel's paths have lost their keys too, and a reservation would block their
	 * writes. */
	struct survey survey = {.only_renews = true, .without_reserve = vrms_san_kernel_uses(san)};
	int survey_rc = vrms_san_each(san, survey_one, &survey, error);

	evaluate(san, &survey, VRMS_SAN_STATUS_UNKNOWN);
	resolve_uncertainty(san, &survey);
	if (survey.worst >= VRMS_SAN_UNCERTAIN) {
		return refuse_admission(san, &survey, error);
	}
	if (survey.worst != VRMS_SAN_FORGOTTEN) {
		return survey_rc;
	}
	int rc = vrms_san_each(san, register_one, &survey, error);
	if (rc == 0) {
		vrms_log(LOG_WARNING, "the array had forgotten the key of %s: registered again",
			 san->node->name);
	}
	return rc < 0 ? rc : survey_rc;
}

int vrms_san_repair_paths(const struct vrms_san *san, size_t index, const struct vrms_pr_view *view,
			  bool is_overdue, bool persists, struct vrms_error *error)
{
	struct vrms_pr_job job = vrms_san_job(san, VRMS_PR_RENEW);
	struct vrms_san_access once = san->access;

	if (!vrms_san_is_kernels(&san->luns.luns[index]) ||
	    !vrms_pr_view_has(view, san->node->key) ||
	    vrms_san_mark_read(san, index).mark == VRMS_SAN_MARK_OUT) {
		return 0;
	}
	/* A remote host does not know the other hosts' keys. */
	job.without_reserve = san->node->is_remote && !is_overdue;
	for (size_t i = 0; i < san->cluster.node_count && !is_overdue; i++) {
		job.without_reserve =
		    job.without_reserve || !vrms_pr_view_has(view, san->cluster.nodes[i].key);
	}
	job.has_let_in = true;
	job.without_persisting = !persists;
	once.deadline_ms = 0;
	return vrms_san_run(&san->luns.luns[index], &once, &job, error);
}

static int release_one(const struct vrms_san *san, size_t index, void *survey,
		       struct vrms_error *error)
{
	const struct lun_state *one = &((struct survey *)survey)->luns[index];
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
	/* Each portal is tried once, because Pacemaker fences a host whose stop times out. */
	struct vrms_san once = vrms_san_impatient(san);
	int survey_rc = vrms_san_each(&once, survey_one, &survey, error);

	evaluate(san, &survey, VRMS_SAN_STATUS_UNKNOWN);
	int rc = vrms_san_each(san, release_one, &survey, error);
	if (survey.worst == VRMS_SAN_FENCED) {
		return vrms_san_note_fence(san, error);
	}
	return rc < 0 ? rc : survey_rc;
}
