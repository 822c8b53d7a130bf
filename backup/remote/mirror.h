/* mirror.h - makes one locked copy of a repository in a bucket.
 *
 * The files go up byte for byte.  Then the locks are extended, because today's restore points use
 * packs of last year.  The state is written last, and only that commits the copy.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_BACKUP_REMOTE_MIRROR_H
#define VRMS_BACKUP_REMOTE_MIRROR_H

#include <stdatomic.h>

#include "backup/policy/policy.h"
#include "backup/repository/repository.h"

struct vrms_mirror {
	struct vrms_repository *repository; /* The caller holds a reader's lock. */
	const char *root;                   /* This is the repository's directory. */
	const struct vrms_policy_remote *remote;
	unsigned int thread_count;
	int64_t lock_wait_ms;   /* It waits so long for another copy to the same remote. */
	int64_t pause_after_ms; /* 0 means never. */
	const atomic_bool *stop;
	void (*found)(const char *text); /* It is told of damage in the repository. */
	void (*warn)(const char *text);
};

struct vrms_mirror_result {
	uint64_t points, files, bytes; /* The copy consists of these. */
	uint64_t sent_files, sent_bytes, extended_files, removed_copies, freed_bytes;
	uint64_t findings;
	int64_t until_s;     /* All of the copy is locked until this time. */
	bool has_weak_locks; /* See vrms_s3_test_overflow(). */
};

/* Makes the copy, and records the outcome (backup/remote/record.h).  It keeps the last copies
 * locked and prunes the bucket even if the copy fails or pauses.  A damaged repository is copied as
 * it is, but nothing is pruned then.
 *
 * Returns -EINPROGRESS after a pause, -ENOLCK if the server does not lock objects, -EBUSY if
 * another copy runs, or another error.  After a failure the result tells what was done so far, or
 * is untouched. */
VRMS_MUST_CHECK int vrms_mirror_run(const struct vrms_mirror *mirror,
				    struct vrms_mirror_result *ret_result,
				    struct vrms_error *error);

/* Keeps the last copies locked while the repository cannot be opened.  It uses only `remote`,
 * `stop` and `warn`. */
void vrms_mirror_keep_locks(const struct vrms_mirror *mirror);

#endif
