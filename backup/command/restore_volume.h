/* restore_volume.h - a restore onto a volume of a shared group, which "vrms storage" makes or
 * extends.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_BACKUP_COMMAND_RESTORE_VOLUME_H
#define VRMS_BACKUP_COMMAND_RESTORE_VOLUME_H

#include "backup/command/restore_target.h"
#include "lvm/mapping.h"

/* Changes nothing.  Returns 1 when the volume exists, 0 when it has to be made; -EEXIST without
 * --overwrite, -EINVAL for another format than qcow2. */
VRMS_MUST_CHECK int vrms_restore_volume_check(const struct vrms_restore_request *request,
					      const struct vrms_point_part *part, const char *path,
					      struct vrms_error *error);

/* Afterwards the volume is large enough, mapped here and in `use`, and no other host has it open.
 */
VRMS_MUST_CHECK int vrms_restore_volume_prepare(const struct vrms_restore_request *request,
						const struct vrms_point_part *part,
						const char *path, struct vrms_lv_use *use,
						struct vrms_error *error);

#endif
