/* index_distant.h - finds a block in a distant store with a few small reads.
 *
 * Index files are sorted by hash, so neighbouring blocks of a disk are far apart in them, and each
 * look-up costs three round trips.  But such blocks are mostly in one pack.  So a hit loads that
 * pack's own table, which then answers from memory.
 *
 * The answers are only hints: no checksum covers them, and the packs are not listed.  A block's
 * hash shows whether a hint was right.  If there is none or it was wrong, the complete index
 * decides.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_BACKUP_REPOSITORY_INDEX_DISTANT_H
#define VRMS_BACKUP_REPOSITORY_INDEX_DISTANT_H

#include "backup/repository/index.h"

struct vrms_index_distant; /* Several threads may use it at once. */

/* The index need not be complete.  It gives the packs their rows, and must outlive the result,
 * which the caller owns. */
VRMS_MUST_CHECK int vrms_index_distant_open(struct vrms_index *index,
					    struct vrms_index_distant **ret_distant,
					    struct vrms_error *error);
void vrms_index_distant_free(struct vrms_index_distant *distant); /* accepts NULL */
VRMS_DEFINE_CLEANUP(struct vrms_index_distant *, vrms_index_distant_free);

/* Finds one copy of a block, of this generation if possible.  Returns 1, 0 if there is no hint, or
 * the error of a read that says nothing about damage. */
VRMS_MUST_CHECK int vrms_index_distant_find(struct vrms_index_distant *distant,
					    const struct vrms_name *name, uint32_t generation,
					    struct vrms_location *ret_location);

#endif
