/* disks_lvm.h - the part of disks.h for disks that are volumes (cli/volume/volumes.h).
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_VM_DISKS_LVM_H
#define VRMS_CLI_VM_DISKS_LVM_H

#include "cli/domain/lookup.h"

/* "[TARGET=][GROUP:]SIZE" of --disk. */
struct vrms_disk_request {
	const char *target, *group; /* NULL: not said */
	uint64_t bytes;
};

/* Returns 1, 0 when the text has another form (a path), or -EINVAL. */
VRMS_MUST_CHECK int vrms_disks_parse_request(struct vrms_task *task, const char *text,
					     struct vrms_disk_request *ret_wish);

/* A path for a new volume of that VM, which no earlier volume had.  group: NULL for the only one.
 */
VRMS_MUST_CHECK int vrms_disks_name_volume(struct vrms_task *task, const char *group,
					   const char *vm, const char **ret_path);

/* Carries out the entry of a plan, with its undo.  is_filled_later: a copy is left empty. */
VRMS_MUST_CHECK int vrms_disks_make_volume(struct vrms_task *task, const char *path,
					   const json_t *entry, bool is_filled_later);
VRMS_MUST_CHECK int vrms_disks_delete_volume(struct vrms_task *task, const char *path,
					     const char *unused);

/* Makes a volume or an image file larger, for a running guest too.  There is no undo. */
VRMS_MUST_CHECK int vrms_disks_grow(struct vrms_task *task, struct vrms_managed_vm *vm,
				    const struct vrms_domain_drive *drive, uint64_t bytes);

/* "raw" where none is said, as for libvirt. */
const char *vrms_disks_format(const struct vrms_domain_drive *drive);

#endif
