/* users.h - keeps the commands from giving away, changing or deleting what another VM uses.
 * cluster/vm_users.h finds the conflicts, and this module says what each means for a command.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_VM_USERS_H
#define VRMS_CLI_VM_USERS_H

#include "cli/domain/lookup.h"
#include "hypervisor/inventory.h"

/* Gives the items of a definition on this host, as vrms_users_answer_inventory() describes them. */
VRMS_MUST_CHECK int vrms_users_list_items(struct vrms_task *task, const char *xml,
					  json_t **ret_items);

/* Returns the first of those items with that kind and, unless it is NULL, that target, or NULL. */
const json_t *vrms_users_find_item(const json_t *items, enum vrms_item_kind kind,
				   const char *target);

/* Returns -EBUSY when the definition takes storage that another VM writes, or writes to storage
 * that another VM reads.  Reading the disk of a stopped VM only gets a note, since that is how a
 * template is used.  Another VM's MAC address, host device or port is refused unless --force is
 * given.  What the VM already has in the definition `old`, which may be NULL, is not checked.
 * Returns -EPERM for what vrms_vg_check_domain() refuses. */
VRMS_MUST_CHECK int vrms_users_check_definition(struct vrms_task *task,
						const struct vrms_managed_vm *vm, const char *xml,
						const char *old);

/* Returns -EBUSY when a VM would write to storage that another VM reads or is based on, or would
 * use storage that a running VM writes.  A restart concerns only `first`, and a start the stopped
 * ones among it and the selected VMs after it.  A host that does not answer keeps no VM from
 * starting. */
VRMS_MUST_CHECK int vrms_users_check_start(struct vrms_task *task,
					   const struct vrms_managed_vm *first, bool is_restart);

struct vrms_users {
	json_t *of_path;     /* {path: VM}, which belongs to the task */
	const char *unknown; /* a VM whose disks are not known, or NULL */
	const char *silent;  /* a host whose libvirt has not answered, or NULL */
};

/* Finds those of the paths that a VM other than `but` uses in any way. */
struct vrms_users vrms_users_of_paths(struct vrms_task *task, const json_t *paths, const char *but);

/* Refuses a resource whose file, which has these items, names the image below an external snapshot.
 */
VRMS_MUST_CHECK int vrms_users_refuse_bases(struct vrms_task *task,
					    const struct vrms_managed_vm *vm, const json_t *items);

/* Refuses a resource that could not start again because of such a snapshot. */
VRMS_MUST_CHECK int vrms_users_check_restart(struct vrms_task *task, struct vrms_managed_vm *vm);

/* Does vrms_managed_vm_check_disks() for a command that copies or changes the disks.  It also
 * applies vrms_users_refuse_bases() to a stopped resource. */
VRMS_MUST_CHECK int vrms_users_check_disks(struct vrms_task *task, struct vrms_managed_vm *vm);

#endif
