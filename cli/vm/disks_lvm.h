/* disks_lvm.h - names, creates and deletes the disks that are logical volumes, and grows disks.
 *
 * It connects the plans of disks.h with cli/volume/volumes.h, which knows nothing about VMs.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_VM_DISKS_LVM_H
#define VRMS_CLI_VM_DISKS_LVM_H

#include "cli/domain/lookup.h"

/* The form "[TARGET=][GROUP:][+]SIZE" of --disk. */
struct vrms_disk_request {
	const char *target, *group; /* NULL if not given */
	uint64_t bytes;
	bool is_added;
};

/* Returns 1 when the text has that form, 0 when it has another one such as a path, or -EINVAL. */
VRMS_MUST_CHECK int vrms_disks_parse_request(struct vrms_task *task, const char *text,
					     struct vrms_disk_request *ret_request);

/* Makes a path for a new volume of the VM.  It has a random part, so that no earlier volume had the
 * same path.  `group` may be NULL when there is only one. */
VRMS_MUST_CHECK int vrms_disks_name_volume(struct vrms_task *task, const char *group,
					   const char *vm, const char **ret_path);

/* Creates the volume for an entry of a plan, and registers its undo.  With is_filled_later a copy
 * is left empty. */
VRMS_MUST_CHECK int vrms_disks_make_volume(struct vrms_task *task, const char *path,
					   const json_t *entry, struct vrms_managed_vm *original,
					   bool is_filled_later);
VRMS_MUST_CHECK int vrms_disks_delete_volume(struct vrms_task *task, const char *path,
					     const char *unused);

/* Makes a volume or an image file larger, also while the guest runs.  This cannot be undone.
 * Returns -EALREADY without a text if the image had that size before. */
VRMS_MUST_CHECK int vrms_disks_grow(struct vrms_task *task, struct vrms_managed_vm *vm,
				    const struct vrms_domain_drive *drive, uint64_t bytes);

/* Returns the drive's format.  As for libvirt, that is "raw" when the definition names none. */
const char *vrms_disks_format(const struct vrms_domain_drive *drive);

#endif
