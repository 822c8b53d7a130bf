/* hang.h - recognizes a hung guest by the silence of its QEMU guest agent.
 *
 * A monitor with OCF_CHECK_LEVEL=10 fails at the first ping that stays unanswered.  With the
 * parameter hang_timeout, every monitor pings, and fails when a guest agent that has answered
 * before has been silent for that time.  Neither counts while the storage hangs, or while the guest
 * writes to its disks during the first hour of its silence.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_AGENTS_VM_GUEST_HANG_H
#define VRMS_AGENTS_VM_GUEST_HANG_H

#include "agents/vm/vm.h"

/* Pings the guest agent if the monitor is meant to.  Returns 0, or -EIO for a hung guest. */
VRMS_MUST_CHECK int vrms_vm_hang_check(struct vrms_vm *vm, const struct vrms_vm_look *look,
				       struct vrms_error *error);

/* Lets the time of the silence begin anew, because the guest has had no chance to answer. */
void vrms_vm_hang_excuse(const struct vrms_vm *vm);

/* Returns whether a monitor has found hang_timeout exceeded.  The stop then waits for no shutdown,
 * during which Pacemaker would begin no other recovery. */
bool vrms_vm_is_hung(const struct vrms_vm *vm);

#endif
