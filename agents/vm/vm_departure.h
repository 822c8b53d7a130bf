/* vm_departure.h - keeps Pacemaker from losing a VM that migrates.
 *
 * When a transition is aborted during migrate_to, Pacemaker may overlook that the VM runs on the
 * target (pacemaker/cib_reprobe.h), and goes on with a stop on the source.  When it connects
 * to a remote source anew, it erases the record of the migration (remote_node_up()), and goes on
 * with a probe there.  So the source keeps the target's name in HA_RSCTMP, and that stop or probe
 * has the target probed, unless migrate_from has run.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_AGENTS_VM_VM_DEPARTURE_H
#define VRMS_AGENTS_VM_VM_DEPARTURE_H

#include "agents/vm/vm.h"

/* Notes the target before a migration begins. */
VRMS_MUST_CHECK int vrms_vm_departure_note(const struct vrms_vm *vm, struct vrms_error *error);

/* Has Pacemaker probe the noted target, if there is one.  Call it before a stop or a probe answers
 * that the VM does not run here.  If the VM has arrived and the record of vm_destination.h is still
 * there, it deletes that instead.  A probe also deletes a result of migrate_to that a remote host
 * has reported after its history was erased.  A failure is logged, and the note then stays. */
void vrms_vm_departure_report(const struct vrms_vm *vm);

#endif
