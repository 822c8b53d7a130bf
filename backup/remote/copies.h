/* copies.h - finds the copies in a bucket by their states.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_BACKUP_REMOTE_COPIES_H
#define VRMS_BACKUP_REMOTE_COPIES_H

#include "backup/remote/listing.h"
#include "backup/repository/repository.h"

enum { VRMS_STATE_NAME_BYTES = sizeof(VRMS_STATE_PREFIX "20261220T050000Z") };

/* A copy that is dated further ahead was stored under a wrong clock. */
enum { VRMS_STATE_AHEAD_S_MAX = 60 * 60 };

/* The key of a state is its name, "-" and the hash of its content.  Anybody with the credentials
 * can add versions to a key, and MinIO even lets a client choose their times (the header
 * X-Minio-Source-Mtime).  The hash tells the true version from those. */
struct vrms_offsite_copy {
	const struct vrms_s3_version *versions; /* They point into the listing. */
	size_t version_count;
	char name[VRMS_STATE_NAME_BYTES]; /* The state is signed with this name. */
	int64_t time_ms; /* This is the server's time of the oldest version, or a later time in the
			    name. */
};

struct vrms_offsite_copies {
	struct vrms_offsite_copy *rows; /* The rows are sorted from old to new. */
	size_t count;
};

struct vrms_state_key {
	char text[VRMS_STATE_NAME_BYTES + VRMS_ID_TEXT_BYTES];
};

/* Returns the key for a state's name and content, or "" for lack of memory. */
struct vrms_state_key vrms_offsite_state_key(const char *name, const char *text, size_t size);

void vrms_offsite_copies_done(struct vrms_offsite_copies *copies); /* accepts a zeroed one */
VRMS_MUST_CHECK int vrms_offsite_copies_find(const struct vrms_s3_versions *versions,
					     struct vrms_offsite_copies *ret_copies,
					     struct vrms_error *error);

/* Fetches and decodes a state.  Its signature is not checked.  Returns the number of the true
 * version, or -EBADMSG if there is none. */
VRMS_MUST_CHECK int vrms_offsite_head_fetch(struct vrms_s3 *s3,
					    const struct vrms_offsite_copy *copy,
					    struct vrms_s3_state *ret_state,
					    struct vrms_error *error);
/* Does the same, and loads the state's files. */
VRMS_MUST_CHECK int vrms_offsite_state_fetch(struct vrms_s3 *s3,
					     const struct vrms_offsite_copy *copy,
					     struct vrms_s3_state *ret_state,
					     struct vrms_error *error);

struct vrms_s3_state_owner vrms_offsite_owner(const struct vrms_repository *repository);

/* Fetches a state as vrms_offsite_state_fetch() does, and tries again after a wrong download.
 * Returns -EEXIST if it is not the owner's, -ECANCELED, or -EBADMSG if it cannot be read for any
 * reason.  The caller calls _done on the state in every case. */
VRMS_MUST_CHECK int vrms_offsite_own_state(const struct vrms_offsite_bucket *bucket,
					   const struct vrms_offsite_copy *copy,
					   struct vrms_s3_state *ret_state,
					   struct vrms_error *error);

/* Other objects under the prefix may belong to somebody else, such as a remote with a longer one.
 */
bool vrms_offsite_is_of_a_copy(const char *key);

#endif
