/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/command/command_remote.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "backup/policy/schedule_facts.h"
#include "backup/remote/locks.h"
#include "backup/remote/mirror.h"
#include "backup/remote/record.h"
#include "backup/vm/policy_hosts.h"
#include "common/clock.h"
#include "common/format.h"
#include "common/local_time.h"
#include "common/progress.h"
#include "common/units.h"

enum { THREADS = 4, RETRY_S = 15 * 60 };

static const char weak_locks[] = "the server lets an intruder end the locks and delete the copy: "
				 "upgrade the server (see vrms_backup_remote(7))";

static void print_damage(const char *text)
{
	vrms_progress_clear();
	VRMS_CLI_SAY("damaged: %s\n", text);
}

static void print_json(const char *name, const struct vrms_mirror_result *result)
{
	json_auto_t *answer =
	    json_pack("{s:s,s:I,s:I,s:I,s:I,s:I,s:I,s:I,s:I,s:I,s:I}", "remote", name,
		      "point_count", (json_int_t)result->points, "files", (json_int_t)result->files,
		      "bytes", (json_int_t)result->bytes, "sent_files",
		      (json_int_t)result->sent_files, "sent_bytes", (json_int_t)result->sent_bytes,
		      "extended_locks", (json_int_t)result->extended_files, "locked_until_s",
		      (json_int_t)result->until_s, "removed_copies",
		      (json_int_t)result->removed_copies, "freed_bytes",
		      (json_int_t)result->freed_bytes, "findings", (json_int_t)result->findings);

	vrms_cli_print_json(answer);
}

static void print_result(const char *name, const struct vrms_mirror_result *result)
{
	printf("%s: sent %" PRIu64 " files (%s) and extended %" PRIu64 " locks\n", name,
	       result->sent_files, vrms_units_size(result->sent_bytes).text,
	       result->extended_files);
	printf("%s: the copy has %" PRIu64 " restore point%s (%s) and is locked until %s\n", name,
	       result->points, result->points == 1 ? "" : "s", vrms_units_size(result->bytes).text,
	       vrms_local_time(result->until_s).text);
}

static void print_pruned(const char *name, const struct vrms_mirror_result *result)
{
	if (result->freed_bytes > 0) {
		printf("%s: removed %" PRIu64 " old copies and freed %s\n", name,
		       result->removed_copies, vrms_units_size(result->freed_bytes).text);
	}
}

/* A repository that cannot be opened is no reason to let the locks of its last copy run out. */
static int open_for_copy(const struct vrms_cli *cli, const struct vrms_policy_remote *remote,
			 const char *purpose, struct vrms_open *ret_open, struct vrms_error *error)
{
	int rc = vrms_open_repository(cli, VRMS_LOCK_READER, purpose, ret_open, error);

	if (rc < 0 && !cli->dry_run) {
		vrms_mirror_keep_locks(&(struct vrms_mirror){.remote = remote,
							     .stop = cli->stop,
							     .warn = vrms_cli_warn});
	}
	return rc;
}

static int copy(const struct vrms_cli *cli, const struct vrms_policy_remote *remote,
		bool is_scheduled, struct vrms_error *error)
{
	struct vrms_open open VRMS_CLEANUP(vrms_open_done) = {0};
	struct vrms_mirror_result result = {0};
	int rc = open_for_copy(cli, remote, "a copy", &open, error);

	if (rc < 0) {
		return rc;
	}
	if (open.remote != NULL) {
		return vrms_error_set(error, -EINVAL, "a remote can be copied only to a directory");
	}
	struct vrms_mirror mirror = {
	    .repository = open.repository,
	    .root = cli->repository,
	    .remote = remote,
	    .thread_count = cli->threads > 0 ? (unsigned int)cli->threads : THREADS,
	    .lock_wait_ms = is_scheduled ? 0 : cli->lock_wait_ms,
	    /* A first copy may take days, and the host's backups must not wait for its end. */
	    .pause_after_ms = is_scheduled ? remote->pause_after_ms : 0,
	    .stop = cli->stop,
	    .found = print_damage,
	    .warn = vrms_cli_warn,
	};

	vrms_cli_warn_of_readers(remote->credentials_file);
	rc = vrms_mirror_run(&mirror, &result, error);
	if (!cli->json) {
		print_pruned(remote->name, &result);
	}
	if (rc == -EINPROGRESS) {
		printf("%s: sent %s; the next run of the schedule goes on with the copy\n",
		       remote->name, vrms_units_size(result.sent_bytes).text);
		return 0;
	}
	if (rc < 0) {
		return vrms_error_wrap(error, rc, "remote '%s'", remote->name);
	}
	(cli->json ? print_json : print_result)(remote->name, &result);
	if (result.has_weak_locks) {
		VRMS_CLI_SAY("warning: remote '%s': %s\n", remote->name, weak_locks);
	}
	if (result.findings > 0) {
		VRMS_CLI_SAY("the copy has the damage of the repository: run "
			     "\"verify\" and \"repair\", and copy again\n");
	}
	return result.findings > 0;
}

int vrms_offsite_copy(const struct vrms_cli *cli, const struct vrms_policy_remote *remote,
		      struct vrms_error *error)
{
	static const struct vrms_policy_remote no_rules;
	struct vrms_policy_remote own = *remote;
	struct vrms_error why = {0};

	if (cli->argument_count > 0 || cli->to_key_file != NULL) {
		return vrms_error_set(error, -EINVAL,
				      "a remote gets the whole repository with its own key, so "
				      "neither a VM nor --to-key-file can be given");
	}
	if (cli->config == NULL && memcmp(own.keep, no_rules.keep, sizeof(own.keep)) != 0 &&
	    vrms_policy_hosts_share(false, &(uint64_t){0}, &why) < 0) {
		VRMS_CLI_SAY("nothing is pruned: %s\n", why.text);
		memset(own.keep, 0, sizeof(own.keep));
	}
	own.rate_bytes = cli->rate_bytes > 0 ? cli->rate_bytes : own.rate_bytes;
	return copy(cli, &own, false, error);
}

void vrms_offsite_note_damage(const struct vrms_cli *cli, const struct vrms_repository *repository,
			      const struct vrms_verify_result *result)
{
	struct vrms_policies *policies VRMS_CLEANUP(vrms_policies_freep) = NULL;
	struct vrms_s3_state_owner owner = vrms_offsite_owner(repository);
	struct vrms_offsite_bucket bucket VRMS_CLEANUP(vrms_offsite_bucket_done) = {.owner =
											&owner};
	struct vrms_last_copies last VRMS_CLEANUP(vrms_last_copies_done) = {0};
	const struct vrms_policy_remote *remote;
	struct vrms_error error;
	int rc = vrms_cli_find_remote(cli, cli->repository, &policies, &remote, &error);

	if (remote != NULL) {
		rc = vrms_offsite_bucket_open(&bucket, remote, cli->stop, &error);
	}
	if (rc == 0 && remote != NULL) {
		rc = vrms_last_copies_find(&bucket, NULL, &last, vrms_cli_warn, &error);
	}
	if (rc == 0) {
		rc = vrms_offsite_mark_damage(&bucket, &last.rows[0].state, result->damages,
					      result->damage_count, &error);
	}
	if (rc < 0) {
		vrms_error_wrap(&error, rc, "the damage cannot be noted for the next copy");
		vrms_cli_warn(error.text);
	} else if (rc > 0) {
		vrms_cli_note(
		    vrms_format("the bucket has lost %d files, which \"copy --to %s\" sends again",
				rc, cli->repository)
			.text);
	}
}

static int64_t due_since(const struct vrms_policy_remote *remote,
			 const struct vrms_offsite_record *record)
{
	return vrms_schedule_due_since(&remote->copy, vrms_zone_here(),
				       record->copied_s > 0 ? record->copied_s
							    : VRMS_SCHEDULE_NEVER,
				       vrms_clock_date_s());
}

/* Returns 1 if a copy is due, or 0. */
static int is_due(const struct vrms_cli *cli, const struct vrms_policy_remote *remote,
		  struct vrms_error *error)
{
	struct vrms_open open VRMS_CLEANUP(vrms_open_done) = {0};
	struct vrms_offsite_record record;
	int rc = open_for_copy(cli, remote, "schedule", &open, error);

	if (rc == 0) {
		rc = vrms_offsite_record_read(open.repository, remote, &record, error);
	}
	if (rc < 0) {
		return rc;
	}
	return due_since(remote, &record) != 0 &&
	       llabs(vrms_clock_date_s() - record.failed_s) >= RETRY_S;
}

int vrms_offsite_run_due(const struct vrms_cli *cli, const struct vrms_policies *policies)
{
	int failed = 0;

	for (size_t i = 0; i < policies->remote_count && !atomic_load(cli->stop); i++) {
		const struct vrms_policy_remote *remote = &policies->remotes[i];
		struct vrms_error error = {0};
		int rc = remote->copy.count > 0 ? is_due(cli, remote, &error) : 0;

		if (rc > 0) {
			printf("the copy to %s is due\n", remote->name);
			fflush(stdout);
			rc = cli->dry_run ? 0 : copy(cli, remote, true, &error);
		}
		if (rc < 0) {
			VRMS_CLI_SAY("%s\n", error.text);
		}
		failed += rc != 0;
	}
	return failed;
}

static void print_record(const char *name, const struct vrms_offsite_record *record)
{
	if (record->copied_s == 0) {
		printf("remote %s: there is no complete copy\n", name);
	} else {
		printf("remote %s: the copy of %s is locked until %s\n", name,
		       vrms_local_time(record->copied_s).text,
		       vrms_local_time(record->until_s).text);
	}
	if (record->has_weak_locks) {
		printf("    %s\n", weak_locks);
	}
	if (record->failed_s > 0) {
		printf("    the attempt of %s failed: %s\n", vrms_local_time(record->failed_s).text,
		       record->failure);
	}
}

int vrms_offsite_status(struct vrms_repository *repository, const struct vrms_policies *policies,
			bool is_printing, uint32_t *ret_alarms, struct vrms_error *error)
{
	uint32_t alarms = 0;

	/* The records are not part of a copy, so the status of a remote knows nothing of them. */
	for (size_t i = 0;
	     i < policies->remote_count && !vrms_repository_store(repository)->is_distant; i++) {
		const struct vrms_policy_remote *remote = &policies->remotes[i];
		struct vrms_offsite_record record;
		int rc = vrms_offsite_record_read(repository, remote, &record, error);

		if (rc < 0) {
			return rc;
		}
		struct vrms_status_copy facts = {vrms_clock_date_s(), record.until_s,
						 record.failed_s, due_since(remote, &record)};

		alarms |= vrms_status_judge_copy(remote, &facts);
		if (is_printing) {
			print_record(remote->name, &record);
		}
	}
	*ret_alarms = alarms;
	return 0;
}

int vrms_offsite_list_copies(const struct vrms_cli *cli, struct vrms_error *error)
{
	struct vrms_policies *policies VRMS_CLEANUP(vrms_policies_freep) = NULL;
	struct vrms_s3 *s3 VRMS_CLEANUP(vrms_s3_closep) = NULL;
	struct vrms_s3_versions versions VRMS_CLEANUP(vrms_s3_versions_done) = {0};
	struct vrms_offsite_copies copies VRMS_CLEANUP(vrms_offsite_copies_done) = {0};
	json_auto_t *rows = json_array();
	const struct vrms_policy_remote *remote;
	int rc = vrms_cli_find_remote(cli, cli->repository, &policies, &remote, error);

	if (rc == 0 && (remote == NULL || cli->argument_count > 0 || cli->as_of != NULL)) {
		return vrms_error_set(error, -EINVAL,
				      "--copies needs --repository with the name of a remote, and "
				      "takes neither a VM nor --as-of");
	}
	if (rc == 0) {
		rc = vrms_s3_open(remote, cli->stop, &s3, error);
	}
	if (rc == 0) {
		rc = vrms_s3_list(s3, VRMS_STATE_PREFIX, &versions, error);
	}
	if (rc == 0) {
		rc = vrms_offsite_copies_find(&versions, &copies, error);
	}
	for (size_t i = 0; i < copies.count; i++) {
		int64_t time_s = copies.rows[i].time_ms / 1000;

		if (cli->json) {
			json_array_append_new(rows,
					      json_pack("{s:I,s:s}", "time_s", (json_int_t)time_s,
							"name", copies.rows[i].versions->key));
		} else {
			puts(vrms_local_time(time_s).text);
		}
	}
	if (rc == 0 && cli->json) {
		vrms_cli_print_json(rows);
	}
	return rc;
}
