/* fetched.h - what a repository has fetched from others, ever: the document "fetched".
 *
 * A point is known by its origin, a hash of what it was at its source.  So one that was dropped
 * here is not fetched again, and one that took another's number is told from it.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_BACKUP_REPOSITORY_FETCHED_H
#define VRMS_BACKUP_REPOSITORY_FETCHED_H

#include "backup/repository/point.h"

struct vrms_fetched;

/* The caller owns the result.  A repository that never fetched anything has an empty one.
 * place: the folder of this run's source; borrowed.  A repository that was made anew there has
 * another id, and has lost what the old one had. */
VRMS_MUST_CHECK int vrms_fetched_read(struct vrms_repository *repository, const char *place,
				      struct vrms_fetched **ret_fetched, struct vrms_error *error);
void vrms_fetched_free(struct vrms_fetched *fetched); /* accepts NULL */
VRMS_DEFINE_CLEANUP(struct vrms_fetched *, vrms_fetched_free);
VRMS_MUST_CHECK int vrms_fetched_write(const struct vrms_fetched *fetched,
				       struct vrms_repository *repository,
				       struct vrms_error *error);

/* The origin of a source's point; ret_origin has VRMS_ID_TEXT_BYTES. */
VRMS_MUST_CHECK int vrms_fetched_origin(const struct vrms_point *point, char *ret_origin,
					struct vrms_error *error);

/* The time of this run: later than that of every run before, whatever the clock says. */
int64_t vrms_fetched_now(const struct vrms_fetched *fetched);

bool vrms_fetched_has(const struct vrms_fetched *fetched, const char *origin);

/* The source `from` has this point now. */
VRMS_MUST_CHECK int vrms_fetched_note(struct vrms_fetched *fetched, const struct vrms_id *from,
				      const char *origin, const struct vrms_point *point,
				      int64_t now_s);

/* Calls `seen` with a sentence for each VM of which the source has lost more than its own pruning
 * explains: all, the newest, or most of what it had at the last fetch.  To be asked after all that
 * the source has was noted with now_s.  Returns how many. */
int vrms_fetched_report_losses(const struct vrms_fetched *fetched, const struct vrms_id *from,
			       int64_t now_s, void (*report)(const char *text));

#endif
