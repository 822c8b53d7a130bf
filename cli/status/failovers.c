/* SPDX-License-Identifier: GPL-2.0-or-later */
/* "vrms failovers" prints the timeline of each loss of a host. */
#include <errno.h>
#include <time.h>

#include "cli/base/text_page.h"
#include "cli/status/commands.h"
#include "cli/status/losses.h"
#include "cluster/gather.h"
#include "common/field.h"
#include "common/printable.h"

enum { ANSWER_MS = 20000, NAMES_SHOWN = 3 };

/* Collects the observations of all members.  `unread` receives {host: reason} for the journals that
 * could not be read. */
static int ask_members(json_t *observations, json_t *unread, struct vrms_error *error)
{
	struct vrms_replies hosts VRMS_CLEANUP(vrms_replies_done) = {0};
	int rc = vrms_gather(&(struct vrms_question){"losses", NULL, ANSWER_MS}, &hosts, error);
	bool has_one = false;

	VRMS_EACH_REPLY (reply, &hosts) {
		has_one = has_one || reply->answer != NULL;
		json_array_extend(observations, json_object_get(reply->answer, "losses"));
		json_object_set_new(unread, reply->host, json_string(reply->failure));
		json_object_set_new(unread, "other hosts", json_string(hosts.alone));
	}
	if (rc == 0 && !has_one) {
		return vrms_error_set(
		    error, -EIO, "no journal could be read: %s",
		    vrms_printable(hosts.count > 0 ? hosts.rows->failure : "").text);
	}
	return rc;
}

static int read_files(const struct vrms_texts *files, json_t *observations,
		      struct vrms_error *error)
{
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < files->count; i++) {
		json_auto_t *more = NULL;

		rc = vrms_losses_read(files->rows[i], VRMS_LOSSES_ALL_FILES, NULL, &more, error);
		json_array_extend(observations, more);
	}
	return rc;
}

static struct vrms_format describe_end(const json_t *vm)
{
	const json_t *waits_for = json_object_get(vm, "waits_for");

	if (waits_for != NULL) {
		return vrms_format("waiting for %s", vrms_format_list(waits_for, NAMES_SHOWN).text);
	}
	if (!vrms_field_has(vm, "to")) {
		return vrms_format("not seen to start");
	}
	return vrms_format("%s, %s", vrms_field_text(vm, "to"),
			   vrms_losses_describe_outage(vm).text);
}

static void add_timeline(struct vrms_page *page, const json_t *timeline)
{
	const json_t *vms = json_object_get(timeline, "vms");
	int names = vrms_page_widest(vms, "name", 8, 255);

	vrms_page_gap(page);
	vrms_page_entry(page, VRMS_STYLE_HEAD,
			vrms_format_date(vrms_field_int(timeline, "at_ms") / 1000).text,
			vrms_field_text(timeline, "text"), "");
	VRMS_EACH (step, json_object_get(timeline, "steps")) {
		vrms_page_fact(
		    page, vrms_format("%9.2f s", vrms_field_real(step, "after_ms") / 1000).text,
		    "%s", vrms_field_text(step, "text"));
	}
	VRMS_EACH (vm, vms) {
		bool is_back = vrms_field_has(vm, "to");

		vrms_page_add(page, is_back ? VRMS_STYLE_PLAIN : VRMS_STYLE_WARNING,
			      "  %s   %s -> %s",
			      vrms_page_cell(vrms_field_text(vm, "name"), names).text,
			      vrms_field_has(vm, "from") ? vrms_field_text(vm, "from") : "?",
			      describe_end(vm).text);
	}
	if (vrms_field_int(timeline, "journals_missing") > 0) {
		vrms_page_add(page, VRMS_STYLE_PLAIN,
			      "  without the journal of %lld of the hosts that were left",
			      vrms_field_int(timeline, "journals_missing"));
	}
}

static void print(const json_t *timelines, json_t *unread)
{
	struct vrms_page page VRMS_CLEANUP(vrms_page_done) = vrms_page_open();

	VRMS_EACH (timeline, timelines) {
		add_timeline(&page, timeline);
	}
	if (json_array_size(timelines) == 0) {
		vrms_page_add(&page, VRMS_STYLE_PLAIN, "no loss of a host is on record");
	}
	VRMS_EACH_MEMBER (host, why, unread) {
		vrms_page_add(&page, VRMS_STYLE_WARNING, "no journal of %s: %s", host,
			      json_string_value(why) ?: "");
	}
	vrms_page_print(&page);
}

int vrms_command_failovers(struct vrms_task *task)
{
	const struct vrms_status_options *options = task->settings;
	json_auto_t *observations = json_array(), *unread = json_object();
	int rc = options->files.count > 0 ? read_files(&options->files, observations, task->error)
					  : ask_members(observations, unread, task->error);

	if (rc < 0) {
		return rc;
	}
	json_auto_t *timelines = vrms_losses_merge(observations);

	while (options->since_ms >= 0 && json_array_size(timelines) > 0 &&
	       vrms_field_int(json_array_get(timelines, 0), "at_ms") <
		   (int64_t)time(NULL) * 1000 - options->since_ms) {
		json_array_remove(timelines, 0);
	}
	task->result = json_pack("{s:O, s:O}", "failovers", timelines, "unread", unread);
	if (!task->options.json) {
		print(timelines, unread);
	}
	return VRMS_EXIT_OK;
}
