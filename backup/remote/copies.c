/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/remote/copies.h"

#include <errno.h>
#include <fnmatch.h>
#include <stdlib.h>

#include "backup/policy/schedule_facts.h"
#include "common/array.h"

void vrms_remote_copies_done(struct vrms_remote_copies *copies)
{
	free(copies->rows);
	memset(copies, 0, sizeof(*copies));
}

static bool is_state(const char *key)
{
	return fnmatch(VRMS_STATE_PREFIX "*", key, FNM_PATHNAME) == 0;
}

static int compare_times(const void *a, const void *b)
{
	const struct vrms_s3_version *first = *(const struct vrms_s3_version *const *)a;
	const struct vrms_s3_version *second = *(const struct vrms_s3_version *const *)b;

	return first->time_ms != second->time_ms ? (first->time_ms > second->time_ms ? 1 : -1)
						 : strcmp(first->key, second->key);
}

int vrms_remote_copies_find(const struct vrms_s3_versions *versions,
			    struct vrms_remote_copies *ret_copies, struct vrms_error *error)
{
	const struct vrms_s3_version **rows = calloc(versions->count + 1, sizeof(void *));
	size_t count = 0;

	if (rows == NULL) {
		return vrms_error_set(error, -ENOMEM, "out of memory");
	}
	for (size_t i = 0; i < versions->count; i++) {
		const struct vrms_s3_version *version = &versions->rows[i];

		if (is_state(version->key) && !version->is_marker &&
		    (count == 0 || strcmp(rows[count - 1]->key, version->key) != 0)) {
			rows[count++] = version;
		}
	}
	qsort(rows, count, sizeof(void *), compare_times);
	*ret_copies = (struct vrms_remote_copies){rows, count};
	return 0;
}

int vrms_remote_state_fetch(struct vrms_s3 *s3, const struct vrms_s3_version *copy,
			    struct vrms_s3_state *ret_state, struct vrms_error *error)
{
	if (copy->bytes > VRMS_STATE_BYTES_MAX) {
		return vrms_error_set(error, -EBADMSG, "its list of files is too large");
	}
	char *text VRMS_CLEANUP(vrms_freep) = malloc(copy->bytes + 1);

	if (text == NULL) {
		return vrms_error_set(error, -ENOMEM, "out of memory");
	}
	int rc = vrms_s3_get(s3, copy->key, copy->id, text, copy->bytes, 0, error);

	return rc < 0 ? rc : vrms_s3_state_decode(text, copy->bytes, ret_state, error);
}

struct vrms_s3_state_owner vrms_remote_owner(const struct vrms_repository *repository)
{
	return (struct vrms_s3_state_owner){vrms_repository_config(repository)->id,
					    vrms_repository_master(repository)};
}

int vrms_remote_check_owner(struct vrms_s3 *s3, const struct vrms_s3_versions *versions,
			    const struct vrms_s3_state_owner *owner, struct vrms_error *error)
{
	struct vrms_remote_copies copies VRMS_CLEANUP(vrms_remote_copies_done) = {0};
	bool has_others = false;
	int rc = vrms_remote_copies_find(versions, &copies, error);

	for (size_t i = copies.count; i-- > 0 && rc == 0;) {
		struct vrms_s3_state state VRMS_CLEANUP(vrms_s3_state_done) = {0};

		rc = vrms_remote_state_fetch(s3, copies.rows[i], &state, error);
		if (rc == 0 && vrms_s3_state_is_signed(&state, copies.rows[i]->key, owner)) {
			return 0;
		}
		has_others |= rc == 0;
		rc = rc == -EBADMSG ? 0 : rc;
	}
	if (rc == 0 && has_others) {
		return vrms_error_set(error, -EEXIST,
				      "%s holds the copies of another repository; give this one "
				      "another prefix in the url",
				      vrms_s3_remote(s3)->url);
	}
	return rc;
}

struct prune {
	struct vrms_s3 *s3;
	const struct vrms_s3_state_owner *owner;
	struct vrms_s3_versions versions;
	struct vrms_remote_copies copies;
	bool *stays; /* There is one flag for each version. */
	struct vrms_remote_pruned pruned;
};

static void prune_done(struct prune *prune)
{
	free(prune->stays);
	vrms_remote_copies_done(&prune->copies);
	vrms_s3_versions_done(&prune->versions);
}

static bool *stays(const struct prune *prune, const struct vrms_s3_version *version)
{
	return &prune->stays[version - prune->versions.rows];
}

static bool is_young(const struct prune *prune, const struct vrms_s3_version *version)
{
	return version->time_ms + vrms_s3_remote(prune->s3)->lock_ms >
	       vrms_s3_now_s(prune->s3) * 1000;
}

static void keep_files(struct prune *prune, const struct vrms_s3_state *state)
{
	for (size_t i = 0; i < state->count; i++) {
		size_t count;
		const struct vrms_s3_version *versions =
		    vrms_s3_versions_of(&prune->versions, state->files[i].path, &count);

		for (size_t k = 0; k < count; k++) {
			*stays(prune, &versions[k]) |=
			    strcmp(versions[k].id, state->files[i].id) == 0;
		}
	}
}

/* Returns 1 if the version is gone, and 0 if it is still locked. */
static int delete_version(struct prune *prune, const struct vrms_s3_version *version,
			  struct vrms_error *error)
{
	int rc = is_young(prune, version)
		     ? -EACCES
		     : vrms_s3_delete(prune->s3, version->key, version->id, error);

	prune->pruned.bytes += rc == 0 ? version->bytes : 0;
	return rc == -EACCES ? 0 : rc < 0 ? rc : 1;
}

/* The rules are applied to the owner's copies alone, so forged states cannot push them out.  Every
 * rule keeps the newest copies of its periods, so a copy's fate depends only on the newer ones, and
 * `own` is filled from its end. */
static bool is_kept(const struct prune *prune, struct vrms_retention_point *own, size_t count)
{
	struct vrms_retention rules = vrms_policy_remote_retention(vrms_s3_remote(prune->s3));

	vrms_retention_apply(&rules, vrms_zone_here(), own, count);
	return own[0].reasons != 0;
}

static int prune_copies(struct prune *prune, struct vrms_error *error)
{
	size_t count = prune->copies.count, first = count;
	struct vrms_retention_point *own VRMS_CLEANUP(vrms_freep) = calloc(count + 1, sizeof(*own));

	if (own == NULL) {
		return vrms_error_set(error, -ENOMEM, "out of memory");
	}
	for (size_t i = count; i-- > 0;) {
		const struct vrms_s3_version *copy = prune->copies.rows[i];
		struct vrms_s3_state state VRMS_CLEANUP(vrms_s3_state_done) = {0};
		int rc = vrms_remote_state_fetch(prune->s3, copy, &state, error);

		if (rc ==
		    -EBADMSG) { /* Such a version is deleted like any other that is not needed. */
			continue;
		}
		if (rc == 0 && vrms_s3_state_is_signed(&state, copy->key, prune->owner)) {
			own[--first] = (struct vrms_retention_point){i, copy->time_ms / 1000};
			rc = is_kept(prune, own + first, count - first)
				 ? 0
				 : delete_version(prune, copy, error);
		}
		if (rc < 0) {
			return rc;
		}
		if (rc == 0) {
			keep_files(prune, &state);
		}
		prune->pruned.copies += (uint64_t)rc;
		*stays(prune, copy) = true; /* It is not deleted a second time. */
	}
	return 0;
}

/* Other objects under the prefix may belong to somebody else, such as a remote with a longer one.
 */
static bool is_of_a_copy(const char *key)
{
	static const char *const patterns[] = {"packs/[0-9a-f][0-9a-f]/*",
					       "points/*/[0-9]*",
					       "index/[0-9a-f]*",
					       "keys/master*",
					       "repository",
					       "repository.copy",
					       "damaged",
					       VRMS_S3_LOCK_TEST_KEY};

	for (size_t i = 0; i < VRMS_COUNT_OF(patterns); i++) {
		if (fnmatch(patterns[i], key, FNM_PATHNAME) == 0) {
			return true;
		}
	}
	return is_state(key);
}

/* A state that a listing has missed would lose its files.  So nothing is deleted unless the listing
 * has the newest state, and all that a second listing with other pages has.  Returns 1 if so. */
static int has_all_states(const struct prune *prune, const char *newest_key,
			  struct vrms_error *error)
{
	struct vrms_s3_versions states VRMS_CLEANUP(vrms_s3_versions_done) = {0};
	int rc = vrms_s3_list(prune->s3, VRMS_STATE_PREFIX, &states, error);
	size_t count, listed;

	for (size_t i = 0; i < states.count && rc == 0; i += count) {
		vrms_s3_versions_of(&states, states.rows[i].key, &count);
		vrms_s3_versions_of(&prune->versions, states.rows[i].key, &listed);
		if (listed < count) {
			return 0;
		}
	}
	return rc < 0 ? rc : vrms_s3_versions_of(&prune->versions, newest_key, &count) != NULL;
}

int vrms_remote_prune(struct vrms_s3 *s3, const struct vrms_s3_state_owner *owner,
		      const char *newest_key, struct vrms_remote_pruned *ret_pruned,
		      struct vrms_error *error)
{
	static const int64_t no_rules[VRMS_KEEP_COUNT];
	struct prune prune VRMS_CLEANUP(prune_done) = {.s3 = s3, .owner = owner};

	if (memcmp(vrms_s3_remote(s3)->keep, no_rules, sizeof(no_rules)) == 0) {
		return 0;
	}
	int rc = vrms_s3_list(s3, "", &prune.versions, error);

	if (rc == 0) {
		rc = has_all_states(&prune, newest_key, error);
	}
	if (rc <= 0) {
		return rc;
	}
	prune.stays = calloc(prune.versions.count, sizeof(*prune.stays));
	if (prune.stays == NULL) {
		return vrms_error_set(error, -ENOMEM, "out of memory");
	}
	rc = vrms_remote_copies_find(&prune.versions, &prune.copies, error);
	if (rc == 0) {
		rc = prune_copies(&prune, error);
	}
	for (size_t i = 0; i < prune.versions.count && rc >= 0; i++) {
		if (!prune.stays[i] && is_of_a_copy(prune.versions.rows[i].key)) {
			rc = delete_version(&prune, &prune.versions.rows[i], error);
		}
	}
	*ret_pruned = prune.pruned;
	return rc < 0 ? rc : 0;
}
