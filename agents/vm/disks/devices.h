/* devices.h - remembers the block devices that a VM writes to, and waits for its last writes.
 *
 * Pacemaker starts a VM elsewhere as soon as this host says that it does not run.  A write can
 * outlive QEMU (common/device_writes.h), so the agent says that only after the test of each device.
 * The devices are taken from QEMU's descriptors, because `config` may name other disks by now.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_AGENTS_VM_DISKS_DEVICES_H
#define VRMS_AGENTS_VM_DISKS_DEVICES_H

#include "agents/vm/vm.h"

/* Records the devices of the VM's QEMU, if that runs.  A failure is logged. */
void vrms_vm_note_devices(const struct vrms_vm *vm);

/* Tests the recorded devices of a VM whose QEMU has ended, and then deletes the record.
 *  For a VM that has run here without a record, it tests those of `config`.
 * Returns 0 or -EBUSY. */
VRMS_MUST_CHECK int vrms_vm_await_writes(const struct vrms_vm *vm, int64_t deadline_ms,
					 struct vrms_error *error);

#endif
