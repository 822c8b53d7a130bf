/* copy.h - points into another repository: only blocks that it lacks, each checked on its way.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_BACKUP_REPOSITORY_COPY_H
#define VRMS_BACKUP_REPOSITORY_COPY_H

#include <stdatomic.h>

#include "backup/repository/fetched.h"

struct vrms_copy {
	struct vrms_repository *from;
	struct vrms_repository *to;
	struct vrms_fetched *fetched; /* of `to`; the caller writes it afterwards */
	int64_t now_s;                /* vrms_fetched_now() */
	bool is_asked;                /* for these points: also when they were dropped there */
	const atomic_bool *stop;      /* may be NULL */
	/* Told of each point; there: its number; stored_bytes: what it added; -1: was there
	 * already. */
	void (*copied)(void *context, const struct vrms_point *point, uint64_t there,
		       int64_t stored_bytes);
	void (*failed)(void *context, const struct vrms_point *point, const char *text);
	void *context;
};

/* The two can exchange blocks.  -EINVAL: the same one, or another block size. */
VRMS_MUST_CHECK int vrms_copy_check(const struct vrms_copy *copy, struct vrms_error *error);

/* Copies points of one VM, rising; the caller holds a reader's lock of one and the writer's of
 * the other.
 *
 * What was copied stays when a later point fails, and blocks already there are not sent again.
 * A point whose copy was interrupted goes on with the blocks that it has.
 * A copy is no base of a next backup: its bitmaps are not named.  One whose number another point
 * has there gets the next number.  What was dropped there is not copied again.
 * Returns how many points could not be copied because they are damaged or gone.
 */
VRMS_MUST_CHECK int vrms_copy_points(const struct vrms_copy *copy, const struct vrms_point *points,
				     size_t count, struct vrms_error *error);

#endif
