/* command_copy.c - copy.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "backup/command/command_remote.h"
#include "backup/command/command_sheet.h"
#include "backup/repository/copy.h"
#include "backup/site/site.h"
#include "common/progress.h"
#include "common/units.h"

/* Collects the outcome of each point, and prints it at once unless JSON is wanted. */
struct report {
	json_t *points; /* NULL without --json */
	bool is_second_try;
};

static void print_copied(const struct vrms_point *point, uint64_t there, int64_t stored_bytes)
{
	char as[60] = "";

	vrms_progress_clear();
	if (there != point->sequence) {
		snprintf(as, sizeof(as),
			 " as %" PRIu64 ", because another restore point has its number", there);
	}
	if (stored_bytes < 0) {
		printf("%s@%" PRIu64 ": is there already%s\n", point->vm, point->sequence, as);
	} else {
		printf("%s@%" PRIu64 ": copied%s, stored %s\n", point->vm, point->sequence, as,
		       vrms_units_size((uint64_t)stored_bytes).text);
	}
	fflush(stdout);
}

static void report_copied(void *context, const struct vrms_point *point, uint64_t there,
			  int64_t stored_bytes)
{
	const struct report *report = context;

	if (report->is_second_try && stored_bytes < 0) { /* The first try has reported it. */
		return;
	}
	if (report->points == NULL) {
		print_copied(point, there, stored_bytes);
		return;
	}
	json_array_append_new(report->points,
			      json_pack("{s:s,s:I,s:s,s:I,s:I}", "vm", point->vm, "sequence",
					(json_int_t)point->sequence, "result",
					stored_bytes < 0 ? "present" : "copied", "to_sequence",
					(json_int_t)there, "stored_bytes",
					(json_int_t)MAX(stored_bytes, 0)));
}

static void report_failed(void *context, const struct vrms_point *point, const char *text)
{
	const struct report *report = context;

	if (!report->is_second_try) {
		return;
	}
	VRMS_CLI_SAY("%s@%" PRIu64 " is not copied: %s\n", point->vm, point->sequence, text);
	if (report->points != NULL) {
		json_array_append_new(report->points,
				      json_pack("{s:s,s:I,s:s}", "vm", point->vm, "sequence",
						(json_int_t)point->sequence, "result", "failed"));
	}
}

/* The site's secrets go only into an encrypted repository. */
static bool is_withheld(const struct vrms_copy *copy, const char *vm)
{
	return vrms_saved_site_is_secret(vm) && !vrms_repository_config(copy->to)->is_encrypted;
}

/* Each VM's points on their own.  Returns how many were left out. */
static int copy_list(const struct vrms_copy *copy, const struct vrms_point_list *list,
		     struct vrms_error *error)
{
	int rc = 0, failed = 0;

	for (size_t i = 0, count; i < list->count && rc >= 0; i += count) {
		count = vrms_point_list_count_of_vm(list, i);
		rc = is_withheld(copy, list->points[i].vm)
			 ? 0
			 : vrms_copy_points(copy, &list->points[i], count, error);
		failed += rc > 0 ? rc : 0;
	}
	return rc < 0 ? rc : failed + (int)list->damaged_count;
}

/* "VM" or "VM@NUMBER"; NULL: all. */
static int copy_named(const struct vrms_copy *copy, const char *name, struct vrms_error *error)
{
	struct vrms_point_list list VRMS_CLEANUP(vrms_point_list_done) = {0};
	struct vrms_point point VRMS_CLEANUP(vrms_point_done) = {0};
	const struct report *report = copy->context;
	struct vrms_copy asked = *copy;
	int rc;

	if (name != NULL && strchr(name, '@') != NULL) {
		asked.is_asked = true;
		rc = vrms_point_read(copy->from, name, &point, error);
		if (rc == 0 && is_withheld(copy, point.vm)) {
			return vrms_error_set(error, -EPERM, "'%s' needs an encrypted repository",
					      name);
		}
		return rc < 0 ? rc : vrms_copy_points(&asked, &point, 1, error);
	}
	rc = vrms_points_read(copy->from, name, &list, error);
	if (rc == 0 && name != NULL && list.count + list.damaged_count == 0) {
		rc = vrms_error_set(error, -ENOENT, "no backup of VM '%s'", name);
	}
	if (rc == 0) {
		rc = copy_list(copy, &list, error);
	}
	if (report->is_second_try) {
		vrms_cli_tell_damaged(&list);
	}
	return rc;
}

static int copy_all(const struct vrms_cli *cli, const struct vrms_copy *copy,
		    struct vrms_error *error)
{
	int rc = cli->argument_count == 0 ? copy_named(copy, NULL, error) : 0, failed = rc;

	for (int i = 0; i < cli->argument_count && rc >= 0; i++) {
		rc = copy_named(copy, cli->arguments[i], error);
		failed += rc > 0 ? rc : 0;
	}
	return rc < 0 ? rc : failed;
}

/* A source that cannot be locked, since it is mounted read-only, may be pruned meanwhile: then
 * blocks have moved, and who opens it anew finds them. */
static int copy_twice(const struct vrms_cli *cli, struct vrms_copy *copy, struct vrms_error *error)
{
	struct vrms_open from VRMS_CLEANUP(vrms_open_done) = {0};
	struct report *report = copy->context;
	int rc = copy_all(cli, copy, error);

	if (rc <= 0) {
		return rc;
	}
	rc = vrms_open_repository(cli, VRMS_LOCK_READER, "a copy", &from, error);
	if (rc < 0) {
		return rc;
	}
	copy->from = from.repository;
	report->is_second_try = true;
	return copy_all(cli, copy, error);
}

static int copy_to_directory(const struct vrms_cli *cli, struct vrms_error *error)
{
	struct vrms_open from VRMS_CLEANUP(vrms_open_done) = {0};
	struct vrms_open to VRMS_CLEANUP(vrms_open_done) = {0};
	struct vrms_fetched *fetched VRMS_CLEANUP(vrms_fetched_freep) = NULL;
	json_auto_t *points = cli->json ? json_array() : NULL;
	struct report report = {.points = points};
	struct vrms_copy copy = {.stop = cli->stop,
				 .copied = report_copied,
				 .failed = report_failed,
				 .context = &report};
	int written, rc = vrms_open_repository(cli, VRMS_LOCK_READER, "a copy", &from, error);

	if (rc == 0) {
		rc = vrms_open_second(cli, VRMS_LOCK_WRITER, "a copy", &to, error);
	}
	if (rc == 0) {
		rc = vrms_fetched_read(to.repository, cli->repository, &fetched, error);
	}
	if (rc < 0) {
		return rc;
	}
	copy.from = from.repository;
	copy.to = to.repository;
	copy.fetched = fetched;
	copy.now_s = vrms_fetched_now(fetched);
	rc = vrms_copy_check(&copy, error);
	if (rc < 0) {
		return rc;
	}
	rc = copy_twice(cli, &copy, error);
	written = vrms_fetched_write(fetched, to.repository, rc < 0 ? NULL : error);
	if (rc >= 0 && cli->argument_count == 0) {
		rc += vrms_fetched_report_losses(fetched,
						 &vrms_repository_config(from.repository)->id,
						 copy.now_s, vrms_cli_warn);
	}
	if (rc == 0 && written == 0 && cli->argument_count == 0) {
		vrms_sheet_note_copy(cli);
	}
	if (cli->json) {
		json_auto_t *answer = json_pack("{s:O}", "points", points);

		vrms_cli_print_json(answer);
	}
	return rc < 0 ? rc : written < 0 ? written : rc > 0;
}

int vrms_command_copy(const struct vrms_cli *cli, struct vrms_error *error)
{
	struct vrms_policies *policies VRMS_CLEANUP(vrms_policies_freep) = NULL;
	const struct vrms_policy_remote *remote;
	int rc = vrms_cli_find_remote(cli, cli->to, &policies, &remote, error);

	if (rc < 0) {
		return rc;
	}
	if (remote == NULL && cli->rate_bytes > 0) {
		return vrms_error_set(error, -EINVAL, "--rate is only for a copy to a remote");
	}
	return remote != NULL ? vrms_offsite_copy(cli, remote, error)
			      : copy_to_directory(cli, error);
}
