/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "common/command.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "common/command_parts.h"
#include "tests/unit/unit.h"

struct settings {
	const char *state, *json, *folder;
	int64_t count, wait_ms, unlimited;
	uint64_t rate_bytes;
	bool force;
	struct vrms_texts nodes;
};

static const char *const states[] = {"running", "stopped", NULL};

static const struct vrms_param options[] = {
    {.name = "state", VRMS_STRING_IN(struct settings, state), .choices = states, .shortdesc = "s"},
    {.name = "json",
     VRMS_STRING_IN(struct settings, json),
     .value = "FILE",
     .value_optional = true,
     .shortdesc = "j"},
    {.name = "folder",
     VRMS_STRING_IN(struct settings, folder),
     .environment = "TEST_FOLDER",
     .fallback = "/var",
     .shortdesc = "f"},
    {.name = "count",
     .option = 'c',
     VRMS_INTEGER_IN(struct settings, count),
     .minimum = 1,
     .maximum = 9,
     .absent = -1,
     .shortdesc = "how many"},
    {.name = "compare", .later = true, VRMS_FLAG_IN(struct settings, force), .shortdesc = "new"},
    {.name = "compression", VRMS_STRING_IN(struct settings, state), .shortdesc = "old"},
    {.name = "wait",
     VRMS_DURATION_IN(struct settings, wait_ms),
     .fallback = "3s",
     .shortdesc = "w"},
    {.name = "rate", VRMS_SIZE_IN(struct settings, rate_bytes), .shortdesc = "r"},
    {.name = "force", VRMS_FLAG_IN(struct settings, force), .shortdesc = "f"},
    {.name = "node", VRMS_LIST_IN(struct settings, nodes), .shortdesc = "n"},
    {.name = "set-seed", VRMS_LIST_IN(struct settings, nodes), .key = "seed", .shortdesc = "s"},
};

/* What the last command saw. */
static struct settings seen;
static char seen_words[256], seen_path[VRMS_COMMAND_PATH_BYTES], seen_node[64];

static int note(const struct vrms_call *call, struct vrms_error *error)
{
	(void)error;
	seen = *(const struct settings *)call->settings;
	if (seen.nodes.count > 0) {
		snprintf(seen_node, sizeof(seen_node), "%s", seen.nodes.rows[0]);
	}
	vrms_command_path(call, seen_path);
	seen_words[0] = '\0';
	for (int i = 0; i < call->argc; i++) {
		strcat(strcat(seen_words, i > 0 ? "|" : ""), call->argv[i]);
	}
	ck_assert_ptr_null(call->argv[call->argc]);
	return 0;
}

static int break_down(const struct vrms_call *call, struct vrms_error *error)
{
	(void)call;
	return vrms_error_set(error, -EIO, "planted");
}

#define OPTIONS                                                     \
	.options = options, .option_count = VRMS_COUNT_OF(options), \
	.settings_bytes = sizeof(struct settings)

static const struct vrms_command vm_rows[] = {
    {"start", "NAME [HOST]...", "Start it", .run = note, OPTIONS},
    {"tune", "on|off", "Switch", .run = note, OPTIONS, .takes = "force"},
    {NULL},
};
static const struct vrms_command top_rows[] = {
    {"exec", "NODE PROGRAM...", "Run", .run = note, .ends_at_argument = true, OPTIONS},
    {"break", "", "Fail", .run = break_down},
    {"status", "", "Say", .run = note, OPTIONS},
    {NULL},
};

static const struct vrms_command *vm_part(void)
{
	return vm_rows;
}

static const struct vrms_command *vm_row(void)
{
	static vrms_command_rows *const parts[] = {vm_part, NULL};
	static const struct vrms_command row[] = {{"vm", .summary = "VMs", .parts = parts}, {NULL}};

	return row;
}

static const struct vrms_command *top_part(void)
{
	return top_rows;
}

static vrms_command_rows *const parts[] = {top_part, vm_row, NULL};
static const struct vrms_command top = {"tool", .summary = "A tool", .parts = parts};
static const struct vrms_command_word words[] = {{"list", "status"},
						 {"resource move", "vm start"},
						 {NULL}};
static const struct vrms_program program = {
    .command = &top, .version = "1", .usage_status = 2, .failed_status = 1, .words = words};

/* Splits at each blank; "_" is an empty word, "~" a blank in one. */
static int split(const char *line, char *copy, char **argv)
{
	int count = 0;

	strcpy(copy, line);
	for (char *at = copy, *word; (word = strsep(&at, " ")) != NULL;) {
		argv[count++] = strcmp(word, "_") == 0 ? word + 1 : word;
		for (char *blank = word; (blank = strchr(blank, '~')) != NULL;) {
			*blank = ' ';
		}
	}
	argv[count] = NULL;
	return count;
}

static int run(const char *line)
{
	static char copy[512]; /* the texts of `seen` point into it */
	char *argv[64];
	int count = split(line, copy, argv);

	memset(&seen, 0, sizeof(seen));
	return vrms_program_run(&program, count, argv);
}

/* What it prints on standard error. */
static const char *complaint(const char *line)
{
	static char text[4096];
	FILE *file = tmpfile();
	int old = dup(STDERR_FILENO);
	size_t size;

	ck_assert_ptr_nonnull(file);
	dup2(fileno(file), STDERR_FILENO);
	run(line);
	dup2(old, STDERR_FILENO);
	close(old);
	rewind(file);
	size = fread(text, 1, sizeof(text) - 1, file);
	text[size] = '\0';
	fclose(file);
	return text;
}

static const char *completion(const char *line)
{
	static char text[1024];
	char copy[512], *argv[64], *made = NULL;
	size_t size;
	FILE *out = open_memstream(&made, &size);

	vrms_command_complete(&top, split(line, copy, argv), argv, out);
	fclose(out);
	snprintf(text, sizeof(text), "%s", made);
	free(made);
	for (char *at = text; (at = strchr(at, '\n')) != NULL;) {
		*at = ' ';
	}
	return text;
}

START_TEST(options_fill_the_settings)
{
	ck_assert_int_eq(run("tool vm start --count 3 -c4 a --force --rate=2K --node x --node y "
			     "--wait 1min b"),
			 0);
	ck_assert_str_eq(seen_path, "tool vm start");
	ck_assert_str_eq(seen_words, "a|b");
	ck_assert_int_eq(seen.count, 4);
	ck_assert_int_eq(seen.wait_ms, 60000);
	ck_assert_uint_eq(seen.rate_bytes, 2048);
	ck_assert_uint_eq(seen.nodes.count, 2);
	ck_assert(seen.force);
}
END_TEST

START_TEST(defaults_come_from_the_environment_then_from_the_table)
{
	unsetenv("TEST_FOLDER");
	ck_assert_int_eq(run("tool status"), 0);
	ck_assert_str_eq(seen.folder, "/var");
	ck_assert_int_eq(seen.count, -1);
	ck_assert_int_eq(seen.wait_ms, 3000);
	setenv("TEST_FOLDER", "/srv", 1);
	ck_assert_int_eq(run("tool status"), 0);
	ck_assert_str_eq(seen.folder, "/srv");
	ck_assert_int_eq(run("tool status --folder _"), 0);
	ck_assert_str_eq(seen.folder, "");
}
END_TEST

START_TEST(a_value_may_be_left_out_where_the_table_says_so)
{
	ck_assert_int_eq(run("tool status --json"), 0);
	ck_assert_str_eq(seen.json, "");
	ck_assert_int_eq(run("tool status --json=out"), 0);
	ck_assert_str_eq(seen.json, "out");
	ck_assert_int_eq(run("tool status"), 0);
	ck_assert_ptr_null(seen.json);
}
END_TEST

START_TEST(a_key_is_put_before_what_is_given)
{
	ck_assert_int_eq(run("tool status --set-seed 7"), 0);
	ck_assert_str_eq(seen_node, "seed=7");
}
END_TEST

START_TEST(a_newer_option_leaves_abbreviations_to_older_ones)
{
	ck_assert_int_eq(run("tool status --comp zstd"), 0);
	ck_assert_str_eq(seen.state, "zstd");
	ck_assert_int_eq(run("tool status --compa"), 0);
	ck_assert(seen.force);
	ck_assert_int_eq(run("tool status --co 3"), 2); /* count was there too */
}
END_TEST

START_TEST(names_may_have_blanks_and_leading_dashes)
{
	ck_assert_int_eq(run("tool vm start -- -my~server \xe6\x9c\x8d"), 0);
	ck_assert_str_eq(seen_words, "-my server|\xe6\x9c\x8d");
}
END_TEST

START_TEST(options_of_another_program_are_left_alone)
{
	ck_assert_int_eq(run("tool exec --force node1 ls --color -l"), 0);
	ck_assert_str_eq(seen_words, "node1|ls|--color|-l");
	ck_assert(seen.force);
}
END_TEST

START_TEST(what_is_wrong_is_a_usage_error_that_names_it)
{
	static const struct {
		const char *line, *part;
	} rows[] = {
	    {"tool status --count 10", "--count: \"10\" is not 1 to 9"},
	    {"tool status --count", "--count needs a value"},
	    {"tool status --force=1", "--force takes no value"},
	    {"tool status --cuont", "did you mean '--count'"},
	    {"tool status --frce", "unknown option '--frce'\n"},
	    {"tool status --xyz", "unknown option '--xyz'"},
	    {"tool status -x", "unknown option '-x'"},
	    {"tool status --co", "may be --count, --compare, --compression"},
	    {"tool status more", "unexpected 'more'"},
	    {"tool vm start", "it takes NAME [HOST]..."},
	    {"tool vm tune on --count 3", "unknown option '--count'"},
	    {"tool stauts", "did you mean 'tool status'"},
	    {"tool start x", "did you mean 'tool vm start'"},
	    {"tool vm strat x", "did you mean 'tool vm start'"},
	    {"tool list", "here it is 'tool status'"},
	    {"tool resource move x", "here it is 'tool vm start'"},
	    {"tool nonsense", "'tool --help' lists them"},
	    {"tool vm", "Commands:"},
	    {"tool", "Commands:"},
	};

	for (size_t i = 0; i < VRMS_COUNT_OF(rows); i++) {
		const char *text = complaint(rows[i].line);

		ck_assert_msg(strstr(text, rows[i].part) != NULL, "%s: no '%s' in: %s",
			      rows[i].line, rows[i].part, text);
		ck_assert_int_eq(run(rows[i].line), 2);
	}
}
END_TEST

START_TEST(a_failed_command_is_told_and_has_its_own_status)
{
	ck_assert_int_eq(run("tool break"), 1);
	ck_assert_str_eq(complaint("tool break"), "tool: planted\n");
}
END_TEST

START_TEST(help_explains_every_option)
{
	char *text = NULL;
	size_t size;
	FILE *out = open_memstream(&text, &size);
	struct vrms_call above = {.command = &top};
	struct vrms_call call = {.command = &top_rows[2], .above = &above};

	vrms_command_print_help(&call, out);
	fclose(out);
	ck_assert_ptr_nonnull(strstr(text, "Usage: tool status [OPTION]..."));
	ck_assert_ptr_nonnull(strstr(text, "-c, --count VALUE"));
	ck_assert_ptr_nonnull(strstr(text, "how many (1 to 9)"));
	ck_assert_ptr_nonnull(strstr(text, "--json[=FILE]"));
	for (size_t i = 0; i < VRMS_COUNT_OF(options); i++) {
		ck_assert_ptr_nonnull(strstr(text, options[i].name));
	}
	free(text);
	ck_assert_int_eq(run("tool status --count 3 --help"), 0);
	ck_assert_int_eq(run("tool help vm start"), 0);
	ck_assert_int_eq(run("tool vm --help"), 0);
	ck_assert_int_eq(run("tool --version"), 0);
}
END_TEST

START_TEST(the_shell_is_told_what_may_come)
{
	ck_assert_str_eq(completion("_"), "exec break status vm ");
	ck_assert_str_eq(completion("st"), "status ");
	ck_assert_str_eq(completion("vm s"), "start ");
	ck_assert_str_eq(completion("vm tune _"), "on off ");
	ck_assert_str_eq(completion("vm tune --"), "--force --help ");
	ck_assert_str_eq(completion("status --state r"), "running ");
	ck_assert_str_eq(completion("status --state=s"), "--state=stopped ");
	ck_assert_str_eq(completion("status --fo"), "--folder --force ");
	ck_assert_str_eq(completion("nonsense _"), "");
}
END_TEST

UNIT_MAIN("command", options_fill_the_settings,
	  defaults_come_from_the_environment_then_from_the_table,
	  a_value_may_be_left_out_where_the_table_says_so, a_key_is_put_before_what_is_given,
	  a_newer_option_leaves_abbreviations_to_older_ones,
	  names_may_have_blanks_and_leading_dashes, options_of_another_program_are_left_alone,
	  what_is_wrong_is_a_usage_error_that_names_it,
	  a_failed_command_is_told_and_has_its_own_status, help_explains_every_option,
	  the_shell_is_told_what_may_come)
