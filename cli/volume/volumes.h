/* volumes.h - the life of a volume: made, grown, marked as removed, freed.
 *
 * Extents in use never move, so an old mapping is right until its volume is freed; and that waits
 * for every host's word that it has none.  Copying and wiping are done outside the lock.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_VOLUME_VOLUMES_H
#define VRMS_CLI_VOLUME_VOLUMES_H

#include "cli/base/task.h"
#include "lvm/mapping.h"

/* Makes a volume with an empty qcow2 image of so many bytes, mapped here and added to `use`.
 * Unless _finish() follows while that use lasts, the next sweep frees it. */
VRMS_MUST_CHECK int vrms_volumes_create(struct vrms_task *task, const char *path,
					uint64_t disk_bytes, struct vrms_lv_use *use);
VRMS_MUST_CHECK int vrms_volumes_mark_ready(struct vrms_task *task, const char *path);

VRMS_MUST_CHECK int vrms_volumes_use(struct vrms_task *task, const char *path,
				     struct vrms_lv_use *use);

/* Gives the volume at least so many bytes, and every mapping of it that size. */
VRMS_MUST_CHECK int vrms_volumes_extend(struct vrms_task *task, const char *path, uint64_t bytes);

/* Marks the volume as removed, and sweeps.  That it cannot be freed yet is said, and no error. */
VRMS_MUST_CHECK int vrms_volumes_delete(struct vrms_task *task, const char *path, bool wipes);

/* Wipes and frees what is removed or was never finished, as far as no host uses it.
 * Errors: as vrms_peers_ask() and vrms_writer_begin(). */
VRMS_MUST_CHECK int vrms_volumes_reclaim(struct vrms_task *task, const char *group);

/* Has all members unmap the volume.  -EBUSY: one uses it. */
VRMS_MUST_CHECK int vrms_volumes_check_idle(struct vrms_task *task, const char *path);

/* The size that a guest sees of an image on a volume, another device or in a file. */
VRMS_MUST_CHECK int vrms_volumes_disk_bytes(struct vrms_task *task, const char *path,
					    const char *format, uint64_t *ret_bytes);

/* Reads the size of a disk: from 1M on, rounded up to sectors.  Returns 0 or -EINVAL. */
VRMS_MUST_CHECK int vrms_volumes_parse_size(const char *text, uint64_t *ret_bytes,
					    struct vrms_error *error);

#endif
