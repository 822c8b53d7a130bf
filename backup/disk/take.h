/* take.h - what every way of taking a backup shares: the request, the plan, the job.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_BACKUP_DISK_TAKE_H
#define VRMS_BACKUP_DISK_TAKE_H

#include <stdatomic.h>

#include "backup/disk/job.h"
#include "backup/disk/plan.h"

#define VRMS_TAKE_BITMAP_PREFIX "vrms-"
enum {
	VRMS_TAKE_BITMAP_BYTES =
	    sizeof(VRMS_TAKE_BITMAP_PREFIX) + VRMS_ID_TEXT_BYTES + 2 * sizeof(size_t)
};

/* A new name of a bitmap, never used before, that tells the repository.  ret_name:
 * VRMS_TAKE_BITMAP_BYTES. */
VRMS_MUST_CHECK int vrms_take_name_bitmap(const struct vrms_repository *repository, char *ret_name,
					  struct vrms_error *error);
/* Derives the name for one disk's bitmap from the name of the backup's.  Each disk has a name of
 * its own, so that a copy of one image cannot pass for another.  Number 0 gets the backup's name
 * itself, and all the others begin with it.  ret_name: VRMS_TAKE_BITMAP_BYTES. */
void vrms_take_name_disk_bitmap(const char *backup, size_t number, char *ret_name);
/* Whether the bitmap was begun for this repository: others may back up the same disks in turn. */
bool vrms_take_is_own_bitmap(const struct vrms_repository *repository, const char *name);

/* Asks for a full when the point is to be self-contained. */
enum vrms_mode vrms_take_mode(const struct vrms_take *take);

/* The bitmap of the last full of a disk, which differentials need; "" none.
 * points: of this VM, rising. */
const char *vrms_take_full_bitmap(const struct vrms_point_list *points, const char *disk);

/* Runs the job: the generation is that of the last point, or a new one that shares nothing.
 * points: of this VM. */
VRMS_MUST_CHECK int vrms_take_run(struct vrms_repository *repository, struct vrms_job job,
				  const struct vrms_point_list *points,
				  struct vrms_point *ret_point, struct vrms_error *error);

#endif
