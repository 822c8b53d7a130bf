/* volume.h - where the volumes of libvirt's storage pools lie.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_BACKUP_VM_VOLUME_H
#define VRMS_BACKUP_VM_VOLUME_H

#include "hypervisor/domain_xml.h"

/* Gives each drive that names a pool and a volume the volume's path; "" stays where libvirt does
 * not know it.  uri: libvirt's; NULL: its default. */
VRMS_MUST_CHECK int vrms_volumes_find(const char *uri, struct vrms_domain_xml *vm,
				      struct vrms_error *error);

#endif
