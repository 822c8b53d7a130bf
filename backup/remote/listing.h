/* listing.h - the versions in a bucket, and which of them can serve a restore.
 *
 * A verify that finds a damaged version stores an empty object "damaged-HASH" for it.  So the next
 * copy learns of the damage from its listing, whichever host has run the verify.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_BACKUP_REMOTE_LISTING_H
#define VRMS_BACKUP_REMOTE_LISTING_H

#include "backup/remote/s3.h"
#include "backup/remote/state.h"
#include "backup/repository/repository.h"

struct vrms_offsite_bucket {
	struct vrms_s3 *s3;
	const struct vrms_s3_state_owner *owner; /* If it is NULL, no signature is checked. */
	struct vrms_s3_versions versions;
};

/* A new lock is a third longer than it must be, so that most copies need not extend it. */
static inline int64_t vrms_offsite_new_lock_end_s(const struct vrms_s3 *s3)
{
	return vrms_s3_now_s(s3) + vrms_s3_remote(s3)->lock_ms / 1000 * 4 / 3;
}

/* Connects to the remote and lists it.  The caller calls _done on the bucket in every case. */
VRMS_MUST_CHECK int vrms_offsite_bucket_open(struct vrms_offsite_bucket *bucket,
					     const struct vrms_policy_remote *remote,
					     const atomic_bool *stop, struct vrms_error *error);
void vrms_offsite_bucket_done(struct vrms_offsite_bucket *bucket); /* accepts a zeroed one */

/* Replaces `listing` by a new one, in which the versions that are marked as damaged are lost. */
VRMS_MUST_CHECK int vrms_offsite_list(struct vrms_s3 *s3, struct vrms_s3_versions *listing,
				      struct vrms_error *error);

/* Takes from the files the versions that are missing or lost, and returns their number.  The bucket
 * is listed again before that, because the last listing may be out of date or wrong. */
VRMS_MUST_CHECK int vrms_offsite_forget_lost(struct vrms_offsite_bucket *bucket,
					     struct vrms_s3_state *state, struct vrms_error *error);

/* Returns true if no file of a state is missing, lost or a copy of local damage. */
bool vrms_offsite_is_whole(const struct vrms_s3_versions *versions,
			   const struct vrms_s3_state *state);

/* Compares a copy with the digests of what was sent: the packs of these damaged blocks,
 * and all files that are no packs.  It marks the versions that differ, and all other packs whose
 * last byte is archived or unreadable.  Returns how many of those
 * files the bucket has lost. */
VRMS_MUST_CHECK int vrms_offsite_mark_damage(const struct vrms_offsite_bucket *bucket,
					     struct vrms_s3_state *state,
					     const struct vrms_damage *damages, size_t count,
					     struct vrms_error *error);

#endif
