/* command_sheet.h - what "status" and "copy" share with the recovery sheet.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_BACKUP_COMMAND_COMMAND_SHEET_H
#define VRMS_BACKUP_COMMAND_COMMAND_SHEET_H

#include "backup/command/command_policy.h"

/* Warns on standard error while the key or the only copy lies on the hosts alone.  Returns the
 * warnings' names as an array, which the caller owns.
 * record: the repository's status record. */
json_t *vrms_sheet_warn(const struct vrms_policy_world *world, struct vrms_repository *repository,
			const struct vrms_point_list *points, const json_t *record);

/* Notes in the repository that cli->to has a complete copy of it.  Nothing is noted for a copy on
 * the same file system, or if the repository is read-only or busy. */
void vrms_sheet_note_copy(const struct vrms_cli *cli);

#endif
