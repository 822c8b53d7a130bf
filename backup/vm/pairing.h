/* pairing.h - finds out which of a VM's present disks are those of a restore point.
 *
 * Disks are paired by their serial numbers and paths (hypervisor/records/disk_identity.h).  A
 * target such as vdb proves nothing, because a new disk gets that of a removed one.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_BACKUP_VM_PAIRING_H
#define VRMS_BACKUP_VM_PAIRING_H

#include "backup/repository/point.h"
#include "backup/vm/known_vms.h"
#include "common/format.h"

/* The items are disks in the VM's inventory. */
struct vrms_pair {
	const struct vrms_item *partner; /* NULL if the VM has no disk that is surely this one */
	/* Without a partner, this disk may be the same one.  If it is NULL too, the disk was
	 * removed. */
	const struct vrms_item *suspect;
	struct vrms_format serial,
	    first;      /* The disk had this identity; the serial number may be "". */
	bool has_moved; /* `first` has the mark of a move. */
	bool was_own;   /* The VM wrote to the disk, and did not share it. */
};

/* Returns a new array with a pair for each part of the point, which is zeroed for a file.  `vm` is
 * NULL if there is no such VM. */
VRMS_MUST_CHECK int vrms_pair_disks(struct vrms_repository *repository,
				    const struct vrms_point *point, const struct vrms_known_vm *vm,
				    struct vrms_pair **ret_pairs, struct vrms_error *error);

#endif
