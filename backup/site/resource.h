/* resource.h - adapts a VM's resource and constraints to the new cluster, and writes them there.
 *
 * A host claims a VM in the CIB before it touches anything of it.  Pacemaker accepts only one of
 * two concurrent changes (pacemaker/cib_change.h), so two hosts never boot the same VM.  The claim
 * is a cluster property, and goes with the change that adds the last constraints.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_BACKUP_SITE_RESOURCE_H
#define VRMS_BACKUP_SITE_RESOURCE_H

#include "backup/site/recovery.h"

/* Gives each old host a section: the new host of its name, or else the next one that is left. */
void vrms_resource_guess_hosts(struct vrms_recovery *recovery);

/* Sets vm->config and vm->constraints. */
VRMS_MUST_CHECK int vrms_resource_adapt(struct vrms_recovery *recovery, struct vrms_recovery_vm *vm,
					struct vrms_error *error);

/* Returns the host that has claimed the VM, or NULL. */
const char *vrms_resource_claimant(const struct vrms_cib *cib, const struct vrms_recovery_vm *vm);

/* Whether the cluster has a resource with the VM's id. */
bool vrms_resource_exists(const struct vrms_cib *cib, const struct vrms_recovery_vm *vm);

enum vrms_resource_step {
	VRMS_RESOURCE_CLAIM,  /* fails with -EBUSY if the claim has changed since the start */
	VRMS_RESOURCE_ADD,    /* adds the resource and its location constraints */
	VRMS_RESOURCE_FINISH, /* adds the other constraints, and removes the claim */
};

/* Applies the step for these VMs to the text of a CIB, which it replaces. */
VRMS_MUST_CHECK int vrms_resource_edit(const struct vrms_recovery *recovery,
				       enum vrms_resource_step step,
				       struct vrms_recovery_vm *const *vms, size_t count,
				       char **cib, struct vrms_error *error);

/* Does the same to the live CIB in one change, as soon as no VM is migrating. */
VRMS_MUST_CHECK int vrms_resource_write(const struct vrms_recovery *recovery,
					enum vrms_resource_step step,
					struct vrms_recovery_vm *const *vms, size_t count,
					struct vrms_error *error);

#endif
