/* SPDX-License-Identifier: GPL-2.0-or-later */
/* vrms plan: lists, proof, and both into a CIB. */
#include <errno.h>
#include <string.h>

#include "cli/planning/context.h"
#include "cli/planning/refresh.h"
#include "pacemaker/cib_change.h"
#include "cli/planning/proof.h"
#include "cli/planning/barred.h"
#include "common/file.h"

enum { PARALLEL = 2, STALE_MS = 200 };

static int check_options(const struct vrms_planning_options *options, struct vrms_error *error)
{
	bool live = options->apply || options->keep || (options->clear && options->write == NULL);

	if (options->apply + options->keep + options->clear > 1) {
		return vrms_error_set(error, -EINVAL,
				      "give only one of --apply, --keep and --clear");
	}
	if (live && (options->state != NULL || options->write != NULL || options->fail_count > 0)) {
		return vrms_error_set(
		    error, -EINVAL,
		    "--apply, --keep and --clear are for the running cluster as it "
		    "is: not with --state or --fail; a file is written by --write");
	}
	if (live && options->moves >= 0) {
		return vrms_error_set(
		    error, -EINVAL,
		    "--max-moves only shows moves here; \"vrms rebalance\" does them");
	}
	if (options->common.dry_run && !live) {
		return vrms_error_set(error, -EINVAL, "--dry-run is for --apply, --keep, --clear");
	}
	if (options->exclusive && !options->apply && options->write == NULL) {
		return vrms_error_set(error, -EINVAL, "--exclusive is for --apply and --write");
	}
	if (options->write != NULL && options->state == NULL) {
		return vrms_error_set(error, -EINVAL, "--write needs --state with a CIB");
	}
	return 0;
}

static int plan(struct vrms_planning *planning, const struct vrms_planning_options *options,
		struct vrms_report *report, struct vrms_error *error)
{
	int rc = vrms_planning_find(planning, "host", options->fail, options->fail_count,
				    vrms_model_find_node, error);

	if (rc < 0) {
		return rc;
	}
	vrms_planner_fail(planning->planner, planning->indices, options->fail_count,
			  planning->outcome);
	if (planning->cib != NULL &&
	    (options->fail_count > 0 ||
	     planning->outcome->move_count + planning->outcome->stopped_count > 0)) {
		vrms_proof_fail(planning, options);
	}
	*report = (struct vrms_report){.failed = options->fail,
				       .failed_count = options->fail_count,
				       .clears = options->clear,
				       .model = planning->model,
				       .notes = &planning->notes,
				       .planner = planning->planner,
				       .outcome = planning->outcome,
				       .holds = planning->outcome->stopped_count == 0};
	vrms_barred_fail(planning, options, report);
	if (options->moves > 0 && report->no_quorum == NULL) {
		vrms_planner_trim(planning->planner, (int)options->moves, PARALLEL, planning->trim);
		report->trim = planning->trim;
	}
	/* With a failure asked about, the question is that one, unless another is asked too. */
	if (options->fail_count > 0 && options->survive < 0) {
		return 0;
	}
	rc = vrms_planning_prove(planning, options, report, error);
	if (rc == 0) {
		vrms_barred_losses(planning, options, report);
	}
	return rc;
}

/* Copies the CIB that was read, with the lists in it (or taken out), to the file that was asked
 * for.
 */
static int write_file(struct vrms_planning *planning, const struct vrms_planning_options *options,
		      struct vrms_error *error)
{
	if (planning->cib == NULL) {
		return vrms_error_set(error, -EINVAL, "%s: not a CIB", options->state);
	}
	if (planning->lists == NULL) {
		return vrms_error_set(error, -EINVAL, "--write with --fail also needs --survive");
	}
	return vrms_file_write_text(options->write, planning->after ?: planning->cib, 0600, error);
}

struct attempt {
	struct vrms_planning_reader reader;
	struct vrms_report *report;
};

/* The scheduler is asked while the lists are made or cleared. */
static int make_plan(void *context, const char *before, char **ret_after, struct vrms_error *error)
{
	const struct attempt *attempt = context;
	const struct vrms_planning_options *options = attempt->reader.options;
	struct vrms_planning *planning = attempt->reader.planning;
	struct vrms_report *report = attempt->report;
	int rc = plan(planning, options, report, error);

	if (rc == 0 && options->clear && planning->cib != NULL) {
		rc = vrms_planning_clear(planning, error);
	}
	if (rc == 0 && options->write != NULL) {
		rc = write_file(planning, options, error);
	}
	if (rc < 0) {
		return rc;
	}
	if (!options->apply && !(options->clear && options->write == NULL)) {
		return VRMS_CIB_SKIP;
	}
	if (planning->after == NULL) {
		report->change = VRMS_REPORT_UNCHANGED;
	} else if (options->common.dry_run) {
		report->change = VRMS_REPORT_WOULD_CHANGE;
		rc = vrms_cib_diff(before, planning->after, &report->patch, error);
	} else {
		report->change = VRMS_REPORT_CHANGED;
		*ret_after = vrms_xstrdup(planning->after);
	}
	return rc;
}

int vrms_command_plan(struct vrms_task *task)
{
	struct vrms_planning_options *options = vrms_planning_options_of(task);
	struct vrms_planning planning VRMS_CLEANUP(vrms_planning_close) = {0};
	struct vrms_report report = {0};
	int rc = check_options(options, task->error);

	options->only_reads = !options->apply && !options->clear && options->write == NULL &&
			      (!options->keep || options->common.dry_run);
	if (rc == 0 && options->keep) {
		return vrms_refresh_plan(options, task->error);
	}
	if (rc == 0) {
		struct attempt attempt = {{&planning, options}, &report};
		const struct vrms_cib_commit commit = {make_plan,
						       &attempt,
						       .is_dry_run = options->common.dry_run,
						       .read = vrms_planning_reopen,
						       .reader = &attempt.reader,
						       .pause_ms = STALE_MS};

		rc = vrms_cib_commit(&commit, task->error);
	}
	if (rc == 0) {
		rc = vrms_planning_show(options, &report, task->error);
	}
	rc = vrms_planning_conclude(rc, report.holds || options->clear, task->error);
	free(report.patch);
	return rc;
}
