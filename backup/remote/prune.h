/* prune.h - deletes the copies in a bucket that are not kept.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_BACKUP_REMOTE_PRUNE_H
#define VRMS_BACKUP_REMOTE_PRUNE_H

#include "backup/remote/copies.h"

struct vrms_offsite_pruned {
	uint64_t copies, bytes;
};

/* Deletes the copies that the remote's rules do not keep and whose lock has ended, and then the
 * versions that neither a remaining copy nor the files in `pending` need.  A version that the
 * server refuses to delete stays until a later call.  Without rules nothing is deleted.
 *
 * last_key: the rules judge this copy and the older ones.  It is "" if there is none.
 * listed: its paths are the keys of states that an earlier listing had.  All must still be listed.
 * Returns an error at the end if a state cannot be read or an unlocked copy cannot be deleted. */
VRMS_MUST_CHECK int vrms_offsite_prune(const struct vrms_offsite_bucket *bucket,
				       const char *last_key, const struct vrms_s3_state *listed,
				       const struct vrms_s3_state *pending,
				       struct vrms_offsite_pruned *ret_pruned,
				       struct vrms_error *error);

#endif
