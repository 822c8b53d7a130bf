/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/remote/listing.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

#include "backup/remote/copies.h"
#include "backup/repository/async_call.h"
#include "common/word_list.h"

int vrms_offsite_bucket_open(struct vrms_offsite_bucket *bucket,
			     const struct vrms_policy_remote *remote, const atomic_bool *stop,
			     struct vrms_error *error)
{
	int rc = vrms_s3_open(remote, stop, &bucket->s3, error);

	return rc < 0 ? rc : vrms_offsite_list(bucket->s3, &bucket->versions, error);
}

void vrms_offsite_bucket_done(struct vrms_offsite_bucket *bucket)
{
	vrms_s3_versions_done(&bucket->versions);
	vrms_s3_close(bucket->s3);
}

static struct vrms_state_key mark_of(const struct vrms_s3_version *version)
{
	char text[2 * VRMS_S3_TEXT_BYTES];
	int size = snprintf(text, sizeof(text), "%s\n%s", version->key, version->id);

	return vrms_offsite_state_key("damaged", text, (size_t)size);
}

int vrms_offsite_list(struct vrms_s3 *s3, struct vrms_s3_versions *listing,
		      struct vrms_error *error)
{
	struct vrms_s3_versions versions = {0};
	int rc = vrms_s3_list(s3, "", &versions, error);

	if (rc < 0) {
		vrms_s3_versions_done(&versions);
		return rc;
	}
	for (size_t i = 0, count; i < versions.count; i++) {
		versions.rows[i].is_lost |=
		    vrms_s3_versions_of(&versions, mark_of(&versions.rows[i]).text, &count) != NULL;
	}
	vrms_s3_versions_done(listing);
	*listing = versions;
	return 0;
}

static bool is_lost(const struct vrms_s3_versions *versions, const struct vrms_s3_state_file *file)
{
	if (file->id == NULL) {
		return false;
	}
	const struct vrms_s3_version *version =
	    vrms_s3_versions_find(versions, file->path, file->id);

	return version == NULL || version->is_lost || version->bytes != file->bytes;
}

bool vrms_offsite_is_whole(const struct vrms_s3_versions *versions,
			   const struct vrms_s3_state *state)
{
	for (size_t i = 0; i < state->count; i++) {
		if (state->files[i].is_damaged || is_lost(versions, &state->files[i])) {
			return false;
		}
	}
	return true;
}

int vrms_offsite_forget_lost(struct vrms_offsite_bucket *bucket, struct vrms_s3_state *state,
			     struct vrms_error *error)
{
	bool is_listed_again = false;
	int rc = 0, count = 0;

	for (size_t i = 0; i < state->count && rc == 0; i++) {
		if (!is_listed_again && is_lost(&bucket->versions, &state->files[i])) {
			rc = vrms_offsite_list(bucket->s3, &bucket->versions, error);
			is_listed_again = true;
		}
		if (rc == 0 && is_lost(&bucket->versions, &state->files[i])) {
			free(VRMS_TAKE(state->files[i].id));
			count++;
		}
	}
	return rc < 0 ? rc : count;
}

struct marking {
	const struct vrms_offsite_bucket *bucket;
	const struct vrms_s3_state *state;
	atomic_int lost;
};

/* Returns 0 if a pack is archived or its table is unreadable, and otherwise 1 or an error.  No
 * damaged block names such a pack if the index lacks it too. */
static int has_end(struct vrms_s3 *s3, const struct vrms_s3_state_file *file,
		   struct vrms_error *error)
{
	int rc = vrms_s3_get(s3, file->path, file->id, &(char){0}, MIN(file->bytes, 1),
			     file->bytes - 1, error);

	return rc == -ENOMEDIUM || rc == -EIO ? 0 : rc < 0 && !vrms_s3_is_refusal(rc) ? rc : 1;
}

static int mark_file(void *context, size_t index, struct vrms_error *error)
{
	struct marking *marking = context;
	struct vrms_s3 *s3 = marking->bucket->s3;
	const struct vrms_s3_versions *versions = &marking->bucket->versions;
	const struct vrms_s3_state_file *file = &marking->state->files[index];

	if (is_lost(versions, file)) {
		marking->lost++;
		return 0;
	}
	const struct vrms_s3_version *version =
	    vrms_s3_versions_find(versions, file->path, file->id);
	bool is_suspect = file->is_damaged || !vrms_starts_with(file->path, "packs/");
	int rc = is_suspect ? vrms_s3_has_digest(s3, version, file->md5, error)
			    : has_end(s3, file, error);

	if (rc != 0) {
		return rc < 0 ? rc : 0;
	}
	struct vrms_s3_body body = vrms_s3_body_of("", 0);
	char *id VRMS_CLEANUP(vrms_freep) = NULL;

	marking->lost++;
	return vrms_s3_put(s3, mark_of(version).text, &body, vrms_offsite_new_lock_end_s(s3), &id,
			   error);
}

int vrms_offsite_mark_damage(const struct vrms_offsite_bucket *bucket, struct vrms_s3_state *state,
			     const struct vrms_damage *damages, size_t count,
			     struct vrms_error *error)
{
	struct marking marking = {bucket, state};

	for (size_t i = 0; i < count; i++) {
		char path[VRMS_PACK_PATH_BYTES];

		vrms_pack_path(&damages[i].pack, path);
		const struct vrms_s3_state_file *file = vrms_s3_state_find(state, path);

		if (file != NULL) {
			state->files[file - state->files].is_damaged = true;
		}
	}
	int rc = vrms_async_each(VRMS_S3_THREADS, state->count, mark_file, &marking, error);

	return rc < 0 ? rc : marking.lost;
}
