/* differences.h - finds the blocks in which an existing disk differs from a restore point.
 *
 * The disk is read and hashed, and the hashes are compared with the names in the point's tree.  No
 * bitmap is trusted, and no data block is read from the repository.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_BACKUP_DISK_DIFFERENCES_H
#define VRMS_BACKUP_DISK_DIFFERENCES_H

#include "backup/disk/restore.h"

struct vrms_differences {
	uint8_t *bits;        /* one for each block */
	uint64_t bytes;       /* of all blocks that differ */
	uint64_t data_blocks; /* those of them that are not zero in the point */
};

void vrms_differences_done(struct vrms_differences *differences); /* accepts a zeroed one */

/* Compares restore->target, which must have `read`, with restore->part.  The caller calls _done in
 * every case. */
VRMS_MUST_CHECK int vrms_differences_find(const struct vrms_restore *restore,
					  struct vrms_differences *differences,
					  struct vrms_error *error);

/* Whether the block has to be written, which every block has if `differences` is NULL. */
bool vrms_differences_has(const struct vrms_differences *differences, uint64_t block);

#endif
