/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/status/screen.h"

#include "common/field.h"
#include "common/units.h"

enum { HOSTS_SHOWN = 12, HOSTS_LEAST = 3, NAMES_SHOWN = 4 };

static enum vrms_style style_of(const char *level)
{
	return strcmp(level, "error") == 0     ? VRMS_STYLE_ERROR
	       : strcmp(level, "warning") == 0 ? VRMS_STYLE_WARNING
	       : strcmp(level, "ok") == 0      ? VRMS_STYLE_GOOD
					       : VRMS_STYLE_PLAIN;
}

void vrms_screen_verdict(struct vrms_page *page, const json_t *status)
{
	vrms_page_add(page, style_of(vrms_field_text(status, "health")), "%s",
		      vrms_field_text(status, "verdict"));
}

void vrms_screen_problem(struct vrms_page *page, const json_t *problem)
{
	const char *level = vrms_field_text(problem, "level");

	vrms_page_entry(page, style_of(level), level, vrms_field_text(problem, "text"),
			vrms_field_text(problem, "mend"));
}

static void add_problems(struct vrms_page *page, const json_t *problems)
{
	VRMS_EACH (problem, problems) {
		if (page->is_live && vrms_page_rows_left(page) <= page->rows * 2 / 3) {
			size_t more = json_array_size(problems) - problem_at;

			vrms_page_entry(page, VRMS_STYLE_PLAIN, "",
					vrms_format("and %zu more", more).text, "vrms status");
			return;
		}
		vrms_screen_problem(page, problem);
	}
}

/* Summarizes the rows that are in one of the states, as in "a, b starting; c stopping". */
static struct vrms_format by_state(const json_t *rows, const char *const *states)
{
	struct vrms_format summary = {""};

	for (; *states != NULL; states++) {
		json_auto_t *names = json_array();

		VRMS_EACH (row, rows) {
			if (vrms_field_is(row, "state", *states)) {
				json_array_append(names, json_object_get(row, "name"));
			}
		}
		if (json_array_size(names) > 0) {
			vrms_format_append(&summary, "%s%s %s", summary.text[0] != '\0' ? "; " : "",
					   vrms_format_list(names, NAMES_SHOWN).text, *states);
		}
	}
	return summary;
}

static void add_now(struct vrms_page *page, const json_t *status)
{
	static const char *const states[] = {"starting", "stopping", "migrating", NULL};
	struct vrms_format now = by_state(json_object_get(status, "vms"), states);
	const json_t *jobs = json_object_get(status, "jobs");

	if (vrms_field_has(status, "roll")) {
		vrms_page_fact(page, "roll", "%s",
			       vrms_field_text(json_object_get(status, "roll"), "text"));
	}
	if (now.text[0] != '\0') {
		vrms_page_fact(page, "now", "%s", now.text);
	}
	VRMS_EACH (job, jobs) {
		if ((int)job_at > page->rows / 8) {
			vrms_page_fact(page, "", "and %zu more", json_array_size(jobs) - job_at);
			return;
		}
		struct vrms_format text =
		    vrms_format("%s of %s on %s for %s", vrms_field_text(job, "kind"),
				vrms_field_text(job, "vm"), vrms_field_text(job, "host"),
				vrms_units_span(vrms_field_int(job, "elapsed_ms")).text);

		/* A job that is still being prepared has no size. */
		if (vrms_field_int(job, "total_bytes") > 0) {
			vrms_format_append(
			    &text, ", %s of %s left",
			    vrms_units_capacity(vrms_field_int(job, "left_bytes")).text,
			    vrms_units_capacity(vrms_field_int(job, "total_bytes")).text);
		}
		vrms_page_fact(page, "job", "%s", text.text);
	}
}

static void add_detection(struct vrms_page *page, const json_t *status)
{
	static const char *const states[] = {"arriving", "silent", "stopped", NULL};
	const json_t *tuning = json_object_get(status, "tuning");
	const json_t *area = json_object_get(status, "beats");
	json_auto_t *slots = json_array();

	json_array_extend(slots, json_object_get(area, "slots"));
	json_array_extend(slots, json_object_get(area, "remotes"));
	json_auto_t *worded = json_deep_copy(slots);

	VRMS_EACH (slot, worded) {
		if (vrms_field_is(slot, "state", "fresh")) {
			vrms_field_set_text(slot, "state", "arriving");
		}
	}
	struct vrms_format beats = by_state(worded, states);
	json_int_t token_ms = vrms_field_int(tuning, "token_ms");
	json_int_t pause_ms = vrms_field_int(json_object_get(tuning, "patience"), "borne_pause_ms");
	struct vrms_format token =
	    vrms_format("times out after %lld ms: %s", token_ms, vrms_field_text(tuning, "reason"));

	if (vrms_field_is(tuning, "mode", "observe")) {
		vrms_format_append(&token, "; observing, it would need %lld ms",
				   vrms_field_int(tuning, "wish_ms"));
	}
	if (pause_ms > 0 && token_ms < vrms_field_int(tuning, "configured_ms")) {
		vrms_format_append(&token, "; a host that pauses for more than %s is lost",
				   vrms_units_span(pause_ms).text);
	}
	vrms_page_fact(page, "token", "%s", token.text);
	if (beats.text[0] != '\0') {
		vrms_page_fact(page, "storage", "heartbeats of %s", beats.text);
	}
}

static void add_checkup(struct vrms_page *page, const json_t *status)
{
	const json_t *checkup = json_object_get(status, "checkup");
	json_int_t age_s = vrms_field_int(status, "at_s") - vrms_field_int(checkup, "at_s");

	if (vrms_field_has(checkup, "at_s")) {
		vrms_page_fact(page, "doctor", "last ran %s ago%s", vrms_units_age(age_s).text,
			       vrms_field_true(checkup, "current") ? ""
								   : ", before the last change");
	} else if (checkup != NULL) {
		vrms_page_entry(page, VRMS_STYLE_PLAIN, "doctor",
				"has not checked the hosts lately", "vrms doctor");
	}
}

void vrms_screen_status(struct vrms_page *page, const json_t *status)
{
	struct vrms_page foot VRMS_CLEANUP(vrms_page_done) = *page;
	const json_t *last = json_object_get(status, "last_failover");

	foot.lines = json_array();
	add_now(&foot, status);
	/* A remote host has no token, and reads no heartbeats. */
	if (vrms_field_true(status, "attached") && !vrms_field_true(status, "remote")) {
		add_detection(&foot, status);
	}
	add_checkup(&foot, status);
	if (last != NULL) {
		struct vrms_format text = vrms_format_date(vrms_field_int(last, "at_ms") / 1000);

		vrms_format_append(&text, " %s", vrms_field_text(last, "text"));
		vrms_page_entry(&foot, VRMS_STYLE_PLAIN, "last failure", text.text,
				"vrms failovers");
	}
	vrms_screen_verdict(page, status);
	vrms_page_gap(page);
	add_problems(page, json_object_get(status, "problems"));
	vrms_page_gap(page);
	int room = page->is_terminal
		       ? vrms_page_rows_left(page) - (int)json_array_size(foot.lines) - 2
		       : HOSTS_SHOWN;

	vrms_screen_hosts(page, json_object_get(status, "hosts"),
			  room > HOSTS_LEAST ? room : HOSTS_LEAST);
	if (json_array_size(foot.lines) > 0) {
		vrms_page_gap(page);
		json_array_extend(page->lines, foot.lines);
	}
}
