/* command_remote.h - the commands' work with remotes: the copy, its schedule and its status.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_BACKUP_COMMAND_COMMAND_REMOTE_H
#define VRMS_BACKUP_COMMAND_COMMAND_REMOTE_H

#include "backup/command/cli.h"
#include "backup/policy/status.h"
#include "backup/repository/verify.h"

/* "copy --to NAME".  Returns 1 if the repository is damaged. */
VRMS_MUST_CHECK int vrms_offsite_copy(const struct vrms_cli *cli,
				      const struct vrms_policy_remote *remote,
				      struct vrms_error *error);

/* Marks in the bucket what a verify of a remote has found, so that the next copy sends it again. */
void vrms_offsite_note_damage(const struct vrms_cli *cli, const struct vrms_repository *repository,
			      const struct vrms_verify_result *result);

/* Makes the copies that are due.  It prints the reason of each failure, and returns their number.
 */
int vrms_offsite_run_due(const struct vrms_cli *cli, const struct vrms_policies *policies);

/* Finds the alarms of all remotes, without asking a server.  With is_printing it prints a line for
 * each remote. */
VRMS_MUST_CHECK int vrms_offsite_status(struct vrms_repository *repository,
					const struct vrms_policies *policies, bool is_printing,
					uint32_t *ret_alarms, struct vrms_error *error);

/* "list --copies". */
VRMS_MUST_CHECK int vrms_offsite_list_copies(const struct vrms_cli *cli, struct vrms_error *error);

#endif
