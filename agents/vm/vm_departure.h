/* vm_departure.h - keeps Pacemaker from losing a VM that has migrated away from a remote host.
 *
 * Until migrate_from has run, only the source's history says that the VM may run on the target.
 * Pacemaker erases the history of a remote host whenever it connects to it anew, as it does after
 * the loss of the connection's holder (remote_node_up() in its controld_remote_ra.c).  It then
 * probes the source, but trusts its old record of the target, and could start the VM on a third
 * host.  So the source keeps the target's name in HA_RSCTMP until the stop that ends the migration.
 * A probe that comes before that stop deletes the old record, and Pacemaker probes the target too.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_AGENTS_VM_VM_DEPARTURE_H
#define VRMS_AGENTS_VM_VM_DEPARTURE_H

#include "agents/vm/vm.h"

/* Notes the target before a migration begins.  It does nothing on a host of the ring. */
VRMS_MUST_CHECK int vrms_vm_departure_note(const struct vrms_vm *vm, struct vrms_error *error);

/* Has Pacemaker probe the noted target, if there is one.  Call it before a probe answers that the
 * VM does not run here.  A failure is logged, and the note then stays for the next probe. */
void vrms_vm_departure_report(const struct vrms_vm *vm);

void vrms_vm_departure_forget(const struct vrms_vm *vm);

#endif
