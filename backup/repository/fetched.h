/* fetched.h - remembers, in the document "fetched", which points were copied into this repository.
 *
 * Each fetched point is recorded by its origin, a hash of the point as it was in the source
 * repository.  So a point that was pruned here is not fetched again, and a new point that reuses an
 * old number is recognized as new.  The record also shows when a source has lost points.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_BACKUP_REPOSITORY_FETCHED_H
#define VRMS_BACKUP_REPOSITORY_FETCHED_H

#include "backup/repository/point.h"

struct vrms_fetched;

/* Reads the record, which is empty in a repository that has never fetched a point.  The caller owns
 * the result.
 *
 * `place` is the folder of this run's source, and is borrowed.  A repository that was created anew
 * in that folder has another id, but counts as having lost the points of the old one.
 */
VRMS_MUST_CHECK int vrms_fetched_read(struct vrms_repository *repository, const char *place,
				      struct vrms_fetched **ret_fetched, struct vrms_error *error);
void vrms_fetched_free(struct vrms_fetched *fetched); /* accepts NULL */
VRMS_DEFINE_CLEANUP(struct vrms_fetched *, vrms_fetched_free);
VRMS_MUST_CHECK int vrms_fetched_write(const struct vrms_fetched *fetched,
				       struct vrms_repository *repository,
				       struct vrms_error *error);

/* Computes the origin of a point of the source.  ret_origin has VRMS_ID_TEXT_BYTES. */
VRMS_MUST_CHECK int vrms_fetched_origin(const struct vrms_point *point, char *ret_origin,
					struct vrms_error *error);

/* Returns the time stamp for this run.  It is later than that of every earlier run, even when the
 * clock has been set back. */
int64_t vrms_fetched_now(const struct vrms_fetched *fetched);

bool vrms_fetched_has(const struct vrms_fetched *fetched, const char *origin);

/* Records that the source `from` has this point now. */
VRMS_MUST_CHECK int vrms_fetched_note(struct vrms_fetched *fetched, const struct vrms_id *from,
				      const char *origin, const struct vrms_point *point,
				      int64_t now_s);

/* Calls the function with a message for each VM of which the source has lost more than pruning
 * explains: all points, the newest one, or most of those that it had at the previous copy.  Every
 * point of the source must have been noted with now_s before.  Returns the number of messages. */
int vrms_fetched_report_losses(const struct vrms_fetched *fetched, const struct vrms_id *from,
			       int64_t now_s, void (*report)(const char *text));

#endif
