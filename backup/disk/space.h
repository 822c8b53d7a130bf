/* space.h - whether disks fit where they are to be restored to.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_BACKUP_DISK_SPACE_H
#define VRMS_BACKUP_DISK_SPACE_H

#include "backup/repository/point.h"

enum { VRMS_SPACE_WANTS_MAX = 64 };

/* A disk, and the file that it is to become. */
struct vrms_space_want {
	const char *path; /* of a file that need not be there, in a folder that is; borrowed */
	const struct vrms_point_part *part;
	const uint64_t *growth_bytes; /* of a file that is updated in place; NULL: a new file */
};

/* Sees, before anything is written, whether every file system has room for what is not zero of the
 * disks that go there.  Devices, URIs and what cannot be looked at are passed over.
 *
 * count: at most VRMS_SPACE_WANTS_MAX.
 * Returns 0, -ENOSPC with both figures, or the error of reading a disk's map.
 */
VRMS_MUST_CHECK int vrms_space_check(struct vrms_repository *repository,
				     const struct vrms_space_want *wants, size_t count,
				     struct vrms_error *error);

/* Checks that a block device is not mounted, and that it has room for the whole disk or, without
 * is_raw, for a qcow2 image of it.  Returns -ENOSPC, or the error of opening the device. */
VRMS_MUST_CHECK int vrms_space_check_device(struct vrms_repository *repository,
					    const struct vrms_space_want *want, bool is_raw,
					    struct vrms_error *error);

/* As vrms_space_check() for all of a point's disks in one folder. */
VRMS_MUST_CHECK int vrms_space_check_folder(struct vrms_repository *repository,
					    const struct vrms_point *point, const char *folder,
					    struct vrms_error *error);

#endif
