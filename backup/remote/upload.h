/* upload.h - brings the files of a repository into a bucket.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_BACKUP_REMOTE_UPLOAD_H
#define VRMS_BACKUP_REMOTE_UPLOAD_H

#include "backup/remote/copies.h"

struct vrms_upload {
	struct vrms_repository *repository;
	const struct vrms_offsite_bucket *bucket;
	const struct vrms_store *notes; /* See backup/remote/record.h. */
	struct vrms_s3_state *state;    /* Its files get their versions. */
	unsigned int thread_count;
	int64_t pause_at_ms; /* From this vrms_now_ms() on, no upload begins.  0 means never. */
	void (*found)(void *context, const char *text); /* It is told of damaged packs. */
	void (*lasts)(void *context); /* It is called about twice a minute, between two files. */
	void *context;

	uint64_t sent_files, sent_bytes; /* vrms_upload_files() sets these. */
};

/* Gives the files the versions that the notes have for them.  A remote without notes takes those
 * that were made for its URL under another name. */
void vrms_upload_read_notes(const struct vrms_upload *upload);
VRMS_MUST_CHECK int vrms_upload_write_notes(const struct vrms_upload *upload,
					    struct vrms_error *error);

/* Uploads the files that have no version, unless the bucket has their bytes.  Each new pack is
 * checked first, as a verify does.  A damaged one is reported and uploaded all the same, because
 * its other blocks are needed.  Returns -EINPROGRESS if the time for a pause has come.  The next
 * call goes on where this one has ended.
 */
VRMS_MUST_CHECK int vrms_upload_files(struct vrms_upload *upload, struct vrms_error *error);

#endif
