/* command_recover.h - the command "recover", and what the schedule and the status do for the site.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_BACKUP_COMMAND_COMMAND_RECOVER_H
#define VRMS_BACKUP_COMMAND_COMMAND_RECOVER_H

#include "backup/command/command_policy.h"

int vrms_command_recover(const struct vrms_cli *cli, struct vrms_error *error);

/* Saves the site as this host sees it, if the host is in a cluster and something has changed. */
VRMS_MUST_CHECK int vrms_care_save_site(const struct vrms_policy_world *world,
					struct vrms_error *error);

/* Rehearses if that is due and this host's job.  Returns 1 when the rehearsal has failed. */
VRMS_MUST_CHECK int vrms_care_rehearse(const struct vrms_policy_world *world,
				       struct vrms_error *error);

/* Returns the summary of the last rehearsal in a list of all points if it has failed, or NULL. */
const char *vrms_care_failed_rehearsal(const struct vrms_point_list *list);

#endif
