/* schedule_vms.h - takes the backups that are due on this host, several at a time.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_BACKUP_COMMAND_SCHEDULE_VMS_H
#define VRMS_BACKUP_COMMAND_SCHEDULE_VMS_H

#include "backup/command/command_policy.h"
#include "backup/policy/schedule.h"

/* Decides what is due for a VM that has a policy. */
VRMS_MUST_CHECK int vrms_schedule_judge(const struct vrms_policy_world *world,
					struct vrms_repository *repository, const char *vm,
					struct vrms_schedule_decision *ret_decision,
					struct vrms_error *error);

/* Takes each backup in a process of its own, and prints its result.  The world is current
 * afterwards.  Returns the number of failures. */
int vrms_schedule_run_vms(struct vrms_policy_world *world);

#endif
