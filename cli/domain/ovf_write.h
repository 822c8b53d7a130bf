/* ovf_write.h - describes a VM in the Open Virtualization Format, for "vrms vm export".
 *
 * The description is OVF 1.1 and names only hardware that both VMware and VirtualBox accept.  All
 * disks go to one controller in the order of booting, because OVF has no boot order that both
 * honour.  The module does no I/O.
 *
 * Source: DMTF's DSP0243 1.1.0; the descriptions that vCenter writes; VirtualBox's ovfreader.cpp.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_DOMAIN_OVF_WRITE_H
#define VRMS_CLI_DOMAIN_OVF_WRITE_H

#include "cli/domain/xml_edit.h"

enum { VRMS_OVF_DISKS_MAX = 30 }; /* the ports of VMware's and VirtualBox's SATA controller */

struct vrms_ovf_disk {
	const xmlNode *element; /* the <disk> of the definition */
	const char *file;       /* the name of its stream-optimized VMDK in the archive */
	uint64_t file_bytes, capacity_bytes;
};

/* Returns the text, which the caller frees. */
char *vrms_ovf_write(const struct vrms_xml_edit *definition, const struct vrms_ovf_disk *disks,
		     size_t disk_count);

#endif
