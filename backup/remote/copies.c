/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/remote/copies.h"

#include <errno.h>
#include <fnmatch.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <time.h>

#include "backup/policy/schedule_facts.h"

/* The time in a name is an estimate of the server's, and may be so far ahead of it. */
enum { NAME_AHEAD_S = 2 };

void vrms_offsite_copies_done(struct vrms_offsite_copies *copies)
{
	free(copies->rows);
	memset(copies, 0, sizeof(*copies));
}

static bool is_state(const char *key)
{
	return fnmatch(VRMS_STATE_PREFIX "*", key, FNM_PATHNAME) == 0;
}

struct vrms_state_key vrms_offsite_state_key(const char *name, const char *text, size_t size)
{
	struct vrms_state_key key = {""};
	uint8_t digest[VRMS_DIGEST_BYTES];
	char digits[VRMS_ID_TEXT_BYTES];

	if (vrms_digest(text, size, digest, NULL) == 0) {
		vrms_hex_print(digest, VRMS_ID_BYTES, digits);
		snprintf(key.text, sizeof(key.text), "%.*s-%s", VRMS_STATE_NAME_BYTES - 1, name,
			 digits);
	}
	return key;
}

static int compare_times(const void *a, const void *b)
{
	const struct vrms_offsite_copy *first = a, *second = b;

	return first->time_ms != second->time_ms
		   ? (first->time_ms > second->time_ms ? 1 : -1)
		   : strcmp(first->versions->key, second->versions->key);
}

/* Returns false if the key has only delete markers, or no state's name. */
static bool describe_copy(struct vrms_offsite_copy *copy)
{
	struct tm parts = {0};

	snprintf(copy->name, sizeof(copy->name), "%.*s", VRMS_STATE_NAME_BYTES - 1,
		 copy->versions->key);
	if (!is_state(copy->versions->key) ||
	    strptime(copy->name, VRMS_STATE_PREFIX "%Y%m%dT%H%M%SZ", &parts) == NULL) {
		return false;
	}
	for (size_t i = 0; i < copy->version_count; i++) {
		if (!copy->versions[i].is_marker) {
			copy->time_ms = MAX(copy->versions[i].time_ms,
					    ((int64_t)timegm(&parts) - NAME_AHEAD_S) * 1000);
			return true;
		}
	}
	return false;
}

int vrms_offsite_copies_find(const struct vrms_s3_versions *versions,
			     struct vrms_offsite_copies *ret_copies, struct vrms_error *error)
{
	struct vrms_offsite_copy *rows = calloc(versions->count + 1, sizeof(*rows));
	size_t count = 0;

	if (rows == NULL) {
		return vrms_error_set(error, -ENOMEM, "out of memory");
	}
	for (size_t i = 0; i < versions->count;) {
		struct vrms_offsite_copy *copy = &rows[count];

		copy->versions =
		    vrms_s3_versions_of(versions, versions->rows[i].key, &copy->version_count);
		i += copy->version_count;
		count += describe_copy(copy);
	}
	qsort(rows, count, sizeof(*rows), compare_times);
	*ret_copies = (struct vrms_offsite_copies){rows, count};
	return 0;
}

int vrms_offsite_head_fetch(struct vrms_s3 *s3, const struct vrms_offsite_copy *copy,
			    struct vrms_s3_state *ret_state, struct vrms_error *error)
{
	struct vrms_error why;
	int refused = 0;

	for (size_t i = 0; i < copy->version_count; i++) {
		const struct vrms_s3_version *version = &copy->versions[i];

		if (version->is_marker || version->bytes > VRMS_STATE_BYTES_MAX) {
			continue;
		}
		char *text VRMS_CLEANUP(vrms_freep) = malloc(version->bytes + 1);

		if (text == NULL) {
			return vrms_error_set(error, -ENOMEM, "out of memory");
		}
		int rc = vrms_s3_get(s3, version->key, version->id, text, version->bytes, 0, &why);

		/* An intruder's version may be unreadable, as with a key of its own (SSE-C). */
		if (rc == -EACCES || rc == -ENOENT || rc == -EPROTO) {
			refused = rc;
			continue;
		}
		if (rc < 0) {
			return vrms_error_set(error, rc, "%s", why.text);
		}
		if (strcmp(vrms_offsite_state_key(copy->name, text, version->bytes).text,
			   version->key) == 0) {
			rc = vrms_s3_state_decode(text, version->bytes, ret_state, error);
			return rc < 0 ? rc : (int)i;
		}
	}
	if (refused < 0) {
		return vrms_error_set(error, refused, "%s", why.text);
	}
	return vrms_error_set(error, -EBADMSG, "its list of files is damaged");
}

int vrms_offsite_state_fetch(struct vrms_s3 *s3, const struct vrms_offsite_copy *copy,
			     struct vrms_s3_state *ret_state, struct vrms_error *error)
{
	int version = vrms_offsite_head_fetch(s3, copy, ret_state, error);
	int rc = version < 0 ? version : vrms_s3_state_load(s3, ret_state, error);

	if (rc < 0 && version >= 0) {
		vrms_s3_state_done(ret_state);
	}
	return rc < 0 ? rc : version;
}

struct vrms_s3_state_owner vrms_offsite_owner(const struct vrms_repository *repository)
{
	return (struct vrms_s3_state_owner){vrms_repository_config(repository)->id,
					    vrms_repository_master(repository)};
}

int vrms_offsite_check_owner(struct vrms_s3 *s3, const struct vrms_s3_versions *versions,
			     const struct vrms_s3_state_owner *owner, struct vrms_error *error)
{
	struct vrms_offsite_copies copies VRMS_CLEANUP(vrms_offsite_copies_done) = {0};
	bool has_others = false;
	int rc = vrms_offsite_copies_find(versions, &copies, error);

	for (size_t i = copies.count; i-- > 0 && rc == 0;) {
		struct vrms_s3_state state VRMS_CLEANUP(vrms_s3_state_done) = {0};

		rc = vrms_offsite_head_fetch(s3, &copies.rows[i], &state, error);
		if (rc >= 0 && vrms_s3_state_is_signed(&state, copies.rows[i].name, owner)) {
			return 0;
		}
		has_others |= rc >= 0;
		if (rc >= 0 || rc == -EBADMSG) {
			rc = 0;
		}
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
	struct vrms_offsite_copies copies;
	bool *stays; /* There is one flag for each version. */
	struct vrms_offsite_pruned pruned;
	struct vrms_error refusal; /* It says why a copy stays although its lock has ended. */
};

static void prune_done(struct prune *prune)
{
	free(prune->stays);
	vrms_offsite_copies_done(&prune->copies);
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

/* Returns 1 if the version is gone, and 0 if it is young or the server refuses. */
static int delete_version(struct prune *prune, const struct vrms_s3_version *version,
			  struct vrms_error *error)
{
	if (is_young(prune, version)) {
		return 0;
	}
	int rc = vrms_s3_delete(prune->s3, version->key, version->id, error);

	if (rc < 0) {
		return rc == -EACCES ? 0 : rc;
	}
	prune->pruned.bytes += version->bytes;
	return 1;
}

/* Deletes the state of a copy, and returns as delete_version() does.  A lock and a missing
 * permission give the same refusal, so the server is asked for the lock. */
static int delete_copy(struct prune *prune, const struct vrms_s3_version *state,
		       struct vrms_error *error)
{
	int64_t before_s = vrms_s3_now_s(prune->s3) - 1; /* The estimate may be a second ahead. */
	struct vrms_error why = {0};

	if (is_young(prune, state)) {
		return 0;
	}
	int rc = delete_version(prune, state, &why);

	if (rc == 0 && vrms_s3_is_locked(prune->s3, state->key, state->id, before_s, NULL) == 0) {
		prune->refusal = why;
	}
	if (rc < 0) {
		return vrms_error_set(error, rc, "%s", why.text);
	}
	return rc;
}

/* The rules are applied to the owner's copies alone, so forged states cannot push them out.  Every
 * rule keeps the newest copies of its periods, so a copy's fate depends only on the newer ones, and
 * `own` is filled from its end. */
static bool is_kept(const struct prune *prune, struct vrms_retention_point *own, size_t count)
{
	struct vrms_retention rules = vrms_policy_retention(vrms_s3_remote(prune->s3)->keep);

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
		const struct vrms_offsite_copy *copy = &prune->copies.rows[i];
		struct vrms_s3_state state VRMS_CLEANUP(vrms_s3_state_done) = {0};
		int rc = vrms_offsite_state_fetch(prune->s3, copy, &state, error);

		if (rc ==
		    -EBADMSG) { /* Such a version is deleted like any other that is not needed. */
			continue;
		}
		if (rc < 0) {
			return rc;
		}
		const struct vrms_s3_version *version = &copy->versions[rc];

		rc = 0;
		if (vrms_s3_state_is_signed(&state, copy->name, prune->owner)) {
			own[--first] = (struct vrms_retention_point){i, copy->time_ms / 1000};
			if (!is_kept(prune, own + first, count - first)) {
				rc = delete_copy(prune, version, error);
			}
		}
		if (rc < 0) {
			return rc;
		}
		if (rc == 0) {
			keep_files(prune, &state);
		}
		prune->pruned.copies += (uint64_t)rc;
		*stays(prune, version) = true; /* It is not deleted a second time. */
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
					       "pieces/[0-9a-f]*/[0-9]*",
					       "list-[0-9]*Z",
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

int vrms_offsite_prune(struct vrms_s3 *s3, const struct vrms_s3_state_owner *owner,
		       const char *newest_key, struct vrms_offsite_pruned *ret_pruned,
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
	rc = vrms_offsite_copies_find(&prune.versions, &prune.copies, error);
	if (rc == 0) {
		rc = prune_copies(&prune, error);
	}
	for (size_t i = 0; i < prune.versions.count && rc >= 0; i++) {
		if (!prune.stays[i] && is_of_a_copy(prune.versions.rows[i].key)) {
			rc = delete_version(&prune, &prune.versions.rows[i], error);
		}
	}
	*ret_pruned = prune.pruned;
	if (rc >= 0 && prune.refusal.text[0] != '\0') {
		return vrms_error_set(error, -EACCES,
				      "a copy whose lock has ended cannot be deleted (do the "
				      "credentials have s3:DeleteObjectVersion?): %s",
				      prune.refusal.text);
	}
	return rc < 0 ? rc : 0;
}
