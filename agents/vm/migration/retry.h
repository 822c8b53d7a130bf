/* retry.h - records why a migration has failed, and paces Pacemaker's further attempts.
 *
 * Pacemaker forgets a failed migration (migration/refresh.h), so it orders the next one at once
 * while a standby or a constraint demands it.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_AGENTS_VM_MIGRATION_RETRY_H
#define VRMS_AGENTS_VM_MIGRATION_RETRY_H

#include "agents/vm/cluster.h"

/* Waits until the next attempt is due, unless a command of vrms has asked for it.  Returns false as
 * soon as the cluster changes, because Pacemaker cannot react while this action runs.  It also
 * returns false once if the attempt could delay the fail-over for which the last one was aborted.
 */
bool vrms_vm_retry_pause(const struct vrms_vm *vm, struct vrms_vm_cluster *cluster);

/* Returns whether Pacemaker has to get this failure, so that it restarts the VM elsewhere.  That is
 * so after vrms-migrate-attempts attempts, or after three on a host whose health is red. */
bool vrms_vm_retry_is_exhausted(const struct vrms_vm *vm, const struct vrms_vm_cluster *cluster);

/* Writes the record of the failure, and then deletes the constraint of a command of vrms, which
 * decides itself whether to try again.  `lost_host` may be "". */
void vrms_vm_retry_note_failure(const struct vrms_vm *vm, const struct vrms_vm_cluster *cluster,
				const char *reason, const char *lost_host);

#endif
