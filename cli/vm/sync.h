/* sync.h - makes the commands of "vrms vm" work on the current version of a definition that vrmsd
 * keeps (cluster/definitions.h).  Other definitions are not synchronized.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_VM_SYNC_H
#define VRMS_CLI_VM_SYNC_H

#include "cli/domain/delta.h"
#include "cli/domain/lookup.h"
#include "cluster/definitions.h"

/* Takes up edits by hand and fetches the current version, and then calls
 * vrms_managed_vm_read().  Returns -ESTALE if this host's copy stays outdated. */
VRMS_MUST_CHECK int vrms_vm_sync_read(struct vrms_task *task, const struct vrms_managed_vm *vm,
				      struct vrms_xml_edit *definition);

/* Takes up the edits by hand that any host has for `first` and the selected VMs after it. */
VRMS_MUST_CHECK int vrms_vm_sync_for_start(struct vrms_task *task,
					   const struct vrms_managed_vm *first);

/* These words mark the reason for refusing an edit that would take a disk from its VM. */
#define VRMS_VM_SYNC_HAS_DATA ", which has its data; "

/* Asks before a stopped VM starts while such an edit is its last one, and a host keeps the text.
 * The edit may name a copy of the disk.  The guest would then write to the old image, and lose that
 * data when the edit is applied after all. */
VRMS_MUST_CHECK int vrms_vm_sync_confirm_disks(struct vrms_task *task,
					       const struct vrms_managed_vm *vm);

/* Records the definition's version in the CIB.  A failure gives false and only a note, because
 * vrmsd tries again within a minute.  can_wait is that of vrms_definitions_record(). */
bool vrms_vm_sync_record(struct vrms_task *task, const struct vrms_shared_definition *definition,
			 bool can_wait);

/* Adds the version of the VM's definition to the change that creates its resource. */
void vrms_vm_sync_add_version(struct vrms_task *task, const struct vrms_managed_vm *vm,
			      struct vrms_deltas *deltas);

/* Returns the path of a definition that vrmsd keeps, given a VM's name or the path itself.  Returns
 * NULL if this host has no such file. */
const char *vrms_vm_sync_find_file(struct vrms_task *task, const char *name);

/* Returns whether vrmsd synchronizes the file.  The path may be NULL. */
bool vrms_vm_sync_keeps(const char *path);

#endif
