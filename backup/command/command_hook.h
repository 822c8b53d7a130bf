/* command_hook.h - runs the before_command and the after_command of a VM's policy.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_BACKUP_COMMAND_COMMAND_HOOK_H
#define VRMS_BACKUP_COMMAND_COMMAND_HOOK_H

#include "backup/policy/policy.h"

/* The backup of which the commands are told in their environment. */
struct vrms_hooked {
	const struct vrms_policy *policy;
	const char *vm, *repository;
	uint64_t sequence;   /* of the restore point that was made; 0: none */
	const char *failure; /* why none was made; NULL before the backup and after a good one */
};

/* These do nothing if the policy has no such command.  They return -EIO if the command fails or
 * exceeds the policy's command_timeout. */
VRMS_MUST_CHECK int vrms_hook_before(const struct vrms_hooked *backup, struct vrms_error *error);
VRMS_MUST_CHECK int vrms_hook_after(const struct vrms_hooked *backup, struct vrms_error *error);

#endif
