/* status_record.h - the document "status": what was done beside taking points, and what failed.
 *
 * Only a log: a damaged one is begun anew, no restore depends on it.  In the repository, so that
 * every host reads the same.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_BACKUP_REPOSITORY_STATUS_RECORD_H
#define VRMS_BACKUP_REPOSITORY_STATUS_RECORD_H

#include <jansson.h>

#include "backup/repository/repository.h"

/* What was done to the whole repository. */
enum vrms_status_care {
	VRMS_STATUS_VERIFY, /* everything that no verify had read before */
	VRMS_STATUS_SAMPLE, /* verify with a budget */
	VRMS_STATUS_PRUNE,
	VRMS_STATUS_CARE_COUNT,
};

struct vrms_status_attempt {
	int64_t failed_s; /* since 1970; 0: the last one did not fail */
	uint32_t failed_count;
	const char *host, *text; /* borrowed from the document; "" */
};

/* The caller owns *ret_record, which is an object in every case of success. */
VRMS_MUST_CHECK int vrms_status_read(struct vrms_repository *repository, json_t **ret_record,
				     struct vrms_error *error);

/* When that was last read which waits longest for it, since 1970; 0: nothing ever was. */
int64_t vrms_status_read_s(const json_t *record);

/* ret_findings may be NULL.  Returns the time, since 1970; 0: never. */
int64_t vrms_status_care(const json_t *record, enum vrms_status_care care, int64_t *ret_findings);
struct vrms_status_attempt vrms_status_attempt(const json_t *record, const char *vm);

/* Returns when a recovery sheet was last printed, in seconds since 1970, or 0. */
int64_t vrms_status_sheet_s(const json_t *record);

/* Returns a borrowed object with a member for the place of each known copy, or NULL.  The value is
 * the time of the last complete copy, or 0 for a copy that is made by other means. */
json_t *vrms_status_copies(const json_t *record);

/* These write.  They need the write lock. */
VRMS_MUST_CHECK int vrms_status_note_care(struct vrms_repository *repository,
					  enum vrms_status_care care, int64_t findings,
					  struct vrms_error *error);
VRMS_MUST_CHECK int vrms_status_note_read(struct vrms_repository *repository, int64_t read_s,
					  struct vrms_error *error);
VRMS_MUST_CHECK int vrms_status_note_sheet(struct vrms_repository *repository,
					   struct vrms_error *error);
VRMS_MUST_CHECK int vrms_status_note_copy(struct vrms_repository *repository, const char *place,
					  int64_t time_s, struct vrms_error *error);
/* failure: NULL when it went well. */
VRMS_MUST_CHECK int vrms_status_note_attempt(struct vrms_repository *repository, const char *vm,
					     const char *failure, struct vrms_error *error);

#endif
