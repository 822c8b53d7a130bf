/* restore_target.h - checks and opens the place to which a restore writes a disk.
 *
 * A target is a file, a block device, a volume of a shared group or a disk on the network.  The
 * checks are separate from the opening, so that a restore can refuse before it has changed
 * anything.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_BACKUP_COMMAND_RESTORE_TARGET_H
#define VRMS_BACKUP_COMMAND_RESTORE_TARGET_H

#include "backup/command/restore_place.h"
#include "lvm/mapping.h"

/* Checks that the part may be written to its place, finds out how, and changes nothing.  Returns
 * -EEXIST, -ENODEV, -ENOSPC, -EBUSY when another VM or process depends on the old content, or
 * -EINVAL when the VM could not read the new one. */
VRMS_MUST_CHECK int vrms_restore_check_target(const struct vrms_restore_request *request,
					      struct vrms_restore_place *place,
					      struct vrms_error *error);

/* Returns true if the restore may replace existing data.  A disk on the network always exists, and
 * is written without --overwrite. */
bool vrms_restore_may_replace(const struct vrms_restore_request *request,
			      const struct vrms_restore_place *places, size_t count);

/* Returns -EAGAIN if such a restore could hit a VM that the checks have not seen.  It comes after
 * all of them, so that its advice of --force hides no known conflict.  Hosts that could not be
 * asked at all only cause a note. */
VRMS_MUST_CHECK int vrms_restore_refuse_doubt(const struct vrms_restore_request *request,
					      const struct vrms_restore_place *places, size_t count,
					      struct vrms_error *error);

/* Returns -EBUSY when a QEMU on any host with the same file system has the place open. */
VRMS_MUST_CHECK int vrms_restore_refuse_open(const struct vrms_restore_place *place,
					     struct vrms_error *error);

/* Opens place->target.  With place->is_direct, this may destroy the old content. */
VRMS_MUST_CHECK int vrms_restore_open(const struct vrms_restore_request *request,
				      struct vrms_restore_place *place, struct vrms_error *error);

/* Has "vrms storage" create or extend a volume of a shared group.  Afterwards the volume is large
 * enough, is mapped on this host and listed in `use`, and no other host has it open. */
VRMS_MUST_CHECK int vrms_restore_volume_prepare(const struct vrms_restore_request *request,
						const struct vrms_restore_place *place,
						struct vrms_lv_use *use, struct vrms_error *error);

#endif
