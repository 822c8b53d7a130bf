/* disk_guard.h - keeps the commands away from the disks of a VM that only seems to be stopped.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_DOMAIN_DISK_GUARD_H
#define VRMS_CLI_DOMAIN_DISK_GUARD_H

#include "cli/domain/lookup.h"
#include "cluster/vm_off.h"
#include "common/format.h"

/* Fails unless vm->state can be trusted by a command that reads, changes or deletes the disks.  For
 * a resource, it may wait for a probe and then update the task's CIB and the state.  Another VM has
 * to be on this host, whose CIB must not be too old to have a resource for it. */
VRMS_MUST_CHECK int vrms_managed_vm_check_disks(struct vrms_task *task, struct vrms_managed_vm *vm);

/* Returns -EBUSY if the VM's resource is stopped, but a host's libvirt runs the domain, as after a
 * start or a migration with virsh.  Hosts that do not answer do not count. */
VRMS_MUST_CHECK int vrms_managed_vm_check_no_domain(struct vrms_task *task,
						    const struct vrms_managed_vm *vm);

/* These are the parts of that check.  The first calls vrms_off_find_domains() for all domains, and
 * reaches libvirt by the parameters of `vm`, which may be NULL.  The second sets the error. */
json_t *vrms_active_domains(struct vrms_task *task, const struct vrms_managed_vm *vm,
			    json_t *inactive);
int vrms_managed_vm_refuse_domain(struct vrms_task *task, const struct vrms_managed_vm *vm,
				  const json_t *domain);

/* Returns a writable disk of such a domain that the resource's definition lacks, or NULL. */
const char *vrms_managed_vm_other_disk(const struct vrms_managed_vm *vm, const json_t *domain);

/* A command that copies the disks of a stopped VM takes this number before the copy.  The check
 * afterwards returns -EBUSY if the VM may have run meanwhile. */
uint64_t vrms_managed_vm_sum_calls(const struct vrms_task *task, const struct vrms_managed_vm *vm);
VRMS_MUST_CHECK int vrms_managed_vm_check_stayed_off(struct vrms_task *task,
						     struct vrms_managed_vm *vm, uint64_t calls);

#endif
