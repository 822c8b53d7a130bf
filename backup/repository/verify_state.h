/* verify_state.h - the documents "verified" and "verified.times" (packs that were read and good,
 * and when) and "damaged".
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_BACKUP_REPOSITORY_VERIFY_STATE_H
#define VRMS_BACKUP_REPOSITORY_VERIFY_STATE_H

#include "backup/repository/repository.h"

struct vrms_verified_pack {
	struct vrms_id id;
	int64_t read_s; /* since 1970 */
};

struct vrms_verified_packs {
	struct vrms_verified_pack *rows; /* sorted by id */
	size_t count;
};

void vrms_verified_packs_done(struct vrms_verified_packs *packs);
/* NULL when no verify has read it. */
const struct vrms_verified_pack *vrms_verified_packs_find(const struct vrms_verified_packs *packs,
							  const struct vrms_id *pack);

/* A repository that was never verified has none. */
VRMS_MUST_CHECK int vrms_verified_packs_read(struct vrms_repository *repository,
					     struct vrms_verified_packs *ret_packs,
					     struct vrms_error *error);

#endif
