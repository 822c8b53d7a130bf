/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/san/san_off.h"

#include <errno.h>
#include <unistd.h>

#include "agents/san/san_admit.h"
#include "agents/san/san_marks.h"
#include "common/log.h"
#include "common/shut_out_marks.h"
#include "san/key_file.h"
#include "san/multipath_conf.h"

/* A host that never had a key, or whose SanLun resource has removed it, may fence without one. */
static int check_own_key(const struct vrms_san *san, const struct vrms_san *own, size_t index,
			 struct vrms_pr_job *job, struct vrms_error *error)
{
	enum vrms_san_mark mark = vrms_san_mark_read(own, index).mark;
	struct vrms_san_key_file keys;
	struct vrms_pr_view view;
	/* The action "on" of the first release wrote no mark, only a key file without a marker
	 * key. */
	bool has_old_key = vrms_san_key_file_read(own->key_file, &keys) == 0 && keys.marker == 0;

	if (mark == VRMS_SAN_MARK_IN || mark == VRMS_SAN_MARK_IN_WITH_MARKER ||
	    (mark == VRMS_SAN_MARK_NONE && has_old_key)) {
		return 0;
	}
	int rc = vrms_san_look_at(san, &san->luns.luns[index], &view, error);
	if (rc < 0 || vrms_pr_view_has(&view, job->own_key)) {
		return rc;
	}
	if (mark == VRMS_SAN_MARK_OUT || vrms_pr_view_has(&view, san->self->marker_key)) {
		return vrms_error_set(error, -EKEYREVOKED, "%s",
				      vrms_pr_reason_text(VRMS_PR_REASON_SELF_OUT));
	}
	job->own_key = 0;
	return 0;
}

static int preempt_on_decider(const struct vrms_san *san, const struct vrms_san *own,
			      struct vrms_pr_job *job, struct vrms_error *error)
{
	size_t index = vrms_san_luns_decider(&san->luns);
	const struct vrms_san_lun *lun = &san->luns.luns[index];
	char name[VRMS_ISCSI_ID_BYTES * 2];

	*job = vrms_san_job(san, VRMS_PR_CUT);
	job->own_key = san->self->key;
	job->own_fencer_key = san->self->fencer_key;
	job->rival_fencer_key = san->node->fencer_key;
	int rc = check_own_key(san, own, index, job, error);
	if (rc == 0) {
		rc = vrms_san_run(lun, &san->access, job, error);
	}
	if (rc < 0) {
		return vrms_error_wrap(error, rc, "%s", vrms_san_lun_name(lun, name, sizeof(name)));
	}
	return 0;
}

/* On a LUN that the kernel holds, only a registered path can fence.  Pacemaker may ask a host that
 * has just booted to fence before it has unfenced that host, so the host registers first. A host
 * that was fenced since its boot does not register. */
static int get_first_keys(const struct vrms_san *own, struct vrms_error *error)
{
	for (size_t i = 0; i < own->luns.count; i++) {
		if (vrms_san_is_kernels(&own->luns.luns[i]) &&
		    vrms_san_mark_read(own, i).mark == VRMS_SAN_MARK_NONE &&
		    access(VRMS_SHUT_OUT_MARK, F_OK) < 0) {
			return vrms_san_admit(own, false, error);
		}
	}
	return 0;
}

static int win_race(const struct vrms_san *san, struct vrms_pr_job *job, struct vrms_error *error)
{
	struct vrms_san own = vrms_san_impatient(san);
	struct vrms_error ignored = {""};

	vrms_san_turn_to_self(&own);
	int rc = get_first_keys(&own, error);
	if (rc == 0) {
		rc = preempt_on_decider(san, &own, job, error);
	}
	if (rc == -EKEYREVOKED && vrms_san_renew(&own, &ignored) == 0) {
		return preempt_on_decider(san, &own, job, error);
	}
	return rc;
}

/* The hosts of a cluster are taken to agree on this. */
static bool multipathd_registers(void)
{
	json_auto_t *keys = vrms_multipath_reservation_keys(VRMS_MULTIPATH_CONF);

	return json_array_size(keys) > 0;
}

static int off_one(const struct vrms_san *san, size_t index, void *context,
		   struct vrms_error *error)
{
	const struct vrms_pr_job *race = context;
	struct vrms_pr_job job = vrms_san_job(san, VRMS_PR_OFF);

	if (index == vrms_san_luns_decider(&san->luns)) {
		job.has_aborted = race->has_aborted;
		job.is_dirty = race->is_dirty;
	}
	/* multipathd reads the keys and then registers a path, so it may put back a key that has
	 * just been removed.  The fence then waits for `settle` and reads the keys once more. */
	if (vrms_san_is_kernels(&san->luns.luns[index])) {
		job.is_dirty = job.is_dirty || multipathd_registers();
	}
	/* Begin with the path that has just worked, so that a dead controller is not tried
	 * again. */
	job.path = race->path % san->luns.luns[index].path_count;
	return vrms_san_run(&san->luns.luns[index], &san->access, &job, error);
}

int vrms_san_off(const struct vrms_san *san, struct vrms_error *error)
{
	struct vrms_pr_job race = {.goal = VRMS_PR_CUT};
	struct vrms_error trouble;
	int rc = san->self != NULL && san->self != san->node ? win_race(san, &race, error) : 0;

	if (rc < 0) {
		return rc;
	}
	rc = vrms_san_each(san, off_one, &race, error);
	if (rc == 0 && san->self == san->node && vrms_san_note_fence(san, &trouble) < 0) {
		vrms_log(LOG_WARNING, "%s", trouble.text);
	}
	return rc;
}
