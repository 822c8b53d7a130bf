/* disks.h - all that `vrms vm` does to storage: making, copying and deleting the disks of a VM.
 *
 * Disks are planned first, so that hosts and room are checked before anything is written.  Only
 * files and volumes are made and deleted; any other device is taken as it is, and left as it is.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_VM_DISKS_H
#define VRMS_CLI_VM_DISKS_H

#include "cli/vm/disks_lvm.h"
#include "cli/domain/lookup.h"

/* A plan is {path: {"format", and "bytes" for an empty disk or "part" and "from" for a copy}}. */

/* Adds the disks of --disk and --iso to the blueprint, and the new ones to the plan. */
VRMS_MUST_CHECK int vrms_disks_plan_new(struct vrms_task *task, struct vrms_xml_edit *definition,
					bool is_windows, json_t *plan);

/* The same for one new volume. */
VRMS_MUST_CHECK int vrms_disks_plan_volume(struct vrms_task *task, struct vrms_xml_edit *definition,
					   const struct vrms_disk_request *request, bool is_windows,
					   json_t *plan);

/* Gives the blueprint of a clone its own disks and UEFI variables: beside the first VM's, called
 * STEM-TARGET, or where --disk TARGET=PATH says. */
VRMS_MUST_CHECK int vrms_disks_plan_copies(struct vrms_task *task, struct vrms_xml_edit *definition,
					   const char *stem, json_t *plan);

/* Makes them, each with its undo.  original: whose copies they are, or NULL; one that runs is read
 * through a restore point. */
VRMS_MUST_CHECK int vrms_disks_make(struct vrms_task *task, json_t *plan,
				    const struct vrms_managed_vm *original);

/* -EBUSY when a disk that the blueprint would write is another VM's, or lies below one. */
VRMS_MUST_CHECK int vrms_disks_check_unused(struct vrms_task *task,
					    const struct vrms_xml_edit *definition);

/* -EBUSY when a VM has this disk; -EAGAIN: that is not known. */
VRMS_MUST_CHECK int vrms_disks_check_unowned(struct vrms_task *task, const char *path);

/* Appends to `paths` the files that are this VM's alone, and says why its other disks stay.
 * -EAGAIN: what other VMs use is not known. */
VRMS_MUST_CHECK int vrms_disks_plan_deletion(struct vrms_task *task,
					     const struct vrms_xml_edit *definition, json_t *paths);
VRMS_MUST_CHECK int vrms_disks_delete(struct vrms_task *task, const json_t *paths);

#endif
