/* base.h - keeps a VM from starting on an image that is another VM's backing file.
 *
 * The first write to a backing file ruins every image above it.  QEMU's locks prevent that only
 * while the other VM runs.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_AGENTS_VM_DISKS_BASE_H
#define VRMS_AGENTS_VM_DISKS_BASE_H

#include "agents/vm/vm.h"

/* Returns -EINVAL when the VM would write to a backing file of another VM.  The other VMs are those
 * in the directory of `config` and those that this host's libvirt has defined.
 * A VM does not count when its image is a file that is gone, or that is older than the last write
 * to the backing file.  A refusal would save nothing then, and would keep a VM from failing over.
 *
 * Their storage may hang, and that must not delay a fail-over.  So a child reads it for half a
 * second at most, and the start goes on with a warning if the child has found nothing by then. */
VRMS_MUST_CHECK int vrms_vm_refuse_base(struct vrms_vm *vm, struct vrms_error *error);

#endif
