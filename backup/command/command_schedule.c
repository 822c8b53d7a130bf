/* command_schedule.c - schedule: run what is due of the VMs here, say what is next.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "backup/command/command_policy.h"
#include "backup/command/command_remote.h"
#include "backup/command/command_recover.h"
#include "backup/command/command_timers.h"
#include "backup/command/schedule_vms.h"
#include "backup/policy/civil.h"
#include "backup/policy/schedule_facts.h"
#include "backup/vm/policy_hosts.h"
#include "backup/repository/status_record.h"
#include "common/local_time.h"
#include "pacemaker/cib_allowed.h"

enum { LOCK_WAIT_MS = 3600 * 1000, PRUNE_WAIT_MS = 300 * 1000 };

/* Of what was read before so much is due again that all has had its turn after all_ms; in
 * millionths. */
static uint32_t share_of(int64_t last_s, int64_t all_ms)
{
	double since_s = last_s == VRMS_SCHEDULE_NEVER ? 0 : (double)(time(NULL) - last_s);
	double share = all_ms > 0 && since_s > 0 ? since_s * 1000 / (double)all_ms : 0;

	return share < 1 ? (uint32_t)(share * 1e6) : 1000000;
}

/* Somebody may read for days, and the VMs' next backups must not wait for that.  So they wait only
 * for a prune that is a day late, and only for minutes. */
static int prune(struct vrms_cli *cli, const struct vrms_policies *policies, int64_t last_s,
		 struct vrms_error *error)
{
	struct vrms_lock *lock VRMS_CLEANUP(vrms_lock_releasep) = NULL;
	int64_t now_s = time(NULL);

	cli->lock_wait_ms = cli->lock_wait_ms < PRUNE_WAIT_MS ? cli->lock_wait_ms : PRUNE_WAIT_MS;
	if (last_s != VRMS_SCHEDULE_NEVER &&
	    now_s - vrms_schedule_due_since(&policies->prune, vrms_zone_here(), last_s, now_s) >
		VRMS_DAY_S) {
		const struct vrms_lock_request request = {cli->repository, VRMS_LOCK_READER,
							  "prune",         cli->lock_wait_ms,
							  cli->stop,       VRMS_LOCK_PRUNE_WAITS};

		(void)!vrms_lock_take(&request, &lock,
				      NULL); /* A full repository has no room for it. */
	}
	return vrms_care_prune(cli, policies, error);
}

/* What is done once for the whole repository. */
static int run_care(const struct vrms_policy_world *world, enum vrms_status_care care,
		    const struct vrms_policy_times *times, struct vrms_error *error)
{
	struct vrms_cli cli = world->cli;
	int64_t last_s;
	int rc;

	if (times->count == 0 || !vrms_policy_is_keeper(world) || atomic_load(cli.stop)) {
		return 0;
	}
	{
		struct vrms_open open VRMS_CLEANUP(vrms_open_done) = {0};
		json_t *record VRMS_CLEANUP(json_decrefp) = NULL;

		rc = vrms_open_repository(&cli, VRMS_LOCK_READER, "schedule", &open, error);
		if (rc == 0) {
			rc = vrms_status_read(open.repository, &record, error);
		}
		last_s = rc == 0 ? vrms_status_care(record, care, NULL) : 0;
	}
	last_s = last_s > 0 ? last_s : VRMS_SCHEDULE_NEVER;
	if (rc < 0 || vrms_schedule_due_since(times, vrms_zone_here(), last_s, time(NULL)) == 0) {
		return rc;
	}
	printf("%s is due\n", care == VRMS_STATUS_PRUNE ? "prune" : "verify");
	fflush(stdout);
	if (cli.dry_run) {
		return 0;
	}
	if (care == VRMS_STATUS_PRUNE) {
		return prune(&cli, world->policies, last_s, error);
	}
	cli.budget_bytes = (uint64_t)world->policies->verify_bytes;
	cli.only_new = cli.budget_bytes == 0;
	return vrms_care_verify(&cli, false, share_of(last_s, world->policies->verify_all_ms),
				error);
}

/* The site's jobs do not keep the others from being done.  Returns 1 when the job has failed. */
static int run_for_site(int (*job)(const struct vrms_policy_world *, struct vrms_error *),
			const struct vrms_policy_world *world)
{
	struct vrms_error error = {0};
	int rc = job(world, &error);

	if (rc < 0) {
		VRMS_CLI_SAY("%s\n", error.text);
	}
	return rc != 0;
}

/* Where remote hosts run the VMs, every host that can become the DC may be without libvirt. */
static bool needs_libvirt(const struct vrms_cluster *cluster)
{
	const struct vrms_cib *cib = vrms_cluster_cib(cluster);
	int here =
	    cib != NULL ? vrms_cib_find_node(cib, vrms_cluster_node(cluster)) : VRMS_CIB_NONE;

	return here < 0 || !vrms_cib_only_votes(cib, here);
}

/* Returns whether the policy that was read may prune.  It may have been edited since, on any host.
 * Another file than backup.conf is this host's own affair. */
static bool may_prune(const struct vrms_policy_world *world)
{
	struct vrms_error why = {0};
	uint64_t digest = 0;

	if (world->cli.config != NULL || world->cluster == NULL || !vrms_policy_is_keeper(world)) {
		return true;
	}
	if (vrms_policy_hosts_share(false, &digest, &why) < 0 ||
	    digest != world->policies->digest) {
		VRMS_CLI_SAY("nothing is pruned: %s\n",
			     why.text[0] != '\0' ? why.text : "backup.conf has just changed");
		return false;
	}
	return true;
}

static void forbid_prunes(struct vrms_policies *policies)
{
	policies->prune.count = 0;
	for (size_t i = 0; i < policies->remote_count; i++) {
		memset(policies->remotes[i].keep, 0, sizeof(policies->remotes[i].keep));
	}
}

static int run_due(const struct vrms_cli *cli, struct vrms_error *error)
{
	struct vrms_policy_world world VRMS_CLEANUP(vrms_policy_world_done) = {0};

	if (cli->config == NULL && !cli->dry_run) { /* Only a prune depends on the result. */
		(void)!vrms_policy_hosts_share(true, &(uint64_t){0}, NULL);
	}
	int failed, rc = vrms_policy_world_read(cli, false, &world, error);

	if (rc == 0) {
		rc = vrms_policy_world_look(&world, error);
	}
	if (rc < 0) {
		return rc;
	}
	if (!world.has_libvirt && needs_libvirt(world.cluster)) {
		return vrms_error_set(error, -ENOTCONN, "libvirt of this host does not answer");
	}
	if (world.cli.lock_wait_ms == 0) {
		world.cli.lock_wait_ms = LOCK_WAIT_MS;
	}
	failed = run_for_site(vrms_care_save_site, &world);
	failed += vrms_schedule_run_vms(&world);
	if (!may_prune(&world)) {
		forbid_prunes(world.policies);
	}
	rc = run_care(&world, VRMS_STATUS_PRUNE, &world.policies->prune, error);
	if (rc >= 0) {
		int found = run_care(&world,
				     world.policies->verify_bytes > 0 ? VRMS_STATUS_SAMPLE
								      : VRMS_STATUS_VERIFY,
				     &world.policies->verify, error);

		rc = found < 0 ? found : rc | found;
	}
	failed +=
	    vrms_policy_is_keeper(&world) ? vrms_offsite_run_due(&world.cli, world.policies) : 0;
	failed += run_for_site(vrms_care_rehearse, &world);
	if (rc >= 0 && atomic_load(cli->stop)) {
		rc = vrms_error_set(error, -ECANCELED, "cancelled");
	}
	return rc < 0 ? rc : failed > 0 || rc > 0;
}

/* systemd sets INVOCATION_ID (systemd.exec(5)), and would keep a unit that it has stopped as
 * failed. The next run takes what is still due, and "vrms-backup status" reports a backup that is
 * late. */
static int run(const struct vrms_cli *cli, struct vrms_error *error)
{
	int rc = run_due(cli, error);

	if (rc == 0 || !atomic_load(cli->stop) || getenv("INVOCATION_ID") == NULL) {
		return rc;
	}
	VRMS_CLI_SAY("the run was cancelled%s%s\n", rc < 0 ? ": " : "", rc < 0 ? error->text : "");
	return 0;
}

static const char *place_text(enum vrms_place place, const char *node)
{
	switch (place) {
	case VRMS_PLACE_HERE:
		return "here";
	case VRMS_PLACE_OFF:
		return "off";
	case VRMS_PLACE_OFF_OTHERS:
		return "off, another host's";
	case VRMS_PLACE_NO_QUORUM:
		return "no quorum";
	default:
		return node[0] != '\0' ? node : "not here";
	}
}

static json_t *time_json(int64_t time_s)
{
	return time_s == VRMS_SCHEDULE_NEVER ? json_null() : json_integer((json_int_t)time_s);
}

#define NEXT_COLUMNS "%-20s %-14s %-26s %-12s %-20s"

static void print_next(const char *vm, const char *where,
		       const struct vrms_schedule_decision *decision)
{
	printf(NEXT_COLUMNS, vm, where, vrms_schedule_hold_text(decision->hold),
	       vrms_policy_job_name(decision->is_due ? decision->job : decision->next_job),
	       decision->next_s == VRMS_SCHEDULE_NEVER ? "never"
						       : vrms_local_time(decision->next_s).text);
}

/* Ends a VM's row with what the scheduled prune leaves of its points. */
static void print_keeps(const struct vrms_policies *policies, const struct vrms_policy *policy)
{
	int printed = 0;

	if (policies->prune.count == 0) {
		puts(" all, because no prune is scheduled");
		return;
	}
	for (enum vrms_keep rule = 0; rule < VRMS_KEEP_COUNT; rule++) {
		if (policy->keep[rule] > 0) {
			printf("%s %lld %s", printed++ > 0 ? "," : "",
			       (long long)policy->keep[rule], vrms_keep_name(rule));
		}
	}
	puts(printed > 0 ? "" : " all, because it has no keep_ rule");
}

static int next_vm(const struct vrms_policy_world *world, struct vrms_repository *repository,
		   const char *vm, json_t *rows, struct vrms_error *error)
{
	const struct vrms_policy *policy = vrms_policies_find(world->policies, vm);
	struct vrms_schedule_decision decision;
	const char *node, *where;
	enum vrms_place place;
	int rc;

	if (policy == NULL) {
		return 0;
	}
	place = vrms_policy_place(world, vm, &node);
	where = place_text(place, node);
	rc = vrms_schedule_judge(world, repository, vm, &decision, error);
	if (rc < 0) {
		return rc;
	}
	if (rows == NULL) {
		print_next(vm, where, &decision);
		print_keeps(world->policies, policy);
		return 0;
	}
	return json_array_append_new(
		   rows, json_pack("{s:s,s:s,s:s,s:s,s:o,s:s,s:o}", "vm", vm, "where", where,
				   "state", vrms_schedule_hold_text(decision.hold), "due",
				   decision.is_due ? vrms_policy_job_name(decision.job) : "",
				   "since_s", time_json(decision.since_s), "next",
				   vrms_policy_job_name(decision.next_job), "next_s",
				   time_json(decision.next_s))) == 0
		   ? 0
		   : vrms_error_set(error, -ENOMEM, "out of memory");
}

/* The VMs here, then those that only the file names. */
static int next_all(const struct vrms_policy_world *world, struct vrms_repository *repository,
		    json_t *rows, struct vrms_error *error)
{
	int rc = 0;

	for (size_t i = 0; i < world->vms.count && rc == 0; i++) {
		rc = next_vm(world, repository, world->vms.rows[i].name, rows, error);
	}
	for (size_t i = 0; i < world->policies->count && rc == 0; i++) {
		const char *vm = world->policies->rows[i].vm;

		if (strcmp(vm, "*") != 0 && vrms_live_list_find(&world->vms, vm) == NULL) {
			rc = next_vm(world, repository, vm, rows, error);
		}
	}
	return rc;
}

static int next(const struct vrms_cli *cli, struct vrms_error *error)
{
	struct vrms_policy_world world VRMS_CLEANUP(vrms_policy_world_done) = {0};
	struct vrms_open open VRMS_CLEANUP(vrms_open_done) = {0};
	json_t *rows VRMS_CLEANUP(json_decrefp) = cli->json ? json_array() : NULL;
	int rc = vrms_policy_world_read(cli, false, &world, error);

	if (rc == 0) {
		rc = vrms_policy_world_look(&world, error);
	}
	if (rc == 0) {
		rc = vrms_open_repository(&world.cli, VRMS_LOCK_READER, "schedule", &open, error);
	}
	if (rc == 0 && rows == NULL) {
		printf(NEXT_COLUMNS " keeps\n", "vm", "where", "state", "next", "at");
	}
	if (rc == 0) {
		rc = next_all(&world, open.repository, rows, error);
	}
	if (rc == 0 && rows != NULL) {
		vrms_cli_print_json(rows);
	}
	return rc;
}

static int share(const struct vrms_cli *cli, struct vrms_error *error)
{
	int rc = vrms_policy_hosts_share(!cli->dry_run, &(uint64_t){0}, error);

	if (rc == 0) {
		puts("all hosts that answer have the same policy");
	}
	return rc;
}

int vrms_command_schedule(const struct vrms_cli *cli, struct vrms_error *error)
{
	static const struct {
		const char *word;
		int (*run)(const struct vrms_cli *cli, struct vrms_error *error);
	} words[] = {{"run", run},
		     {"next", next},
		     {"sync", share},
		     {"install-timers", vrms_install_timers}};

	for (size_t i = 0; i < VRMS_COUNT_OF(words); i++) {
		if (strcmp(words[i].word, cli->arguments[0]) == 0) {
			return words[i].run(cli, error);
		}
	}
	return vrms_error_set(error, -EINVAL,
			      "schedule: '%s' is none of run, next, sync, install-timers",
			      cli->arguments[0]);
}
