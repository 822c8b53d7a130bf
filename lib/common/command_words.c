/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Words that are no command: what somebody may have meant. */
#include "common/command_parts.h"
#include "common/format.h"

#include <errno.h>
#include <fnmatch.h>
#include <string.h>
#include <sys/param.h>

enum { NAME_MAX_LENGTH = 32 };

/* How many letters are wrong, missing, too many, or changed places with the next.
 * Source: the "optimal string alignment" form of Damerau's and Levenshtein's distance. */
static size_t distance(const char *a, const char *b)
{
	size_t rows[3][NAME_MAX_LENGTH + 1];
	size_t a_length = strlen(a), b_length = strlen(b);

	if (a_length > NAME_MAX_LENGTH || b_length > NAME_MAX_LENGTH) {
		return SIZE_MAX;
	}
	for (size_t k = 0; k <= b_length; k++) {
		rows[0][k] = k;
	}
	for (size_t i = 1; i <= a_length; i++) {
		size_t *row = rows[i % 3], *above = rows[(i + 2) % 3], *second = rows[(i + 1) % 3];

		row[0] = i;
		for (size_t k = 1; k <= b_length; k++) {
			row[k] = MIN(above[k - 1] + (a[i - 1] != b[k - 1]),
				     MIN(above[k], row[k - 1]) + 1);
			if (i > 1 && k > 1 && a[i - 1] == b[k - 2] && a[i - 2] == b[k - 1]) {
				row[k] = MIN(row[k], second[k - 2] + 1);
			}
		}
	}
	return rows[a_length % 3][b_length];
}

void vrms_command_guess_add(struct vrms_command_guess *guess, const char *name)
{
	size_t found = distance(guess->given, name);

	/* A third of the letters may be wrong. */
	if (found <= (strlen(guess->given) + 1) / 3 &&
	    (guess->name == NULL || found < guess->distance)) {
		guess->name = name;
		guess->distance = found;
	}
}

bool vrms_command_may_offer(const char *words)
{
	/* These delete or overwrite data, cut the power, or switch a safeguard off. */
	static const char destructive[] =
	    "?(* )@(remove*|delete*|destroy|prune|reduce|tidy|wipe|leave|release|clear|undo|"
	    "restore|overwrite|rekey|reinstall|off|down|power|reboot|roll|fence test|cold|"
	    "force|yes|trust|unlock|no-save|accept-risk)";

	return fnmatch(destructive, words, FNM_EXTMATCH) != 0;
}

/* What was typed behind the program's name, cut where the buffer ends. */
static void join(const struct vrms_call *group, char **words, char *buffer)
{
	size_t used = 0;

	buffer[0] = '\0';
	if (group->above != NULL) {
		vrms_command_path(group, buffer);
		memmove(buffer, strchr(buffer, ' ') + 1, strlen(strchr(buffer, ' ')));
		used = strlen(buffer);
	}
	for (; *words != NULL && used < VRMS_COMMAND_PATH_BYTES; words++) {
		used += (size_t)snprintf(buffer + used, VRMS_COMMAND_PATH_BYTES - used, "%s%s",
					 used > 0 ? " " : "", *words);
	}
}

/* Returns the first row that fits.  Its .theirs is an extended pattern of fnmatch(3). */
static const struct vrms_command_word *translate(const struct vrms_program *program,
						 const char *typed)
{
	for (const struct vrms_command_word *word = program->words;
	     word != NULL && word->theirs != NULL; word++) {
		if (fnmatch(vrms_format("@(%s)?( *)", word->theirs).text, typed,
			    FNM_EXTMATCH | FNM_CASEFOLD) == 0) {
			return word;
		}
	}
	return NULL;
}

/* A command of this very name in a group below: "start" is "vm start". */
static bool find_below(const struct vrms_call *group, const char *name, char *buffer)
{
	const struct vrms_command *part;

	for (size_t n = 0; (part = vrms_command_part(group->command, n)) != NULL; n++) {
		struct vrms_call below = {.command = part, .above = group};
		const struct vrms_command *found = vrms_command_find(part, name);

		if (found != NULL && found->summary != NULL) {
			struct vrms_call call = {.command = found, .above = &below};

			if (vrms_command_may_offer(vrms_command_path(&call, buffer))) {
				return true;
			}
		}
	}
	return false;
}

static bool find_near(const struct vrms_call *group, const char *name, char *buffer)
{
	struct vrms_command_guess guess = {.given = name};
	const struct vrms_command *part;

	for (size_t n = 0; (part = vrms_command_part(group->command, n)) != NULL; n++) {
		if (part->summary != NULL) {
			vrms_command_guess_add(&guess, part->name);
		}
	}
	if (guess.name != NULL) {
		struct vrms_call call = {.command = vrms_command_find(group->command, guess.name),
					 .above = group};

		vrms_command_path(&call, buffer);
	}
	return guess.name != NULL && vrms_command_may_offer(buffer);
}

int vrms_command_unknown(const struct vrms_program *program, const struct vrms_call *group,
			 char **words, struct vrms_error *error)
{
	char typed[VRMS_COMMAND_PATH_BYTES], path[VRMS_COMMAND_PATH_BYTES];
	const struct vrms_command_word *word;

	join(group, words, typed);
	word = translate(program, typed);
	if (word != NULL) {
		return vrms_error_set(error, -EINVAL, "unknown command '%s'; here it is '%s %s'%s",
				      words[0], program->command->name, word->ours,
				      word->more != NULL ? word->more : "");
	}
	if (find_below(group, words[0], path) || find_near(group, words[0], path)) {
		return vrms_error_set(error, -EINVAL, "unknown command '%s'; did you mean '%s'?",
				      words[0], path);
	}
	return vrms_error_set(error, -EINVAL, "unknown command '%s'; '%s --help' lists them",
			      words[0], vrms_command_path(group, path));
}
