/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What the shell may offer: commands, options, and the values that a table knows. */
#include "common/command_parts.h"

#include <ctype.h>
#include <string.h>
#include <unistd.h>

/* Prints "<before><name>" when the name begins as what is there already. */
static void offer(FILE *out, const char *before, const char *name, size_t name_length,
		  const char *begun)
{
	if (strncmp(name, begun, strlen(begun)) == 0) {
		fprintf(out, "%s%.*s\n", before, (int)name_length, name);
	}
}

static void offer_values(FILE *out, const struct vrms_param *option, const char *before,
			 const char *begun)
{
	for (size_t i = 0; option->choices != NULL && option->choices[i] != NULL; i++) {
		if (option->choices[i][0] != '\0') {
			offer(out, before, option->choices[i], strlen(option->choices[i]), begun);
		}
	}
}

/* By the whole name, or by a beginning that no other has. */
static const struct vrms_param *find_option(const struct vrms_command *command, const char *word)
{
	const struct vrms_param *option, *found = NULL;
	size_t length = strcspn(word, "=");
	int count = 0;

	for (size_t n = 0; (option = vrms_command_option(command, n)) != NULL; n++) {
		if (word[1] != '-' && option->option != 0 && word[1] == option->option) {
			return option;
		}
		if (word[1] == '-' && strncmp(option->name, word + 2, length - 2) == 0) {
			if (strlen(option->name) == length - 2) {
				return option;
			}
			found = option;
			count++;
		}
	}
	return count == 1 ? found : NULL;
}

static bool takes_next_word(const struct vrms_param *option, const char *word)
{
	bool is_whole = word[1] == '-' ? strchr(word, '=') == NULL : word[2] == '\0';

	return option != NULL && option->type != VRMS_PARAM_BOOLEAN && !option->value_optional &&
	       is_whole;
}

/* The n-th argument's literal words: "on|off" of "NODE on|off". */
static void offer_arguments(FILE *out, const struct vrms_command *command, int n, const char *begun)
{
	const char *at = command->arguments != NULL ? command->arguments : "";

	for (; n > 0 && *at != '\0'; n--) {
		at += strcspn(at, " ");
		at += strspn(at, " ");
	}
	while (*at != '\0' && *at != ' ') {
		size_t length = strcspn(at, "|] ");

		if (islower((unsigned char)*at)) {
			offer(out, "", at, length, begun);
		}
		at += length + strspn(at + length, "|]");
	}
}

/* Names for the n-th argument; behind one that is repeated, for it and those that follow. */
static void offer_names(vrms_command_offer *names, const struct vrms_call *call, int n,
			const char *begun)
{
	const char *at = call->command->arguments ?: "";
	char kind[64];

	for (; *at != '\0'; n--, at += strspn(at, " ")) {
		snprintf(kind, sizeof(kind), "%.*s", (int)strcspn(at, " "), at);
		if (n == 0 || strstr(kind, "...") != NULL) {
			names(call, n == 0 ? kind : at, begun);
			return;
		}
		at += strlen(kind);
	}
}

static void offer_options(FILE *out, const struct vrms_command *command, const char *begun)
{
	const struct vrms_param *option;

	if (strchr(begun, '=') != NULL) {
		char before[128];

		option = find_option(command, begun);
		snprintf(before, sizeof(before), "%.*s", (int)strcspn(begun, "=") + 1, begun);
		if (option != NULL) {
			offer_values(out, option, before, strchr(begun, '=') + 1);
		}
		return;
	}
	for (size_t n = 0; (option = vrms_command_option(command, n)) != NULL; n++) {
		offer(out, "--", option->name, strlen(option->name),
		      begun[1] != '\0' ? begun + 2 : "");
	}
	offer(out, "--", "help", strlen("help"), begun[1] != '\0' ? begun + 2 : "");
}

static void offer_parts(FILE *out, const struct vrms_command *command, const char *begun)
{
	const struct vrms_command *part;

	for (size_t n = 0; (part = vrms_command_part(command, n)) != NULL; n++) {
		if (part->summary != NULL) {
			offer(out, "", part->name, strlen(part->name), begun);
		}
	}
}

/* Offers the names for an option's value, or else for the next argument.  words[0] is the command's
 * own word, and the word after the last one is the one that is being typed. */
static void ask_for_names(vrms_command_offer *names, const struct vrms_command *command, int count,
			  char **words, const struct vrms_param *awaits)
{
	struct vrms_call call VRMS_CLEANUP(vrms_command_parse_done) = {.command = command};
	const char *begun = words[count] ?: "";
	enum vrms_command_wish wish = VRMS_WISH_NONE;
	struct vrms_error ignored;

	count -= awaits != NULL;
	words[count] = NULL;
	if (names == NULL || vrms_command_parse(&call, count, words, &wish, &ignored) < 0) {
		return;
	}
	if (awaits == NULL) {
		offer_names(names, &call, call.argc, begun);
	} else if (awaits->value != NULL) {
		names(&call, awaits->value, begun);
	}
}

/* Another program's words are completed by it. */
static void ask_program(const char *program, char **words)
{
	char option[] = "--complete";

	words[-1] = option; /* over the command's own word, which has one before it */
	words[-2] = (char *)(uintptr_t)program;
	execvp(program, words - 2);
}

void vrms_command_complete(const struct vrms_command *command, int count, char **words, FILE *out)
{
	vrms_command_offer *names = command->offer;
	const struct vrms_param *awaits = NULL;
	bool has_ended = false;      /* the options */
	int arguments = 0, own = -1; /* the place of the command's own word */

	for (int i = 0; i + 1 < count; i++) {
		const char *word = words[i];
		const struct vrms_command *part = vrms_command_find(command, word);

		if (awaits != NULL) {
			awaits = NULL;
		} else if (!has_ended && strcmp(word, "--") == 0) {
			has_ended = true;
		} else if (!has_ended && word[0] == '-' && word[1] != '\0') {
			const struct vrms_param *option = find_option(command, word);

			awaits = takes_next_word(option, word) ? option : NULL;
		} else if (part != NULL && part->program != NULL) {
			ask_program(part->program, words + i + 1);
			return;
		} else if (command->parts != NULL) {
			if (part == NULL) {
				return;
			}
			command = part;
			names = part->offer != NULL ? part->offer : names;
			own = i;
		} else {
			arguments++;
			has_ended = has_ended || command->ends_at_argument;
		}
	}
	const char *begun = count > 0 ? words[count - 1] : "";

	if (awaits != NULL) {
		offer_values(out, awaits, "", begun);
		ask_for_names(names, command, count - 1 - own, words + own, awaits);
	} else if (!has_ended && begun[0] == '-') {
		offer_options(out, command, begun);
	} else if (command->parts != NULL) {
		offer_parts(out, command, begun);
	} else {
		offer_arguments(out, command, arguments, begun);
		ask_for_names(names, command, count - 1 - own, words + own, NULL);
	}
}
