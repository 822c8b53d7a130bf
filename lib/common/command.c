/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "common/command.h"

#include <assert.h>
#include <ctype.h>
#include <errno.h>
#include <fnmatch.h>
#include <stdint.h>
#include <string.h>
#include <unistd.h>

#include "common/command_parts.h"
#include "common/json_output.h"
#include "common/utf8.h"

/* A monitoring plugin reports a wrong command line or a failure of its own with this exit status.
 * Source: Monitoring Plugins Development Guidelines, "Plugin Return Codes". */
enum { PLUGIN_UNKNOWN = 3 };

static vrms_command_run *program_frame;
static bool line_has_json; /* counts only for a command line that is refused */

void vrms_command_use_frame(vrms_command_run *frame)
{
	program_frame = frame;
}

static void complain(const struct vrms_program *program, const struct vrms_call *call,
		     const char *text)
{
	char path[VRMS_COMMAND_PATH_BYTES];
	struct vrms_error printable;

	fprintf(stderr, "%s: ",
		program->names_command ? vrms_command_path(call, path) : program->command->name);
	/* An error quotes the input, which must not control the terminal. */
	snprintf(printable.text, sizeof(printable.text), "%s", text);
	for (char *rest = printable.text; rest != NULL;) {
		char *line = strsep(&rest, "\n");

		vrms_utf8_mask_controls(line);
		fprintf(stderr, "%s\n", line);
	}
}

/* Reports an error and returns the exit status.  A monitoring system reads only standard output. */
static int fail(const struct vrms_program *program, const struct vrms_call *call,
		const struct vrms_error *error, int status)
{
	if (program->usage_status == PLUGIN_UNKNOWN) {
		struct vrms_error line = *error;

		line.text[strcspn(line.text, "|\n")] = '\0'; /* '|' begins the performance data */
		vrms_utf8_mask_controls(line.text);
		printf("VRMS UNKNOWN - %s\n", line.text);
	}
	complain(program, call, error->text);
	return status;
}

/* Reports why no command is run. */
static int refuse(const struct vrms_program *program, const struct vrms_call *call,
		  const struct vrms_error *error, int status)
{
	if (line_has_json) {
		vrms_json_output_fail(error->text);
	}
	return fail(program, call, error, status);
}

/* How many arguments the text allows; *ret_most -1: any number. */
static void count_arguments(const char *arguments, int *ret_least, int *ret_most)
{
	int depth = 0;
	bool is_inside = false;

	*ret_least = 0;
	*ret_most = 0;
	for (const char *at = arguments != NULL ? arguments : ""; *at != '\0'; at++) {
		if (*at != ' ' && !is_inside) {
			(*ret_most)++;
			*ret_least += depth == 0 && *at != '[';
		}
		is_inside = *at != ' ';
		depth += (*at == '[') - (*at == ']');
	}
	if (arguments != NULL && strstr(arguments, "...") != NULL) {
		*ret_most = -1;
	}
}

static int check_arguments(const struct vrms_call *call, struct vrms_error *error)
{
	int least, most;

	count_arguments(call->command->arguments, &least, &most);
	if (call->argc < least) {
		return vrms_error_set(error, -EINVAL, "it takes %s", call->command->arguments);
	}
	if (most >= 0 && call->argc > most) {
		return vrms_error_set(error, -EINVAL, "unexpected '%s'", call->argv[most]);
	}
	return 0;
}

/* Writes an argument in small letters if it is one of the usage's literal words, such as "on|off".
 */
static void lower_literals(const struct vrms_call *call)
{
	const char *at = call->command->arguments ?: "";

	for (int n = 0; n < call->argc && *at != '\0'; n++, at += strspn(at, " ")) {
		for (at += strspn(at, "["); *at != '\0' && *at != ' '; at += strspn(at, "|]")) {
			size_t length = strcspn(at, "|] ");
			char *word = call->argv[n];

			if (islower((unsigned char)*at) && strlen(word) == length &&
			    strncasecmp(word, at, length) == 0 && strncmp(word, at, length) != 0) {
				memcpy(word, at, length);
			}
			at += length;
		}
	}
}

static int fail_usage(const struct vrms_program *program, const struct vrms_call *call,
		      const struct vrms_error *error)
{
	int status = refuse(program, call, error, program->usage_status);

	vrms_command_print_usage(call, stderr);
	return status;
}

/* "--json=FILE" leaves standard output to the text. */
static bool prints_json(const struct vrms_call *call)
{
	const struct vrms_texts *given = vrms_command_given(call);

	for (size_t i = given->count; i-- > 0;) {
		if (fnmatch("json?(=*)", given->rows[i], FNM_EXTMATCH) == 0) {
			return fnmatch("json?(=|=-)", given->rows[i], FNM_EXTMATCH) == 0;
		}
	}
	return false;
}

/* Another exit status without a text is a finding, such as an alarm, and no failure. */
static void end_json(const struct vrms_program *program, int status, const struct vrms_error *error)
{
	if (error->text[0] != '\0') {
		vrms_json_output_fail(error->text);
	} else if (status < 0 || status == program->failed_status) {
		vrms_json_output_fail("the command has failed; see its result and standard error");
	} else {
		vrms_json_output_release();
	}
}

static int run_command(const struct vrms_program *program, const struct vrms_call *call)
{
	struct vrms_error error = {""};
	bool is_json = program->usage_status != PLUGIN_UNKNOWN && prints_json(call);

	if (is_json) {
		vrms_json_output_hold();
	}
	int status = (program_frame ?: call->command->run)(call, &error);

	if (status == 0) {
		vrms_error_clear(&error); /* of a try before the one that was good */
	}
	if (error.text[0] != '\0' && status < 0) {
		status = fail(program, call, &error, program->failed_status);
	} else if (error.text[0] != '\0') {
		complain(program, call, error.text);
	}
	if (is_json) {
		end_json(program, status, &error);
	}
	if (error.text[0] == '\0' && (fflush(stdout) != 0 || ferror(stdout))) {
		vrms_error_errno(&error, errno != 0 ? -errno : -EIO, "standard output");
		return fail(program, call, &error, program->failed_status);
	}
	return status < 0 ? program->failed_status : status;
}

static int become(const struct vrms_program *program, const struct vrms_call *call, char **argv)
{
	char path[VRMS_COMMAND_PATH_BYTES];
	struct vrms_error error;

	setenv(VRMS_COMMAND_CALLED_AS, vrms_command_path(call, path), 1);
	argv[0] = (char *)(uintptr_t)call->command->program;
	execvp(argv[0], argv);
	vrms_error_errno(&error, -errno, "'%s'", argv[0]);
	return refuse(program, call, &error, program->failed_status);
}

static int run(const struct vrms_program *program, const struct vrms_command *command,
	       const struct vrms_call *above, int argc, char **argv);

/* "help vm start" is "vm start --help". */
static int help(const struct vrms_program *program, const struct vrms_call *group)
{
	char option[] = "--help";
	char *argv[] = {group->argv[1], option, NULL};
	const struct vrms_command *part =
	    argv[0] != NULL ? vrms_command_find(group->command, argv[0]) : NULL;

	if (part == NULL) {
		vrms_command_print_help(group, stdout);
		return 0;
	}
	if (part->parts != NULL) {
		struct vrms_call below = {.command = part, .above = group, .argv = group->argv + 1};

		return help(program, &below);
	}
	return run(program, part, group, 2, argv);
}

static int run_part(const struct vrms_program *program, const struct vrms_call *group)
{
	struct vrms_error error = {""};

	if (group->argc == 0) {
		vrms_command_print_help(group, stderr);
		return program->usage_status;
	}
	const struct vrms_command *part = vrms_command_find(group->command, group->argv[0]);
	if (part != NULL) {
		return run(program, part, group, group->argc, group->argv);
	}
	if (strcmp(group->argv[0], "help") == 0) {
		return help(program, group);
	}
	vrms_command_unknown(program, group, group->argv, &error);
	return refuse(program, group, &error, program->usage_status);
}

static int run(const struct vrms_program *program, const struct vrms_command *command,
	       const struct vrms_call *above, int argc, char **argv)
{
	struct vrms_call call VRMS_CLEANUP(vrms_command_parse_done) = {.command = command,
								       .above = above};
	enum vrms_command_wish wish = VRMS_WISH_NONE;
	struct vrms_error error = {""};

	if (command->program != NULL) {
		return become(program, &call, argv);
	}
	int rc = vrms_command_parse(&call, argc, argv, &wish, &error);
	if (rc == 0 && wish == VRMS_WISH_HELP) {
		vrms_command_print_help(&call, stdout);
		return 0;
	}
	if (rc == 0 && wish == VRMS_WISH_VERSION) {
		printf("%s %s\n", command->name, program->version);
		return 0;
	}
	if (rc == 0 && command->parts != NULL && (call.argc > 0 || command->run == NULL)) {
		return run_part(program, &call);
	}
	rc = rc < 0 ? rc : check_arguments(&call, &error);
	if (rc < 0) {
		return fail_usage(program, &call, &error);
	}
	lower_literals(&call);
	return run_command(program, &call);
}

/* The words are searched before they are parsed, because the parser stops at the first error. */
static bool has_word(int argc, char **argv, const char *pattern)
{
	for (int i = 1; i < argc && strcmp(argv[i], "--") != 0; i++) {
		if (fnmatch(pattern, argv[i], FNM_EXTMATCH) == 0) {
			return true;
		}
	}
	return false;
}

int vrms_program_run(const struct vrms_program *program, int argc, char **argv)
{
	assert(program->command->parts != NULL);
	if (argc > 1 && strcmp(argv[1], "--complete") == 0) {
		vrms_command_complete(program->command, argc - 2, argv + 2, stdout);
		return 0;
	}
	struct vrms_program chosen = *program;
	bool is_plugin = has_word(argc, argv, "--@(nagios*|plugin)");

	line_has_json = !is_plugin && has_word(argc, argv, "--j?(s|so|son)?(=|=-)");
	if (is_plugin) {
		chosen.usage_status = chosen.failed_status = PLUGIN_UNKNOWN;
	}
	return run(&chosen, program->command, NULL, argc, argv);
}
