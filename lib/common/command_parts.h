/* command_parts.h - what the files of common/command*.c share, also with a frame of all commands.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_COMMON_COMMAND_PARTS_H
#define VRMS_COMMON_COMMAND_PARTS_H

#include "common/command.h"

enum { VRMS_COMMAND_PATH_BYTES = 256 };

/* This variable tells a row's .program the words by which it was called, such as "vrms backup".
 * Its argv[0] stays its own name, because scripts search the processes for that. */
#define VRMS_COMMAND_CALLED_AS "VRMS_CALLED_AS"

/* The n-th option that the command takes, in the table's order; NULL: there are no more. */
const struct vrms_param *vrms_command_option(const struct vrms_command *command, size_t n);

/* The n-th command below this one; NULL: there are no more. */
const struct vrms_command *vrms_command_part(const struct vrms_command *command, size_t n);
const struct vrms_command *vrms_command_find(const struct vrms_command *command, const char *name);

/* "vrms vm start"; buffer: VRMS_COMMAND_PATH_BYTES. */
const char *vrms_command_path(const struct vrms_call *call, char *buffer);

/* What was asked for instead of the command. */
enum vrms_command_wish { VRMS_WISH_NONE, VRMS_WISH_HELP, VRMS_WISH_VERSION };

/* Fills call->settings, argc and argv; argv[0] is the command's own word.  Returns -ENOMEM, or
 * -EINVAL, -ERANGE, -E2BIG: a usage error. */
VRMS_MUST_CHECK int vrms_command_parse(struct vrms_call *call, int argc, char **argv,
				       enum vrms_command_wish *ret_wish, struct vrms_error *error);
/* Frees the settings, and texts made for them. */
void vrms_command_parse_done(struct vrms_call *call);

/* Returns the options of the command line under their full names, as "NAME" or "NAME=VALUE". */
const struct vrms_texts *vrms_command_given(const struct vrms_call *call);

/* From now on the frame is called instead of each command's .run, and calls that itself. */
void vrms_command_use_frame(vrms_command_run *frame);

void vrms_command_print_usage(const struct vrms_call *call, FILE *out);
void vrms_command_print_help(const struct vrms_call *call, FILE *out);

/* The likeliest of the names that somebody meant: a few letters wrong; keep the best of several. */
struct vrms_command_guess {
	const char *given, *name; /* name NULL: none is near */
	size_t distance;
};
void vrms_command_guess_add(struct vrms_command_guess *guess, const char *name);

/* Returns false for a command's path or an option's name that destroys something.  People follow a
 * guess without thought, so none is made then. */
bool vrms_command_may_offer(const char *words);

/* -EINVAL, with a text for a word that is no command of the group. */
int vrms_command_unknown(const struct vrms_program *program, const struct vrms_call *group,
			 char **words, struct vrms_error *error);

/* Prints what the last word may become. */
void vrms_command_complete(const struct vrms_command *command, int count, char **words, FILE *out);

#endif
