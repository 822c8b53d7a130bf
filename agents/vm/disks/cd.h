/* cd.h - lets a VM start although the image of one of its CDs is missing or closed to QEMU.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_AGENTS_VM_DISKS_CD_H
#define VRMS_AGENTS_VM_DISKS_CD_H

#include "agents/vm/vm.h"

/* Returns a copy of the domain's XML without those CDs, or NULL if there are
 * none.  The caller frees it. */
char *vrms_vm_spare_missing_cds(struct vrms_vm *vm, const char *text);

#endif
