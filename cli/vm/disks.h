/* disks.h - creates, copies and deletes the disks of a VM for "vrms vm".
 *
 * Disks are planned first, so that the hosts and the capacity can be checked before anything is
 * written.  Only files and volumes are created and deleted.  Any other device is used as it is and
 * left as it is.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_VM_DISKS_H
#define VRMS_CLI_VM_DISKS_H

#include "cli/vm/disks_lvm.h"
#include "cli/domain/lookup.h"

/* A plan is a JSON object with one entry for each path to be created.  An entry has a "format", and
 * either "bytes" for an empty disk or "part" and "from" for a copy. */

/* Adds the disks of --disk and --iso to the definition, and the new ones among them to the plan. */
VRMS_MUST_CHECK int vrms_disks_plan_new(struct vrms_task *task, struct vrms_xml_edit *definition,
					bool is_windows, json_t *plan);

/* Does the same for one new volume. */
VRMS_MUST_CHECK int vrms_disks_plan_volume(struct vrms_task *task, struct vrms_xml_edit *definition,
					   const struct vrms_disk_request *request, bool is_windows,
					   json_t *plan);

/* Gives the definition of a clone its own disks and UEFI variables.  They are named STEM-TARGET and
 * lie beside the original's, unless --disk TARGET=PATH says otherwise. */
VRMS_MUST_CHECK int vrms_disks_plan_copies(struct vrms_task *task, struct vrms_xml_edit *definition,
					   const char *stem, json_t *plan);

/* Creates the planned disks and registers an undo for each.  `original` is the VM that is cloned,
 * or NULL.  A running original is copied through a restore point. */
VRMS_MUST_CHECK int vrms_disks_make(struct vrms_task *task, json_t *plan,
				    const struct vrms_managed_vm *original);

/* Returns -EBUSY when a disk that the definition would write to is a disk or backing file of
 * another VM. */
VRMS_MUST_CHECK int vrms_disks_check_unused(struct vrms_task *task,
					    const struct vrms_xml_edit *definition);

/* Returns -EBUSY when any VM uses this path, and -EAGAIN when that cannot be known. */
VRMS_MUST_CHECK int vrms_disks_check_unowned(struct vrms_task *task, const char *path);

/* Appends to `paths` the files and volumes that only this VM uses, and prints why its other disks
 * stay.  Returns -EAGAIN when the disks of another VM are unknown. */
VRMS_MUST_CHECK int vrms_disks_plan_deletion(struct vrms_task *task,
					     const struct vrms_xml_edit *definition, json_t *paths);
VRMS_MUST_CHECK int vrms_disks_delete(struct vrms_task *task, const json_t *paths);

#endif
