/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/command/command_recover.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <time.h>
#include <unistd.h>

#include "backup/policy/schedule_facts.h"
#include "backup/site/fit.h"
#include "backup/site/recover.h"
#include "backup/site/rehearse.h"
#include "backup/site/resolve.h"
#include "common/alloc.h"
#include "common/clock.h"
#include "common/confirm.h"
#include "common/field.h"
#include "common/file.h"
#include "common/host.h"
#include "common/local_time.h"
#include "common/printable.h"
#include "common/progress.h"
#include "common/text.h"
#include "common/utf8.h"

#define LOCK_PATH "/run/vrms-backup-recover.lock"
#define FAILED    "FAILED"

enum { PLAN_BYTES_MAX = 4 << 20, REPORT_WAIT_MS = 3600 * 1000, GUEST_MS = 180000 };

static void say(const char *text)
{
	vrms_progress_clear();
	puts(text);
	fflush(stdout);
}

/* The lock lasts until the caller closes *fd, which it also does after a failure. */
static int lock_host(int *fd, struct vrms_error *error)
{
	*fd = open(LOCK_PATH, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
	if (*fd < 0) {
		return vrms_error_errno(error, -errno, LOCK_PATH);
	}
	if (flock(*fd, LOCK_EX | LOCK_NB) < 0) {
		return vrms_error_set(error, -EBUSY,
				      "another recovery or rehearsal runs on this host");
	}
	return 0;
}

struct session {
	struct vrms_open open;
	struct vrms_recovery recovery;
};

static void session_done(struct session *session)
{
	vrms_recovery_done(&session->recovery);
	vrms_open_done(&session->open);
}

static int read_plan(const char *path, struct vrms_recovery_plan *plan, struct vrms_error *error)
{
	char *text VRMS_CLEANUP(vrms_freep) = NULL;
	int rc = vrms_text_read_some(path, PLAN_BYTES_MAX, &text, error);

	if (rc == 0) {
		rc = vrms_recovery_plan_parse(text, path, plan, error);
	}
	if (rc == 0 && vrms_recovery_plan_find(plan, VRMS_RECOVERY_VM, NULL) == NULL) {
		return vrms_error_set(error, -EINVAL, "%s: the plan has no [vm]", path);
	}
	return rc;
}

static void override(char **setting, const char *option)
{
	if (option != NULL) {
		free(*setting);
		*setting = vrms_xstrdup(option);
	}
}

/* `session` may have a plan already.  The plan keeps --as-of, because a later copy may hold an
 * intruder's points under the same names. */
static int open_session(const struct vrms_cli *cli, struct session *session,
			struct vrms_error *error)
{
	struct vrms_recovery *recovery = &session->recovery;
	struct vrms_recovery_section *site =
	    vrms_recovery_plan_need(&recovery->plan, VRMS_RECOVERY_SITE, "");
	struct vrms_cli dated = *cli;

	override(&site->point, cli->site);
	override(&site->as_of, cli->as_of);
	dated.as_of = site->as_of;
	int rc = vrms_open_repository(&dated, VRMS_LOCK_READER, "recover", &session->open, error);

	if (rc < 0) {
		return rc;
	}
	recovery->repository = session->open.repository;
	recovery->serve = vrms_cli_serve(&dated, &(struct vrms_point){0});
	recovery->connect = cli->connect;
	recovery->stop = cli->stop;
	recovery->say = say;
	recovery->sanitizer = (struct vrms_sanitizer){cli->trust, vrms_cli_note};
	recovery->dead_host = cli->take_over;
	recovery->is_forced = cli->force;
	recovery->is_rehearsal = cli->rehearse;
	rc = vrms_recovery_resolve(recovery, error);
	if (rc == 0 && recovery->site.vm_count == 0) {
		return vrms_error_set(error, -ENOENT, "the repository holds no VM");
	}
	if (rc == 0) {
		vrms_fit_check(recovery);
	}
	return rc;
}

/* Returns a line for each finding, problems first.  The caller frees the text. */
static char *print_findings(const struct vrms_recovery *recovery, const char *before)
{
	char *text = vrms_xstrdup("");

	for (int is_problem = 1; is_problem >= 0; is_problem--) {
		for (size_t i = 0; i < recovery->finding_count; i++) {
			if (recovery->findings[i].is_problem == is_problem) {
				vrms_xappendf(&text, "%s%s: %s\n", before,
					      is_problem ? "does not fit" : "note",
					      recovery->findings[i].text);
			}
		}
	}
	return text;
}

static void tell_findings(const struct vrms_recovery *recovery)
{
	char *text VRMS_CLEANUP(vrms_freep) = print_findings(recovery, "");

	fputs(text, stdout);
	fflush(stdout);
}

/* ---- The plan */

static int write_plan(const struct vrms_cli *cli, struct vrms_error *error)
{
	struct session session VRMS_CLEANUP(session_done) = {0};
	size_t new_count;

	if (!cli->overwrite && access(cli->plan, F_OK) == 0) {
		return vrms_error_set(error, -EEXIST, "'%s' exists; --overwrite replaces it",
				      cli->plan);
	}
	int rc = open_session(cli, &session, error);

	if (rc < 0) {
		return rc;
	}
	vrms_recover_check(&session.recovery, &new_count);
	char *findings VRMS_CLEANUP(vrms_freep) = print_findings(&session.recovery, "# ");
	char *sections VRMS_CLEANUP(vrms_freep) = vrms_recovery_plan_print(&session.recovery.plan);
	char *text VRMS_CLEANUP(vrms_freep) = vrms_xasprintf(
	    "# The plan of a recovery; see vrms-backup(8). After an edit, check it with\n"
	    "# \"vrms backup recover --dry-run FILE\".\n%s%s",
	    findings, sections);

	rc = vrms_file_write_text(cli->plan, text, 0644, error);
	if (rc == 0) {
		tell_findings(&session.recovery);
		printf("%s is written, with %zu VMs to recover\n", cli->plan,
		       session.recovery.vm_count);
	}
	return rc;
}

/* ---- The recovery */

static int tell_result(const struct vrms_cli *cli, const struct vrms_recover_result *result,
		       struct vrms_error *error)
{
	vrms_progress_clear();
	vrms_cli_report(cli, json_pack("{s:I, s:I, s:I, s:I}", "recovered",
				       (json_int_t)result->recovered_count, "failed",
				       (json_int_t)result->failed_count, "running_ms",
				       (json_int_t)result->running_ms, "protected_ms",
				       (json_int_t)result->protected_ms));
	if (result->failed_count > 0) {
		return vrms_error_set(
		    error, -EIO, "%zu of %zu VMs are not recovered; repeat the command to continue",
		    result->failed_count, result->failed_count + result->recovered_count);
	}
	if (result->recovered_count == 0) {
		puts("nothing is left to recover on this host");
	} else if (result->running_ms == 0) {
		printf("recovered: Pacemaker had all VMs after %.1f s\n",
		       (double)result->protected_ms / 1e3);
	} else {
		printf("recovered: all guests ran after %.1f s, and Pacemaker protected them after "
		       "%.1f s\n",
		       (double)result->running_ms / 1e3, (double)result->protected_ms / 1e3);
	}
	return 0;
}

static int recover(const struct vrms_cli *cli, const char *path, struct vrms_error *error)
{
	struct session session VRMS_CLEANUP(session_done) = {0};
	struct vrms_recovery *recovery = &session.recovery;
	struct vrms_recover_result result;
	size_t new_count;
	int lock VRMS_CLEANUP(vrms_closep) = -1;
	int rc = read_plan(path, &recovery->plan, error);

	if (rc == 0 && !cli->dry_run) {
		rc = lock_host(&lock, error);
	}
	if (rc == 0) {
		rc = open_session(cli, &session, error);
	}
	if (rc < 0) {
		return rc;
	}
	size_t obstacle_count = vrms_recover_check(recovery, &new_count);

	tell_findings(recovery);
	if (obstacle_count > 0 || (recovery->problem_count > 0 && !cli->force)) {
		return vrms_error_set(error, -EINVAL, "%s does not fit, so nothing was changed%s",
				      path, obstacle_count > 0 ? "" : " (--force goes on)");
	}
	if (cli->dry_run) {
		printf("%s fits\n", path);
		return 0;
	}
	int64_t asked_ms = vrms_now_ms();

	rc = vrms_confirm("The guests will join the real networks. Is it certain that they no "
			  "longer run at the old site?",
			  cli->yes || new_count == 0, error);
	if (rc < 0) {
		return rc;
	}
	recovery->start_ms += vrms_now_ms() - asked_ms;
	rc = vrms_recover_run(recovery, &result, error);
	if (rc < 0) {
		return vrms_error_set(error, rc, "%.400s; repeat the command to continue",
				      error->text);
	}
	return tell_result(cli, &result, error);
}

/* ---- Rehearsals */

/* This is also the note of the report's point.  The caller frees it. */
static char *summarize(const json_t *report)
{
	const json_t *vms = json_object_get(report, "vms");
	size_t work_count = 0, failed_count = 0, unchecked_count = 0;

	VRMS_EACH (vm, vms) {
		work_count += vrms_field_is(vm, "result", "works");
		failed_count += vrms_field_is(vm, "result", "failed");
		unchecked_count += vrms_field_is(vm, "result", "started");
	}
	const char *verdict = unchecked_count > 0 ? "was inconclusive" : "passed";

	return vrms_xasprintf(
	    "%s after %.1f s: of %zu VMs %zu showed a sign of life and %zu failed; %zu things do "
	    "not fit%s",
	    vrms_field_true(report, "passed") ? verdict : FAILED,
	    (double)vrms_field_int(report, "took_ms") / 1e3, json_array_size(vms), work_count,
	    failed_count, vrms_field_count(report, "problems"),
	    unchecked_count > 0 ? "; a guest without an agent needs wait_for in the plan" : "");
}

static int keep_report(const struct vrms_cli *cli, const json_t *report, const char *summary,
		       struct vrms_error *error)
{
	struct vrms_open open VRMS_CLEANUP(vrms_open_done) = {0};
	struct vrms_saved_site_files files VRMS_CLEANUP(vrms_saved_site_files_done) = {0};
	char *text VRMS_CLEANUP(vrms_freep) = VRMS_ALLOCATED(json_dumps(report, JSON_INDENT(1)));
	struct vrms_cli patient = *cli;

	patient.lock_wait_ms = cli->lock_wait_ms ?: REPORT_WAIT_MS;
	int rc =
	    vrms_open_repository(&patient, VRMS_LOCK_WRITER, "a rehearsal's report", &open, error);

	if (rc == -EROFS && cli->argument_count > 0) {
		char *path VRMS_CLEANUP(vrms_freep) =
		    vrms_xasprintf("%s.report", cli->arguments[0]);

		printf("the repository cannot be written, so the report is kept in %s\n", path);
		return vrms_file_write_text(path, text, 0644, error);
	}
	vrms_saved_site_files_add(&files, "report.json", text);
	if (rc < 0) {
		return vrms_error_wrap(error, rc, "the report is not kept");
	}
	return vrms_saved_site_write(open.repository, VRMS_SAVED_SITE_REPORT, &files, summary,
				     error);
}

/* A scheduled rehearsal is about the newest points, whichever its plan names. */
static int run_rehearsal(const struct vrms_cli *cli, const char *path, bool takes_newest,
			 json_t **ret_report, struct vrms_error *error)
{
	struct session session VRMS_CLEANUP(session_done) = {0};
	struct vrms_recovery_plan *plan = &session.recovery.plan;
	const struct vrms_rehearsal rehearsal = {cli->scratch ?: "/var/tmp", cli->wait_for,
						 cli->timeout_ms ?: GUEST_MS, cli->memory_bytes,
						 cli->whole};
	int rc = path != NULL ? read_plan(path, plan, error) : 0;

	if (rc < 0) {
		return rc;
	}
	for (size_t i = 0; takes_newest && i < plan->count; i++) {
		free(VRMS_TAKE(plan->sections[i]->point));
		free(VRMS_TAKE(plan->sections[i]->as_of));
	}
	int lock VRMS_CLEANUP(vrms_closep) = -1;

	rc = lock_host(&lock, error);
	if (rc == 0) {
		rc = open_session(cli, &session, error);
	}
	if (rc < 0) {
		return rc;
	}
	tell_findings(&session.recovery);
	if (session.recovery.vm_count == 0) {
		return vrms_error_set(error, -ENOENT, "no VM is to be recovered");
	}
	return vrms_rehearse(&session.recovery, &rehearsal, ret_report, error);
}

/* A scheduled rehearsal that cannot begin leaves a report too, so that it raises an alarm and is
 * not tried again at each run of the schedule. */
static int rehearse(const struct vrms_cli *cli, const char *path, bool is_scheduled,
		    struct vrms_error *error)
{
	json_auto_t *report = NULL;
	int rc = run_rehearsal(cli, path, is_scheduled, &report, error);

	if (rc < 0 && (!is_scheduled || rc == -ECANCELED || rc == -EBUSY)) {
		return rc;
	}
	if (rc < 0) {
		vrms_cli_note(error->text);
		vrms_utf8_mend(error->text);
		report = json_pack("{s:I, s:s, s:i, s:b, s:[s], s:[], s:[]}", "time_s",
				   (json_int_t)time(NULL), "host", vrms_host_name(), "took_ms", 0,
				   "passed", false, "problems", error->text, "notes", "vms");
	}
	char *summary VRMS_CLEANUP(vrms_freep) = summarize(report);

	printf("the rehearsal %s\n", summary);
	vrms_cli_report(cli, json_incref(report));
	rc = keep_report(cli, report, summary, error);
	return rc < 0 ? rc : !vrms_field_true(report, "passed");
}

static void print_report(const json_t *report)
{
	char *summary VRMS_CLEANUP(vrms_freep) = summarize(report);

	printf("the rehearsal of %s on %s %s\n",
	       vrms_local_time(vrms_field_int(report, "time_s")).text,
	       vrms_printable(vrms_field_text(report, "host")).text, summary);
	VRMS_EACH (problem, json_object_get(report, "problems")) {
		printf("does not fit: %s\n", vrms_printable(json_string_value(problem) ?: "").text);
	}
	VRMS_EACH (vm, json_object_get(report, "vms")) {
		printf("%-20s %-8s %6.1f s  %s\n",
		       vrms_printable(vrms_field_text(vm, "point")).text,
		       vrms_printable(vrms_field_text(vm, "result")).text,
		       (double)vrms_field_int(vm, "took_ms") / 1e3,
		       vrms_printable(vrms_field_text(vm, "text")).text);
	}
}

static int show_report(const struct vrms_cli *cli, struct vrms_error *error)
{
	struct vrms_open open VRMS_CLEANUP(vrms_open_done) = {0};
	struct vrms_point point VRMS_CLEANUP(vrms_point_done) = {0};
	char *text VRMS_CLEANUP(vrms_freep) = NULL;
	int rc =
	    vrms_open_point(cli, "recover",
			    cli->argument_count > 0 ? cli->arguments[0] : VRMS_SAVED_SITE_REPORT,
			    &open, &point, error);

	if (rc == 0) {
		rc =
		    vrms_saved_site_read_file(open.repository, &point, "report.json", &text, error);
	}
	if (rc == -ENOENT && open.repository != NULL) {
		return vrms_error_wrap(error, rc, "no report of a rehearsal");
	}
	if (rc < 0) {
		return rc;
	}
	json_auto_t *report = json_loads(text, 0, NULL);

	if (!json_is_object(report)) {
		return vrms_error_set(error, -EBADMSG, "the point's 'report.json' is damaged");
	}
	print_report(report);
	vrms_cli_report(cli, json_incref(report));
	return !vrms_field_true(report, "passed");
}

int vrms_command_recover(const struct vrms_cli *cli, struct vrms_error *error)
{
	const char *path = cli->argument_count > 0 ? cli->arguments[0] : NULL;

	if ((cli->plan != NULL) + cli->rehearse + cli->report + cli->dry_run > 1 ||
	    (cli->plan != NULL && path != NULL)) {
		return vrms_error_set(
		    error, -EINVAL,
		    "give only one of --plan FILE, --dry-run FILE, --rehearse and --report");
	}
	if (cli->plan != NULL) {
		return write_plan(cli, error);
	}
	if (cli->report || cli->rehearse) {
		return cli->report ? show_report(cli, error) : rehearse(cli, path, false, error);
	}
	if (path == NULL) {
		return vrms_error_set(error, -EINVAL,
				      "name the plan; \"recover --plan FILE\" writes one");
	}
	return recover(cli, path, error);
}

/* ---- The schedule */

static int save_if_changed(const struct vrms_cli *cli, const char *name,
			   const struct vrms_saved_site_files *files, struct vrms_error *error)
{
	struct vrms_open open VRMS_CLEANUP(vrms_open_done) = {0};
	int rc = vrms_open_repository(cli, VRMS_LOCK_READER, "schedule", &open, error);

	if (rc < 0 || files->count == 0 ||
	    (vrms_saved_site_is_secret(name) &&
	     !vrms_repository_config(open.repository)->is_encrypted) ||
	    vrms_saved_site_is_saved(open.repository, name, files)) {
		return rc;
	}
	vrms_open_done(&open);
	rc = vrms_open_repository(cli, VRMS_LOCK_WRITER, "saving the site", &open, error);
	return rc < 0 ? rc : vrms_saved_site_write(open.repository, name, files, NULL, error);
}

int vrms_care_save_site(const struct vrms_policy_world *world, struct vrms_error *error)
{
	struct vrms_saved_site_files open VRMS_CLEANUP(vrms_saved_site_files_done) = {0};
	struct vrms_saved_site_files secret VRMS_CLEANUP(vrms_saved_site_files_done) = {0};

	if (world->cli.dry_run || world->cluster == NULL ||
	    !vrms_cluster_has_quorum(world->cluster) || atomic_load(world->cli.stop)) {
		return 0;
	}
	char *name VRMS_CLEANUP(vrms_freep) =
	    vrms_xasprintf(VRMS_SAVED_SITE_PREFIX "%s", vrms_cluster_node(world->cluster));
	int rc = vrms_saved_site_collect(vrms_cluster_cib(world->cluster),
					 vrms_getenv("VRMS_SITE_ROOT", ""), &open, &secret, error);

	if (rc == 0) {
		rc = save_if_changed(&world->cli, name, &open, error);
	}
	if (rc == 0) {
		vrms_xappendf(&name, VRMS_SAVED_SITE_SECRETS);
		rc = save_if_changed(&world->cli, name, &secret, error);
	}
	if (rc < 0) {
		return vrms_error_wrap(error, rc, "saving the site");
	}
	return 0;
}

static int find_last_rehearsal(const struct vrms_cli *cli, int64_t *ret_time_s,
			       struct vrms_error *error)
{
	struct vrms_open open VRMS_CLEANUP(vrms_open_done) = {0};
	struct vrms_point_list list VRMS_CLEANUP(vrms_point_list_done) = {0};
	int rc = vrms_open_repository(cli, VRMS_LOCK_READER, "schedule", &open, error);

	if (rc == 0) {
		rc = vrms_points_read(open.repository, VRMS_SAVED_SITE_REPORT, &list, error);
	}
	*ret_time_s = list.count > 0 ? list.points[list.count - 1].time_s : VRMS_SCHEDULE_NEVER;
	return rc;
}

int vrms_care_rehearse(const struct vrms_policy_world *world, struct vrms_error *error)
{
	const struct vrms_policies *policies = world->policies;
	struct vrms_cli cli = world->cli;
	int64_t last_s;

	if (policies->rehearse.count == 0 || !vrms_policy_is_keeper(world) ||
	    atomic_load(cli.stop)) {
		return 0;
	}
	int rc = find_last_rehearsal(&cli, &last_s, error);

	if (rc < 0 || vrms_schedule_due_since(&policies->rehearse, vrms_zone_here(), last_s,
					      time(NULL)) == 0) {
		return rc;
	}
	say("a rehearsal is due");
	cli.rehearse = true;
	cli.argument_count = 0;
	cli.memory_bytes = (uint64_t)policies->rehearse_bytes;
	if (cli.dry_run) {
		return 0;
	}
	return rehearse(&cli, policies->rehearse_plan[0] != '\0' ? policies->rehearse_plan : NULL,
			true, error);
}

const char *vrms_care_failed_rehearsal(const struct vrms_point_list *list)
{
	const char *note = "";

	for (size_t i = 0; i < list->count; i++) {
		note = strcmp(list->points[i].vm, VRMS_SAVED_SITE_REPORT) == 0
			   ? list->points[i].note
			   : note;
	}
	return strncmp(note, FAILED, strlen(FAILED)) == 0 ? note : NULL;
}
