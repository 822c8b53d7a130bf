/* vm_state.h - what a VM has beside its disks: firmware variables, the TPM's state.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_BACKUP_VM_VM_STATE_H
#define VRMS_BACKUP_VM_VM_STATE_H

#include "backup/repository/point.h"
#include "hypervisor/domain_xml.h"

enum { VRMS_VM_STATE_PATH_BYTES = 320 };

/* Where libvirt keeps the UEFI variables of a VM that names no file, as a format with the VM's
 * name. Source: libvirt, qemuDomainNVRAMPathFormat(). */
#define VRMS_VM_STATE_NVRAM "/var/lib/libvirt/qemu/nvram/%s_VARS.fd"

/* The file of the VM's UEFI variables, there or not; NULL: it has none, or none in a file.
 * room: VRMS_VM_STATE_PATH_BYTES. */
const char *vrms_vm_state_find_nvram(const struct vrms_domain_xml *vm, char *room);

/* The file in which libvirt keeps the state of the VM's TPM; false: there is none.
 * ret_path: VRMS_VM_STATE_PATH_BYTES. */
bool vrms_vm_state_find_tpm(const struct vrms_domain_xml *vm, char *ret_path);

enum vrms_vm_state_old { VRMS_VM_STATE_KEEP, VRMS_VM_STATE_REFUSE, VRMS_VM_STATE_REPLACE };

struct vrms_vm_state {
	const char *nvram;          /* where its UEFI variables go; NULL: it has none */
	const char *uuid;           /* of the VM that gets the TPM's state; normalised; "": none */
	enum vrms_vm_state_old old; /* what to do about files that are there */
};

/* Puts the point's state there.  Returns -EEXIST. */
VRMS_MUST_CHECK int vrms_vm_state_put(struct vrms_repository *repository,
				      const struct vrms_point *point,
				      const struct vrms_vm_state *state, struct vrms_error *error);

#endif
