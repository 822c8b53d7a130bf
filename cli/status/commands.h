/* commands.h - declares the commands that display the cluster, and the options that they share.
 * Their table is cli/status/table.c.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_STATUS_COMMANDS_H
#define VRMS_CLI_STATUS_COMMANDS_H

#include "cli/base/task.h"

struct vrms_status_options {
	struct vrms_task_options common;
	bool follow, nagios, read_only, storage;
	const char *html, *state;
	int64_t since_ms; /* how far to look back; -1: no limit */
	struct vrms_texts files;
};

vrms_task_work vrms_command_status, vrms_command_failovers, vrms_command_node_list,
    vrms_command_node_show, vrms_command_top, vrms_command_checkup;

#endif
