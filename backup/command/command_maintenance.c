/* command_maintenance.c - verify, check, repair, prune, rekey, unlock.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "backup/command/cli.h"
#include "backup/command/command_policy.h"
#include "backup/command/command_remote.h"
#include "backup/disk/plan.h"
#include "backup/policy/schedule_facts.h"
#include "backup/repository/session.h"
#include "backup/repository/status_record.h"
#include "backup/repository/sweep.h"
#include "backup/repository/verify.h"
#include "backup/site/site.h"
#include "common/json_output.h"
#include "common/array.h"
#include "common/field.h"
#include "common/local_time.h"
#include "common/progress.h"
#include "common/units.h"
#include "common/alloc.h"
#include "common/interrupt.h"

enum { THREADS = 2 };

static void print_finding(void *context, const char *text)
{
	const struct vrms_cli *cli = context;

	fprintf(cli->json ? stderr : stdout, "damaged: %s\n", text);
}

static void print_result(const struct vrms_cli *cli, const struct vrms_verify_result *result)
{
	if (cli->json) {
		printf("{\"read_packs\": %" PRIu64 ", \"read_blocks\": %" PRIu64
		       ", \"read_bytes\": %" PRIu64 ", \"damaged_blocks\": %" PRIu64
		       ", \"damaged_packs\": %" PRIu64 ", \"lost_blocks\": %" PRIu64
		       ", \"damaged_points\": %" PRIu64 "}\n",
		       result->read_packs, result->read_blocks, result->read_bytes,
		       result->damaged_blocks, result->damaged_packs, result->lost_blocks,
		       result->damaged_points);
		return;
	}
	printf("read %" PRIu64 " blocks (%s) in %" PRIu64 " packs: %" PRIu64 " damaged; %" PRIu64
	       " packs or indexes damaged; %" PRIu64 " blocks lost in %" PRIu64 " points\n",
	       result->read_blocks, vrms_units_size(result->read_bytes).text, result->read_packs,
	       result->damaged_blocks, result->damaged_packs, result->lost_blocks,
	       result->damaged_points);
}

int vrms_care_verify(const struct vrms_cli *cli, bool no_blocks, uint32_t again_ppm,
		     struct vrms_error *error)
{
	struct vrms_open open VRMS_CLEANUP(vrms_open_done) = {0};
	struct vrms_verify_result result VRMS_CLEANUP(vrms_verify_result_done) = {0};
	struct vrms_verify verify = {
	    .budget_bytes = cli->budget_bytes,
	    .only_new = cli->only_new,
	    .again_ppm = again_ppm,
	    .no_blocks = no_blocks,
	    .seed = (uint64_t)time(NULL),
	    .thread_count = cli->threads > 0 ? (unsigned int)cli->threads : THREADS,
	    .stop = cli->stop,
	    .found = print_finding,
	    .context = (void *)(uintptr_t)cli,
	};
	int64_t findings, oldest_s;
	/* Findings are written down, under a subject that is no VM's name.  A remote takes only
	 * marks. */
	bool is_recording = !no_blocks && vrms_cli_refuse_remote(cli, NULL) == 0;
	int rc = is_recording ? vrms_open_for_subject(cli, "/verify", "verify", &open, error)
			      : vrms_open_repository(cli, VRMS_LOCK_READER,
						     no_blocks ? "check" : "verify", &open, error);

	if (rc == 0 && open.posix != NULL) {
		vrms_store_posix_forget(open.posix);
	}
	if (rc == 0) {
		verify.repository = open.repository;
		rc = vrms_verify_run(&verify, &result, error);
	}
	if (rc == 0 && is_recording) {
		rc = vrms_lock_raise(open.lock, error);
	}
	if (rc == 0 && is_recording) {
		vrms_interrupt_defer();
		rc = vrms_verify_record(open.repository, &result, &oldest_s, error);
		rc = rc < 0 ? rc : vrms_status_note_read(open.repository, oldest_s, error);
	}
	findings = (int64_t)(result.damaged_blocks + result.damaged_packs + result.lost_blocks +
			     result.damaged_points);
	if (rc == 0 && is_recording) {
		rc = vrms_status_note_care(open.repository,
					   cli->budget_bytes > 0 ? VRMS_STATUS_SAMPLE
								 : VRMS_STATUS_VERIFY,
					   findings, error);
	}
	if (open.remote != NULL && verify.repository != NULL && rc != -ECANCELED &&
	    (findings > 0 || vrms_store_is_damage(rc) || rc == -ENOMEDIUM)) {
		vrms_offsite_note_damage(cli, open.repository, &result);
	}
	if (rc < 0) {
		return rc;
	}
	print_result(cli, &result);
	return findings > 0;
}

int vrms_command_verify(const struct vrms_cli *cli, struct vrms_error *error)
{
	return vrms_care_verify(cli, false, 0, error);
}

int vrms_command_check(const struct vrms_cli *cli, struct vrms_error *error)
{
	return vrms_care_verify(cli, true, 0, error);
}

int vrms_command_repair(const struct vrms_cli *cli, struct vrms_error *error)
{
	struct vrms_open open VRMS_CLEANUP(vrms_open_done) = {0};
	struct vrms_repair_result result;
	int rc = vrms_open_repository(cli, VRMS_LOCK_EXCLUSIVE, "repair", &open, error);

	if (rc == 0) {
		vrms_progress_doing("rebuilding the index");
		rc = vrms_repair_run(open.repository, &result, error);
		vrms_progress_doing(NULL);
	}
	if (rc < 0) {
		return rc;
	}
	vrms_cli_report(cli,
			json_pack("{s:I, s:I}", "healed_blocks", (json_int_t)result.healed_blocks,
				  "lost_blocks", (json_int_t)result.lost_blocks));
	printf("the index is rebuilt; %" PRIu64 " blocks repaired, %" PRIu64 " lost%s\n",
	       result.healed_blocks, result.lost_blocks,
	       result.lost_blocks > 0 ? " (the next backup that reads them stores them again)"
				      : "");
	return result.lost_blocks > 0;
}

static void print_reasons(const struct vrms_point *point, uint32_t reasons)
{
	printf("%-6s %s@%" PRIu64 "  %s ", reasons != 0 || point->is_kept ? "keep" : "remove",
	       point->vm, point->sequence, vrms_local_time(point->time_s).text);
	for (enum vrms_keep rule = 0; rule < VRMS_KEEP_COUNT; rule++) {
		if ((reasons & 1U << rule) != 0) {
			printf(" %s", vrms_keep_name(rule));
		}
	}
	printf("%s\n", point->is_kept ? " kept" : "");
}

static json_t *encode_reasons(const struct vrms_point *point, uint32_t reasons)
{
	json_t *rules = json_array();

	for (enum vrms_keep rule = 0; rule < VRMS_KEEP_COUNT; rule++) {
		if ((reasons & 1U << rule) != 0) {
			json_array_append_new(rules, json_string(vrms_keep_name(rule)));
		}
	}
	return json_pack("{s:s,s:I,s:I,s:b,s:b,s:o}", "vm", point->vm, "sequence",
			 (json_int_t)point->sequence, "time", (json_int_t)point->time_s, "removed",
			 reasons == 0 && !point->is_kept, "keep", point->is_kept, "rules", rules);
}

/* The command line's rules, or those of the VM's policy: without one everything stays. */
static struct vrms_retention find_rules(const struct vrms_cli *cli,
					const struct vrms_policies *policies, const char *vm)
{
	if (policies == NULL) {
		return vrms_policy_retention(cli->keep);
	}

	/* The site is saved only when it changes, so the rules for VMs do not suit it. */
	if (vrms_saved_site_is_point(vm)) {
		return (struct vrms_retention){{[VRMS_KEEP_LAST] = 10,
						[VRMS_KEEP_DAILY] = 31,
						[VRMS_KEEP_MONTHLY] = 24,
						[VRMS_KEEP_YEARLY] = 10}};
	}
	const struct vrms_policy *policy = vrms_policies_find(policies, vm);

	return policy != NULL ? vrms_policy_retention(policy->keep) : (struct vrms_retention){{0}};
}

/* Adds the reasons for which the rules keep some of the points, which are `chosen`.  `rules` has a
 * bit for each rule that counts. */
static void add_reasons(const struct vrms_retention *retention, uint32_t rules,
			const struct vrms_point *points, const struct vrms_point *chosen,
			size_t chosen_count, uint32_t *reasons)
{
	struct vrms_retention_point *rows VRMS_CLEANUP(vrms_freep) =
	    vrms_xcalloc(chosen_count + 1, sizeof(*rows));

	for (size_t i = 0; i < chosen_count; i++) {
		rows[i] = (struct vrms_retention_point){chosen[i].sequence, chosen[i].time_s,
							chosen[i].fetched_s};
	}
	vrms_retention_apply(retention, vrms_zone_here(), rows, chosen_count);
	for (size_t i = 0, row = 0; row < chosen_count; i++) {
		if (points[i].sequence == rows[row].sequence) {
			reasons[i] |= rows[row++].reasons & rules;
		}
	}
}

/* A kept point can be removed by hand later.  So it does not stand alone for its day or month. */
static void add_reasons_of_periods(const struct vrms_retention *retention,
				   const struct vrms_point *points, struct vrms_point *chosen,
				   size_t chosen_count, uint32_t *reasons)
{
	size_t count = 0;

	VRMS_EACH_IN (point, chosen, chosen_count) {
		if (!point->is_kept) {
			chosen[count++] = *point;
		}
	}
	add_reasons(retention, ~(1U << VRMS_KEEP_LAST), points, chosen, count, reasons);
}

/* The rules apply to the backups of each VM that has had the name.  They apply once more to the
 * snapshots of restores that are not kept anyway, as after a copy from another repository. */
static void find_reasons(const struct vrms_retention *retention, const struct vrms_point *points,
			 size_t count, uint32_t *reasons)
{
	struct vrms_point *chosen VRMS_CLEANUP(vrms_freep) = vrms_xcalloc(count, sizeof(*chosen));
	json_auto_t *uuids = json_object();
	size_t snapshot_count = 0;

	VRMS_EACH_IN (point, points, count) {
		struct vrms_point backup;

		if (point->uuid[0] != '\0') {
			json_object_set_new_nocheck(uuids, point->uuid, json_true());
		}
		if (!point->is_kept && vrms_points_choose_backups(point, 1, "", &backup) == 0) {
			chosen[snapshot_count++] = *point;
		}
	}
	add_reasons(retention, UINT32_MAX, points, chosen, snapshot_count, reasons);
	if (json_object_size(uuids) == 0) {
		vrms_field_set_bool(uuids, "", true);
	}
	VRMS_EACH_MEMBER (uuid, value, uuids) {
		size_t own_count = vrms_points_choose_backups(points, count, uuid, chosen);

		add_reasons(retention, UINT32_MAX, points, chosen, own_count, reasons);
		add_reasons_of_periods(retention, points, chosen, own_count, reasons);
	}
}

/* Without its base, each differential backup would read the whole disk.  So the last full backup of
 * each disk stays. */
static void keep_bases(const struct vrms_point *points, size_t count, uint32_t *reasons)
{
	VRMS_EACH_IN (part, points[count - 1].parts, points[count - 1].part_count) {
		const struct vrms_point *base =
		    vrms_plan_find_base(points, count, part->name, true);

		if (base != NULL) {
			reasons[base - points] |= 1U << VRMS_KEEP_LAST;
		}
	}
}

/* Judges the points that have one name.  The decisions are appended to
 * `report`, or printed when that is NULL. */
static void judge_vm(const struct vrms_cli *cli, const struct vrms_policies *policies,
		     const struct vrms_point *points, size_t count, json_t *report,
		     bool *ret_removes)
{
	uint32_t *reasons VRMS_CLEANUP(vrms_freep) = vrms_xcalloc(count, sizeof(*reasons));
	const struct vrms_retention retention = find_rules(cli, policies, points->vm);
	const struct vrms_policy *policy =
	    policies != NULL ? vrms_policies_find(policies, points->vm) : NULL;

	find_reasons(&retention, points, count, reasons);
	if (policy != NULL && policy->times[VRMS_POLICY_DIFFERENTIAL].count > 0) {
		keep_bases(points, count, reasons);
	}
	for (size_t i = 0; i < count; i++) {
		ret_removes[i] = reasons[i] == 0 && !points[i].is_kept;
		if (report != NULL) {
			json_array_append_new(report, encode_reasons(&points[i], reasons[i]));
		} else if (policies == NULL || ret_removes[i]) {
			print_reasons(&points[i], reasons[i]);
		}
	}
}

static void judge(const struct vrms_cli *cli, const struct vrms_policies *policies,
		  const struct vrms_point_list *list, json_t *report, bool *removes)
{
	for (size_t first = 0, count; first < list->count; first += count) {
		const char *vm = list->points[first].vm;

		count = vrms_point_list_count_of_vm(list, first);
		if (policies != NULL || cli->argument_count == 0 ||
		    strcmp(cli->arguments[0], vm) == 0) {
			judge_vm(cli, policies, &list->points[first], count, report,
				 removes + first);
		}
	}
}

/* Removes the points and leaves in the list what stays, in front. */
static int remove_points(const struct vrms_cli *cli, struct vrms_repository *repository,
			 struct vrms_point_list *list, const bool *removes,
			 struct vrms_error *error)
{
	size_t kept = 0;
	int rc = 0;

	for (size_t i = 0; i < list->count && rc == 0; i++) {
		struct vrms_point moved = list->points[i];

		if (!removes[i]) {
			list->points[i] = list->points[kept];
			list->points[kept++] = moved;
			continue;
		}
		vrms_json_output_note_change();
		if (!cli->dry_run) {
			/* The rules always keep a VM's newest point. */
			rc = vrms_point_remove_older(repository, &list->points[i], error);
		}
	}
	return rc < 0 ? rc : (int)kept;
}

static void print_swept(const struct vrms_cli *cli, const struct vrms_sweep_result *result,
			json_t *report)
{
	if (report != NULL) {
		json_auto_t *answer =
		    json_pack("{s:b,s:O,s:I,s:I,s:I,s:I,s:I}", "dry_run", cli->dry_run, "points",
			      report, "freed_bytes", (json_int_t)result->freed_bytes, "live_bytes",
			      (json_int_t)result->live_bytes, "removed_packs",
			      (json_int_t)result->removed_packs, "rewritten_packs",
			      (json_int_t)result->rewritten_packs, "missing_blocks",
			      (json_int_t)result->missing_blocks);

		vrms_cli_print_json(answer);
		return;
	}
	printf("%s %s: %u packs removed, %u rewritten; %s in use\n",
	       cli->dry_run ? "would free" : "freed", vrms_units_size(result->freed_bytes).text,
	       result->removed_packs, result->rewritten_packs,
	       vrms_units_size(result->live_bytes).text);
}

static int sweep(const struct vrms_cli *cli, struct vrms_repository *repository,
		 const struct vrms_point_list *list, size_t count, json_t *report,
		 struct vrms_error *error)
{
	struct vrms_sweep sweep = {
	    .repository = repository,
	    .points = list->points,
	    .point_count = count,
	    .root = cli->repository,
	    .is_dry_run = cli->dry_run,
	    .is_forced = cli->force,
	    .live_pct_min = (unsigned int)cli->live_pct,
	};
	struct vrms_sweep_result result = {0};
	int rc = vrms_sweep_run(&sweep, &result, error);

	vrms_progress_clear();
	if (rc < 0) {
		return rc;
	}
	print_swept(cli, &result, report);
	if (result.missing_blocks > 0) {
		VRMS_CLI_SAY("%" PRIu64 " blocks are missing: run \"verify\"\n",
			     result.missing_blocks);
	}
	return result.missing_blocks > 0;
}

int vrms_care_prune(const struct vrms_cli *cli, const struct vrms_policies *policies,
		    struct vrms_error *error)
{
	struct vrms_open open VRMS_CLEANUP(vrms_open_done) = {0};
	struct vrms_point_list list VRMS_CLEANUP(vrms_point_list_done) = {0};
	bool *removes VRMS_CLEANUP(vrms_freep) = NULL;
	json_auto_t *report = cli->json && policies == NULL ? json_array() : NULL;
	int kept, rc = vrms_open_repository(cli, VRMS_LOCK_EXCLUSIVE, "prune", &open, error);

	if (rc == 0) { /* on a full disk it is what makes the room to work in */
		rc = vrms_session_clear_leftovers(vrms_repository_store(open.repository), true,
						  error);
	}
	if (rc == 0) {
		rc = vrms_points_read(open.repository, NULL, &list, error);
	}
	if (rc < 0) {
		return rc;
	}
	if (policies == NULL && cli->argument_count > 0 &&
	    !vrms_point_list_has_vm(&list, cli->arguments[0])) {
		return vrms_error_set(error, -ENOENT, "no backup of VM '%s'", cli->arguments[0]);
	}
	if (list.damaged_count > 0 && !cli->force) {
		return vrms_error_set(
		    error, -EBADMSG,
		    "%s; the blocks that it needs are unknown, so nothing is freed "
		    "(\"remove\" the point, or --force)",
		    list.damaged[0]);
	}
	removes = vrms_xcalloc(list.count, sizeof(*removes));
	judge(cli, policies, &list, report, removes);
	kept = remove_points(cli, open.repository, &list, removes, error);
	rc = kept < 0 ? kept : sweep(cli, open.repository, &list, (size_t)kept, report, error);
	if (rc >= 0 && !cli->dry_run) {
		int noted = vrms_status_note_care(open.repository, VRMS_STATUS_PRUNE, rc, error);

		rc = noted < 0 ? noted : rc;
	}
	return rc;
}

int vrms_command_prune(const struct vrms_cli *cli, struct vrms_error *error)
{
	return vrms_care_prune(cli, NULL, error);
}

int vrms_command_rekey(const struct vrms_cli *cli, struct vrms_error *error)
{
	struct vrms_open open VRMS_CLEANUP(vrms_open_done) = {0};
	char *text VRMS_CLEANUP(vrms_freep) = NULL;
	struct vrms_secret secret;
	int rc = vrms_cli_secret(cli->new_key_file, cli->new_key_command, cli->stop, &text,
				 &secret.size, error);

	if (rc == 0 && text == NULL) {
		rc = vrms_error_set(error, -EINVAL,
				    "give the new key with --new-key-file or --new-key-command");
	}
	if (rc == 0) {
		rc = vrms_open_repository(cli, VRMS_LOCK_EXCLUSIVE, "rekey", &open, error);
	}
	if (rc == 0) {
		secret.data = text;
		rc = vrms_repository_rekey(open.repository, &secret, error);
	}
	if (rc == 0) {
		printf("only the new key opens '%s' now\n", cli->repository);
		vrms_cli_note("a recovery sheet that was printed before stays valid");
	}
	return rc;
}

int vrms_command_unlock(const struct vrms_cli *cli, struct vrms_error *error)
{
	int alive = 0, rc;

	if (cli->repository == NULL) {
		return vrms_error_set(
		    error, -EINVAL,
		    "no repository is named: give --repository, or set it in backup.conf");
	}
	rc = vrms_cli_refuse_remote(cli, error);
	if (rc < 0) {
		return rc;
	}
	rc = cli->force ? vrms_lock_break_all(cli->repository, error)
			: vrms_lock_break_dead(cli->repository, cli->stop, &alive, error);
	if (rc < 0) {
		return rc;
	}
	vrms_cli_report(cli, json_pack("{s:i, s:i}", "removed_locks", rc, "live_locks", alive));
	printf("%d locks removed\n", rc);
	if (alive > 0) {
		VRMS_CLI_SAY("%d locks remain, because their processes still run: %s\n", alive,
			     error->text);
	}
	return alive > 0;
}
