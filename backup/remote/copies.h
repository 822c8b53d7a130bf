/* copies.h - finds the copies in a bucket by their states, and deletes those that are not kept.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_BACKUP_REMOTE_COPIES_H
#define VRMS_BACKUP_REMOTE_COPIES_H

#include "backup/remote/s3.h"
#include "backup/remote/state.h"
#include "backup/repository/repository.h"

/* The states of a listing, from old to new by the server's time, which no client can choose.  Only
 * the oldest version of a key counts, because anybody with the credentials can add later ones. */
struct vrms_remote_copies {
	const struct vrms_s3_version **rows; /* The rows point into the listing. */
	size_t count;
};

void vrms_remote_copies_done(struct vrms_remote_copies *copies); /* accepts a zeroed one */
VRMS_MUST_CHECK int vrms_remote_copies_find(const struct vrms_s3_versions *versions,
					    struct vrms_remote_copies *ret_copies,
					    struct vrms_error *error);

/* Fetches and decodes a state.  Its signature is not checked. */
VRMS_MUST_CHECK int vrms_remote_state_fetch(struct vrms_s3 *s3, const struct vrms_s3_version *copy,
					    struct vrms_s3_state *ret_state,
					    struct vrms_error *error);

struct vrms_s3_state_owner vrms_remote_owner(const struct vrms_repository *repository);

/* Returns -EEXIST if the listing has copies, and all of them are of other repositories. */
VRMS_MUST_CHECK int vrms_remote_check_owner(struct vrms_s3 *s3,
					    const struct vrms_s3_versions *versions,
					    const struct vrms_s3_state_owner *owner,
					    struct vrms_error *error);

struct vrms_remote_pruned {
	uint64_t copies, bytes;
};

/* Deletes the copies that the remote's rules do not keep and whose lock has ended, and then the
 * versions that no remaining copy needs.  A version that the server refuses to delete stays until a
 * later call.  Without rules nothing is deleted.  `newest_key` is the state that has just been
 * written. */
VRMS_MUST_CHECK int vrms_remote_prune(struct vrms_s3 *s3, const struct vrms_s3_state_owner *owner,
				      const char *newest_key, struct vrms_remote_pruned *ret_pruned,
				      struct vrms_error *error);

#endif
