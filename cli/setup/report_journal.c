/* Reduces one host's journal to a digest that is small enough to be sent to another host.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <errno.h>
#include <limits.h>
#include <time.h>

#include "cli/doctor/check.h"
#include "cli/setup/report.h"
#include "cli/status/answers.h"
#include "cli/base/journal_text.h"
#include "cli/status/losses.h"
#include "common/log_reader.h"

/* Together with 200 losses, this many entries fit into one answer. */
enum { TOKENS_MAX = 7000, STALLS_MAX = 500, FAILURES_MAX = 100 };

struct reader {
	json_t *digest;
	bool observe_only;
	bool is_torn; /* the last line was damaged; only a following start excuses that */
	int64_t required_ms, ring_ms;
};

/* Appends a row.  When the array is full, the shortest stall or the oldest other entry is dropped.
 */
static void append(struct reader *reader, const char *key, json_t *row, size_t count_max)
{
	json_t *rows = vrms_field_need(reader->digest, key, json_array);
	size_t least = 0;

	json_array_append_new(rows, row);
	if (json_array_size(rows) <= count_max) {
		return;
	}
	VRMS_EACH (other, json_is_object(row) ? rows : NULL) {
		if (vrms_field_int(other, "for_ms") <
		    vrms_field_int(json_array_get(rows, least), "for_ms")) {
			least = other_at;
		}
	}
	json_array_remove(rows, least);
	vrms_field_set_bool(reader->digest, "cut", true);
}

static void add_required_token(struct reader *reader, json_int_t at_ms, json_int_t token_ms)
{
	if (token_ms != reader->required_ms || token_ms == 0) {
		append(reader, "needs", json_pack("[I, I]", at_ms, token_ms), TOKENS_MAX);
	}
	reader->required_ms = token_ms;
}

static void add_stall(struct reader *reader, json_int_t end_ms, json_int_t for_ms, const char *what)
{
	append(reader, "stalls",
	       json_pack("{s:I, s:I, s:s}", "at_ms", end_ms - for_ms, "for_ms", for_ms, "what",
			 what),
	       STALLS_MAX);
}

static void take_event(struct reader *reader, const json_t *line, json_int_t at_ms)
{
	const char *event = vrms_field_text(line, "event");

	if (strcmp(event, "start") == 0 || strcmp(event, "stop") == 0) {
		add_required_token(reader, at_ms, 0);
	} else if (strcmp(event, "need") == 0) {
		add_required_token(reader, at_ms, vrms_value_int(line, "token_ms"));
	} else if (strcmp(event, "attached") == 0) {
		vrms_field_copy(reader->digest, line, "configured_ms");
	} else if (strcmp(event, "configured") == 0) {
		vrms_field_set_int(reader->digest, "configured_ms",
				   vrms_value_int(line, "token_ms"));
	} else if (strcmp(event, "stall") == 0) {
		add_stall(reader, at_ms - vrms_value_int(line, "ago_ms"),
			  vrms_value_int(line, "for_ms"), vrms_field_text(line, "what"));
	} else if (strcmp(event, "ring") == 0) {
		reader->ring_ms = at_ms;
	} else if (vrms_field_is(line, "reason", "RING_BROKE")) {
		add_stall(reader, reader->ring_ms, vrms_value_int(reader->digest, "configured_ms"),
			  "ring");
	} else if (vrms_field_is(line, "state", "left to its monitor")) {
		append(reader, "failures",
		       json_pack("{s:I, s:s, s:s}", "at_ms", at_ms, "vm",
				 vrms_field_text(line, "vm"), "text",
				 vrms_field_text(line, "text")),
		       FAILURES_MAX);
	} else if (strcmp(event, "unrecorded") == 0) {
		vrms_field_set_bool(reader->digest, "cut", true);
	}
}

static void take_line(struct reader *reader, const json_t *line)
{
	json_int_t at_ms = vrms_journal_wall_ms(line);

	if (reader->is_torn && !vrms_field_is(line, "event", "start")) {
		vrms_field_set_bool(reader->digest, "cut", true);
	}
	reader->is_torn = reader->observe_only && (at_ms == 0 || vrms_field_is(line, "event", ""));
	if (vrms_field_is(line, "event", "start")) {
		if (vrms_field_true(line, "trial") && !reader->observe_only) {
			json_object_clear(reader->digest);
		}
		reader->observe_only = vrms_field_true(line, "trial");
	}
	if (!reader->observe_only || at_ms == 0) {
		return;
	}
	if (!vrms_field_has(reader->digest, "from_ms")) {
		vrms_field_set_int(reader->digest, "from_ms", at_ms);
		vrms_field_set_bool(reader->digest, "cut", !vrms_field_is(line, "event", "start"));
	}
	vrms_field_set_int(reader->digest, "to_ms", at_ms);
	vrms_field_set_text(reader->digest, "host", vrms_field_text(line, "node"));
	take_event(reader, line, at_ms);
}

/* A rotated file need not exist. */
static void read_file(struct reader *reader, const char *path)
{
	struct vrms_log_reader lines VRMS_CLEANUP(vrms_log_reader_done) = {fopen(path, "re")};

	for (const char *text; (text = vrms_log_reader_next(&lines)) != NULL;) {
		json_auto_t *line = json_loads(text + strcspn(text, "{"), 0, NULL);

		if (lines.has_gap || text[strspn(text, " \r")] != '\n') {
			take_line(reader, line);
		}
	}
}

int vrms_setup_report_digest(const char *path, bool is_on, json_t **ret_digest,
			     struct vrms_error *error)
{
	json_auto_t *digest = json_object(), *losses = NULL;
	struct reader reader = {.digest = digest, .observe_only = is_on};
	int rc = vrms_losses_read(path, VRMS_LOSSES_ALL_FILES, NULL, &losses, error);

	if (rc < 0) {
		return rc;
	}
	for (int number = VRMS_LOSSES_ALL_FILES; number > 0; number--) {
		char old[PATH_MAX];

		snprintf(old, sizeof(old), "%s.%d", path, number);
		read_file(&reader, old);
	}
	read_file(&reader, path);
	if (!vrms_field_has(digest, "from_ms")) {
		return vrms_error_set(error, -ENODATA,
				      "%s holds no trial: \"vrms setup --observe\" begins one",
				      path);
	}
	VRMS_EACH (loss, losses) {
		if (vrms_field_int(loss, "at_ms") >= vrms_field_int(digest, "from_ms") &&
		    vrms_field_int(loss, "at_ms") <= vrms_field_int(digest, "to_ms")) {
			json_object_clear(json_object_get(loss, "started"));
			json_object_del(loss, "had");
			json_array_append(vrms_field_need(digest, "losses", json_array), loss);
		}
	}
	*ret_digest = VRMS_TAKE(digest);
	return 0;
}

int vrms_setup_report_answer(const json_t *arguments, json_t **ret_answer, struct vrms_error *error)
{
	json_auto_t *settings = vrms_answer_settings(true);
	bool is_on = vrms_field_true(settings, "trial");

	(void)arguments;
	if (vrms_field_has(settings, "error")) {
		return vrms_error_set(error, -EINVAL, "%s", vrms_field_text(settings, "error"));
	}
	int rc = vrms_setup_report_digest(vrms_field_text(settings, "journal"), is_on, ret_answer,
					  error);

	if (rc == 0 && is_on) {
		vrms_field_set_int(*ret_answer, "to_ms", (json_int_t)time(NULL) * 1000);
	}
	return rc;
}
