/* upload.h - brings the files of a repository into a bucket, and keeps them locked.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_BACKUP_REMOTE_UPLOAD_H
#define VRMS_BACKUP_REMOTE_UPLOAD_H

#include "backup/remote/copies.h"

struct vrms_upload {
	struct vrms_repository *repository;
	struct vrms_s3 *s3;
	const struct vrms_store *notes;          /* See backup/remote/record.h. */
	const struct vrms_s3_versions *versions; /* The bucket had these before. */
	struct vrms_s3_state *state;             /* Its files get their versions. */
	unsigned int thread_count;
	int64_t pause_at_ms; /* From this vrms_now_ms() on, no upload begins.  0 means never. */
	void (*found)(void *context, const char *text); /* It is told of damaged packs. */
	void *context;

	/* These are set by the functions below. */
	uint64_t sent_files, sent_bytes, extended_files;
};

/* Uploads the files that the bucket lacks.  Each new pack is checked first, as a verify does.  A
 * damaged one is reported and uploaded all the same, because its other blocks are needed.  Returns
 * -EINPROGRESS if the time for a pause has come.  The next call goes on where this one has ended.
 */
VRMS_MUST_CHECK int vrms_upload_files(struct vrms_upload *upload, struct vrms_error *error);

/* Extends the locks that end before until_s. */
VRMS_MUST_CHECK int vrms_upload_extend(struct vrms_upload *upload, int64_t until_s,
				       struct vrms_error *error);

#endif
