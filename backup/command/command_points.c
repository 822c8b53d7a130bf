/* command_points.c - keep, rename, remove: the commands for points that the admin names.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <unistd.h>

#include "backup/command/cli.h"
#include "common/array.h"
#include "common/confirm.h"
#include "common/format.h"
#include "common/json_output.h"
#include "common/printable.h"

/* The flag is in the point's own document, where the prune of every release finds it. */
int vrms_command_keep(const struct vrms_cli *cli, struct vrms_error *error)
{
	struct vrms_open open VRMS_CLEANUP(vrms_open_done) = {0};
	struct vrms_point point VRMS_CLEANUP(vrms_point_done) = {0};
	struct vrms_cli patient = *cli;

	if (cli->note != NULL && !vrms_point_is_note(cli->note)) {
		return vrms_error_set(error, -EINVAL,
				      "--note must be one line of UTF-8, %d bytes at most",
				      VRMS_NOTE_BYTES_MAX);
	}
	/* Each backup is the writer for a moment, and one that has died for the time of a lease. */
	patient.lock_wait_ms = cli->lock_wait_ms ?: 2 * VRMS_LOCK_LEASE_MS;
	int rc = vrms_open_repository(&patient, VRMS_LOCK_WRITER, "keep", &open, error);

	if (rc == 0) {
		rc = vrms_point_read(open.repository, cli->arguments[0], &point, error);
	}
	if (rc == 0 && cli->note != NULL &&
	    vrms_starts_with(point.note, VRMS_POINT_BEFORE_RESTORE) &&
	    !vrms_starts_with(cli->note, VRMS_POINT_BEFORE_RESTORE)) {
		return vrms_error_set(error, -EINVAL,
				      "--note has to begin with '" VRMS_POINT_BEFORE_RESTORE
				      "', or the snapshot of a restore would count as a backup");
	}
	if (rc == 0 && cli->note != NULL && vrms_point_set_text(&point.note, cli->note) < 0) {
		rc = vrms_error_set(error, -ENOMEM, "out of memory");
	}
	if (rc == 0) {
		point.is_kept = true;
		rc = vrms_point_commit(open.repository, &point, error);
	}
	if (rc == 0) {
		vrms_cli_report_point(cli, &point);
		printf("%s@%" PRIu64 " is kept until you remove it\n", point.vm, point.sequence);
	}
	return rc;
}

/* The point is written under its new name first, so an interruption loses nothing. */
static int rename_point(struct vrms_repository *repository, const struct vrms_point *point,
			const char *name, struct vrms_error *error)
{
	struct vrms_point renamed = *point;

	renamed.vm = (char *)name;
	renamed.taken_as = point->taken_as ?: point->vm;
	vrms_json_output_note_change();
	int rc = vrms_point_commit(repository, &renamed, error);

	if (rc == 0 && point->trial.time_s != 0) {
		rc = vrms_trial_write(repository, &renamed, &point->trial, error);
	}
	return rc < 0 ? rc : vrms_point_remove(repository, point, error);
}

/* A point with the same number and time is from an interrupted run. */
static int check_target(const struct vrms_point_list *from, const struct vrms_point_list *to,
			const char *uuid, struct vrms_error *error)
{
	VRMS_EACH_IN (there, to->points, to->count) {
		bool clashes = !vrms_point_is_backup("", there->uuid, uuid);

		VRMS_EACH_IN (point, from->points, from->count) {
			clashes |= point->sequence == there->sequence &&
				   point->time_s != there->time_s &&
				   vrms_point_is_backup("", point->uuid, uuid);
		}
		if (clashes) {
			return vrms_error_set(error, -EEXIST,
					      "the restore point %s@%" PRIu64
					      " is in the way; give its VM's "
					      "points another name with \"vrms backup rename\"",
					      there->vm, there->sequence);
		}
	}
	return 0;
}

/* Says for whom the command waits, if it has to. */
static int open_for_rename(const struct vrms_cli *cli, struct vrms_open *ret_open,
			   struct vrms_error *error)
{
	struct vrms_cli at_once = *cli;

	at_once.lock_wait_ms = 0;
	int rc = vrms_open_repository(&at_once, VRMS_LOCK_EXCLUSIVE, "rename", ret_open, error);

	if (rc != -EBUSY || cli->lock_wait_ms == 0) {
		return rc;
	}
	fprintf(stderr, "waiting for the %s\n", vrms_printable(error->text).text);
	vrms_open_done(ret_open);
	return vrms_open_repository(cli, VRMS_LOCK_EXCLUSIVE, "rename", ret_open, error);
}

/* The points of an earlier VM with that name stay. */
int vrms_command_rename(const struct vrms_cli *cli, struct vrms_error *error)
{
	struct vrms_open open VRMS_CLEANUP(vrms_open_done) = {0};
	struct vrms_point_list from VRMS_CLEANUP(vrms_point_list_done) = {0};
	struct vrms_point_list to VRMS_CLEANUP(vrms_point_list_done) = {0};
	const char *old = cli->arguments[0], *name = cli->arguments[1];
	json_auto_t *sequences = json_array();

	if (strcmp(old, name) == 0 || strchr(old, '/') != NULL || strchr(name, '/') != NULL) {
		return vrms_error_set(error, -EINVAL,
				      "the two names have to differ, and have no '/'");
	}
	if (open_for_rename(cli, &open, error) < 0 ||
	    vrms_points_read(open.repository, old, &from, error) < 0 ||
	    vrms_points_read(open.repository, name, &to, error) < 0) {
		return -EIO;
	}
	if (from.count == 0) {
		return vrms_error_set(error, -ENOENT, "no backup of VM '%s'", old);
	}
	const char *uuid = from.points[from.count - 1].uuid;
	int rc = check_target(&from, &to, uuid, error);

	VRMS_EACH_IN (point, from.points, from.count) {
		if (rc == 0 && vrms_point_is_backup("", point->uuid, uuid)) {
			rc = rename_point(open.repository, point, name, error);
			json_array_append_new(sequences, json_integer((json_int_t)point->sequence));
		}
	}
	if (rc == 0) {
		vrms_cli_report(cli, json_pack("{s:s, s:O}", "vm", name, "sequences", sequences));
		printf("%s has the %zu restore points of %s\n", vrms_printable(name).text,
		       json_array_size(sequences), vrms_printable(old).text);
	}
	vrms_cli_tell_damaged(&from);
	return rc;
}

/* A script has no terminal and is not asked.  The question comes before the lock is taken, so that
 * no backup waits for the answer. */
static int confirm_removal(const struct vrms_cli *cli, struct vrms_error *error)
{
	char question[sizeof(struct vrms_printable) + 64];

	snprintf(question, sizeof(question), "Remove %s %s for good?",
		 cli->all ? "all restore points of" : "the restore point",
		 vrms_printable(cli->arguments[0]).text);
	return vrms_confirm(question,
			    cli->yes || cli->dry_run || !isatty(STDIN_FILENO) ||
				!isatty(STDERR_FILENO),
			    error);
}

/* The newest point goes last, and leaves the mark that keeps its number from being given out again.
 * A damaged point has to be named, because nobody knows whose it is. */
static int remove_all(const struct vrms_cli *cli, struct vrms_repository *repository,
		      struct vrms_error *error)
{
	struct vrms_point_list list VRMS_CLEANUP(vrms_point_list_done) = {0};
	json_auto_t *removed = json_array();
	int rc = vrms_points_read(repository, cli->arguments[0], &list, error);

	if (rc == 0 && list.count + list.damaged_count == 0) {
		return vrms_error_set(error, -ENOENT, "no backup of VM '%s'", cli->arguments[0]);
	}
	for (size_t i = 0; i < list.count && rc == 0; i++) {
		const struct vrms_point *point = &list.points[i];

		if (!cli->dry_run) {
			rc = (i + 1 < list.count ? vrms_point_remove_older
						 : vrms_point_remove)(repository, point, error);
		}
		if (rc == 0) {
			json_array_append_new(removed, json_integer((json_int_t)point->sequence));
			printf("%s %s@%" PRIu64 "\n", cli->dry_run ? "would remove" : "removed",
			       point->vm, point->sequence);
		}
	}
	vrms_cli_report(cli, json_pack("{s:s, s:O, s:b}", "vm", cli->arguments[0], "sequences",
				       removed, "dry_run", cli->dry_run));
	vrms_cli_tell_damaged(&list);
	return rc < 0 ? rc : list.damaged_count > 0;
}

int vrms_command_remove(const struct vrms_cli *cli, struct vrms_error *error)
{
	struct vrms_open open VRMS_CLEANUP(vrms_open_done) = {0};
	struct vrms_point point VRMS_CLEANUP(vrms_point_done) = {0};
	char vm[VRMS_VM_BYTES_MAX + 1];
	struct vrms_point named = {.vm = vm};
	int rc = confirm_removal(cli, error);

	if (rc < 0) {
		return rc;
	}
	rc = vrms_open_repository(cli, VRMS_LOCK_EXCLUSIVE, "remove", &open, error);
	if (rc == 0 && cli->all) {
		return remove_all(cli, open.repository, error);
	}
	if (rc == 0) {
		rc = vrms_point_locate(open.repository, cli->arguments[0], vm, &named.sequence,
				       error);
	}
	if (rc ==
	    0) { /* Here "latest" may be the snapshot of a restore, which spares the backup. */
		rc = vrms_point_read(open.repository,
				     vrms_format("%s@%" PRIu64, vm, named.sequence).text, &point,
				     error);
	}
	if (vrms_store_is_damage(rc)) { /* whoever gives it up need not be able to read it */
		VRMS_CLI_SAY("damaged point: %s\n", error->text);
		rc = 0;
	}
	if (rc == 0 && !cli->dry_run) {
		rc = vrms_point_remove(open.repository, &named, error);
	}
	if (rc == 0) {
		vrms_cli_report_point(cli, &named);
		vrms_cli_report(cli, json_pack("{s:b}", "dry_run", cli->dry_run));
		printf("%s %s@%" PRIu64 "\n", cli->dry_run ? "would remove" : "removed", vm,
		       named.sequence);
	}
	return rc;
}
