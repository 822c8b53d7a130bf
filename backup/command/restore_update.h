/* restore_update.h - decides whether a restore can keep an existing disk and write only the blocks
 * that differ, and finds those blocks.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_BACKUP_COMMAND_RESTORE_UPDATE_H
#define VRMS_BACKUP_COMMAND_RESTORE_UPDATE_H

#include "backup/command/restore_place.h"

/* Whether the place, which has passed vrms_restore_check_target(), is worth a comparison. */
bool vrms_restore_may_update(const struct vrms_restore_request *request,
			     const struct vrms_restore_place *place);

/* Opens place->target, which is restore->target, without changing the disk's content, and fills
 * place->differences.  The target stays open, so QEMU's locks keep a VM from changing the disk
 * before it is written.
 *
 * After an error the target is closed, and the text says why the disk has to be written whole. */
VRMS_MUST_CHECK int vrms_restore_compare(const struct vrms_restore_request *request,
					 const struct vrms_restore *restore,
					 struct vrms_restore_place *place,
					 struct vrms_error *error);

/* Returns -ENOSPC if the files that were compared could fill their file systems half way. */
VRMS_MUST_CHECK int vrms_restore_check_growth(const struct vrms_restore_request *request,
					      const struct vrms_restore_place *places,
					      size_t place_count, struct vrms_error *error);

/* If any disk is going to be written in place, leaves all image files with only their partial names
 * until they are published, because the disks belong together. */
VRMS_MUST_CHECK int vrms_restore_set_aside(struct vrms_restore_place *places, size_t count,
					   struct vrms_error *error);

/* Writes the blocks that differ. */
VRMS_MUST_CHECK int vrms_restore_update(const struct vrms_restore *restore,
					struct vrms_restore_place *place, struct vrms_error *error);

/* A new image takes the place of one that an earlier restore has set aside, which may hold the only
 * good copy of a block.  If there is such a file, this fails unless the whole disk can be read from
 * the repository. */
VRMS_MUST_CHECK int vrms_restore_spare_partial(const struct vrms_restore *restore,
					       const struct vrms_restore_place *place,
					       struct vrms_error *error);

/* After a failure, names the files that have not got their names back. */
void vrms_restore_note_set_aside(const struct vrms_restore_place *places, size_t count);

#endif
