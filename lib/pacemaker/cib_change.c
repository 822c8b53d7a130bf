/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "pacemaker/cib_change.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>

#include "common/clock.h"
#include "common/file.h"
#include "common/json_output.h"
#include "pacemaker/cib_send.h"

enum {
	TRIES = 60,
	PAUSE_MS = 100,
	ASK_MS = 30000,
	DIFF_BYTES_PER_LIMIT = 4 << 20, /* crm_diff gets ASK_MS again for each of these */
	DIFFERS = 1,                    /* crm_diff: there is a difference */
};

/* Runs a program of Pacemaker; `result` is valid in every case. */
static int run_program(const char *const *argv, const char *input, int64_t limit_ms,
		       struct vrms_child_result *result, struct vrms_error *error)
{
	const struct vrms_child_spec spec = {
	    .argv = argv,
	    .input = input,
	    .timeout_ms = limit_ms,
	    .output_max = VRMS_CIBADMIN_BYTES_MAX,
	};

	return vrms_child_run(&spec, result, error);
}

/* Copies the text into a file in memory, which a child can open as `path`.  Returns its descriptor
 * or a negative errno.  A CIB holds secrets, and such a file is not left behind when this process
 * is killed. */
static int copy_to_memfd(const char *text, char path[32])
{
	int fd = memfd_create("cib", 0);

	if (fd < 0 || dprintf(fd, "%s", text) < 0) {
		int rc = -errno;

		vrms_closep(&fd);
		return rc;
	}
	snprintf(path, 32, "/proc/self/fd/%d", fd);
	return fd;
}

/* crm_diff adds a digest of the whole new CIB (patchset_process_digest()).  Two copies can have the
 * same version and a different status section, because each change of the configuration resets
 * num_updates.  With the digest, only the node that made the patch would then accept it. */
static void remove_digest(char *patch)
{
	static const char opening[] = " digest=\"";
	char *begin = memmem(patch, strcspn(patch, ">"), opening, strlen(opening));
	const char *quote = begin == NULL ? NULL : strchr(begin + strlen(opening), '"');

	if (quote != NULL) {
		memmove(begin, quote + 1, strlen(quote));
	}
}

int vrms_cib_diff(const char *before, const char *after, char **ret_patch, struct vrms_error *error)
{
	struct vrms_child_result result VRMS_CLEANUP(vrms_child_result_done) = {0};
	char old_path[32], new_path[32];
	const char *const argv[] = {"crm_diff", "-o", old_path, "-n", new_path, "-c", NULL};
	int old_fd VRMS_CLEANUP(vrms_closep) = copy_to_memfd(before, old_path);
	int new_fd VRMS_CLEANUP(vrms_closep) = copy_to_memfd(after, new_path);

	if (old_fd < 0 || new_fd < 0) {
		return vrms_error_errno(error, old_fd < 0 ? old_fd : new_fd, "copy of the CIB");
	}
	int64_t limit_ms = ASK_MS * (1 + (int64_t)strlen(after) / DIFF_BYTES_PER_LIMIT);
	int rc = run_program(argv, NULL, limit_ms, &result, error);

	if (rc < 0) {
		return rc;
	}
	if (result.exit_code != DIFFERS) {
		return vrms_error_set(error, -EIO, "crm_diff: exit code %d %s", result.exit_code,
				      vrms_child_last_line(result.errors));
	}
	remove_digest(result.output);
	*ret_patch = VRMS_TAKE(result.output);
	return 0;
}

int vrms_cib_check_written(struct vrms_error *error)
{
	if (vrms_cib_has_lost_quorum()) {
		return vrms_error_set(
		    error, -ENOLINK,
		    "this partition has lost quorum during the change, so the other hosts may not "
		    "have it, or may get it later in place of their own changes; check the "
		    "configuration when they are back");
	}
	return 0;
}

static int write_change(const char *before, const char *after, struct vrms_error *error)
{
	char *patch VRMS_CLEANUP(vrms_freep) = NULL;

	if (after == NULL) {
		return vrms_cib_check_current(before, false, error);
	}
	int rc = vrms_cib_diff(before, after, &patch, error);

	if (rc < 0) {
		return rc;
	}
	/* The check comes last, because crm_diff takes seconds for a large CIB. */
	rc = vrms_cib_check_current(before, true, error);
	if (rc < 0) {
		return rc;
	}
	rc = vrms_cib_send_patch(patch, ASK_MS, error);
	return rc < 0 ? rc : vrms_cib_check_written(error);
}

static int try_commit(const struct vrms_cib_commit *commit, const char *before, bool *ret_is_stale,
		      struct vrms_error *error)
{
	char *fetched VRMS_CLEANUP(vrms_freep) = NULL;
	char *edited VRMS_CLEANUP(vrms_freep) = NULL;
	int rc = 0;

	if (before == NULL && commit->read != NULL) {
		rc = commit->read(commit->reader, &before, error);
	} else if (before == NULL) {
		rc = vrms_cib_fetch_joined(NULL, NULL, &fetched, error);
		before = fetched;
	}
	if (rc == 0 && commit->edit != NULL) {
		rc = commit->edit(commit->context, before, &edited, error);
	}
	const char *after = edited ?: commit->after;

	if (rc == 0 && after != NULL && commit->policy != NULL) {
		rc = vrms_effects_check(before, after, commit->policy, error);
	}
	if (rc != 0) {
		return rc == VRMS_CIB_SKIP ? 0 : rc;
	}
	rc = commit->is_dry_run ? 0 : write_change(before, after, error);
	*ret_is_stale = rc == -ESTALE;
	if (rc == 0 && after != NULL) {
		vrms_json_output_note_change();
	}
	return rc;
}

int vrms_cib_commit(const struct vrms_cib_commit *commit, struct vrms_error *error)
{
	int tries = commit->after != NULL ? 1 : commit->tries ?: TRIES;

	for (int i = 1;; i++) {
		bool is_stale = false;
		int rc = try_commit(commit, i == 1 ? commit->before : NULL, &is_stale, error);

		if (i >= tries || !(is_stale || (rc == -EBUSY && commit->retries_busy))) {
			return rc;
		}
		vrms_sleep_ms(commit->pause_ms ?: i > 1 ? PAUSE_MS : 0);
	}
}

int vrms_cib_confirm(struct vrms_error *error)
{
	return vrms_cib_commit(&(struct vrms_cib_commit){.tries = 20, .pause_ms = 250}, error);
}
