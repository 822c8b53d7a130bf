/* restore_target.h - where the parts of a point go, and opening that.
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
	const struct vrms_restored_vm *restored_vm; /* who has the VM's name here now */
};

/* Whether each --disk can be what it says. */
VRMS_MUST_CHECK int vrms_restore_check_disks(const struct vrms_restore_request *request,
					     struct vrms_error *error);

/* Where a part goes: *ret_path is the caller's to free, NULL when the part is not wanted.
 *
 * A path that only the point names is taken when a VM of this host has its disk there, or when
 * nothing is there yet and its name is that of an image: else -EPERM, for it may be any file. */
VRMS_MUST_CHECK int vrms_restore_find(const struct vrms_restore_request *request,
				      const struct vrms_point_part *part, char **ret_path,
				      struct vrms_error *error);

const char *vrms_restore_format(const struct vrms_restore_request *request,
				const struct vrms_point_part *part);

/* Whether a disk may be written there, without touching anything.
 * Returns -EEXIST, -EBUSY, -ENODEV, or -EINVAL when the VM would read it in another format. */
VRMS_MUST_CHECK int vrms_restore_check_target(const struct vrms_restore_request *request,
					      const struct vrms_point_part *part, const char *path,
					      struct vrms_error *error);

VRMS_MUST_CHECK int vrms_restore_open(const struct vrms_restore_request *request,
				      const struct vrms_point_part *part, const char *path,
				      struct vrms_target *ret_target, struct vrms_error *error);

/* Afterwards the volume is large enough, mapped here and in `use`, and no other host has it open.
 */
VRMS_MUST_CHECK int vrms_restore_volume_prepare(const struct vrms_restore_request *request,
						const struct vrms_point_part *part,
						const char *path, struct vrms_lv_use *use,
						struct vrms_error *error);

#endif
