/* backups.h - runs vrms-backup on behalf of "vrms vm".
 *
 * A snapshot is a restore point, and a running VM is cloned from one, so several commands need the
 * backup program.  This module builds its command lines and parses its output.  The repository
 * comes from --repository or the environment, and otherwise from backup.conf.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_DOMAIN_BACKUPS_H
#define VRMS_CLI_DOMAIN_BACKUPS_H

#include "cli/domain/lookup.h"

/* This meta attribute of a resource says how often the VM is backed up. */
#define VRMS_BACKUPS_META      "vrms-backup"
#define VRMS_BACKUPS_INTERVALS "hourly", "daily", "weekly", "no"

enum { VRMS_BACKUPS_LIST_MS = 300000 };

/* Returns -ENOENT, with advice in the message, when no repository is configured. */
VRMS_MUST_CHECK int vrms_backups_check(struct vrms_task *task);

/* Returns advice if no timer takes the scheduled backups on this host, or else NULL. */
const char *vrms_backups_find_timer_problem(void);

/* Runs "vrms-backup COMMAND --json [VM]" with a time limit, and returns the parsed output. */
VRMS_MUST_CHECK int vrms_backups_query(struct vrms_task *task, const char *command, const char *vm,
				       int64_t timeout_ms, json_t **ret_rows);

enum vrms_backups_kind {
	VRMS_BACKUPS_WHOLE,     /* The point has all disks. */
	VRMS_BACKUPS_KEPT,      /* So it has here, and no prune removes it. */
	VRMS_BACKUPS_BY_POLICY, /* It follows the VM's policy, as a scheduled backup does. */
};

/* Takes a restore point on the VM's host.  With --dry-run, *ret_point is NULL. */
VRMS_MUST_CHECK int vrms_backups_take(struct vrms_task *task, const struct vrms_managed_vm *vm,
				      const char *note, enum vrms_backups_kind kind,
				      json_t **ret_point);

/* Returns the name of a point, such as "web1@3".  A NULL point stands for the newest one. */
const char *vrms_backups_name(struct vrms_task *task, const char *vm, const json_t *point);

/* Returns what "vrms-backup show --pairs --json" says about the point's disks. */
VRMS_MUST_CHECK int vrms_backups_pair(struct vrms_task *task, const struct vrms_managed_vm *vm,
				      const json_t *point, json_t **ret_pairs);

/* Runs a command of vrms-backup for a point at the terminal.  `targets` is {part: path} for its
 * --disk.  It and `vm`, whose libvirt is meant, may be NULL.  So may `point`, if the options end
 * with the arguments.  They may begin with a --lock-wait in place of the usual ten minutes. */
VRMS_MUST_CHECK int vrms_backups_run(struct vrms_task *task, const struct vrms_managed_vm *vm,
				     const char *command, const char *const *options,
				     json_t *targets, const char *point);

/* Restores disks and files of a point, and overwrites what is there.  `targets` is {part: path}. */
VRMS_MUST_CHECK int vrms_backups_restore(struct vrms_task *task, const struct vrms_managed_vm *vm,
					 const json_t *point, json_t *targets);

/* Adds `name` to the section of backup.conf that names `vm`, or takes it out of that section, on
 * all hosts.  Without such a section there is nothing to do.  Returns -EEXIST and changes nothing
 * if another section has the name. */
VRMS_MUST_CHECK int vrms_backups_name_in_section(struct vrms_task *task, const char *vm,
						 const char *name, bool is_named);

/* Gives the new name to the restore points of the VM with that UUID.  Without a repository there is
 * nothing to do. */
VRMS_MUST_CHECK int vrms_backups_rename(struct vrms_task *task, const char *old, const char *name,
					const char *uuid);

/* Returns whether this host's backup.conf has a policy for the VM. */
bool vrms_backups_has_policy(struct vrms_task *task, const char *vm);

/* Returns whether a section of backup.conf names the VM, so that its resource's setting is ignored.
 */
bool vrms_backups_has_section(struct vrms_task *task, const char *vm);

/* Returns whether the admin has said that the VM gets no backups. */
bool vrms_backups_is_declined(struct vrms_task *task, const struct vrms_managed_vm *vm);

/* Writes a section for a VM outside the cluster into this host's backup.conf, and removes the one
 * that this function wrote before.  how_often is a value of --backup; with NULL the section is only
 * removed. */
VRMS_MUST_CHECK int vrms_backups_set_policy(struct vrms_task *task, const char *vm,
					    const char *how_often);

#endif
