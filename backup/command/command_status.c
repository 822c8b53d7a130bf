/* command_status.c - status: of each VM the ages, sizes, verification, alarms.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <time.h>

#include "backup/command/command_policy.h"
#include "backup/command/command_recover.h"
#include "backup/command/command_remote.h"
#include "backup/command/command_sheet.h"
#include "backup/policy/civil.h"
#include "backup/policy/schedule_facts.h"
#include "backup/policy/status.h"
#include "backup/repository/reserve.h"
#include "backup/repository/status_record.h"
#include "backup/site/site.h"
#include "backup/vm/policy_hosts.h"
#include "common/alloc.h"
#include "common/array.h"
#include "common/field.h"
#include "common/format.h"
#include "common/printable.h"
#include "common/style.h"
#include "common/units.h"

enum { EXIT_ALARMS = 3 };

/* Source: Monitoring Plugins Development Guidelines, "Plugin Return Codes". */
enum level { LEVEL_OK, LEVEL_WARNING, LEVEL_CRITICAL, LEVEL_UNKNOWN };

struct report {
	const struct vrms_policy_world *world;
	const struct vrms_point_list *list; /* of all VMs */
	const json_t *record;
	json_t *rows; /* NULL: for people */
	int64_t now_s;
	size_t alarm_count, row_count;
	enum level level; /* with --nagios: of the first of the worst alarms */
	char worst[400];
	uint32_t common_alarms; /* They concern every VM that has a restore point. */
	int64_t room_days;      /* -1 if that is not known */
};

/* One VM. */
struct row {
	const char *vm;
	const struct vrms_policy *policy; /* NULL none */
	const struct vrms_point *points;  /* its backups */
	size_t count;
	size_t named_count;              /* all points that have its name */
	const struct vrms_point *last;   /* NULL none */
	const struct vrms_point *tested; /* that was tried last, NULL none */
	struct vrms_status_facts facts;
	uint64_t disk_bytes, stored_bytes;
	uint32_t alarms;
	int64_t next_s; /* when the next backup is due, which may be now; 0: never */
};

static uint32_t count_damaged(const struct report *report, const char *vm)
{
	char folder[VRMS_POINT_FOLDER_BYTES + 1];
	uint32_t count = 0;

	if (vrms_point_folder(vm, folder, NULL) < 0) {
		return 0;
	}
	strcat(folder, "/");
	for (size_t i = 0; i < report->list->damaged_count; i++) {
		count += strstr(report->list->damaged[i], folder) != NULL;
	}
	return count;
}

/* Returns since when a backup is due, or 0 if none is, and sets the time of the next one. */
static int64_t find_due(const struct report *report, const struct row *row, int64_t *ret_next_s)
{
	struct vrms_schedule_done done;
	struct vrms_schedule_decision decision;

	if (row->policy == NULL) {
		return 0;
	}
	vrms_schedule_facts(row->points, row->count, report->record, row->vm, &done);
	vrms_schedule_decide(row->policy, &done, vrms_zone_here(), report->now_s, &decision);
	*ret_next_s = decision.is_due ? report->now_s : decision.next_s;
	return decision.is_due && decision.since_s != VRMS_SCHEDULE_NEVER ? decision.since_s : 0;
}

/* Since when a prune is due that does not come; the first one counts from the oldest point. */
static int64_t find_prune_due(const struct report *report)
{
	const struct vrms_point_list *list = report->list;
	int64_t last_s = vrms_status_care(report->record, VRMS_STATUS_PRUNE, NULL);

	for (size_t i = 0; i < list->count && last_s == 0; i++) {
		last_s = list->points[i].time_s;
	}
	return last_s == 0 ? 0
			   : vrms_schedule_due_since(&report->world->policies->prune,
						     vrms_zone_here(), last_s, report->now_s);
}

/* Returns for how many days the free space would take backups like those of the last week, if no
 * prune freed any.  A VM's first backup is not repeated, so it does not count. */
static int64_t find_room_days(const struct vrms_point_list *list, const char *root, int64_t now_s)
{
	enum { WEEK_S = 7 * VRMS_DAY_S, DAYS_MAX = 36500 };
	uint64_t free_bytes = vrms_reserve_free_bytes(root);
	int64_t oldest_s = now_s - VRMS_DAY_S;
	double bytes = 0;

	VRMS_EACH_IN (point, list->points, list->count) {
		oldest_s = MIN(oldest_s, MAX(point->time_s, now_s - WEEK_S));
		bytes += point->sequence > 1 && point->time_s > now_s - WEEK_S
			     ? (double)point->stored_bytes
			     : 0;
	}
	if (free_bytes == UINT64_MAX || bytes < 1) {
		return -1;
	}
	return (int64_t)MIN((double)free_bytes / bytes * (double)(now_s - oldest_s) / VRMS_DAY_S,
			    DAYS_MAX);
}

static bool is_nearly_full(const struct report *report)
{
	return report->room_days >= 0 && report->room_days < VRMS_STATUS_ROOM_DAYS_MIN;
}

static void look_at_care(const struct report *report, struct vrms_status_facts *facts)
{
	int64_t found, sample_found;
	int64_t verify_s = vrms_status_care(report->record, VRMS_STATUS_VERIFY, &found);
	int64_t sample_s = vrms_status_care(report->record, VRMS_STATUS_SAMPLE, &sample_found);

	facts->verify_s = vrms_status_read_s(report->record);
	facts->found = sample_s > verify_s ? sample_found : found;
}

/* Of which point there is the newest trial. */
static const struct vrms_point *find_tested(const struct row *row)
{
	const struct vrms_point *tested = NULL;

	for (size_t i = 0; i < row->count; i++) {
		const struct vrms_trial *trial = &row->points[i].trial;

		if (trial->time_s > 0 &&
		    (tested == NULL || trial->time_s >= tested->trial.time_s)) {
			tested = &row->points[i];
		}
	}
	return tested;
}

static void fill_row(const struct report *report, struct row *row)
{
	struct vrms_status_attempt attempt = vrms_status_attempt(report->record, row->vm);

	row->tested = find_tested(row);
	row->policy = vrms_policies_find(report->world->policies, row->vm);
	row->last = row->count > 0 ? &row->points[row->count - 1] : NULL;
	row->facts = (struct vrms_status_facts){
	    .now_s = report->now_s,
	    .last_s = row->last != NULL ? row->last->time_s : 0,
	    .due_since_s = find_due(report, row, &row->next_s),
	    .prune_due_s = find_prune_due(report),
	    .failed_s =
		row->last != NULL && row->last->time_s > attempt.failed_s ? 0 : attempt.failed_s,
	    .test_s = row->tested != NULL ? row->tested->trial.time_s : 0,
	    .is_test_good = row->tested != NULL && row->tested->trial.is_passed,
	    .is_frozen = row->last != NULL && strcmp(row->last->consistency, "crash") != 0,
	    .is_incomplete = row->last != NULL && vrms_point_gaps_matter(&row->last->gaps),
	    .damaged_points = count_damaged(report, row->vm),
	};
	look_at_care(report, &row->facts);
	row->disk_bytes = row->last != NULL ? vrms_point_disk_bytes(row->last) : 0;
	row->alarms = vrms_status_judge(row->policy, &row->facts) |
		      (row->count > 0 ? report->common_alarms : 0);
	if (row->count > 0 && is_nearly_full(report)) {
		row->alarms |= 1U << VRMS_STATUS_NEARLY_FULL;
	}
}

/* "3 h", "2 d", "never" */
static struct vrms_quantity age_of(int64_t now_s, int64_t time_s)
{
	return time_s == 0 ? (struct vrms_quantity){"never"}
			   : vrms_units_age_in_minutes(now_s - time_s);
}

static void print_row(const struct report *report, const struct row *row)
{
	struct vrms_status_attempt attempt = vrms_status_attempt(report->record, row->vm);
	enum vrms_style style = row->alarms != 0 ? VRMS_STYLE_ERROR : VRMS_STYLE_PLAIN;

	vrms_style_begin(style, stdout);
	printf("%-20s %6zu %-8s %-11s %10s %10s %-8s %-8s %s\n", row->vm, row->named_count,
	       age_of(report->now_s, row->facts.last_s).text,
	       row->last != NULL ? row->last->consistency : "-",
	       vrms_units_size(row->disk_bytes).text, vrms_units_size(row->stored_bytes).text,
	       age_of(report->now_s, row->facts.verify_s).text,
	       age_of(report->now_s, row->facts.test_s).text,
	       row->alarms != 0      ? "ALARM"
	       : row->policy == NULL ? "no policy"
				     : "good");
	vrms_style_end(style, stdout);
	for (int i = 0; i < VRMS_STATUS_ALARM_COUNT; i++) {
		if ((row->alarms & 1U << i) != 0) {
			printf("    %s%s%s%s%s\n",
			       vrms_status_alarm_text((enum vrms_status_alarm)i),
			       i == VRMS_STATUS_FAILED ? ", on " : "",
			       i == VRMS_STATUS_FAILED ? attempt.host : "",
			       i == VRMS_STATUS_FAILED || i == VRMS_STATUS_TEST_FAILED ? ": " : "",
			       i == VRMS_STATUS_FAILED        ? attempt.text
			       : i == VRMS_STATUS_TEST_FAILED ? row->tested->trial.text
							      : "");
		}
	}
	if (row->facts.is_incomplete) {
		vrms_cli_print_gaps(row->last);
	}
}

static json_t *time_json(int64_t time_s)
{
	return time_s > 0 ? json_integer((json_int_t)time_s) : json_null();
}

static int row_json(const struct report *report, const struct row *row)
{
	struct vrms_status_attempt attempt = vrms_status_attempt(report->record, row->vm);
	const struct vrms_trial never = {0};
	const struct vrms_trial *test = row->tested != NULL ? &row->tested->trial : &never;
	json_t *alarms = json_array();
	json_t *value;

	for (int i = 0; i < VRMS_STATUS_ALARM_COUNT; i++) {
		if ((row->alarms & 1U << i) != 0) {
			json_array_append_new(alarms, json_string(vrms_status_alarm_name(
							  (enum vrms_status_alarm)i)));
		}
	}
	value =
	    json_pack("{s:s,s:b,s:I,s:o,s:s,s:I,s:I,s:o,s:o,s:I,s:b,s:s,s:o,s:s,s:o}", "vm",
		      row->vm, "has_policy", row->policy != NULL, "points",
		      (json_int_t)row->named_count, "last_s", time_json(row->facts.last_s),
		      "consistency", row->last != NULL ? row->last->consistency : "", "disk_bytes",
		      (json_int_t)row->disk_bytes, "stored_bytes", (json_int_t)row->stored_bytes,
		      "verify_s", time_json(row->facts.verify_s), "test_s", time_json(test->time_s),
		      "test_point", (json_int_t)(row->tested != NULL ? row->tested->sequence : 0),
		      "test_good", (int)test->is_passed, "test_text", test->text, "failed_s",
		      time_json(attempt.failed_s), "failure", attempt.text, "alarms", alarms);
	json_object_set_new(value, "room_days",
			    report->room_days >= 0 ? json_integer(report->room_days) : json_null());
	json_object_set_new(value, "next_s", time_json(row->next_s));
	json_object_set_new(value, "missing",
			    row->last != NULL ? vrms_point_gaps_encode(&row->last->gaps, false)
					      : json_array());
	return value != NULL && json_array_append_new(report->rows, value) == 0 ? 0 : -ENOMEM;
}

static void note_worst(struct report *report, const char *name, uint32_t alarms)
{
	for (int i = 0; i < VRMS_STATUS_ALARM_COUNT; i++) {
		enum level level =
		    vrms_status_is_critical(1U << i) ? LEVEL_CRITICAL : LEVEL_WARNING;

		if ((alarms & 1U << i) != 0 && level > report->level) {
			report->level = level;
			snprintf(report->worst, sizeof(report->worst), "%.255s: %s", name,
				 vrms_status_alarm_text((enum vrms_status_alarm)i));
		}
	}
}

/* Without the end of the line.  A '|' would begin the figures. */
static void print_level(enum level level, const char *text)
{
	static const char *const words[] = {"OK", "WARNING", "CRITICAL", "UNKNOWN"};

	printf("VRMS BACKUP %s - ", words[level]);
	for (const char *at = text; *at != '\0'; at++) {
		putchar(*at == '|' || (unsigned char)*at < ' ' ? '?' : *at);
	}
}

static int print_worst(struct report *report)
{
	if (report->list->damaged_count > 0) {
		note_worst(report, report->list->damaged[0], 1U << VRMS_STATUS_DAMAGED);
	}
	print_level(report->level, report->level == LEVEL_OK ? "no alarms" : report->worst);
	printf(" | vms=%zu alarms=%zu\n", report->row_count, report->alarm_count);
	return (int)report->level;
}

static int report_vm(struct report *report, const char *vm, const struct vrms_point *points,
		     size_t count, struct vrms_error *error)
{
	const struct vrms_cli *cli = &report->world->cli;
	struct vrms_point *backups VRMS_CLEANUP(vrms_freep) =
	    vrms_xcalloc(count + 1, sizeof(*backups));
	struct row row = {.vm = vm, .points = backups, .named_count = count};

	if (vrms_saved_site_is_point(vm) ||
	    (cli->argument_count > 0 && strcmp(cli->arguments[0], vm) != 0)) {
		return 0;
	}
	row.count =
	    vrms_points_choose_backups(points, count, vrms_live_list_uuid(&report->world->vms, vm),
				       backups);
	for (size_t i = 0; i < count; i++) {
		row.stored_bytes += points[i].stored_bytes;
	}
	fill_row(report, &row);
	report->row_count++;
	report->alarm_count += row.alarms != 0;
	if (cli->nagios) {
		note_worst(report, vm, row.alarms);
		return 0;
	}
	if (report->rows == NULL) {
		print_row(report, &row);
		return 0;
	}
	return row_json(report, &row) == 0 ? 0 : vrms_error_set(error, -ENOMEM, "out of memory");
}

/* Those with backups, then those that should have some. */
static int report_all(struct report *report, struct vrms_error *error)
{
	const struct vrms_point_list *list = report->list;
	const struct vrms_policies *policies = report->world->policies;
	int rc = 0;

	for (size_t i = 0, count; i < list->count && rc == 0; i += count) {
		count = vrms_point_list_count_of_vm(list, i);
		rc = report_vm(report, list->points[i].vm, &list->points[i], count, error);
	}
	for (size_t i = 0; i < policies->count && rc == 0; i++) {
		const char *vm = policies->rows[i].vm;

		if (strcmp(vm, "*") != 0 && policies->rows[i].is_backed_up &&
		    !vrms_point_list_has_vm(list, vm)) {
			rc = report_vm(report, vm, NULL, 0, error);
		}
	}
	for (size_t i = 0; i < report->world->vms.count && rc == 0; i++) {
		const char *vm = report->world->vms.rows[i].name;
		const struct vrms_policy *policy = vrms_policies_find(policies, vm);

		if (policy != NULL && strcmp(policy->vm, "*") == 0 &&
		    !vrms_point_list_has_vm(list, vm)) {
			rc = report_vm(report, vm, NULL, 0, error);
		}
	}
	return rc;
}

/* With --json the alarm goes to standard error, because the rows are those of VMs. */
static void report_rehearsal(struct report *report)
{
	const struct vrms_cli *cli = &report->world->cli;
	const char *summary = vrms_care_failed_rehearsal(report->list);

	if (summary == NULL || cli->argument_count > 0) {
		return;
	}
	report->alarm_count++;
	if (!cli->nagios) {
		fprintf(cli->json ? stderr : stdout,
			"ALARM: the last rehearsal %s (\"%s recover --report\")\n",
			vrms_printable(summary).text, vrms_cli_name);
	} else if (report->level == LEVEL_OK) {
		report->level = LEVEL_WARNING;
		snprintf(report->worst, sizeof(report->worst), "the last rehearsal %s", summary);
	}
}

static int tell_status(const struct vrms_cli *cli, struct vrms_error *error)
{
	struct vrms_policy_world world VRMS_CLEANUP(vrms_policy_world_done) = {0};
	struct vrms_open open VRMS_CLEANUP(vrms_open_done) = {0};
	struct vrms_point_list list VRMS_CLEANUP(vrms_point_list_done) = {0};
	json_t *record VRMS_CLEANUP(json_decrefp) = NULL;
	json_t *rows VRMS_CLEANUP(json_decrefp) = cli->json ? json_array() : NULL;
	struct report report = {&world, &list, NULL, rows, time(NULL), 0, 0};
	int rc = vrms_policy_world_read(cli, true, &world, error);

	if (rc == 0) {
		world.is_for_display = true;
		rc = vrms_policy_world_look(&world, error);
	}
	if (rc == 0) {
		rc = vrms_open_repository(&world.cli, VRMS_LOCK_READER, "status", &open, error);
	}
	if (rc == 0) {
		rc = vrms_points_read(open.repository, NULL, &list, error);
	}
	if (rc == 0) {
		rc = vrms_status_read(open.repository, &record, error);
	}
	if (rc == 0) {
		rc =
		    vrms_offsite_status(open.repository, world.policies,
					rows == NULL && !cli->nagios, &report.common_alarms, error);
	}
	if (rc < 0) {
		return rc;
	}
	const struct vrms_format differs = cli->config == NULL && open.remote == NULL
					       ? vrms_policy_hosts_note()
					       : vrms_format("%s", "");

	report.common_alarms |= differs.text[0] != '\0' ? 1U << VRMS_STATUS_POLICY_DIFFERS : 0;
	report.record = record;
	report.room_days =
	    find_room_days(&list, open.remote == NULL ? world.cli.repository : NULL, report.now_s);
	if (rows == NULL && !cli->nagios) {
		printf("%-20s %6s %-8s %-11s %10s %10s %-8s %-8s %s\n", "vm", "points", "age",
		       "consistency", "disks", "stored", "verified", "tested", "state");
	}
	rc = report_all(&report, error);
	if (rc == 0 && cli->argument_count > 0 && report.row_count == 0) {
		rc = vrms_error_set(error, -ENOENT, "no backup and no policy of VM '%s'",
				    cli->arguments[0]);
	}
	if (rows == NULL && !cli->nagios && is_nearly_full(&report)) {
		printf("Without a prune, the repository is full %s.\n",
		       report.room_days == 0
			   ? "within a day"
			   : vrms_format("in %d to %d days", (int)report.room_days,
					 (int)report.room_days + 1)
				 .text);
	}
	if (differs.text[0] != '\0' && !cli->nagios) {
		VRMS_CLI_SAY("nothing is pruned: %s\n", vrms_printable(differs.text).text);
	}
	report_rehearsal(&report);
	vrms_cli_tell_damaged(&list);
	report.alarm_count += list.damaged_count;
	if (rc == 0 && cli->nagios) {
		return print_worst(&report);
	}
	json_auto_t *warnings =
	    rc == 0 ? vrms_sheet_warn(&world, open.repository, &list, record) : NULL;

	if (rc == 0 && rows != NULL) {
		VRMS_EACH (row, rows) {
			json_object_set(row, "warnings", warnings);
		}
		vrms_cli_print_json(rows);
	}
	return rc < 0 ? rc : report.alarm_count > 0 ? EXIT_ALARMS : 0;
}

int vrms_command_status(const struct vrms_cli *cli, struct vrms_error *error)
{
	int rc = cli->nagios && cli->json
		     ? vrms_error_set(error, -EINVAL, "give --nagios or --json, not both")
		     : tell_status(cli, error);

	if (rc >= 0 || !cli->nagios) {
		return rc;
	}
	print_level(LEVEL_UNKNOWN, error->text);
	putchar('\n');
	return LEVEL_UNKNOWN;
}
