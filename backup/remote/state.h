/* state.h - the list of the object versions that make up one copy of a repository.
 *
 * A copy exists exactly when its state is in the bucket, as "state-TIME-HASH".  The state is
 * readable, because it names the version of the key file.  A signature with the repository's key
 * shows that it was written for this repository and under this name.  vrms_backup_remote(7) has the
 * format.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_BACKUP_REMOTE_STATE_H
#define VRMS_BACKUP_REMOTE_STATE_H

#include "backup/remote/s3_text.h"
#include "backup/repository/crypto.h"
#include "backup/repository/format.h"

/* The states have no directory, because on MinIO an object with a directory's name hides that
 * directory from every listing, and an intruder could lock such an object. */
#define VRMS_STATE_PREFIX "state-"

enum { VRMS_STATE_BYTES_MAX = 256 << 20 };

struct vrms_s3_state_file {
	char *path;
	char *id; /* This is the version's id, or NULL if the file is not in the bucket. */
	uint64_t bytes;
	int64_t until_s; /* The version is locked at least until this time. */
	uint8_t md5[VRMS_S3_MD5_BYTES];
	/* The first bytes of the file, padded with zeros.  They spare a request for each pack. */
	uint8_t head[VRMS_PACK_HEADER_BYTES];
	bool is_damaged; /* The pack had damaged blocks, so the next copy checks it again. */
};

struct vrms_s3_state {
	struct vrms_s3_state_file *files; /* The files are sorted by path. */
	size_t count;
	uint8_t digest[VRMS_DIGEST_BYTES], signature[VRMS_DIGEST_BYTES]; /* of a decoded one */
};

void vrms_s3_state_done(struct vrms_s3_state *state); /* accepts a zeroed one */

/* Appends a file without a version.  Returns NULL for lack of memory. */
struct vrms_s3_state_file *vrms_s3_state_add(struct vrms_s3_state *state, const char *path,
					     uint64_t bytes);
void vrms_s3_state_sort(struct vrms_s3_state *state);
const struct vrms_s3_state_file *vrms_s3_state_find(const struct vrms_s3_state *state,
						    const char *path);

/* The repository for which a state is signed. */
struct vrms_s3_state_owner {
	struct vrms_id id;
	const struct vrms_key *master; /* If it is NULL, the signature is only a checksum. */
};

/* Encodes the files that have a version.  The caller frees the text. */
VRMS_MUST_CHECK int vrms_s3_state_encode(const struct vrms_s3_state *state, const char *name,
					 const struct vrms_s3_state_owner *owner, char **ret_text,
					 struct vrms_error *error);

/* Returns -EBADMSG, or -EPROTONOSUPPORT for a later format.  The signature is not checked. */
VRMS_MUST_CHECK int vrms_s3_state_decode(const char *text, size_t size,
					 struct vrms_s3_state *ret_state, struct vrms_error *error);

bool vrms_s3_state_is_signed(const struct vrms_s3_state *state, const char *name,
			     const struct vrms_s3_state_owner *owner);

#endif
