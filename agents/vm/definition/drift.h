/* drift.h - keeps the mark of hypervisor/drift.h in the running domain.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_AGENTS_VM_DEFINITION_DRIFT_H
#define VRMS_AGENTS_VM_DEFINITION_DRIFT_H

#include "agents/vm/vm.h"

/* Brings the mark up to date, and logs a failure.  A new mark makes the monitor's cache stale, so
 * the cache should be written afterwards.  has_booted: see vrms_drift_next_mark(). */
void vrms_vm_mark_drift(struct vrms_vm *vm, const struct vrms_domain_view *domain, bool has_booted);

/* Runs the action "note-disks", with which vm-watch reacts to an event of libvirt.  It records what
 * the next monitor would record about the disks, and leaves the monitor's own files alone. */
VRMS_MUST_CHECK int vrms_vm_note_disks(struct vrms_vm *vm, struct vrms_error *error);

#endif
