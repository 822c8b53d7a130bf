/* crash_loop.h - sends a guest that keeps crashing to another host, and then delays its boots.
 *
 * Pacemaker's migration-threshold would end by barring every host, and its failure-timeout does not
 * grow.  So each host counts the failures of the VM that follow each other closely.  The third one
 * bans the VM from the host for a moment.  After each further one, the start leaves the guest
 * paused for a time (guest/order.h), so that no action of Pacemaker waits.  None of this applies to
 * a VM for which the admin has set a migration-threshold.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_AGENTS_VM_GUEST_CRASH_LOOP_H
#define VRMS_AGENTS_VM_GUEST_CRASH_LOOP_H

#include "agents/vm/vm.h"

/* Counts the failure that has led to this stop.  A stop for any other reason ends the loop. */
void vrms_vm_crash_loop_count(const struct vrms_vm *vm);

/* Returns whether the guest may not boot on this host yet. */
bool vrms_vm_crash_loop_is_pausing(const struct vrms_vm *vm);

#endif
