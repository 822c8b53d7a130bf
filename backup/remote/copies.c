/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/remote/copies.h"

#include <errno.h>
#include <fnmatch.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <time.h>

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
		if (vrms_s3_is_refusal(rc)) {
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

int vrms_offsite_own_state(const struct vrms_offsite_bucket *bucket,
			   const struct vrms_offsite_copy *copy, struct vrms_s3_state *ret_state,
			   struct vrms_error *error)
{
	int rc = vrms_offsite_state_fetch(bucket->s3, copy, ret_state, error);

	if (rc == -EBADMSG) {
		rc = vrms_offsite_state_fetch(bucket->s3, copy, ret_state, error);
	}
	if (rc >= 0 && bucket->owner != NULL &&
	    !vrms_s3_state_is_signed(ret_state, copy->name, bucket->owner)) {
		return -EEXIST;
	}
	return rc >= 0 || rc == -ECANCELED ? rc : -EBADMSG;
}

bool vrms_offsite_is_of_a_copy(const char *key)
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
