/* commands.h - the commands of "vrms notify" that have a file of their own.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_NOTIFY_COMMANDS_H
#define VRMS_CLI_NOTIFY_COMMANDS_H

#include "cli/base/task.h"

vrms_task_work vrms_command_notify_list;

/* Spreads the records, and on the sender makes and delivers the messages.  vrmsd runs it on each
 * host, and runs it again soon if it returns VRMS_EXIT_NOT_SO. */
vrms_command_run vrms_command_notify_run;

vrms_command_rows vrms_notify_rows;

#endif
