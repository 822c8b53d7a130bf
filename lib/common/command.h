/* command.h - a program's commands and options as a table: parsing, help and completion follow.
 *
 * The program is a command itself, and so is a group such as "vm" in "vrms vm start NAME": the
 * commands below it are its parts.  getopt_long(3) does the parsing.  "--help", "-h" and, for the
 * program, "--version" need no row.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_COMMON_COMMAND_H
#define VRMS_COMMON_COMMAND_H

#include <stdio.h>

#include "common/param.h"

struct vrms_command;
struct vrms_task; /* is defined by a program that uses .work */

/* What a command is run with. */
struct vrms_call {
	const struct vrms_command *command;
	const struct vrms_call
	    *above;     /* of the group that it stands in; NULL: the program itself */
	void *settings; /* the structure that the options fill; lives until run ends */
	int argc;       /* the arguments behind the options */
	char **argv;    /* argv[argc] is NULL */
};

/* Returns an exit status, or a negative errno for the program's .failed_status.
 * Unless it is 0, a text in *error is told on standard error.
 */
typedef int vrms_command_run(const struct vrms_call *call, struct vrms_error *error);

/* Prints, a line each, the names that begin so and may stand where the usage has `kind`: "HOST".
 * The call has the options and arguments that were typed before. */
typedef void vrms_command_offer(const struct vrms_call *call, const char *kind, const char *begun);

/* A heading in the list of commands, and the commands under it as names between blanks. */
struct vrms_command_group {
	const char *heading, *names;
};

/* Commands of one file; a row without a name ends them. */
typedef const struct vrms_command *vrms_command_rows(void);

struct vrms_command {
	const char *name; /* one word */
	/* Behind the options, as the usage line has it, and as it is checked: "HOST [VM]...".
	 * A word in small letters is meant literally: "on|off". */
	const char *arguments;
	const char *summary; /* one line; NULL: not for people, and not shown */
	const char *details; /* more for --help; NULL: none */
	const struct vrms_param *options;
	size_t option_count;
	const char *takes;     /* which of .options it has, names between blanks; NULL: all */
	bool ends_at_argument; /* an option behind the first argument is another program's */
	size_t settings_bytes; /* zeros, then defaults, then what is given */

	/* One of these three; .run beside .parts is for a call that names no part. */
	vrms_command_run *run;
	vrms_command_rows *const *parts; /* the commands below this one, up to a NULL */
	const char *program;             /* is exec()ed with the same words */

	/* Commands that share one .run as their frame name their own part here. */
	int (*work)(struct vrms_task *task);

	vrms_command_offer *offer; /* also for the commands below; NULL: that of the one above */
	const char *example;       /* for --help: whole command lines, separated by newlines */
	/* How --help sorts the parts, up to a row without texts.  The other parts follow. */
	const struct vrms_command_group *groups;
};

/* A word that users of other programs know, and what it is here: {"snapshots", "list"}. */
struct vrms_command_word {
	const char *theirs, *ours; /* both without the program's name; may be several words */
	const char *more;          /* follows in the message, where it means two things; or NULL */
};

struct vrms_program {
	const struct vrms_command *command;
	const char *version;
	int usage_status, failed_status;       /* exit statuses */
	bool names_command;                    /* in messages: "vrms plan: ...", not "vrms: ..." */
	const struct vrms_command_word *words; /* up to a row without texts; NULL: none */
};

/* Reads the command line and runs the command; returns the exit status for main().
 *
 * "PROGRAM --complete WORD..." prints what the last word may become, a line each, for the shell.
 */
int vrms_program_run(const struct vrms_program *program, int argc, char **argv);

#endif
