/* record.h - the local repository's notes about a remote, in its directory remotes/NAME.
 *
 * "record" tells the schedule and the status how the last copy went, so that neither asks the
 * server.  "files" lists the versions that are in the bucket, so that a copy resumes without
 * believing what others may have written there.  No restore depends on either file.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_BACKUP_REMOTE_RECORD_H
#define VRMS_BACKUP_REMOTE_RECORD_H

#include "backup/policy/policy.h"
#include "backup/remote/s3_text.h"
#include "backup/repository/repository.h"

#define VRMS_REMOTES_PATH "remotes"

/* Times are in seconds since 1970, and 0 means never. */
struct vrms_offsite_record {
	int64_t copied_s;    /* The last complete copy began at this time. */
	int64_t until_s;     /* All of that copy is locked until this time. */
	int64_t failed_s;    /* An attempt failed then, and no copy has succeeded since. */
	bool has_weak_locks; /* The server lets the credentials end the locks of that copy. */
	char state[64];      /* This is the key of that copy's state, or "" in a record of 0.3. */
	char state_id[VRMS_S3_TEXT_BYTES]; /* With its version and size, no listing is needed. */
	int64_t state_bytes;
	char failure[512];
};

/* A record that is missing, is damaged or was made for another URL reads as all zeros. */
VRMS_MUST_CHECK int vrms_offsite_record_read(struct vrms_repository *repository,
					     const struct vrms_policy_remote *remote,
					     struct vrms_offsite_record *ret_record,
					     struct vrms_error *error);

/* `notes` is the store of the directory remotes/NAME, whose write lock the caller holds. */
VRMS_MUST_CHECK int vrms_offsite_record_write(const struct vrms_store *notes,
					      const struct vrms_policy_remote *remote,
					      const struct vrms_offsite_record *record,
					      struct vrms_error *error);

#endif
