/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/remote/mirror.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "backup/remote/locks.h"
#include "backup/remote/prune.h"
#include "backup/remote/upload.h"
#include "backup/repository/mirrored.h"
#include "backup/repository/session.h"
#include "backup/repository/verify.h"
#include "common/alloc.h"
#include "common/clock.h"
#include "common/format.h"
#include "common/utf8.h"
#include "common/word_list.h"

struct run {
	const struct vrms_mirror *mirror;
	struct vrms_mirror_result result;
	struct vrms_store_posix *notes;
	struct vrms_lock *lock;
	struct vrms_offsite_record record;
	struct vrms_s3_state_owner owner;
	struct vrms_offsite_bucket bucket;
	struct vrms_last_copies last;
	bool is_keeping_refused; /* Extending their locks has failed during this upload. */
	struct vrms_point_list points;
	struct vrms_s3_state state;
	bool has_files; /* The state has all files of the repository. */
};

static void run_done(struct run *run)
{
	vrms_s3_state_done(&run->state);
	vrms_point_list_done(&run->points);
	vrms_last_copies_done(&run->last);
	vrms_offsite_bucket_done(&run->bucket);
	vrms_lock_release(run->lock);
	vrms_store_posix_close(run->notes);
}

/* The directory remotes/NAME has a lock of its own, so backups go on during a copy. */
static int open_notes(struct run *run, struct vrms_error *error)
{
	const struct vrms_mirror *mirror = run->mirror;
	const struct vrms_store *store = vrms_repository_store(mirror->repository);
	char path[sizeof(mirror->remote->name) + 32], root[PATH_MAX];
	struct vrms_lock_request request = {root, VRMS_LOCK_WRITER, "a copy", mirror->lock_wait_ms,
					    mirror->stop};

	snprintf(path, sizeof(path), VRMS_REMOTES_PATH "/%s/tmp", mirror->remote->name);
	snprintf(root, sizeof(root), "%s/" VRMS_REMOTES_PATH "/%s", mirror->root,
		 mirror->remote->name);
	int rc = store->folder(store->context, path, error);

	if (rc == 0) {
		rc = vrms_store_posix_open(root, &run->notes, error);
	}
	if (rc == 0) {
		rc = vrms_lock_take(&request, &run->lock, error);
	}
	return rc < 0
		   ? rc
		   : vrms_session_clear_leftovers(vrms_store_posix_port(run->notes), true, error);
}

static void add_file(struct run *run, const char *path, uint64_t bytes)
{
	(void)VRMS_ALLOCATED(vrms_s3_state_add(&run->state, path, bytes));
}

static bool is_document(const char *name)
{
	return strcmp(name, VRMS_REPOSITORY_PATH) == 0 ||
	       strcmp(name, VRMS_REPOSITORY_PATH ".copy") == 0 || strcmp(name, "damaged") == 0;
}

static bool is_key(const char *name)
{
	return strcmp(name, "master") == 0 || strcmp(name, "master.copy") == 0;
}

static bool is_point(const char *name)
{
	size_t digits = strspn(name, "0123456789");

	return digits > 0 && (name[digits] == '\0' || strcmp(name + digits, ".trial") == 0 ||
			      strcmp(name + digits, ".removed") == 0);
}

static bool is_index(const char *name)
{
	struct vrms_id id;

	return vrms_hex_parse(name, id.bytes, sizeof(id.bytes)) == 0;
}

static int add_directory(struct run *run, const char *directory,
			 bool (*is_wanted)(const char *name), struct vrms_error *error)
{
	const struct vrms_store *store = vrms_repository_store(run->mirror->repository);
	struct vrms_store_list list VRMS_CLEANUP(vrms_store_list_done) = {0};
	int rc = store->list(store->context, directory, &list, error);

	for (size_t i = 0; i < list.count && rc == 0; i++) {
		char path[VRMS_S3_TEXT_BYTES];

		snprintf(path, sizeof(path), "%s/%s", directory, list.rows[i].name);
		if (is_wanted == is_index && is_index(list.rows[i].name)) {
			rc = vrms_s3_state_add_index(&run->state, list.rows[i].name,
						     list.rows[i].bytes);
		} else if (is_wanted(list.rows[i].name) && vrms_utf8_is(path)) {
			add_file(run, strcmp(directory, ".") == 0 ? list.rows[i].name : path,
				 list.rows[i].bytes);
		}
	}
	return rc;
}

static int add_points(struct run *run, struct vrms_error *error)
{
	const struct vrms_store *store = vrms_repository_store(run->mirror->repository);
	struct vrms_store_list vms VRMS_CLEANUP(vrms_store_list_done) = {0};
	int rc = store->list(store->context, "points", &vms, error);

	for (size_t i = 0; i < vms.count && rc == 0; i++) {
		char directory[VRMS_POINT_FOLDER_BYTES];

		snprintf(directory, sizeof(directory), "points/%s", vms.rows[i].name);
		rc = add_directory(run, directory, is_point, error);
	}
	return rc < 0 ? rc : vrms_points_read(run->mirror->repository, NULL, &run->points, error);
}

static int add_packs(struct run *run, struct vrms_error *error)
{
	struct vrms_index *index;
	int rc = vrms_repository_index(run->mirror->repository, &index, error);

	for (uint32_t row = 0; rc == 0 && row < vrms_index_pack_count(index); row++) {
		struct vrms_index_pack pack = vrms_index_pack(index, row);
		char path[VRMS_PACK_PATH_BYTES];

		vrms_pack_path(&pack.pack, path);
		if (!vrms_index_pack_is_missing(index, row)) {
			add_file(run, path, pack.pack_bytes);
		}
	}
	return rc;
}

/* A backup may run meanwhile.  It publishes its packs before its point, so the points are listed
 * first. */
static int list_files(struct run *run, struct vrms_error *error)
{
	int rc = add_points(run, error);

	if (rc == 0) {
		rc = add_packs(run, error);
	}
	if (rc == 0) {
		rc = add_directory(run, "index", is_index, error);
	}
	if (rc == 0) {
		rc = add_directory(run, "keys", is_key, error);
	}
	if (rc == 0) {
		rc = add_directory(run, ".", is_document, error);
	}
	vrms_s3_state_sort(&run->state);
	run->has_files = rc == 0;
	return rc;
}

static int find_last_copies(struct run *run, struct vrms_error *error)
{
	const struct vrms_mirror *mirror = run->mirror;
	int rc = vrms_offsite_bucket_open(&run->bucket, mirror->remote, mirror->stop, error);

	if (rc < 0) {
		vrms_last_copies_recall(&run->bucket, &run->record, &run->last);
		return rc;
	}
	return vrms_last_copies_find(&run->bucket, &run->record, &run->last, mirror->warn, error);
}

static int test_locks(struct run *run, struct vrms_error *error)
{
	struct vrms_s3 *s3 = run->bucket.s3;
	/* The test's lock must outlast the test, whatever the remote's own is. */
	int rc = vrms_s3_test_lock(s3, vrms_s3_now_s(s3) + 3600, error);

	if (rc == 0) {
		rc = vrms_s3_test_overflow(s3, &run->bucket.versions, error);
	}
	if (rc > 0 && !run->mirror->remote->allows_weak_locks) {
		return vrms_error_set(
		    error, -ENOLCK,
		    "the server lets an intruder end the locks and delete the copy: upgrade the "
		    "server, or accept that with \"allow_weak_locks = yes\" (see "
		    "vrms_backup_remote(7))");
	}
	run->result.has_weak_locks = rc > 0;
	return rc < 0 ? rc : 0;
}

static void note_finding(void *context, const char *text)
{
	struct run *run = context;

	run->result.findings++;
	run->mirror->found(text);
}

/* Checks that the packs hold every block that the points need. */
static int check_points(struct run *run, struct vrms_error *error)
{
	struct vrms_verify_result result VRMS_CLEANUP(vrms_verify_result_done) = {0};
	struct vrms_verify verify = {
	    .repository = run->mirror->repository,
	    .points = &run->points,
	    .no_blocks = true,
	    .stop = run->mirror->stop,
	    .found = note_finding,
	    .context = run,
	};

	return vrms_verify_run(&verify, &result, error);
}

static int commit(struct run *run, int64_t until_s, struct vrms_error *error)
{
	struct vrms_s3 *s3 = run->bucket.s3;
	char *text VRMS_CLEANUP(vrms_freep) = NULL, *id VRMS_CLEANUP(vrms_freep) = NULL;
	struct vrms_s3_state head VRMS_CLEANUP(vrms_s3_state_done) = {0};
	char name[sizeof(VRMS_STATE_PREFIX) + sizeof(struct vrms_s3_time)];

	/* The state shows the repository's damage, so that this copy displaces no whole one. */
	for (size_t i = 0; i < run->state.count && run->result.findings > 0; i++) {
		run->state.files[i].is_damaged |=
		    !vrms_starts_with(run->state.files[i].path, "packs/");
	}
	snprintf(name, sizeof(name), VRMS_STATE_PREFIX "%s",
		 vrms_s3_time(vrms_s3_now_s(s3), true).text);
	int64_t own_until_s = vrms_s3_now_s(s3) + run->mirror->remote->lock_ms / 1000;
	int rc = vrms_s3_state_store(s3, &run->state, name, &run->owner, own_until_s, &text, error);

	if (rc == 0) {
		rc = vrms_s3_state_decode(text, strlen(text), &head, error);
	}
	if (rc == 0) { /* No listing has confirmed the version of the list. */
		rc = vrms_s3_get(s3, head.list.path, head.list.id, &(char){0}, 1, 0, error);
	}
	if (rc == 0) {
		rc = vrms_lock_check(run->lock, error);
	}
	if (rc < 0) {
		return rc;
	}
	struct vrms_s3_body body = vrms_s3_body_of(text, strlen(text));
	struct vrms_state_key key = vrms_offsite_state_key(name, text, strlen(text));

	if (key.text[0] == '\0') {
		return vrms_error_set(error, -ENOMEM, "out of memory");
	}
	rc = vrms_s3_put(s3, key.text, &body, own_until_s, &id, error);
	if (rc == 0) {
		snprintf(run->record.state, sizeof(run->record.state), "%s", key.text);
		snprintf(run->record.state_id, sizeof(run->record.state_id), "%s", id);
		run->record.state_bytes = (int64_t)body.bytes;
		run->record.until_s = run->result.until_s = until_s;
		run->record.has_weak_locks = run->result.has_weak_locks;
	}
	return rc;
}

/* A failure is reported at the end of the run, unless a new copy has made it harmless. */
static void keep_last_copies(void *context)
{
	struct run *run = context;

	run->is_keeping_refused = run->is_keeping_refused ||
				  vrms_last_copies_keep(&run->bucket, &run->last, true, NULL) < 0;
}

static int extend_locks(struct run *run, int64_t until_s, struct vrms_error *error)
{
	for (size_t i = 0; i < run->state.count; i++) {
		const struct vrms_s3_state_file *file = &run->state.files[i];

		if (file->id != NULL) {
			run->result.files++;
			run->result.bytes += file->bytes;
			run->result.extended_files += file->until_s < until_s;
		}
	}
	return vrms_offsite_extend(&run->bucket, &run->state, until_s,
				   vrms_offsite_new_lock_end_s(run->bucket.s3), error);
}

static int send_files(struct run *run, struct vrms_upload *upload, struct vrms_error *error)
{
	int rc = vrms_offsite_forget_lost(&run->bucket, &run->state, error);

	if (rc > 0) {
		run->mirror->warn(vrms_format("the bucket has lost or archived %d files", rc).text);
	}
	if (rc >= 0) {
		rc = test_locks(run, error);
	}
	if (rc == 0) {
		rc = vrms_upload_files(upload, error);
	}
	run->result.sent_files = upload->sent_files;
	run->result.sent_bytes = upload->sent_bytes;
	if (rc == 0) {
		rc = check_points(run, error);
	}
	if (rc == 0) {
		rc = vrms_offsite_forget_lost(&run->bucket, &run->state, error);
	}
	if (rc > 0) {
		return vrms_error_set(
		    error, -ENOENT, "%d files that were sent are missing or archived in the bucket",
		    rc);
	}
	return rc;
}

static int make_copy(struct run *run, struct vrms_error *error)
{
	const struct vrms_mirror *mirror = run->mirror;
	struct vrms_upload upload = {
	    .repository = mirror->repository,
	    .bucket = &run->bucket,
	    .notes = vrms_store_posix_port(run->notes),
	    .state = &run->state,
	    .thread_count = mirror->thread_count,
	    .pause_at_ms = mirror->pause_after_ms > 0 ? vrms_now_ms() + mirror->pause_after_ms : 0,
	    .found = note_finding,
	    .lasts = keep_last_copies,
	    .context = run,
	};
	int rc = list_files(run, error);

	if (rc < 0) {
		return rc;
	}
	vrms_upload_read_notes(&upload);
	rc = send_files(run, &upload, error);
	int64_t until_s = vrms_s3_now_s(run->bucket.s3) + mirror->remote->lock_ms / 1000;

	if (rc == 0) {
		rc = extend_locks(run, until_s, error);
	}
	int noted = vrms_upload_write_notes(&upload, rc < 0 && rc != -EINPROGRESS ? NULL : error);

	if (noted < 0 && (rc == 0 || rc == -EINPROGRESS)) {
		return noted;
	}
	run->result.points = run->points.count;
	return rc < 0 ? rc : commit(run, until_s, error);
}

static int prune(struct run *run, struct vrms_error *error)
{
	const struct vrms_last_copies *last = &run->last;
	const char *last_key =
	    run->result.until_s > 0 ? run->record.state : last->rows[last->count > 1].key.text;
	struct vrms_offsite_pruned pruned = {0};
	int rc = -EAGAIN;

	for (int attempt = 0; attempt < 2 && rc == -EAGAIN; attempt++) {
		rc = vrms_offsite_prune(&run->bucket, last_key, &last->listed, &run->state, &pruned,
					error);
	}
	run->result.removed_copies = pruned.copies;
	run->result.freed_bytes = pruned.bytes;
	const char *prefix = run->result.until_s > 0 ? "the copy is complete, but " : "";

	return rc < 0 ? vrms_error_wrap(error, rc, "%spruning failed", prefix) : 0;
}

/* Runs a step that does not depend on the steps before it, whose result is `rc`.  The first failure
 * is returned, and a later one is a warning. */
static int run_anyway(struct run *run, int (*step)(struct run *run, struct vrms_error *error),
		      int rc, struct vrms_error *error)
{
	struct vrms_error why = {0};
	int own = rc == -ECANCELED ? 0 : step(run, &why);

	if (own < 0 && (rc == 0 || rc == -EINPROGRESS)) {
		return vrms_error_set(error, own, "%s", why.text);
	}
	if (own < 0) {
		run->mirror->warn(why.text);
	}
	return rc;
}

static int keep_locks(struct run *run, struct vrms_error *error)
{
	return vrms_last_copies_keep(&run->bucket, &run->last, true, error);
}

/* The last copies come first, because the upload may be killed.  One whose lock has ended already
 * waits for the upload's result, or a copy after a long break could not prune it. */
static int run_steps(struct run *run, struct vrms_error *error)
{
	if (run->owner.master == NULL && !run->mirror->remote->allows_unencrypted) {
		return vrms_error_set(
		    error, -EPERM,
		    "the repository is not encrypted, so the server could read every "
		    "disk (\"allow_unencrypted = yes\" accepts that)");
	}
	int rc = find_last_copies(run, error);

	if (rc < 0) {
		return run->last.count > 0 ? run_anyway(run, keep_locks, rc, error) : rc;
	}
	run->is_keeping_refused = vrms_last_copies_keep(&run->bucket, &run->last, false, NULL) < 0;
	rc = make_copy(run, error);
	/* The copies of a damaged repository may be needed, and without locks nothing stops a
	 * mistake. */
	bool may_prune = run->has_files && run->result.findings == 0 && rc != -ENOLCK;

	if (rc < 0 || run->result.findings > 0) {
		rc = run_anyway(run, keep_locks, rc, error);
	}
	return may_prune ? run_anyway(run, prune, rc, error) : rc;
}

static int write_record(struct run *run, int rc, int64_t start_s, struct vrms_error *error)
{
	struct vrms_offsite_record *record = &run->record;
	bool has_failed = rc < 0 && rc != -EINPROGRESS && rc != -ECANCELED;

	record->copied_s = run->result.until_s > 0 ? start_s : record->copied_s;
	for (size_t i = 0; i < run->last.count && record->copied_s > 0; i++) {
		const struct vrms_last_copy *copy = &run->last.rows[i];

		if (record->state[0] == '\0' || strcmp(record->state, copy->key.text) == 0) {
			snprintf(record->state, sizeof(record->state), "%s", copy->key.text);
			record->until_s = MAX(record->until_s, copy->until_s);
		}
	}
	if (has_failed || run->result.findings > 0) {
		record->failed_s = vrms_clock_date_s();
		snprintf(record->failure, sizeof(record->failure), "%s",
			 has_failed ? error->text
				    : "the repository is damaged, and so is its copy");
	} else if (rc == 0) { /* An unfinished copy does not show that the fault is gone. */
		record->failed_s = 0;
		record->failure[0] = '\0';
	}
	return vrms_offsite_record_write(vrms_store_posix_port(run->notes), run->mirror->remote,
					 record, rc < 0 ? NULL : error);
}

void vrms_mirror_keep_locks(const struct vrms_mirror *mirror)
{
	struct run run VRMS_CLEANUP(run_done) = {.mirror = mirror};
	struct vrms_error error;

	if ((find_last_copies(&run, &error) < 0 || keep_locks(&run, &error) < 0) &&
	    !atomic_load(mirror->stop)) {
		mirror->warn(error.text);
	}
}

int vrms_mirror_run(const struct vrms_mirror *mirror, struct vrms_mirror_result *ret_result,
		    struct vrms_error *error)
{
	struct run run VRMS_CLEANUP(run_done) = {.mirror = mirror,
						 .owner = vrms_offsite_owner(mirror->repository)};
	int64_t start_s = vrms_clock_date_s();
	int rc = open_notes(&run, error);

	if (rc == 0) {
		rc = vrms_offsite_record_read(mirror->repository, mirror->remote, &run.record,
					      error);
	}
	if (rc < 0 && rc != -EBUSY) {
		vrms_mirror_keep_locks(mirror);
	}
	if (rc < 0) {
		return rc;
	}
	run.bucket.owner = &run.owner;
	rc = run_steps(&run, error);
	int noted = write_record(&run, rc, start_s, error);

	*ret_result = run.result;
	return rc < 0 ? rc : noted;
}
