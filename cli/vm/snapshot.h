/* snapshot.h - lists a VM's restore points, and finds the one that the admin has named.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_VM_SNAPSHOT_H
#define VRMS_CLI_VM_SNAPSHOT_H

#include "cli/domain/lookup.h"

/* Lists the points that have the name, as "vrms-backup list --json" does.  The member "backup" says
 * whether one is a backup of the VM with that UUID, which may be NULL. */
VRMS_MUST_CHECK int vrms_snapshot_list(struct vrms_task *task, const char *name, const char *uuid,
				       json_t **ret_points);

/* Takes "web1@3" as "vrms backup list" prints it, "@3", a snapshot's name, or "3", in this order.
 * Returns NULL if there is no such point. */
const json_t *vrms_snapshot_choose(struct vrms_task *task, const char *vm, const json_t *points,
				   const char *typed);

const char *vrms_snapshot_name_by_time(struct vrms_task *task, const char *prefix);

#endif
