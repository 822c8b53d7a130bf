/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/remote/prune.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "backup/policy/schedule_facts.h"
#include "backup/repository/async_call.h"
#include "common/word_list.h"

/* Copies for the rules, from old to new.  They are added in front, so `rows` is filled from its
 * end. */
struct series {
	struct vrms_retention_point *rows;
	size_t first;
};

struct prune {
	const struct vrms_offsite_bucket *bucket;
	struct vrms_s3_versions versions; /* This listing is later than that of the bucket. */
	struct vrms_offsite_copies copies;
	struct series own, whole;
	bool *stays;      /* There is one flag for each version. */
	int64_t doubt_ms; /* This is the time of the newest state that cannot be read. */
	uint64_t removed_copies;
	atomic_uint_least64_t freed_bytes;
	struct vrms_error obstacle; /* It says why a copy stays that might have gone. */
};

static void prune_done(struct prune *prune)
{
	free(prune->own.rows);
	free(prune->whole.rows);
	free(prune->stays);
	vrms_offsite_copies_done(&prune->copies);
	vrms_s3_versions_done(&prune->versions);
}

static bool *stays(const struct prune *prune, const struct vrms_s3_version *version)
{
	return &prune->stays[version - prune->versions.rows];
}

/* A file without a version may yet be recognized in any version of its path. */
static void keep_files(struct prune *prune, const struct vrms_s3_state *state)
{
	for (size_t i = 0; i < state->count; i++) {
		const struct vrms_s3_state_file *file = &state->files[i];
		size_t count;
		const struct vrms_s3_version *versions =
		    vrms_s3_versions_of(&prune->versions, file->path, &count);

		for (size_t k = 0; k < count; k++) {
			*stays(prune, &versions[k]) |=
			    file->id == NULL || strcmp(versions[k].id, file->id) == 0;
		}
	}
}

/* A row with a wrong byte looks like a version that no copy needs, so both listings must have it.
 */
static bool may_go(const struct prune *prune, const struct vrms_s3_version *version)
{
	struct vrms_s3 *s3 = prune->bucket->s3;

	return version->time_ms + vrms_s3_remote(s3)->lock_ms <= vrms_s3_now_s(s3) * 1000 &&
	       vrms_s3_versions_have(&prune->bucket->versions, version);
}

static int delete_version(struct prune *prune, const struct vrms_s3_version *version,
			  struct vrms_error *error)
{
	int rc = vrms_s3_delete(prune->bucket->s3, version->key, version->id, error);

	prune->freed_bytes += rc == 0 ? version->bytes : 0;
	return rc;
}

static int delete_unneeded(void *context, size_t index, struct vrms_error *error)
{
	struct prune *prune = context;
	const struct vrms_s3_version *version = &prune->versions.rows[index];

	if (prune->stays[index] || version->time_ms <= prune->doubt_ms ||
	    !vrms_offsite_is_of_a_copy(version->key) || !may_go(prune, version)) {
		return 0;
	}
	int rc = delete_version(prune, version, error);

	return rc == -EACCES ? 0 : rc;
}

/* Returns 1 if the state is gone, and 0 if it is young or the server refuses.  A lock and a missing
 * permission give the same refusal, so the server is asked for the lock. */
static int delete_copy(struct prune *prune, const struct vrms_s3_version *state,
		       struct vrms_error *error)
{
	struct vrms_s3 *s3 = prune->bucket->s3;
	int64_t before_s = vrms_s3_now_s(s3) - 1; /* The estimate may be a second ahead. */

	if (!may_go(prune, state)) {
		return 0;
	}
	int rc = delete_version(prune, state, error);

	if (rc != -EACCES) {
		return rc < 0 ? rc : 1;
	}
	int64_t end_s = vrms_s3_lock_end_s(s3, state->key, state->id, NULL);

	if (end_s >= 0 && end_s < before_s) {
		vrms_error_set(
		    &prune->obstacle, rc,
		    "a copy whose lock has ended cannot be deleted (do the credentials have "
		    "s3:DeleteObject and s3:DeleteObjectVersion? is there a legal hold?): %s",
		    error->text);
	}
	return 0;
}

/* Every rule keeps the newest copies of its periods, so a copy's fate depends only on newer ones.
 */
static bool is_kept_in(const struct prune *prune, struct series *series, size_t index)
{
	struct vrms_retention rules =
	    vrms_policy_retention(vrms_s3_remote(prune->bucket->s3)->keep);
	struct vrms_retention_point *row = &series->rows[--series->first];

	*row = (struct vrms_retention_point){index, prune->copies.rows[index].time_ms / 1000};
	vrms_retention_apply(&rules, vrms_zone_here(), row, prune->copies.count - series->first);
	return row->reasons != 0;
}

/* The rules are applied to the owner's copies, and again to the whole ones among them, so neither a
 * forged nor a damaged copy pushes a good one out. */
static int prune_copy(struct prune *prune, size_t index, bool is_judged, struct vrms_error *error)
{
	const struct vrms_offsite_copy *copy = &prune->copies.rows[index];
	struct vrms_s3_state state VRMS_CLEANUP(vrms_s3_state_done) = {0};
	int number = vrms_offsite_own_state(prune->bucket, copy, &state, error), rc = 0;

	if (number == -EBADMSG) { /* It may name any version that was stored before it. */
		prune->doubt_ms = MAX(prune->doubt_ms, copy->time_ms);
		vrms_error_set(&prune->obstacle, number,
			       "%s cannot be read, so all older files stay until it can be read or "
			       "you delete it: %s",
			       copy->versions->key, error->text);
	} else if (number == -ECANCELED) {
		return number;
	} else if (number >= 0 && is_judged) {
		bool is_kept = is_kept_in(prune, &prune->own, index);

		is_kept |= (vrms_offsite_is_whole(&prune->versions, &state) ||
			    vrms_offsite_is_whole(&prune->bucket->versions, &state)) &&
			   is_kept_in(prune, &prune->whole, index);
		rc = is_kept ? 0 : delete_copy(prune, &copy->versions[number], error);
	}
	if (rc == 0) {
		keep_files(prune, &state);
	}
	for (size_t i = 0; i < copy->version_count; i++) { /* The others are not the true state. */
		*stays(prune, &copy->versions[i]) = number < 0 || i == (size_t)number;
	}
	prune->removed_copies += rc > 0;
	return MIN(rc, 0);
}

/* A state that the listing has missed would lose its files, and one with a wrong time would push
 * another out.  So it must have the states of the earlier listings and of one with other pages. */
static int check_states(const struct prune *prune, const char *last_key,
			const struct vrms_s3_state *listed, struct vrms_error *error)
{
	struct vrms_s3_versions states VRMS_CLEANUP(vrms_s3_versions_done) = {0};
	int rc = vrms_s3_list(prune->bucket->s3, VRMS_STATE_PREFIX, &states, error);
	size_t count;
	bool is_same =
	    last_key[0] == '\0' || vrms_s3_versions_of(&states, last_key, &count) != NULL;

	for (size_t i = 0; i < states.count; i++) {
		is_same &= vrms_s3_versions_have(&prune->versions, &states.rows[i]);
	}
	for (size_t i = 0; i < listed->count; i++) {
		is_same &=
		    vrms_s3_versions_of(&prune->versions, listed->files[i].path, &count) != NULL;
	}
	for (size_t i = 0; i < prune->bucket->versions.count; i++) {
		const char *key = prune->bucket->versions.rows[i].key;

		is_same &= !vrms_starts_with(key, VRMS_STATE_PREFIX) ||
			   vrms_s3_versions_of(&prune->versions, key, &count) != NULL;
	}
	if (rc == 0 && !is_same) {
		return vrms_error_set(error, -EAGAIN, "the server's listings of the copies differ");
	}
	return rc;
}

int vrms_offsite_prune(const struct vrms_offsite_bucket *bucket, const char *last_key,
		       const struct vrms_s3_state *listed, const struct vrms_s3_state *pending,
		       struct vrms_offsite_pruned *ret_pruned, struct vrms_error *error)
{
	static const int64_t no_rules[VRMS_KEEP_COUNT];
	struct prune prune VRMS_CLEANUP(prune_done) = {.bucket = bucket};

	if (memcmp(vrms_s3_remote(bucket->s3)->keep, no_rules, sizeof(no_rules)) == 0) {
		return 0;
	}
	int rc = vrms_offsite_list(bucket->s3, &prune.versions, error);

	if (rc == 0) {
		rc = check_states(&prune, last_key, listed, error);
	}
	if (rc == 0) {
		rc = vrms_offsite_copies_find(&prune.versions, &prune.copies, error);
	}
	if (rc < 0) {
		return rc;
	}
	size_t count = prune.copies.count;
	bool is_judged = false;

	prune.stays = calloc(prune.versions.count + 1, sizeof(*prune.stays));
	prune.own = (struct series){calloc(count + 1, sizeof(*prune.own.rows)), count};
	prune.whole = (struct series){calloc(count + 1, sizeof(*prune.whole.rows)), count};
	if (prune.stays == NULL || prune.own.rows == NULL || prune.whole.rows == NULL) {
		return vrms_error_set(error, -ENOMEM, "out of memory");
	}
	for (size_t i = count; i-- > 0 && rc == 0;) {
		is_judged |= strcmp(prune.copies.rows[i].versions->key, last_key) == 0;
		rc = prune_copy(&prune, i, is_judged, error);
	}
	if (rc == 0) {
		keep_files(&prune, pending);
		rc = vrms_async_each(VRMS_S3_THREADS, prune.versions.count, delete_unneeded, &prune,
				     error);
	}
	*ret_pruned = (struct vrms_offsite_pruned){prune.removed_copies, prune.freed_bytes};
	if (rc == 0 && prune.obstacle.text[0] != '\0') {
		return vrms_error_set(error, -EACCES, "%s", prune.obstacle.text);
	}
	return rc;
}
