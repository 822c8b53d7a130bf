/* SPDX-License-Identifier: GPL-2.0-or-later */
/* "vrms status" prints the cluster's state once, live, as a web page, or as one line for a
 * monitoring system. */
#include <errno.h>
#include <unistd.h>

#include "cli/doctor/checkup.h"
#include "common/printable.h"
#include "cli/status/commands.h"
#include "cli/status/equipment.h"
#include "cli/status/html.h"
#include "cli/status/snapshot.h"
#include "cli/status/repository.h"
#include "cli/status/screen.h"
#include "cli/status/terminal.h"
#include "common/field.h"
#include "common/json_output.h"

enum { CHANGES_LEAST = 3, CHECKUP_S = 600 };

static void print(const json_t *status)
{
	struct vrms_page page VRMS_CLEANUP(vrms_page_done) = vrms_page_open();

	vrms_screen_status(&page, status);
	vrms_page_print(&page);
}

/* Draws the live screen.  The rows that the status leaves free show the recent changes, and then
 * the busiest VMs. */
static struct vrms_format draw(void *context, const struct vrms_feed *feed, struct vrms_page *page)
{
	json_auto_t *vms = vrms_screen_sort(json_object_get(feed->status, "vms"), "load", false);
	int reserved = json_array_size(feed->changes) > 0 ? CHANGES_LEAST + 1 : 0;

	(void)context;
	page->rows -= reserved;
	vrms_screen_status(page, feed->status);
	page->rows += reserved;
	vrms_page_gap(page);
	int room = vrms_page_rows_left(page) / 3;

	VRMS_EACH (change, feed->changes) {
		if ((int)change_at < room || change_at < CHANGES_LEAST) {
			vrms_page_add(page, VRMS_STYLE_PLAIN, "%s  %s",
				      vrms_format_date(vrms_field_int(change, "at_s")).text,
				      vrms_field_text(change, "text"));
		}
	}
	vrms_page_gap(page);
	if (vrms_page_rows_left(page) > 1 && json_array_size(vms) > 0) {
		vrms_screen_vms(page, vms, 0, NULL);
	}
	return vrms_format("as of %s  q quit",
			   vrms_format_date(vrms_field_int(feed->status, "at_s")).text);
}

static bool press(void *context, int key)
{
	(void)context;
	return key != 'q';
}

static int follow(bool as_json, struct vrms_error *error)
{
	struct vrms_feed feed VRMS_CLEANUP(vrms_feed_done) = {0};

	if (!as_json && vrms_terminal_show(&(struct vrms_view){NULL, draw, press}, NULL) == 0) {
		return VRMS_EXIT_OK;
	}
	vrms_json_output_release();
	while (fflush(stdout) == 0) {
		if (!vrms_feed_wait(&feed, -1)) {
			continue;
		}
		if (as_json) {
			vrms_page_print_json(feed.status, true);
		} else {
			printf("---- %s\n",
			       vrms_format_date(vrms_field_int(feed.status, "at_s")).text);
			print(feed.status);
		}
	}
	return vrms_error_errno(error, -errno, "standard output");
}

/* Prints the line of a monitoring plugin and returns its exit status.  A '|' would begin the
 * performance data, so it is replaced.
 * Source: the Monitoring Plugins' development guidelines. */
static int print_nagios_line(void)
{
	static const char *const levels[] = {"OK", "WARNING", "CRITICAL", "UNKNOWN"};
	json_auto_t *status = NULL;
	struct vrms_error error;
	int code = vrms_snapshot_take(NULL, &status, &error) < 0 ? 3
		   : vrms_field_is(status, "health", "error")
		       ? 2
		       : vrms_field_is(status, "health", "warning");
	struct vrms_format text =
	    vrms_format("%s", code == 3 ? error.text : vrms_field_text(status, "verdict"));

	VRMS_EACH (problem, json_object_get(status, "problems")) {
		if (!vrms_field_is(problem, "level", "note")) {
			vrms_format_append(&text, "; %s", vrms_field_text(problem, "text"));
		}
	}
	for (char *bar; (bar = strchr(text.text, '|')) != NULL;) {
		*bar = '/';
	}
	printf("VRMS %s - %s\n", levels[code], vrms_printable(text.text).text);
	return code;
}

int vrms_command_checkup(struct vrms_task *task)
{
	if (geteuid() != 0) {
		return vrms_error_set(task->error, -EPERM, "only root's findings are kept");
	}
	/* This process shares vrmsd's memory limit, so the OOM killer must choose it first:
	 * proc(5). */
	FILE *score = fopen("/proc/self/oom_score_adj", "we");

	if (score != NULL) {
		fputs("1000", score);
		fclose(score);
	}
	alarm(CHECKUP_S);
	json_decref(vrms_repository_status(VRMS_REPOSITORY_UNCACHED));
	return vrms_checkup_run(true, task->error);
}

/* The page is read later and elsewhere, so it is worth waiting for the doctor's checks and the
 * state of the backups. */
static int write_page(const char *path, struct vrms_error *error)
{
	json_auto_t *known = json_pack("{s:o*}", "backups",
				       vrms_repository_status(VRMS_REPOSITORY_UNCACHED)),
		    *status = NULL;
	struct vrms_error why;

	/* If the checks fail, the page says that they have not run. */
	(void)!vrms_checkup_run(false, &why);
	int rc = vrms_snapshot_take(known, &status, error);

	if (rc < 0) {
		return rc;
	}
	rc = vrms_html_write(path, status, error);
	return rc < 0 ? rc : vrms_field_true(status, "quorate") ? VRMS_EXIT_OK : VRMS_EXIT_NOT_SO;
}

int vrms_command_status(struct vrms_task *task)
{
	const struct vrms_status_options *options = task->settings;
	json_auto_t *status = NULL;

	if (options->storage && (!task->options.json || options->follow)) {
		return vrms_error_set(task->error, -EINVAL,
				      "--storage needs --json, without --follow");
	}
	/* Pacemaker's programs read the file of this variable instead of the cluster's CIB. */
	if (options->state != NULL &&
	    (access(options->state, R_OK) < 0 || setenv("CIB_file", options->state, true) < 0)) {
		return vrms_error_errno(task->error, -errno, "%s", options->state);
	}
	if (options->html != NULL) {
		if (task->options.json || options->follow || options->nagios) {
			return vrms_error_set(task->error, -EINVAL,
					      "--html goes with no other option");
		}
		return write_page(options->html, task->error);
	}
	if (options->nagios) {
		if (task->options.json || options->follow) {
			return vrms_error_set(task->error, -EINVAL,
					      "--nagios goes with neither --json nor --follow");
		}
		return print_nagios_line();
	}
	if (options->follow) {
		return follow(task->options.json, task->error);
	}
	int rc = vrms_snapshot_take(NULL, &status, task->error);

	if (rc < 0) {
		return rc;
	}
	if (options->storage) {
		vrms_equipment_add_storage(status);
	}
	task->result = json_incref(status);
	if (!task->options.json) {
		print(status);
	}
	return vrms_field_true(status, "quorate") ? VRMS_EXIT_OK : VRMS_EXIT_NOT_SO;
}
