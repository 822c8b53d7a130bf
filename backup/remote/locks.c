/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/remote/locks.h"

#include <stdio.h>
#include <string.h>

#include "backup/repository/async_call.h"
#include "common/alloc.h"
#include "common/format.h"
#include "common/progress.h"

struct extension {
	const struct vrms_offsite_bucket *bucket;
	struct vrms_s3_state *state;
	int64_t need_s, until_s;
	atomic_int failures;
};

static int extend_file(void *context, size_t index, struct vrms_error *error)
{
	struct extension *extension = context;
	const struct vrms_offsite_bucket *bucket = extension->bucket;
	struct vrms_s3_state_file *file = &extension->state->files[index];

	if (file->id == NULL || file->until_s >= extension->need_s) {
		return 0;
	}
	int rc = vrms_s3_extend(bucket->s3, file->path, file->id, extension->until_s, error);

	if (vrms_s3_is_refusal(rc)) {
		bool is_gone =
		    bucket->versions.count > 0 &&
		    vrms_s3_versions_find(&bucket->versions, file->path, file->id) == NULL;

		return is_gone ? 0 : -rc;
	}
	file->until_s = rc == 0 ? extension->until_s : file->until_s;
	/* A server may fail for single objects.  After many failures it is taken to be down. */
	return rc < 0 && rc != -ECANCELED && extension->failures++ < VRMS_S3_THREADS ? -rc : rc;
}

int vrms_offsite_extend(const struct vrms_offsite_bucket *bucket, struct vrms_s3_state *state,
			int64_t need_s, int64_t until_s, struct vrms_error *error)
{
	struct extension extension = {bucket, state, need_s, until_s};

	vrms_progress_doing("extending the locks");
	int rc = vrms_async_each(VRMS_S3_THREADS, state->count, extend_file, &extension, error);

	vrms_progress_doing(NULL);
	return rc;
}

void vrms_last_copies_done(struct vrms_last_copies *last)
{
	for (size_t i = 0; i < last->count; i++) {
		vrms_s3_state_done(&last->rows[i].state);
	}
	vrms_s3_state_done(&last->listed);
	last->count = 0;
}

/* The record is believed before the server, because others can extend the lock of a state alone. */
static struct vrms_s3_state *add_copy(const struct vrms_offsite_bucket *bucket,
				      const struct vrms_offsite_record *record,
				      const struct vrms_s3_version *version,
				      struct vrms_last_copies *last)
{
	struct vrms_last_copy *copy = &last->rows[last->count++];

	snprintf(copy->key.text, sizeof(copy->key.text), "%s", version->key);
	snprintf(copy->id, sizeof(copy->id), "%s", version->id);
	copy->until_s = strcmp(version->key, record->state) == 0
			    ? record->until_s
			    : vrms_s3_lock_end_s(bucket->s3, version->key, version->id, NULL);
	return &copy->state;
}

/* A state that cannot be read may name any version that was stored before it. */
static void add_older_files(const struct vrms_s3_versions *versions,
			    const struct vrms_offsite_copy *copy, struct vrms_s3_state *state)
{
	for (size_t i = 0; i < versions->count; i++) {
		const struct vrms_s3_version *row = &versions->rows[i];

		if (!row->is_marker && row->time_ms <= copy->time_ms &&
		    vrms_offsite_is_of_a_copy(row->key)) {
			VRMS_ALLOCATED(vrms_s3_state_add(state, row->key, row->bytes))->id =
			    vrms_xstrdup(row->id);
		}
	}
}

int vrms_last_copies_find(const struct vrms_offsite_bucket *bucket,
			  const struct vrms_offsite_record *record, struct vrms_last_copies *last,
			  void (*warn)(const char *text), struct vrms_error *error)
{
	struct vrms_offsite_copies copies VRMS_CLEANUP(vrms_offsite_copies_done) = {0};
	const struct vrms_offsite_record none = {0};
	bool takes_unreadable = record != NULL;
	size_t count;

	record = record != NULL ? record : &none;
	bool is_trusted = vrms_s3_versions_of(&bucket->versions, record->state, &count) == NULL;
	bool has_own = false, has_others = false, is_whole = false;
	int rc = vrms_offsite_copies_find(&bucket->versions, &copies, error);

	for (size_t i = 0; i < copies.count; i++) {
		(void)VRMS_ALLOCATED(
		    vrms_s3_state_add(&last->listed, copies.rows[i].versions->key, 0));
	}
	for (size_t i = copies.count; i-- > 0 && !is_whole && last->count < 2;) {
		const struct vrms_offsite_copy *copy = &copies.rows[i];
		bool is_recorded = strcmp(copy->versions->key, record->state) == 0;
		struct vrms_s3_state state = {0};
		int number = vrms_offsite_own_state(bucket, copy, &state, error);

		if (number == -ECANCELED) {
			return number;
		}
		has_others |= number == -EEXIST;
		has_own |= number >= 0 || is_recorded;
		is_trusted |= is_recorded;
		if (copy->time_ms / 1000 > vrms_s3_now_s(bucket->s3) + VRMS_STATE_AHEAD_S_MAX) {
			warn(vrms_format("%s is dated after the server's present time, so it does "
					 "not count as the last copy",
					 copy->versions->key)
				 .text);
			vrms_s3_state_done(&state);
			continue;
		}
		is_whole =
		    number >= 0 && is_trusted && vrms_offsite_is_whole(&bucket->versions, &state);
		if (number >= 0 && (is_whole || last->count == 0)) {
			*add_copy(bucket, record, &copy->versions[number], last) = state;
		} else if (number < 0 && (is_recorded ||
					  (takes_unreadable && is_trusted && number == -EBADMSG))) {
			warn(vrms_format("%s cannot be read, so all older files count as its files",
					 copy->versions->key)
				 .text);
			vrms_s3_state_done(&state);
			add_older_files(&bucket->versions, copy,
					add_copy(bucket, record, copy->versions, last));
		} else {
			vrms_s3_state_done(&state);
		}
	}
	if (has_others && !has_own) {
		vrms_last_copies_done(last);
		return vrms_error_set(error, -EEXIST,
				      "%s holds the copies of another repository; give this one "
				      "another prefix in the url",
				      vrms_s3_remote(bucket->s3)->url);
	}
	return rc;
}

void vrms_last_copies_recall(const struct vrms_offsite_bucket *bucket,
			     struct vrms_offsite_record *record, struct vrms_last_copies *last)
{
	struct vrms_s3_version version = {.key = record->state,
					  .id = record->state_id,
					  .bytes = (uint64_t)record->state_bytes};
	struct vrms_offsite_copy copy = {&version, 1};
	struct vrms_s3_state state = {0};

	snprintf(copy.name, sizeof(copy.name), "%.*s", VRMS_STATE_NAME_BYTES - 1, record->state);
	if (bucket->s3 != NULL && record->state_bytes > 0 &&
	    vrms_offsite_state_fetch(bucket->s3, &copy, &state, NULL) >= 0) {
		*add_copy(bucket, record, &version, last) = state;
	}
}

int vrms_last_copies_keep(const struct vrms_offsite_bucket *bucket, struct vrms_last_copies *last,
			  bool renews_ended, struct vrms_error *error)
{
	int64_t lock_s = vrms_s3_remote(bucket->s3)->lock_ms / 1000;
	int64_t now_s = vrms_s3_now_s(bucket->s3);
	int failure = 0;

	for (size_t i = 0; i < last->count; i++) {
		struct vrms_last_copy *copy = &last->rows[i];

		if (copy->until_s > now_s + lock_s * 2 / 3 ||
		    (copy->until_s <= now_s && !renews_ended)) {
			continue;
		}
		int rc = vrms_offsite_extend(bucket, &copy->state, now_s + lock_s, now_s + lock_s,
					     error);
		/* After a failure the state gets a lock that is so short that the next call tries
		 * again. */
		int state_rc = vrms_s3_extend(bucket->s3, copy->key.text, copy->id,
					      now_s + (rc == 0 ? lock_s : lock_s / 2), error);

		if (rc < 0 || state_rc < 0) {
			failure = rc < 0 ? rc : state_rc;
		} else {
			copy->until_s = now_s + lock_s;
		}
	}
	return failure < 0 ? vrms_error_wrap(error, failure, "the last copy cannot be locked again")
			   : 0;
}
