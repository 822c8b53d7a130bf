/* restore_target.h - decides where a restore writes each disk and file, and opens that target.
 *
 * A target is a file, a block device, a volume of a shared group or a disk on the network.  The
 * checks are separate from the opening, so that a restore can refuse before it has changed
 * anything.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_BACKUP_COMMAND_RESTORE_TARGET_H
#define VRMS_BACKUP_COMMAND_RESTORE_TARGET_H

#include "backup/command/cli.h"
#include "backup/disk/restore.h"
#include "backup/vm/restored_vm.h"
#include "lvm/mapping.h"

struct vrms_restore_request {
	const struct vrms_cli *cli;
	const struct vrms_point *point;
	/* Describes the VM that has the name on this host now. */
	const struct vrms_restored_vm *restored_vm;
};

/* Checks that every --disk names a part of the point, and that --define can use its target. */
VRMS_MUST_CHECK int vrms_restore_check_disks(const struct vrms_restore_request *request,
					     struct vrms_error *error);

/* Finds the path to which a part is restored.  The caller frees *ret_path, which is NULL when the
 * part is not wanted.
 *
 * A path that only the point names could be any file of this host.  It is accepted when the VM has
 * a disk there now, or when nothing exists there yet and the name is that of an image.  Otherwise
 * the result is -EPERM.
 */
VRMS_MUST_CHECK int vrms_restore_find(const struct vrms_restore_request *request,
				      const struct vrms_point_part *part, char **ret_path,
				      struct vrms_error *error);

const char *vrms_restore_format(const struct vrms_restore_request *request,
				const struct vrms_point_part *part);

/* Checks that a disk may be written to the path, and changes nothing.  Returns -EEXIST, -EBUSY,
 * -ENODEV, or -EINVAL when the VM would read the disk in another format. */
VRMS_MUST_CHECK int vrms_restore_check_target(const struct vrms_restore_request *request,
					      const struct vrms_point_part *part, const char *path,
					      struct vrms_error *error);

VRMS_MUST_CHECK int vrms_restore_open(const struct vrms_restore_request *request,
				      const struct vrms_point_part *part, const char *path,
				      struct vrms_target *ret_target, struct vrms_error *error);

/* Has "vrms storage" create or extend a volume of a shared group.  Afterwards the volume is large
 * enough, is mapped on this host and listed in `use`, and no other host has it open. */
VRMS_MUST_CHECK int vrms_restore_volume_prepare(const struct vrms_restore_request *request,
						const struct vrms_point_part *part,
						const char *path, struct vrms_lv_use *use,
						struct vrms_error *error);

#endif
