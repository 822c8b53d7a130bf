/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/vm/cleanup_job.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "backup/vm/live.h"
#include "backup/vm/live_base.h"
#include "common/clock.h"
#include "hypervisor/libvirt/block_jobs.h"

enum { TRY_MS = 500, LIMIT_MS = 60000, SETTLE_MS = 2000 };

struct work {
	const struct vrms_job_note *note;
	struct vrms_live *live;
	int64_t idle_since_ms; /* since when the VM has had no job; 0 while it has one */
	int64_t ours_since_ms; /* since when our job has run; 0 while it does not */
};

/* Ends vrms_live_each() with 1 at the checkpoint whose name is the context. */
static int is_wanted(void *context, const char *name, struct vrms_error *error)
{
	(void)error;
	return strcmp(name, context) == 0;
}

static int64_t since(int64_t before_ms, bool holds)
{
	int64_t now_ms = vrms_now_ms();

	return !holds ? 0 : before_ms != 0 ? before_ms : now_ms;
}

static bool has_settled(int64_t since_ms)
{
	return since_ms != 0 && vrms_now_ms() - since_ms >= SETTLE_MS;
}

/* Whether libvirt has finished starting the job, so that it can be undone.
 *
 * libvirt completes a request even when its client has died.  Nothing may be touched while it
 * starts the job, because deleting a checkpoint that is still being created crashes libvirt 9.0
 * (virDomainMomentDropParent).  A checkpoint is added to the list only when it is complete
 * (qemu_checkpoint.c, qemuCheckpointCreateFinalize).
 */
static bool is_settled(struct work *work)
{
	const struct vrms_job_note *note = work->note;

	work->idle_since_ms = since(work->idle_since_ms, !vrms_live_has_job(work->live));
	work->ours_since_ms =
	    since(work->ours_since_ms, vrms_live_is_own_job(work->live, note->socket));
	if (note->has_begun || has_settled(work->idle_since_ms)) {
		return true;
	}
	if (!has_settled(work->ours_since_ms)) {
		return false;
	}
	return !note->has_checkpoint || vrms_live_each(work->live, note->checkpoint, is_wanted,
						       (void *)note->checkpoint, NULL) > 0;
}

static int undo(struct work *work, struct vrms_error *error)
{
	int rc = vrms_live_end(work->live, work->note->socket, error);

	if (rc < 0) {
		return rc;
	}
	vrms_live_resume(work->live);
	rc = vrms_live_bases_withdraw(work->live, work->note->checkpoint, error);
	(void)vrms_block_jobs_release(vrms_live_domain(work->live), &(int){-1}, NULL);
	return rc;
}

/* Makes one attempt, and returns 0 when nothing is left to undo. */
static int try_cleanup(struct work *work, struct vrms_error *error)
{
	int rc = 0;

	if (work->live == NULL) {
		rc = vrms_live_open(work->note->uri, work->note->vm, &work->live, error);
	}
	if (rc < 0) {
		/* If the VM has migrated or ended, its job has ended too. */
		return rc == -ENOENT ? 0 : rc;
	}
	if (!is_settled(work)) {
		return vrms_error_set(error, -EAGAIN, "libvirt is still beginning the backup");
	}
	rc = undo(work, error);
	/* libvirt may be restarting, so the next attempt connects anew. */
	if (rc < 0) {
		vrms_live_close(VRMS_TAKE(work->live));
	}
	return rc;
}

void vrms_cleanup_job_files(const struct vrms_job_note *note)
{
	for (size_t i = 0; i < note->scratch_count; i++) {
		unlink(note->scratches[i]);
	}
	unlink(note->socket);
}

int vrms_cleanup_job(const struct vrms_job_note *note, struct vrms_error *error)
{
	struct vrms_deadline deadline = vrms_deadline_in(NULL, LIMIT_MS);
	struct work work = {.note = note};
	int rc = try_cleanup(&work, error);

	while (rc < 0 && vrms_deadline_pause(&deadline, TRY_MS)) {
		rc = try_cleanup(&work, error);
	}
	vrms_live_close(work.live);
	if (rc == 0) {
		vrms_cleanup_job_files(note);
	}
	return rc;
}
