/* volume.h - finds the paths of disks that a domain names by storage pool and volume.
 *
 * The XML of such a disk has no path, but the backup needs one to read or to recognize the image.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_BACKUP_VM_VOLUME_H
#define VRMS_BACKUP_VM_VOLUME_H

#include "hypervisor/domain_xml.h"

/* Sets the path of each drive that names a pool and a volume.  The path stays "" when libvirt does
 * not know the volume.  `uri` is that of libvirt, or NULL for its default. */
VRMS_MUST_CHECK int vrms_volumes_find(const char *uri, struct vrms_domain_xml *vm,
				      struct vrms_error *error);

#endif
