/* current.h - keeps the agent from starting a VM from an outdated copy of its definition.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_AGENTS_VM_DEFINITION_CURRENT_H
#define VRMS_AGENTS_VM_DEFINITION_CURRENT_H

#include "agents/vm/vm.h"

/* Compares the file that "config" names with the version that the CIB records.  A current copy
 * costs two reads of a file.  For any other it runs "vrms vm sync", which fetches the current
 * version or takes up an edit.  A start calls it before it reads the file.
 *
 * Returns -ESTALE if the copy is still outdated and no administrator has overruled that. */
VRMS_MUST_CHECK int vrms_vm_make_current(struct vrms_vm *vm, struct vrms_error *error);

#endif
