/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/command.h"
#include "config.h"

static const struct vrms_command *backup_rows(void)
{
	static const struct vrms_command rows[] = {
	    {"backup", "COMMAND [ARGUMENT]...",
	     "back virtual machines up and restore them: vrms-backup with the same words",
	     .program = "vrms-backup"},
	    {NULL},
	};

	return rows;
}

/* What users of other programs may type: virsh, crm, pcs. */
static const struct vrms_command_word words[] = {
    {"list", "status"},
    {"standby", "drain"},
    {"unstandby", "undrain"},
    {"node standby", "drain"},
    {"node unstandby", "undrain"},
    {"node online", "undrain"},
    {"history", "events"},
    {NULL},
};

int main(int argc, char **argv)
{
	/* In the order of --help. */
	static vrms_command_rows *const parts[] = {
	    vrms_status_rows, vrms_desk_rows,   vrms_daemon_rows,
	    vrms_events_rows, vrms_san_rows,    backup_rows,
	    vrms_leave_rows,  vrms_gather_rows, NULL,
	};
	static const struct vrms_command command = {
	    .name = "vrms",
	    .summary = "Keeps virtual machines running on hosts with shared storage",
	    .parts = parts,
	};
	static const struct vrms_program program = {
	    .command = &command,
	    .version = PACKAGE_VERSION,
	    .usage_status = VRMS_EXIT_ERROR,
	    .failed_status = VRMS_EXIT_ERROR,
	    .names_command = true,
	    .words = words,
	};

	return vrms_program_run(&program, argc, argv);
}
