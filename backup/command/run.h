/* run.h - prepares the signals, the progress and the repository for a command, and runs it.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_BACKUP_COMMAND_RUN_H
#define VRMS_BACKUP_COMMAND_RUN_H

#include "backup/command/cli.h"
#include "common/command.h"

/* A positive result means that the command has findings. */
typedef int vrms_run_fn(const struct vrms_cli *cli, struct vrms_error *error);

/* Only calls the command.  Where no repository is named, that of backup.conf is meant, with its
 * key. */
int vrms_run_completed(vrms_run_fn *command, const struct vrms_cli *cli, struct vrms_error *error);

int vrms_run_plain(vrms_run_fn *command, const struct vrms_call *call, struct vrms_error *error);

/* Runs a command that only prints its progress.  With --json that goes to standard error, and the
 * command's result is printed at the end. */
int vrms_run_reporting(vrms_run_fn *command, const struct vrms_call *call,
		       struct vrms_error *error);

#endif
