/* backups.h - vrms-backup as `vrms vm` calls it.
 *
 * The repository is that of --repository or the environment, else that of backup.conf.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_DOMAIN_BACKUPS_H
#define VRMS_CLI_DOMAIN_BACKUPS_H

#include "cli/domain/lookup.h"

#define VRMS_BACKUPS_META      "vrms-backup" /* meta attribute: how often the VM is backed up */
#define VRMS_BACKUPS_INTERVALS "hourly", "daily", "weekly", "no"

/* -ENOENT, with what to do, when no repository is named. */
VRMS_MUST_CHECK int vrms_backups_check(struct vrms_task *task);

/* What "vrms-backup COMMAND --json [VM]" prints, if it does within the time. */
VRMS_MUST_CHECK int vrms_backups_query(struct vrms_task *task, const char *command, const char *vm,
				       int64_t timeout_ms, json_t **ret_rows);

/* Takes a point on the machine's host; is_kept: no prune removes it.  With --dry-run *ret_point is
 * NULL. */
VRMS_MUST_CHECK int vrms_backups_take(struct vrms_task *task, const struct vrms_managed_vm *vm,
				      const char *note, bool is_kept, json_t **ret_point);

/* "web1@3"; point NULL: the newest. */
const char *vrms_backups_name(struct vrms_task *task, const char *vm, const json_t *point);

/* Writes parts of a point over what is there.  targets: {part: path}. */
VRMS_MUST_CHECK int vrms_backups_restore(struct vrms_task *task, const struct vrms_managed_vm *vm,
					 const json_t *point, json_t *targets);

/* Does this host's backup.conf have the VM backed up? */
bool vrms_backups_has_policy(struct vrms_task *task, const char *vm);

/* For a VM outside the cluster: puts a section into this host's backup.conf, in place of one that
 * was written here before.  how_often: a word of --backup; NULL: only takes it out. */
VRMS_MUST_CHECK int vrms_backups_set_policy(struct vrms_task *task, const char *vm,
					    const char *how_often);

#endif
