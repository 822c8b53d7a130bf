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
 * either "bytes" for an empty disk or "part" and "from" for a copy.  A file that is "in_use" is
 * copied although QEMU may have it open.  A copy into a file may have a "new_format".
 * A copy that is not "in_use" may have a "rate", with the bytes per second as a text. */

/* Adds an entry, whose reference is taken over.  Returns -EEXIST if the path cannot be created. */
VRMS_MUST_CHECK int vrms_disks_plan_path(struct vrms_task *task, json_t *plan, const char *path,
					 json_t *entry);

/* Adds the disks of --disk and --iso to the definition, and the new ones among them to the plan. */
VRMS_MUST_CHECK int vrms_disks_plan_new(struct vrms_task *task, struct vrms_xml_edit *definition,
					bool is_windows, json_t *plan);

/* Completes `disk` from one text of --disk, or of --iso if disk->is_cdrom is set, and plans it if
 * it is new.  Its entry is "blank" if it replaces a file that has only zeros. */
VRMS_MUST_CHECK int vrms_disks_plan_one(struct vrms_task *task,
					const struct vrms_xml_edit *definition, const char *text,
					struct vrms_xml_edit_disk *disk, json_t *plan);

/* Gives the definition of a clone its own disks and UEFI variables.  They are named STEM-TARGET and
 * lie beside the original's, unless --disk TARGET=PATH says otherwise. */
VRMS_MUST_CHECK int vrms_disks_plan_copies(struct vrms_task *task, struct vrms_xml_edit *definition,
					   const struct vrms_managed_vm *original, const char *stem,
					   json_t *plan);

/* Creates the planned disks and registers an undo for each.  `original` is the VM that is copied,
 * or NULL.  A running original is copied through a restore point. */
VRMS_MUST_CHECK int vrms_disks_make(struct vrms_task *task, json_t *plan,
				    struct vrms_managed_vm *original);

/* Fills a planned disk from its "from".  A stopped `original`, which may be NULL, can start at any
 * time, and the copy then ends with -EBUSY. */
VRMS_MUST_CHECK int vrms_disks_convert(struct vrms_task *task, const char *path,
				       const json_t *entry, struct vrms_managed_vm *original);

/* In the next functions, items are those of vrms_users_list_items(). */

/* Returns -EINVAL when a disk does not have the format that the definition gives, or looks like an
 * image although the definition gives none.  The disks in `old_items`, which may be NULL, pass. */
VRMS_MUST_CHECK int vrms_disks_check_formats(struct vrms_task *task, const json_t *items,
					     const json_t *old_items);

/* Moves a resource's UEFI variables from libvirt's directory on this host's own disk to the folder
 * of its first disk, so that the next host finds them.  Variables that exist already get a copy in
 * the plan.  Nothing changes for a VM that has no disk in a file. */
VRMS_MUST_CHECK int vrms_disks_plan_nvram(struct vrms_task *task, struct vrms_xml_edit *definition,
					  const json_t *items, json_t *plan);

/* Returns the path or URI by which QEMU's tools open the drive, or "" if there is none. */
const char *vrms_disks_path(const json_t *items, const struct vrms_domain_drive *drive);

/* Returns -ENOTSUP when the definition gives the drive a backing file that its images do not name,
 * because qemu-img would copy the disk without that file. */
VRMS_MUST_CHECK int vrms_disks_check_chain(struct vrms_task *task, const json_t *items,
					   const struct vrms_domain_drive *drive);

/* Returns whether the item is a disk, a data file or the UEFI variables that only this VM writes.
 */
bool vrms_disks_is_own(const struct vrms_xml_edit *definition, const json_t *item);

/* Returns -EBUSY when any VM uses this path, and -EAGAIN when that cannot be known. */
VRMS_MUST_CHECK int vrms_disks_check_unowned(struct vrms_task *task, const char *path);

/* Appends to `paths` the files and volumes that only this VM uses, and prints why its other disks
 * stay.  Returns -EAGAIN when the disks of another VM are unknown. */
VRMS_MUST_CHECK int vrms_disks_plan_deletion(struct vrms_task *task,
					     const struct vrms_xml_edit *definition, json_t *paths);
VRMS_MUST_CHECK int vrms_disks_delete(struct vrms_task *task, const json_t *paths);

/* Returns qemu-img's cache mode for an image.  This host's cache of a device may be older than what
 * another host has written to it. */
const char *vrms_disks_cache_mode(const char *path);

#endif
