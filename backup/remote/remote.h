/* remote.h - one copy in a bucket, as a store from which a repository is opened for reading.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_BACKUP_REMOTE_REMOTE_H
#define VRMS_BACKUP_REMOTE_REMOTE_H

#include <stdatomic.h>

#include "backup/policy/policy.h"
#include "backup/repository/repository.h"

struct vrms_offsite;

struct vrms_offsite_request {
	const struct vrms_policy_remote *settings;
	/* A date selects the last copy up to that second, and a state's key selects that copy. NULL
	 * selects the newest one that is not dated in the server's future. */
	const char *as_of;
	const atomic_bool *stop; /* It may be NULL. */
	/* A store's read returns only a number, so this function gets the reason of a failure. */
	void (*warn)(const char *text);
};

/* The caller owns the result.  Returns -ENOENT if the bucket had no copy at that time. */
VRMS_MUST_CHECK int vrms_offsite_open(const struct vrms_offsite_request *request,
				      struct vrms_offsite **ret_remote, struct vrms_error *error);
void vrms_offsite_close(struct vrms_offsite *remote); /* accepts NULL */
VRMS_DEFINE_CLEANUP(struct vrms_offsite *, vrms_offsite_close);

/* Whatever would change the store fails with -EROFS. */
const struct vrms_store *vrms_offsite_port(const struct vrms_offsite *remote);

/* The time at which the server stored the copy, in seconds since 1970. */
int64_t vrms_offsite_time_s(const struct vrms_offsite *remote);

/* Checks the copy's signature with the repository that was opened from it.  Returns -EBADMSG if
 * the signature is wrong. */
VRMS_MUST_CHECK int vrms_offsite_authenticate(const struct vrms_offsite *remote,
					      const struct vrms_repository *repository,
					      struct vrms_error *error);

/* Parses "2026-12-20", "2026-12-20 05:00" or "2026-12-20 05:00:30" in local time.  A "T" may stand
 * for the blank, and a final "Z" means UTC.  A day alone means its beginning. */
VRMS_MUST_CHECK int vrms_offsite_date_parse(const char *text, int64_t *ret_time_s,
					    struct vrms_error *error);

#endif
