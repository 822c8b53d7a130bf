/* SPDX-License-Identifier: GPL-2.0-or-later */
/* vrms events, explain: what the flight recorder holds. */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>

#include "cli/base/task.h"
#include "cli/base/journal_text.h"
#include "common/alloc.h"
#include "common/clock.h"
#include "common/field.h"
#include "common/json_output.h"
#include "common/local_time.h"
#include "common/printable.h"
#include "common/word_list.h"
#include "quorum/api/settings.h"
#include "common/log_reader.h"

enum {
	FOLLOW_MS = 200,
	OLD_FILES_MAX = 9,
	CONTEXT_AFTER_MS = 60000,
	CONTEXT_BEFORE_MS = 5000,
	HELD_MAX = 16,
};

struct reader {
	char path[4096];
	bool as_json, follow;
	int64_t since_ms; /* wall clock; 0: everything */
	/* Prints the line if it is wanted. */
	void (*take)(struct reader *reader, json_t *line);
	struct story *story; /* of "vrms explain", or NULL */
	int64_t last_ms;
};

static int64_t wall_ms_of(const json_t *line)
{

	struct tm parts = {0};
	const char *rest = strptime(vrms_field_text(line, "wall"), "%Y-%m-%dT%H:%M:%S", &parts);

	if (rest == NULL) {
		return 0;
	}
	int64_t ms = *rest == '.' ? strtol(rest + 1, NULL, 10) % 1000 : 0;

	return (int64_t)timegm(&parts) * 1000 + ms;
}

/* A story has a column with the time since the line before. */
static void print_step(struct reader *reader, int64_t at_ms)
{
	if (reader->last_ms == 0 || at_ms - reader->last_ms > CONTEXT_AFTER_MS) {
		printf("%11s ", "");
	} else {
		printf("%+8" PRId64 " ms ", at_ms - reader->last_ms);
	}
	reader->last_ms = at_ms;
}

static void print_line(struct reader *reader, json_t *line)
{
	if (reader->as_json) {
		json_dumpf(line, stdout, JSON_COMPACT);
		putchar('\n');
		return;
	}
	char *sentence VRMS_CLEANUP(vrms_freep) = vrms_journal_text(line);
	int64_t at_ms = wall_ms_of(line);

	printf("%s.%03d ", vrms_local_time(at_ms / 1000).text, (int)(at_ms % 1000));
	if (reader->story != NULL) {
		print_step(reader, at_ms);
	}
	printf("%-8s %-10s ", vrms_printable(vrms_field_text(line, "node")).text,
	       vrms_printable(vrms_field_text(line, "event")).text);
	vrms_printable_line(sentence, stdout);
}

static void take_line(struct reader *reader, const char *text)
{
	json_auto_t *line = json_loads(text, 0, NULL);

	/* A line cut off by a crash is no reason to hide the others. */
	if (json_is_object(line) && wall_ms_of(line) >= reader->since_ms) {
		reader->take(reader, line);
	}
}

/* Takes every whole line from here on.  Returns 0, or the negative errno of a failed read. */
static int read_lines(struct reader *reader, struct vrms_log_reader *lines)
{
	for (const char *text; (text = vrms_log_reader_next(lines)) != NULL;) {
		take_line(reader, text);
	}
	fflush(stdout);
	return lines->error;
}

static void read_old_files(struct reader *reader)
{
	for (int number = OLD_FILES_MAX; number > 0; number--) {
		char path[sizeof(reader->path) + 16];
		struct stat file;

		snprintf(path, sizeof(path), "%s.%d", reader->path, number);
		bool is_over =
		    stat(path, &file) == 0 && file.st_mtime + 1 < reader->since_ms / 1000;
		struct vrms_log_reader lines VRMS_CLEANUP(vrms_log_reader_done) = {
		    is_over ? NULL : fopen(path, "re")};

		read_lines(reader, &lines);
	}
}

static bool was_rotated(const struct reader *reader, FILE *in)
{
	struct stat there, here;

	return stat(reader->path, &there) == 0 && fstat(fileno(in), &here) == 0 &&
	       (there.st_ino != here.st_ino || there.st_dev != here.st_dev);
}

static int read_journal(struct reader *reader, struct vrms_error *error)
{
	struct vrms_log_reader lines VRMS_CLEANUP(
	    vrms_log_reader_done) = {fopen(reader->path, "re"), .follows = true};

	if (lines.in == NULL) {
		return vrms_error_errno(error, -errno, "%s", reader->path);
	}
	read_old_files(reader);
	int rc = read_lines(reader, &lines);

	while (rc == 0 && reader->follow && ferror(stdout) == 0) {
		vrms_sleep_ms(FOLLOW_MS);
		if (was_rotated(reader, lines.in)) {
			read_lines(reader, &lines);
			lines.in = freopen(reader->path, "re", lines.in);
			if (lines.in == NULL) {
				return vrms_error_errno(error, -errno, "%s", reader->path);
			}
		}
		rc = read_lines(reader, &lines);
	}
	return rc < 0 ? vrms_error_errno(error, rc, "%s", reader->path) : 0;
}

struct settings {
	struct vrms_task_options common;
	const char *file;
	int64_t since_ms; /* ago; -1: from the beginning */
	bool follow;
};

/* Reads the journal that the options name, or else the one of vrmsd's settings. */
static int read_chosen_journal(const struct settings *options, struct reader *reader,
			       struct vrms_error *error)
{
	struct vrms_settings settings;

	reader->since_ms = options->since_ms >= 0 ? vrms_wall_ms() - options->since_ms : 0;
	reader->follow = options->follow;
	reader->as_json = options->common.json;
	vrms_json_output_release();
	snprintf(reader->path, sizeof(reader->path), "%s", options->file ?: "");
	if (reader->path[0] == '\0') {
		int rc = vrms_settings_load(VRMS_SETTINGS_PATH, &settings, error);

		if (rc < 0) {
			return rc;
		}
		snprintf(reader->path, sizeof(reader->path), "%s", settings.journal);
		vrms_settings_done(&settings);
	}
	return read_journal(reader, error);
}

static int run_events(struct vrms_task *task)
{
	struct reader reader = {.take = print_line};

	return read_chosen_journal(task->settings, &reader, task->error);
}

/* A line is part of the story when it names the node or VM, or happened around one that does and
 * is about the whole cluster. */
struct story {
	const char *name;
	bool is_fence;
	int64_t until_ms;       /* wall clock: the last line that named it, and some time */
	unsigned count, hidden; /* the lines that name it, and are printed or left out */
	json_t *held;           /* about the cluster: told when a line that names it follows soon */
};

static bool names(const struct story *story, const json_t *line)
{
	if (story->is_fence) {
		return strcasecmp(vrms_field_text(line, "name"), story->name) == 0 ||
		       strcasecmp(vrms_field_text(line, "target"), story->name) == 0;
	}
	return vrms_field_is(line, "vm", story->name) ||
	       vrms_field_is(line, "resource", story->name);
}

static void take_of_story(struct reader *reader, json_t *line)
{
	static const char *const of_cluster[] = {"ring", "token", "member", "beats", "configured"};
	struct story *story = reader->story;
	int64_t at_ms = wall_ms_of(line);

	/* Every host records this for the VMs that run elsewhere. */
	if (!reader->as_json && vrms_field_is(line, "state", "not managed")) {
		story->hidden += names(story, line);
	} else if (names(story, line)) {
		VRMS_EACH (earlier, story->held) {
			if (wall_ms_of(earlier) >= at_ms - CONTEXT_BEFORE_MS) {
				print_line(reader, earlier);
			}
		}
		json_array_clear(story->held);
		story->until_ms = at_ms + CONTEXT_AFTER_MS;
		story->count++;
		print_line(reader, line);
	} else if (story->is_fence &&
		   VRMS_WORD_LIST_HAS(of_cluster, vrms_field_text(line, "event"))) {
		if (at_ms <= story->until_ms) {
			print_line(reader, line);
		} else {
			json_array_append(story->held, line);
			if (json_array_size(story->held) > HELD_MAX) {
				json_array_remove(story->held, 0);
			}
		}
	}
}

static int run_explain(struct vrms_task *task)
{
	json_auto_t *held = json_array();
	struct story story = {.name = task->args[1],
			      .held = held,
			      .is_fence = strcmp(task->args[0], "fence") == 0};
	struct reader reader = {.take = take_of_story, .story = &story};

	if (!story.is_fence && strcmp(task->args[0], "vm") != 0) {
		return vrms_error_set(task->error, -EINVAL, "'%s' is not fence or vm",
				      task->args[0]);
	}
	int rc = read_chosen_journal(task->settings, &reader, task->error);

	if (rc < 0) {
		return rc;
	}
	if (story.count + story.hidden == 0) {
		vrms_error_set(task->error, -ENOENT, "this host's journal knows nothing of %s",
			       vrms_printable(story.name).text);
		return VRMS_EXIT_NOT_SO;
	}
	if (story.count == 0) {
		VRMS_SAY(task, "%s has no events on this host; \"vrms vm log\" asks all hosts.",
			 story.name);
	}
	return VRMS_EXIT_OK;
}

const struct vrms_command *vrms_events_rows(void)
{
	static const struct vrms_param options[] = {
	    {.name = "since",
	     VRMS_DURATION_IN(struct settings, since_ms),
	     .value = "TIME",
	     .absent = -1,
	     .shortdesc = "show only the events of this last span of time, such as 2h or 7d"},
	    {.name = "follow",
	     VRMS_FLAG_IN(struct settings, follow),
	     .shortdesc = "keep printing new events as they are written"},
	    VRMS_OPTION_JSON_AS("print each record as a line of JSON, with all its members"),
	    {.name = "file",
	     VRMS_STRING_IN(struct settings, file),
	     .value = "JOURNAL",
	     .shortdesc = "read this file instead of this host's journal"},
	};
	static const struct vrms_command rows[] = {
	    {"events", "", "show this host's journal", VRMS_PLAIN_TASK(run_events),
	     .example = "vrms events --since 2h --follow", VRMS_OPTIONS(options, struct settings)},
	    {"explain", "fence|vm NAME", "show what was observed and decided about a host or a VM",
	     VRMS_PLAIN_TASK(run_explain),
	     .example = "vrms explain fence kvm2\nvrms explain vm web1 --since 1d",
	     VRMS_OPTIONS(options, struct settings)},
	    {NULL},
	};

	return rows;
}
