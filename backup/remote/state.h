/* state.h - the list of the object versions that make up one copy of a repository.
 *
 * A copy exists exactly when its state is in the bucket, as "state-TIME-HASH".  The state is
 * readable, because it names the version of the key file.  A signature with the repository's key
 * shows that it was written for this repository and under this name.  The rows are in a
 * second object, the list, and the state has the hash of each page of it.  So a reader fetches only
 * the pages that it needs.  In version 1, which the local notes still have, the rows are in the
 * state itself.  vrms_backup_remote(7) has the format.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_BACKUP_REMOTE_STATE_H
#define VRMS_BACKUP_REMOTE_STATE_H

#include "backup/remote/s3.h"
#include "backup/repository/crypto.h"
#include "backup/repository/format.h"

/* The states have no directory, because on MinIO an object with a directory's name hides that
 * directory from every listing, and an intruder could lock such an object. */
#define VRMS_STATE_PREFIX "state-"
#define VRMS_LIST_PREFIX  "list-"

/* One PUT takes at most 5 GB and cannot be resumed, so a large index file is stored in pieces.  The
 * format takes the name of the file and the number of a piece. */
#define VRMS_PIECES_PATH  "pieces"
#define VRMS_PIECE_FORMAT VRMS_PIECES_PATH "/%.32s/%04u"

enum { VRMS_STATE_BYTES_MAX = 256 << 20, VRMS_PIECE_BYTES = 1 << 30 };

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
	struct vrms_s3_state_file list; /* A decoded state of version 2 has a list and its pages. */
	struct vrms_s3_state_page *pages;
	size_t page_count;
};

struct vrms_s3_state_page {
	char *first_path;
	uint64_t offset, bytes; /* in the list */
	uint8_t digest[VRMS_DIGEST_BYTES];
	struct vrms_s3_state rows; /* It is empty until vrms_s3_state_part() needs the page. */
};

void vrms_s3_state_done(struct vrms_s3_state *state); /* accepts a zeroed one */

/* Appends a file without a version.  Returns NULL for lack of memory. */
struct vrms_s3_state_file *vrms_s3_state_add(struct vrms_s3_state *state, const char *path,
					     uint64_t bytes);
/* Appends the file "index/NAME", or its pieces.  Returns 0 or -ENOMEM. */
VRMS_MUST_CHECK int vrms_s3_state_add_index(struct vrms_s3_state *state, const char *name,
					    uint64_t bytes);
/* Returns where a row's bytes begin in the repository's file, and gives the path of that file.
 * ret_path has VRMS_S3_TEXT_BYTES. */
uint64_t vrms_s3_state_source(const struct vrms_s3_state_file *file, char *ret_path);
void vrms_s3_state_sort(struct vrms_s3_state *state);
const struct vrms_s3_state_file *vrms_s3_state_find(const struct vrms_s3_state *state,
						    const char *path);

/* The repository for which a state is signed. */
struct vrms_s3_state_owner {
	struct vrms_id id;
	const struct vrms_key *master; /* If it is NULL, the signature is only a checksum. */
};

/* Encodes the files that have a version, in version 1.  The caller frees the text. */
VRMS_MUST_CHECK int vrms_s3_state_encode(const struct vrms_s3_state *state, const char *name,
					 const struct vrms_s3_state_owner *owner, char **ret_text,
					 struct vrms_error *error);

/* Stores the list of the files that have a version, with a lock until that time, and encodes the
 * state of version 2 that names it.  The caller frees the text. */
VRMS_MUST_CHECK int vrms_s3_state_store(struct vrms_s3 *s3, const struct vrms_s3_state *state,
					const char *name, const struct vrms_s3_state_owner *owner,
					int64_t until_s, char **ret_text, struct vrms_error *error);

/* Returns -EBADMSG, or -EPROTONOSUPPORT for a later format.  The signature is not checked.  A state
 * of version 2 has no files until it is loaded. */
VRMS_MUST_CHECK int vrms_s3_state_decode(const char *text, size_t size,
					 struct vrms_s3_state *ret_state, struct vrms_error *error);

/* Fetches all files of a decoded state, and adds the list as one more file.  Returns -EBADMSG if a
 * page is not the one that the state names, or the error of the request. */
VRMS_MUST_CHECK int vrms_s3_state_load(struct vrms_s3 *s3, struct vrms_s3_state *state,
				       struct vrms_error *error);

struct vrms_s3_state_range {
	const char *from, *to; /* Both paths belong to the range. */
	int (*seen)(void *context, const struct vrms_s3_state_file *file);
	void *context;
};

/* Fetches the pages of a range that no earlier call has fetched, and calls `seen` for each file in
 * the range.  The files live as long as the state.  The errors are
 * those of vrms_s3_state_load() and of `seen`. */
VRMS_MUST_CHECK int vrms_s3_state_part(struct vrms_s3 *s3, struct vrms_s3_state *state,
				       const struct vrms_s3_state_range *range,
				       struct vrms_error *error);

bool vrms_s3_state_is_signed(const struct vrms_s3_state *state, const char *name,
			     const struct vrms_s3_state_owner *owner);

#endif
