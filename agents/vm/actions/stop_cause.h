/* stop_cause.h - finds out whether an admin has asked for a stop.
 *
 * Pacemaker does not tell an agent why it stops a resource.  So the module searches the CIB for the
 * known kinds of requests, and takes every other stop for one that the admin has to learn of.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_AGENTS_VM_ACTIONS_STOP_CAUSE_H
#define VRMS_AGENTS_VM_ACTIONS_STOP_CAUSE_H

#include "agents/vm/vm.h"

/* Returns an event of hypervisor/records/boot_log.h, or NULL if the guest has migrated away.  Call
 * it before the shutdown, during which the admin may withdraw the request. */
const char *vrms_vm_stop_cause(const struct vrms_vm *vm, const struct vrms_vm_look *look);

#endif
