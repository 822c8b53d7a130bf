/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Options of a command by getopt_long(3). */
#include "common/array.h"
#include "common/command_parts.h"

#include <errno.h>
#include <getopt.h>
#include <stdlib.h>
#include <string.h>

#include "common/word_list.h"

enum { HELP = 1, VERSION = 2, FIRST_OPTION = 256 };

/* getopt's view of a command's options. */
struct view {
	struct option *longs;
	size_t count;
	char letters[3 * 64];
	char **beginnings; /* names in .longs that are ours to free */
	size_t beginning_count;
	const char **given; /* the last text for each row of the command's table */
};

/* Texts that a "KEY=" was put before: they live as long as the settings. */
struct memory {
	struct memory *next;
	char text[];
};

/* What call->settings points into. */
struct room {
	struct memory *texts;
	struct vrms_texts given;
	max_align_t settings[];
};

static bool takes(const struct vrms_command *command, const struct vrms_param *option)
{
	return command->takes == NULL || vrms_text_has_word(command->takes, " ", option->name);
}

const struct vrms_param *vrms_command_option(const struct vrms_command *command, size_t n)
{
	for (size_t i = 0; i < command->option_count; i++) {
		const struct vrms_param *option = &command->options[i];

		if (takes(command, option) && n-- == 0) {
			return option;
		}
	}
	return NULL;
}

static int argument_of(const struct vrms_param *option)
{
	return option->type == VRMS_PARAM_BOOLEAN ? no_argument
	       : option->value_optional           ? optional_argument
						  : required_argument;
}

static void add(struct view *view, const char *name, int has_argument, int value)
{
	view->longs[view->count++] =
	    (struct option){.name = name, .has_arg = has_argument, .val = value};
}

/* A command that has got an option of other commands later lists it after a "+" in .takes. */
static bool is_later(const struct vrms_command *command, const struct vrms_param *option)
{
	return option->later ||
	       vrms_text_has_word(strchrnul(command->takes ?: "", '+'), " ", option->name);
}

/* How many of the options of the first release begin like this. */
static int count_older(const struct vrms_command *command, const char *text, size_t length)
{
	int count = strncmp("help", text, length) == 0;

	VRMS_EACH_IN (option, command->options, command->option_count) {
		count += strncmp(option->obsoletes ?: option->name, text, length) == 0 &&
			 takes(command, option) && !is_later(command, option);
	}
	return count;
}

/* A newer option must not make an abbreviation ambiguous that was good: each such abbreviation
 * becomes a name of its own, and getopt_long() prefers a name to the beginning of one. */
static int keep_beginnings(struct view *view, const struct vrms_command *command,
			   const struct vrms_param *older, int value)
{
	const char *name = older->obsoletes ?: older->name;
	size_t shared = 0;

	VRMS_EACH_IN (option, command->options, command->option_count) {
		if (option->name[0] != name[0] || !takes(command, option)) {
			continue;
		}
		bool is_newer =
		    is_later(command, option) || (option->obsoletes != NULL && option != older);
		size_t length = 0;

		while (is_newer && option->name[length] != '\0' &&
		       option->name[length] == name[length]) {
			length++;
		}
		shared = length > shared ? length : shared;
	}
	for (size_t length = 1; length <= shared && name[length] != '\0'; length++) {
		if (count_older(command, name, length) == 1) {
			char *text = strndup(name, length);

			if (text == NULL) {
				return -ENOMEM;
			}
			view->beginnings[view->beginning_count++] = text;
			add(view, text, argument_of(older), value);
		}
	}
	return 0;
}

static void free_view(struct view *view)
{
	for (size_t i = 0; i < view->beginning_count; i++) {
		free(view->beginnings[i]);
	}
	free(view->beginnings);
	free(view->longs);
	free(view->given);
}

static int fill_view(struct view *view, const struct vrms_command *command)
{
	static const struct vrms_param help = {.name = "help", .type = VRMS_PARAM_BOOLEAN};
	const struct vrms_param *option;
	char *letter = view->letters;
	size_t names = 6; /* help and its three beginnings, version, the end */
	int rc = 0;

	for (size_t n = 0; (option = vrms_command_option(command, n)) != NULL; n++) {
		names += 2 + strlen(option->obsoletes ?: option->name);
	}
	view->longs = calloc(names, sizeof(*view->longs));
	view->beginnings = calloc(names, sizeof(*view->beginnings));
	view->given = calloc(command->option_count + 1, sizeof(*view->given));
	if (view->longs == NULL || view->beginnings == NULL || view->given == NULL) {
		return -ENOMEM;
	}
	if (command->ends_at_argument || command->parts != NULL) {
		*letter++ = '+'; /* the rest is for others */
	}
	*letter++ = ':';
	for (size_t n = 0; rc == 0 && (option = vrms_command_option(command, n)) != NULL; n++) {
		int value = FIRST_OPTION + (int)n;

		add(view, option->name, argument_of(option), value);
		if (option->obsoletes != NULL) {
			add(view, option->obsoletes, argument_of(option), value);
		}
		if (option->option != 0) {
			*letter++ = option->option;
			letter = stpcpy(letter, argument_of(option) == no_argument ? "" : ":");
		}
		rc = is_later(command, option) ? 0 : keep_beginnings(view, command, option, value);
	}
	strcpy(letter, strchr(view->letters, 'h') == NULL ? "h" : "");
	add(view, help.name, no_argument, HELP);
	return rc < 0 ? rc : keep_beginnings(view, command, &help, HELP);
}

static const struct vrms_param *find_option(const struct vrms_command *command, int value)
{
	const struct vrms_param *option;

	if (value >= FIRST_OPTION) {
		return vrms_command_option(command, (size_t)(value - FIRST_OPTION));
	}
	for (size_t n = 0; (option = vrms_command_option(command, n)) != NULL; n++) {
		if (option->option == value && value != 0) {
			return option;
		}
	}
	return NULL;
}

/* No option is called so: several begin like it, or one is near. */
static int complain_unknown(const struct vrms_command *command, const char *given,
			    struct vrms_error *error)
{
	char name[64];
	struct vrms_command_guess guess = {.given = name};
	const struct vrms_param *option;
	char text[256] = "";
	size_t used = 0;
	int count = 0;

	snprintf(name, sizeof(name), "%.*s", (int)strcspn(given + 2, "="), given + 2);
	for (size_t n = 0; (option = vrms_command_option(command, n)) != NULL; n++) {
		if (strncmp(option->name, name, strlen(name)) == 0 && used < sizeof(text)) {
			used += (size_t)snprintf(text + used, sizeof(text) - used, "%s--%s",
						 count++ > 0 ? ", " : "", option->name);
		}
		vrms_command_guess_add(&guess, option->name);
	}
	if (count > 1) {
		return vrms_error_set(error, -EINVAL, "'--%s' may be %s", name, text);
	}
	if (guess.name == NULL || !vrms_command_may_offer(guess.name)) {
		return vrms_error_set(error, -EINVAL, "unknown option '--%s'", name);
	}
	return vrms_error_set(error, -EINVAL, "unknown option '--%s'; did you mean '--%s'?", name,
			      guess.name);
}

/* Why getopt stopped. */
static int complain(const struct vrms_command *command, int found, char **argv,
		    struct vrms_error *error)
{
	const struct vrms_param *option = find_option(command, optopt);

	if (option != NULL) {
		return vrms_error_set(error, -EINVAL, "--%s %s", option->name,
				      found == ':' ? "needs a value" : "takes no value");
	}
	if (optopt == HELP || optopt == VERSION) {
		return vrms_error_set(error, -EINVAL, "'%s' takes no value", argv[optind - 1]);
	}
	if (optopt != 0) {
		return vrms_error_set(error, -EINVAL, "unknown option '-%c'", optopt);
	}
	return complain_unknown(command, argv[optind - 1], error);
}

static struct room *room_of(void *settings)
{
	return (struct room *)(void *)((char *)settings - offsetof(struct room, settings));
}

/* "KEY=<text>", kept with the settings. */
static const char *put_key_before(const char *key, const char *text, void *settings)
{
	size_t size = strlen(key) + strlen(text) + 2;
	struct memory *memory = malloc(sizeof(*memory) + size);

	if (memory == NULL) {
		return NULL;
	}
	snprintf(memory->text, size, "%s=%s", key, text);
	memory->next = room_of(settings)->texts;
	room_of(settings)->texts = memory;
	return memory->text;
}

const struct vrms_texts *vrms_command_given(const struct vrms_call *call)
{
	return &room_of(call->settings)->given;
}

/* Hardly anybody means a size of 1 to 999 bytes. */
static bool lacks_unit(const char *size)
{
	return size[0] != '0' && strlen(size) <= 3 && size[strspn(size, "0123456789")] == '\0';
}

static int take(const struct vrms_param *option, const char *text, void *settings,
		struct vrms_error *error)
{
	struct vrms_texts *given = &room_of(settings)->given;
	const char *pair = text == NULL ? NULL : put_key_before(option->name, text, settings);

	if (given->count < VRMS_TEXTS_MAX) {
		given->rows[given->count++] = pair ?: option->name;
	}
	if (option->type == VRMS_PARAM_BOOLEAN) {
		text = "yes";
	} else if (text == NULL) {
		text = ""; /* of an option whose value may be left out */
	}
	if (option->key != NULL) {
		text = put_key_before(option->key, text, settings);
	}
	if (text == NULL) {
		return vrms_error_set(error, -ENOMEM, "out of memory");
	}
	int rc = vrms_param_read(option, text, settings, error);

	if (rc < 0) {
		return vrms_error_wrap(error, rc, "--%s", option->name);
	}
	if (option->type == VRMS_PARAM_SIZE && lacks_unit(text) &&
	    (option->maximum == 0 || option->maximum >= 1 << 20)) {
		fprintf(stderr, "note: --%s %s has no unit and means %s bytes, not %sM or %sG\n",
			option->name, text, text, text, text);
	}
	return 0;
}

/* Says so when the list's newest KEY=VALUE has the key of an earlier one with another value. */
static void note_repeated_key(const struct vrms_param *option, const struct vrms_texts *list)
{
	const char *newest = list->rows[list->count - 1];
	size_t length = strcspn(newest, "=");

	for (size_t i = 0; i + 1 < list->count; i++) {
		if (strncmp(list->rows[i], newest, length + 1) == 0 &&
		    strcmp(list->rows[i], newest) != 0) {
			fprintf(stderr, "note: --%s sets %.*s again, and only one value counts\n",
				option->name, (int)length, newest);
			return;
		}
	}
}

/* Scripts override their defaults by repeating an option, so that is no error.  The note leaves the
 * values out, because they may be secrets.  `earlier` has the option's last text, or NULL.  A
 * list has keys if its usage shows a "=", or if its row says .unique. */
static void note_repeat(const struct vrms_param *option, const char *text, const char **earlier,
			const void *settings)
{
	if (option->type != VRMS_PARAM_LIST) {
		if (*earlier != NULL && strcmp(*earlier, text) != 0) {
			fprintf(stderr,
				"note: --%s is given again, and only its last value counts\n",
				option->name);
		}
		*earlier = text;
	} else if (option->key != NULL || option->unique ||
		   strchr(option->value ?: "", '=') != NULL) {
		note_repeated_key(option, (const void *)((const char *)settings + option->offset));
	}
}

/* From the environment, else from the table. */
static int set_default(const struct vrms_param *option, void *settings, struct vrms_error *error)
{
	const char *text = option->environment != NULL ? getenv(option->environment) : NULL;

	if (text != NULL && *text != '\0') {
		int rc = vrms_param_read(option, text, settings, error);

		return rc < 0 ? vrms_error_wrap(error, rc, "%s", option->environment) : 0;
	}
	if (option->fallback != NULL) {
		return vrms_param_read(option, option->fallback, settings, error);
	}
	if (option->type == VRMS_PARAM_INTEGER || option->type == VRMS_PARAM_DURATION_MS) {
		*(int64_t *)(void *)((char *)settings + option->offset) = option->absent;
	}
	return 0;
}

static int make_settings(struct vrms_call *call, struct vrms_error *error)
{
	struct room *room = calloc(1, sizeof(*room) + call->command->settings_bytes);
	int rc = 0;

	if (room == NULL) {
		return vrms_error_set(error, -ENOMEM, "out of memory");
	}
	call->settings = room->settings;
	/* All of the table: one structure may serve several commands. */
	for (size_t i = 0; rc == 0 && i < call->command->option_count; i++) {
		rc = set_default(&call->command->options[i], call->settings, error);
	}
	return rc;
}

/* getopt would drop "--".  A usage such as "[HOST]... [-- COMMAND...]" needs it between its two
 * lists, so getopt gets only the words before it. */
static int count_own_words(const struct vrms_command *command, int argc, char **argv)
{
	for (int i = 1; strstr(command->arguments ?: "", "[-- ") != NULL && i < argc; i++) {
		if (strcmp(argv[i], "--") == 0) {
			return i;
		}
	}
	return argc;
}

static int read_options(struct vrms_call *call, int argc, char **argv, const struct view *view,
			enum vrms_command_wish *ret_wish, struct vrms_error *error)
{
	int own = count_own_words(call->command, argc, argv), found, rc = 0;

	optind = 0; /* getopt starts anew */
	opterr = 0;
	while (rc == 0 &&
	       (found = getopt_long(own, argv, view->letters, view->longs, NULL)) != -1) {
		const struct vrms_param *option = find_option(call->command, found);

		if (option != NULL) {
			rc = take(option, optarg, call->settings, error);
			if (rc == 0) {
				note_repeat(option, optarg ?: "",
					    &view->given[option - call->command->options],
					    call->settings);
			}
		} else if (found == HELP || found == 'h') {
			*ret_wish = VRMS_WISH_HELP;
			return 0;
		} else if (found == VERSION) {
			*ret_wish = VRMS_WISH_VERSION;
			return 0;
		} else {
			rc = complain(call->command, found, argv, error);
		}
	}
	call->argc = argc - optind;
	call->argv = argv + optind;
	return rc;
}

int vrms_command_parse(struct vrms_call *call, int argc, char **argv,
		       enum vrms_command_wish *ret_wish, struct vrms_error *error)
{
	struct view view VRMS_CLEANUP(free_view) = {0};

	if (fill_view(&view, call->command) < 0) {
		return vrms_error_set(error, -ENOMEM, "out of memory");
	}
	if (call->above == NULL) {
		add(&view, "version", no_argument, VERSION);
	}
	int rc = make_settings(call, error);

	return rc < 0 ? rc : read_options(call, argc, argv, &view, ret_wish, error);
}

void vrms_command_parse_done(struct vrms_call *call)
{
	if (call->settings == NULL) {
		return;
	}
	struct room *room = room_of(call->settings);

	while (room->texts != NULL) {
		struct memory *memory = room->texts;

		room->texts = memory->next;
		free(memory);
	}
	free(room);
	call->settings = NULL;
}
