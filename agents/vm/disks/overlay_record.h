/* overlay_record.h - reads and writes the record of hypervisor/records/overlay_record.h in the CIB.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_AGENTS_VM_DISKS_OVERLAY_RECORD_H
#define VRMS_AGENTS_VM_DISKS_OVERLAY_RECORD_H

#include <jansson.h>

#include "agents/vm/vm.h"
#include "hypervisor/records/overlay_record.h"

/* Returns the record as a new object {target: path}, with the paths still escaped.  It is NULL when
 * the VM has only files, both in its definition and in `live`, which may be NULL.  It is also NULL
 * when Pacemaker does not run the VM.  Errors: -EIO. */
VRMS_MUST_CHECK int vrms_vm_overlays_read(const struct vrms_vm *vm,
					  const struct vrms_domain_xml *live, json_t **ret_record,
					  struct vrms_error *error);

/* Replaces the record in the CIB.  Returns 0 or -EIO. */
VRMS_MUST_CHECK int vrms_vm_overlays_write(const struct vrms_vm *vm, const json_t *record,
					   struct vrms_error *error);

#endif
