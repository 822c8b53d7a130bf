/* firmware.h - has vrms carry the VM's UEFI variables and TPM state (cluster/firmware_state.h).
 *
 * For a VM without such files in libvirt's directories these functions start no program.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_AGENTS_VM_DISKS_FIRMWARE_H
#define VRMS_AGENTS_VM_DISKS_FIRMWARE_H

#include "agents/vm/vm.h"

/* Puts the newest state in place before a start.  Returns 0 or -EIO. */
VRMS_MUST_CHECK int vrms_vm_firmware_fetch(const struct vrms_vm *vm, struct vrms_error *error);

/* Sends the state to the other hosts when the VM has come or has stopped.  A failure is only
 * logged, because the next start asks this host again. */
void vrms_vm_firmware_send(const struct vrms_vm *vm);

/* Returns -EIO if the migration would delete the TPM's state. */
VRMS_MUST_CHECK int vrms_vm_firmware_check_migration(const struct vrms_vm *vm,
						     struct vrms_error *error);

#endif
