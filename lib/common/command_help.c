/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Usage and help from the table. */
#include "common/command_parts.h"

#include <assert.h>
#include <ctype.h>
#include <stdint.h>
#include <string.h>

#include "common/parse.h"
#include "common/word_list.h"

enum { LINE_WIDTH = 80, LEFT_WIDTH_MAX = 26, FACTS_BYTES = 512 };

/* Prints the words up to a newline in lines that fit.  All but the first begin at `indent`. */
static void print_folded(FILE *out, const char *text, int indent)
{
	int column = indent;

	while (*text != '\0' && *text != '\n') {
		int length = (int)strcspn(text, " \n");

		if (column > indent && column + 1 + length > LINE_WIDTH) {
			fprintf(out, "\n%*s", indent, "");
			column = indent;
		} else if (column > indent) {
			fputc(' ', out);
			column++;
		}
		fwrite(text, 1, (size_t)length, out);
		column += length;
		text += length + (int)strspn(text + length, " ");
	}
	fputc('\n', out);
}

/* "  left      text", the text on a line of its own when left is long. */
static void print_row(FILE *out, const char *left, int width, const char *text)
{
	fprintf(out, "  %-*s", width, left);
	if ((int)strlen(left) > width) {
		fprintf(out, "\n  %*s", width, "");
	}
	fputs("  ", out);
	print_folded(out, text, width + 4);
}

static void print_option_name(const struct vrms_param *option, char *text, size_t size)
{
	const char *value = option->value != NULL ? option->value : "VALUE";
	char letter[8] = "";

	if (option->option != 0) {
		snprintf(letter, sizeof(letter), "-%c, ", option->option);
	}
	if (option->type == VRMS_PARAM_BOOLEAN) {
		snprintf(text, size, "%s--%s", letter, option->name);
	} else if (option->value_optional) {
		snprintf(text, size, "%s--%s[=%s]", letter, option->name, value);
	} else {
		snprintf(text, size, "%s--%s %s", letter, option->name, value);
	}
}

static void add_fact(char *facts, const char *before, const char *fact, const char *after)
{
	size_t used = strlen(facts);

	snprintf(facts + used, FACTS_BYTES - used, "%s%s%s%s", used > 0 ? "; " : "", before, fact,
		 after);
}

/* What the option does, and in brackets what may be given, and the default. */
static void explain_option(const struct vrms_param *option, char *text, size_t size)
{
	char limits[FACTS_BYTES / 2], facts[FACTS_BYTES] = "";

	vrms_param_limits_print(option, limits, sizeof(limits));
	if (limits[0] != '\0' && strcmp(limits, "at least 0") != 0) {
		add_fact(facts, "", limits, "");
	}
	if (option->type == VRMS_PARAM_LIST) {
		add_fact(facts, "may be repeated", "", "");
	}
	if (option->fallback != NULL) {
		add_fact(facts, "default: ", option->fallback, "");
	}
	if (option->environment != NULL) {
		add_fact(facts, "default: $", option->environment, "");
	}
	snprintf(text, size, "%s%s%s%s", option->shortdesc, facts[0] != '\0' ? " (" : "", facts,
		 facts[0] != '\0' ? ")" : "");
}

static int clamp(size_t width)
{
	return width < LEFT_WIDTH_MAX ? (int)width : LEFT_WIDTH_MAX;
}

static void print_options(const struct vrms_call *call, FILE *out)
{
	const struct vrms_command *command = call->command;
	const struct vrms_param *option;
	char left[128], text[1024];
	size_t width = strlen("-h, --help");

	for (size_t n = 0; (option = vrms_command_option(command, n)) != NULL; n++) {
		print_option_name(option, left, sizeof(left));
		width = strlen(left) > width ? strlen(left) : width;
	}
	fputs("\nOptions:\n", out);
	for (size_t n = 0; (option = vrms_command_option(command, n)) != NULL; n++) {
		print_option_name(option, left, sizeof(left));
		explain_option(option, text, sizeof(text));
		print_row(out, left, clamp(width), text);
	}
	print_row(out, "-h, --help", clamp(width), "show this help");
	if (call->above == NULL) {
		print_row(out, "--version", clamp(width), "print the version");
	}
}

static bool is_grouped(const struct vrms_command *command, const char *name)
{
	for (const struct vrms_command_group *group = command->groups;
	     group != NULL && group->heading != NULL; group++) {
		if (vrms_text_has_word(group->names, " ", name)) {
			return true;
		}
	}
	return false;
}

static void print_group(const struct vrms_command *command, const struct vrms_command_group *group,
			int width, FILE *out)
{
	char name[VRMS_COMMAND_PATH_BYTES];

	fprintf(out, "\n%s:\n", group->heading);
	for (const char *rest = group->names; vrms_next_word(&rest, name, sizeof(name));) {
		const struct vrms_command *part = vrms_command_find(command, name);

		assert(part != NULL && part->summary != NULL);
		print_row(out, part->name, width, part->summary);
	}
}

static void print_parts(const struct vrms_command *command, FILE *out)
{
	const char *heading = command->groups != NULL ? "\nOther commands:\n" : "\nCommands:\n";
	const struct vrms_command *part;
	size_t width = 0;

	for (size_t n = 0; (part = vrms_command_part(command, n)) != NULL; n++) {
		width = part->summary != NULL && strlen(part->name) > width ? strlen(part->name)
									    : width;
	}
	for (const struct vrms_command_group *group = command->groups;
	     group != NULL && group->heading != NULL; group++) {
		print_group(command, group, clamp(width), out);
	}
	for (size_t n = 0; (part = vrms_command_part(command, n)) != NULL; n++) {
		if (part->summary != NULL && !is_grouped(command, part->name)) {
			fputs(heading, out);
			heading = "";
			print_row(out, part->name, clamp(width), part->summary);
		}
	}
}

/* A line that fits is printed as it is, so that the details can hold a small table. */
static void print_lines(FILE *out, const char *text, const char *before)
{
	for (; *text != '\0'; text += *text == '\n') {
		int length = (int)strcspn(text, "\n");

		fputs(before, out);
		if (length > LINE_WIDTH && before[0] == '\0') {
			print_folded(out, text, 0);
		} else {
			fprintf(out, "%.*s\n", length, text);
		}
		text += length;
	}
}

/* An example of "vrms-backup" follows the program's name when that is "vrms backup". */
static void print_example(const struct vrms_call *call, FILE *out)
{
	const char *example = call->command->example;
	const char *name = (call->above ?: call)->command->name;

	if (strchr(name, ' ') != NULL) {
		fprintf(out, "    %s%s\n", name, strchrnul(example, ' '));
	} else {
		print_lines(out, example, "    ");
	}
}

void vrms_command_print_usage(const struct vrms_call *call, FILE *out)
{
	const struct vrms_command *command = call->command;
	const char *arguments =
	    command->parts != NULL && command->run == NULL ? "COMMAND ..." : command->arguments;
	char path[VRMS_COMMAND_PATH_BYTES];

	fprintf(out, "Usage: %s%s%s%s\n", vrms_command_path(call, path),
		vrms_command_option(command, 0) != NULL ? " [OPTION]..." : "",
		arguments != NULL && *arguments != '\0' ? " " : "",
		arguments != NULL ? arguments : "");
}

void vrms_command_print_help(const struct vrms_call *call, FILE *out)
{
	const struct vrms_command *command = call->command;
	const char *summary = command->summary != NULL ? command->summary : "";
	size_t length = strlen(summary);
	char sentence[FACTS_BYTES];

	vrms_command_print_usage(call, out);
	snprintf(sentence, sizeof(sentence), "%s%s", summary,
		 length > 0 && summary[length - 1] != '.' ? "." : "");
	sentence[0] = (char)toupper((unsigned char)sentence[0]);
	print_folded(out, sentence, 0);
	if (command->details != NULL) {
		fputc('\n', out);
		print_lines(out, command->details, "");
	}
	if (command->parts != NULL) {
		print_parts(command, out);
	}
	print_options(call, out);
	if (command->example != NULL) {
		fprintf(out, "\nExample%s:\n", strchr(command->example, '\n') != NULL ? "s" : "");
		print_example(call, out);
	}
	if (command->parts != NULL) {
		char path[VRMS_COMMAND_PATH_BYTES];

		fprintf(out, "\n\"%s COMMAND --help\" explains a command and its options.\n",
			vrms_command_path(call, path));
	}
}
