/* locks.h - extends the locks of copies, also of the last ones while no new copy succeeds.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_BACKUP_REMOTE_LOCKS_H
#define VRMS_BACKUP_REMOTE_LOCKS_H

#include "backup/remote/copies.h"
#include "backup/remote/record.h"

/* Extends those locks of a state's files that end before need_s, up to until_s.  A failure for one
 * file does not keep the others from their locks, and is no failure if a listing lacks the file. */
VRMS_MUST_CHECK int vrms_offsite_extend(const struct vrms_offsite_bucket *bucket,
					struct vrms_s3_state *state, int64_t need_s,
					int64_t until_s, struct vrms_error *error);

struct vrms_last_copy {
	struct vrms_state_key key;
	char id[VRMS_S3_TEXT_BYTES]; /* This is the version of the state. */
	struct vrms_s3_state state;
	int64_t until_s; /* All of the copy is locked until this time. */
};

/* The newest copy and, unless that one is whole, the newest one that is. */
struct vrms_last_copies {
	struct vrms_last_copy rows[2];
	size_t count;
	struct vrms_s3_state listed; /* Its paths are the keys of all states in the listing. */
};

void vrms_last_copies_done(struct vrms_last_copies *last); /* accepts a zeroed one */

/* Fills a zeroed `last`.  A copy that is newer than the record's may be an intruder's, so it does
 * not count as whole.  One that is dated in the future does not count at all, and `warn` names it.
 * A copy that cannot be read gets all older versions as its files, without their digests.  If
 * `record` is NULL, such a copy is left out.  Returns -EEXIST if all copies are of other
 * repositories. */
VRMS_MUST_CHECK int vrms_last_copies_find(const struct vrms_offsite_bucket *bucket,
					  const struct vrms_offsite_record *record,
					  struct vrms_last_copies *last,
					  void (*warn)(const char *text), struct vrms_error *error);

/* Fills a zeroed `last` with the record's copy, if that can be read.  It needs no listing. */
void vrms_last_copies_recall(const struct vrms_offsite_bucket *bucket,
			     struct vrms_offsite_record *record, struct vrms_last_copies *last);

/* Locks each of the copies for the remote's time again, once a third of that time has passed.  A
 * lock that has ended is renewed only with renews_ended. */
VRMS_MUST_CHECK int vrms_last_copies_keep(const struct vrms_offsite_bucket *bucket,
					  struct vrms_last_copies *last, bool renews_ended,
					  struct vrms_error *error);

#endif
