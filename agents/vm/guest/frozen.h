/* frozen.h - recognizes a QEMU that stands still although its storage works.
 *
 * vm-watch asks each QEMU every few seconds (quorum/watch/qemu_watch.h).  A QEMU is frozen when
 * monitors have seen one question stay open for 25 s, while the process has neither read nor
 * written, and this host could read its images.  The command of another client gets ten minutes.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_AGENTS_VM_GUEST_FROZEN_H
#define VRMS_AGENTS_VM_GUEST_FROZEN_H

#include "agents/vm/vm.h"

/* Returns 0 if QEMU answers, 1 if it is silent and gets more time, or -EIO if it is frozen. */
VRMS_MUST_CHECK int vrms_vm_frozen_check(struct vrms_vm *vm, const struct vrms_vm_look *look,
					 struct vrms_error *error);

/* Returns whether the last monitor has found QEMU frozen, so that a stop need not ask it. */
bool vrms_vm_is_frozen(const struct vrms_vm *vm);

#endif
