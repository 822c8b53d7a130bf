/* drives.h - chooses the disks of a VM that a backup reads.
 *
 * Every disk with data that is left out is recorded with the reason, so that a restore point never
 * looks more complete than it is.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_BACKUP_VM_DRIVES_H
#define VRMS_BACKUP_VM_DRIVES_H

#include "backup/repository/point.h"
#include "hypervisor/domain_xml.h"

struct vrms_drives_choice {
	const char *const *excluded; /* targets that are not wanted */
	size_t excluded_count;
	bool is_active; /* the VM runs */
};

/* Removes from the VM's list the drives that are not backed up.  CD-ROMs, floppy disks and empty
 * drives are dropped silently.  Disks that are excluded or cannot be read are added to ret_gaps,
 * which the caller has zeroed.
 *
 * Returns -ENOENT when an excluded disk does not exist, or -EINVAL when no disk is left.
 */
VRMS_MUST_CHECK int vrms_drives_choose(struct vrms_domain_xml *vm,
				       const struct vrms_drives_choice *choice,
				       struct vrms_point_gaps *ret_gaps, struct vrms_error *error);

#endif
