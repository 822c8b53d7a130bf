/* stranded.h - recognizes a guest that stays paused for a migration or a save that has ended.
 *
 * If libvirtd dies at the end of such a job, the next one leaves the guest paused when it does not
 * know the outcome or cannot resume QEMU (qemuProcessRecoverJob()).  So does the death of a client
 * between two phases of its migration (qemuMigrationAnyConnectionClosed()).  The guest may have run
 * on the target, so it is restarted and never resumed.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_AGENTS_VM_MIGRATION_STRANDED_H
#define VRMS_AGENTS_VM_MIGRATION_STRANDED_H

#include "agents/vm/vm.h"

/* Asks libvirt within the deadline that the caller has set, if the domain has such a pause. */
bool vrms_vm_is_stranded(struct vrms_vm *vm, const struct vrms_domain_view *domain);

/* Returns -EIO for a stranded guest, once a record makes its next start ask the other hosts.
 * Without that record it logs a warning and returns 0, so that the next monitor tries again. */
VRMS_MUST_CHECK int vrms_vm_stranded_fail(struct vrms_vm *vm, struct vrms_error *error);

#endif
