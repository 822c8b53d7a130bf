/* firmware_files.h - names the files in which libvirt keeps a VM's firmware state on each host.
 *
 * The firmware state consists of the UEFI variables and the state of an emulated TPM.  A file that
 * the definition places outside libvirt's directories is treated as a disk, and is not listed here.
 *
 * Sources: qemuDomainNVRAMPathFormat() and qemuTPMEmulatorStorageBuildPath() of libvirt.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_HYPERVISOR_FIRMWARE_FILES_H
#define VRMS_HYPERVISOR_FIRMWARE_FILES_H

#include "common/format.h"
#include "hypervisor/domain_xml.h"

#define VRMS_NVRAM_FOLDER "/var/lib/libvirt/qemu/nvram"
#define VRMS_SWTPM_FOLDER "/var/lib/libvirt/swtpm"

struct vrms_firmware_files {
	struct vrms_domain_id id;
	struct vrms_format nvram; /* the path, or "" */
	bool has_tpm;
};

/* These are the names that the files have in a restore point. */
extern const char *const vrms_firmware_parts[3];
#define VRMS_EACH_FIRMWARE_PART(part)                       \
	for (const char *const *part = vrms_firmware_parts; \
	     part < vrms_firmware_parts + VRMS_COUNT_OF(vrms_firmware_parts); part++)

/* Returns the path of a part, or "" for variables outside libvirt's directory. */
struct vrms_format vrms_firmware_path(const char *uuid, const char *nvram, const char *part);

/* Returns whether the definition, which may be NULL, has a UUID and any such file. */
bool vrms_firmware_files_read(const char *xml, struct vrms_firmware_files *ret_files);

/* Does the same with the definition in a file. */
bool vrms_firmware_files_load(const char *path, struct vrms_firmware_files *ret_files);

/* Does the same with a domain of this host, without asking libvirt.  It returns false unless the
 * guest runs or a user has paused it, so the blank files of an incoming migration do not count. */
bool vrms_firmware_files_running(const char *name, struct vrms_firmware_files *ret_files);

#endif
