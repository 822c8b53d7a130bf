/* restore_update.h - decides whether a restore can keep an existing disk, or the partial file of an
 * earlier restore, and write only the blocks that differ.  It also finds those blocks.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_BACKUP_COMMAND_RESTORE_UPDATE_H
#define VRMS_BACKUP_COMMAND_RESTORE_UPDATE_H

#include "backup/command/restore_place.h"

/* Whether the place, which has passed vrms_restore_check_target(), is worth a comparison. */
bool vrms_restore_may_update(const struct vrms_restore_request *request,
			     const struct vrms_restore_place *place);

/* The same for the place's partial file.  The comparison takes it if place->is_resumed is set. */
bool vrms_restore_may_resume(const struct vrms_restore_request *request,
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

/* Reads and checks the blocks that are going to be written over the old content.  Those from a
 * distant store are kept in a temporary file if there is room, or they would be downloaded twice.
 */
VRMS_MUST_CHECK int vrms_restore_read_ahead(struct vrms_restore restore,
					    struct vrms_restore_place *place,
					    struct vrms_error *error);

/* Writes the blocks that differ. */
VRMS_MUST_CHECK int vrms_restore_update(const struct vrms_restore *restore,
					struct vrms_restore_place *place, struct vrms_error *error);

/* A partial file may be the old image, which an earlier restore has set aside, and hold the only
 * good copy of a block.  If there is such a file, this fails unless the blocks that are going to
 * replace its content can be read from the repository. */
VRMS_MUST_CHECK int vrms_restore_spare_partial(const struct vrms_restore *restore,
					       const struct vrms_restore_place *place,
					       struct vrms_error *error);

/* After a failure, names the partial files that stay.  With keeps_all none is removed. */
void vrms_restore_leave_partial(struct vrms_restore_place *places, size_t count, bool keeps_all);

#endif
