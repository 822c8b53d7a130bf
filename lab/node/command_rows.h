/* command_rows.h - the commands of vrms-lab: each file has a table of its own.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_LAB_NODE_COMMAND_ROWS_H
#define VRMS_LAB_NODE_COMMAND_ROWS_H

#include <signal.h>

#include "common/command.h"
#include "lab/node/lab.h"

enum {
	VRMS_LAB_EXIT_OK = 0,
	VRMS_LAB_EXIT_FAILED = 1,
	VRMS_LAB_EXIT_USAGE = 2,
};

/* What every command is given: the settings of the program itself. */
struct vrms_lab_context {
	struct vrms_lab_place place;
	/* Set by SIGINT and SIGTERM. */
	const volatile sig_atomic_t *interrupted;
};

const struct vrms_lab_context *vrms_lab_context_of(const struct vrms_call *call);

/* Opens the lab that the command line names.  -EPERM without root. */
VRMS_MUST_CHECK int vrms_lab_open_as_root(const struct vrms_call *call, struct vrms_lab **ret_lab,
					  struct vrms_error *error);

/* Does the same, and finds the node that the first argument names. */
VRMS_MUST_CHECK int vrms_lab_open_node(const struct vrms_call *call, struct vrms_lab **ret_lab,
				       int *ret_index, struct vrms_error *error);

vrms_command_rows vrms_lab_lab_rows;    /* up, down, wait */
vrms_command_rows vrms_lab_status_rows; /* status */
vrms_command_rows vrms_lab_blank_rows;
vrms_command_rows vrms_lab_node_rows;    /* exec, shell, power, freeze, thaw */
vrms_command_rows vrms_lab_network_rows; /* partition, heal */
vrms_command_rows vrms_lab_logs_rows;    /* logs */
vrms_command_rows vrms_lab_vm_rows;      /* vm */
vrms_command_rows vrms_lab_demo_rows;    /* demo */
vrms_command_rows vrms_lab_san_rows;     /* unplug, plug, slow, storage, bmc */
vrms_command_rows vrms_lab_array_rows;
vrms_command_rows vrms_lab_demo_san_rows;
vrms_command_rows vrms_lab_demo_outages_rows;
vrms_command_rows vrms_lab_chaos_rows, vrms_lab_observe_rows;

/* The lab's own processes. */
vrms_command_rows vrms_lab_powerd_rows, vrms_lab_init_rows, vrms_lab_lvm_rows;

/* Lets SIGINT, SIGTERM and SIGHUP set what context->interrupted points to. */
void vrms_lab_watch_signals(void);

/* Prints "vrms-lab: <text>" on stderr: a warning. */
void vrms_lab_complain(const char *text);

/* Gives a command's row its table of options, and the structure that they fill. */
#define VRMS_LAB_OPTIONS(table, structure) \
	.options = table, .option_count = VRMS_COUNT_OF(table), .settings_bytes = sizeof(structure)

#endif
