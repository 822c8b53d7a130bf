/* command_schedule.c - schedule: run what is due of the VMs here, say what is next.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "backup/command/command_hook.h"
#include "backup/command/command_policy.h"
#include "backup/command/command_remote.h"
#include "backup/command/command_recover.h"
#include "backup/command/command_take.h"
#include "backup/command/command_timers.h"
#include "backup/vm/known_vms.h"
#include "backup/policy/schedule_facts.h"
#include "backup/repository/status_record.h"
#include "cluster/announce.h"
#include "common/alloc.h"
#include "common/local_time.h"
#include "hypervisor/domain_xml.h"
#include "pacemaker/cib_allowed.h"

enum { LOCK_WAIT_MS = 3600 * 1000, PRUNE_WAIT_MS = 300 * 1000 };

static int judge(struct vrms_repository *repository, const struct vrms_policy *policy,
		 const char *vm, const char *uuid, struct vrms_schedule_decision *ret_decision,
		 struct vrms_error *error)
{
	struct vrms_point_list list VRMS_CLEANUP(vrms_point_list_done) = {0};
	json_t *record VRMS_CLEANUP(json_decrefp) = NULL;
	struct vrms_schedule_done done;
	int rc = vrms_points_read(repository, vm, &list, error);

	if (rc == 0) {
		rc = vrms_status_read(repository, &record, error);
	}
	if (rc == 0) {
		struct vrms_point *backups VRMS_CLEANUP(vrms_freep) =
		    vrms_xcalloc(list.count + 1, sizeof(*backups));
		size_t count = vrms_points_choose_backups(list.points, list.count, uuid, backups);

		vrms_schedule_facts(backups, count, record, vm, &done);
		vrms_schedule_decide(policy, &done, vrms_zone_here(), time(NULL), ret_decision);
	}
	return rc;
}

/* The index is a vrms_policy_job. */
static const enum vrms_mode modes[] = {VRMS_MODE_FULL, VRMS_MODE_DIFFERENTIAL,
				       VRMS_MODE_INCREMENTAL};

/* The policy as if it had been written on the command line.  disks: holds the names. */
static int apply_policy(const struct vrms_policy *policy, const char *vm, struct vrms_cli *cli,
			struct vrms_domain_xml **disks, struct vrms_error *error)
{
	struct vrms_live *live VRMS_CLEANUP(vrms_live_closep) = NULL;
	char *xml VRMS_CLEANUP(vrms_freep) = NULL;
	bool is_active;
	int rc = vrms_known_vm_open(cli->connect, vm, &live, &xml, &is_active, error);

	if (rc == 0) {
		rc = vrms_domain_xml_parse(xml, strlen(xml), "libvirt", disks, error);
	}
	cli->no_freeze = policy->consistency == VRMS_POLICY_CRASH;
	cli->excluded.count = 0;
	for (size_t i = 0; rc == 0 && i < (*disks)->drive_count; i++) {
		if (vrms_policy_excludes(policy, (*disks)->drives[i].target)) {
			cli->excluded.rows[cli->excluded.count++] = (*disks)->drives[i].target;
		}
		if (cli->excluded.count == VRMS_CLI_LIST_MAX) {
			break;
		}
	}
	return rc;
}

static int take(const struct vrms_cli *base, struct vrms_repository *repository,
		struct vrms_hooked *hooked, const struct vrms_take *take, struct vrms_error *error)
{
	struct vrms_take_files files VRMS_CLEANUP(vrms_take_files_done) = {0};
	struct vrms_point point VRMS_CLEANUP(vrms_point_done) = {0};
	struct vrms_domain_xml *disks VRMS_CLEANUP(vrms_domain_xml_freep) = NULL;
	struct vrms_announce *announce VRMS_CLEANUP(vrms_announce_endp) = NULL;
	struct vrms_cli cli = *base;
	char what[80];
	int rc = vrms_hook_before(hooked, error);

	if (rc < 0) {
		return rc;
	}
	rc = apply_policy(hooked->policy, take->vm, &cli, &disks, error);
	/* Not before the lock is ours: that may take an hour. */
	snprintf(what, sizeof(what), "backup of %.60s", take->vm);
	announce = rc == 0 ? vrms_announce_begin(what) : NULL;

	if (rc == 0) {
		rc = vrms_take_vm(&cli, repository, take, &files, &point, error);
	}
	if (rc == 0) {
		vrms_take_print(&point);
		hooked->sequence = point.sequence;
	}
	return rc;
}

/* Runs the after_command, and returns the first of the two failures. */
static int finish(struct vrms_hooked *hooked, int rc, struct vrms_error *error)
{
	struct vrms_error why = {0};

	if (rc == 0) {
		return vrms_hook_after(hooked, error);
	}
	hooked->failure = error->text;
	if (vrms_hook_after(hooked, &why) < 0) {
		vrms_cli_note(why.text);
	}
	return rc;
}

/* The lock may have been waited for: what another node did meanwhile is not done again. */
static int take_if_still_due(const struct vrms_cli *cli, const struct vrms_policy *policy,
			     const char *vm, const char *uuid, struct vrms_error *error)
{
	struct vrms_open open VRMS_CLEANUP(vrms_open_done) = {0};
	struct vrms_schedule_decision decision;
	struct vrms_take request = {
	    .vm = vm,
	    .thread_count = vrms_take_thread_count(cli),
	    .rate_bytes = policy->rate_bytes,
	    .stop = cli->stop,
	};
	struct vrms_hooked hooked = {.policy = policy, .vm = vm, .repository = cli->repository};
	char purpose[80];
	int rc;

	snprintf(purpose, sizeof(purpose), VRMS_BACKUP_PURPOSE, vm);
	rc = vrms_open_repository(cli, VRMS_LOCK_WRITER, purpose, &open, error);
	if (rc == 0) {
		rc = judge(open.repository, policy, vm, uuid, &decision, error);
	}
	if (rc < 0 || decision.hold != VRMS_SCHEDULE_GO) {
		return rc;
	}
	request.mode = modes[decision.job];
	request.is_self_contained = decision.is_self_contained;
	rc = take(cli, open.repository, &hooked, &request, error);
	/* One that moved or ended meanwhile is no failure: whoever has it now takes it. */
	if (rc != -ECANCELED && rc != -ENOENT && rc != -EREMOTE) {
		struct vrms_error why = {0};

		if (vrms_status_note_attempt(open.repository, vm, rc < 0 ? error->text : NULL,
					     &why) < 0) {
			vrms_cli_note(why.text);
		}
	}
	vrms_open_done(&open); /* The after_command may use the repository. */
	rc = finish(&hooked, rc, error);
	return rc < 0 ? vrms_error_wrap(error, rc, "backup of '%s'", vm) : 0;
}

/* Looks first as a reader: most of the time nothing is due. */
static int run_vm(const struct vrms_policy_world *world, const struct vrms_policy *policy,
		  const char *vm, struct vrms_error *error)
{
	const char *uuid = vrms_live_list_uuid(&world->vms, vm);
	struct vrms_schedule_decision decision;
	int rc;

	{
		struct vrms_open open VRMS_CLEANUP(vrms_open_done) = {0};

		rc = vrms_open_repository(&world->cli, VRMS_LOCK_READER, "schedule", &open, error);
		if (rc == 0) {
			rc = judge(open.repository, policy, vm, uuid, &decision, error);
		}
	}
	if (rc < 0 || decision.hold != VRMS_SCHEDULE_GO) {
		return rc;
	}
	printf("%s: %s is due\n", vm, vrms_policy_job_name(decision.job));
	fflush(stdout);
	if (world->cli.dry_run) {
		return 0;
	}
	return take_if_still_due(&world->cli, policy, vm, uuid, error);
}

/* Looks again after each VM of this host, whose backup may have taken hours.  The VMs of other
 * hosts cost no look, because each look fetches the CIB, and every host visits every VM. */
static int visit_vm(struct vrms_policy_world *world, const char *vm, bool *is_outdated,
		    struct vrms_error *error)
{
	const struct vrms_policy *policy = vrms_policies_find(world->policies, vm);
	enum vrms_place place;
	const char *node;
	int rc;

	if (policy == NULL) {
		return 0;
	}
	rc = *is_outdated ? vrms_policy_world_look(world, error) : 0;
	policy = vrms_policies_find(world->policies, vm); /* a look may add policies */
	if (rc < 0 || policy == NULL) {
		return rc;
	}
	place = vrms_policy_place(world, vm, &node);
	*is_outdated = place == VRMS_PLACE_HERE || place == VRMS_PLACE_OFF;
	return *is_outdated ? run_vm(world, policy, vm, error) : 0;
}

/* One VM's failure is not another's.  Returns how many failed. */
static int run_vms(struct vrms_policy_world *world)
{
	struct vrms_live_list vms VRMS_CLEANUP(vrms_live_list_done) = world->vms;
	bool is_outdated = true;
	int failed = 0;

	memset(&world->vms, 0, sizeof(world->vms)); /* the first visit looks anew */
	for (size_t i = 0; i < vms.count && !atomic_load(world->cli.stop); i++) {
		struct vrms_error error = {0};

		if (visit_vm(world, vms.rows[i].name, &is_outdated, &error) < 0) {
			VRMS_CLI_SAY("%s\n", error.text);
			failed++;
		}
	}
	return failed;
}

/* Of what was read before so much is due again that all has had its turn after all_ms; in
 * millionths. */
static uint32_t share_of(int64_t last_s, int64_t all_ms)
{
	double since_s = last_s == VRMS_SCHEDULE_NEVER ? 0 : (double)(time(NULL) - last_s);
	double share = all_ms > 0 && since_s > 0 ? since_s * 1000 / (double)all_ms : 0;

	return share < 1 ? (uint32_t)(share * 1e6) : 1000000;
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
		/* Somebody may read for days; the VMs' next backups must not wait for that. */
		cli.lock_wait_ms =
		    cli.lock_wait_ms < PRUNE_WAIT_MS ? cli.lock_wait_ms : PRUNE_WAIT_MS;
		return vrms_care_prune(&cli, world->policies, error);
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

static int run_due(const struct vrms_cli *cli, struct vrms_error *error)
{
	struct vrms_policy_world world VRMS_CLEANUP(vrms_policy_world_done) = {0};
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
	failed += run_vms(&world);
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

static void print_next(const char *vm, const char *where,
		       const struct vrms_schedule_decision *decision)
{
	printf("%-20s %-14s %-26s %-12s %s\n", vm, where, vrms_schedule_hold_text(decision->hold),
	       vrms_policy_job_name(decision->is_due ? decision->job : decision->next_job),
	       decision->next_s == VRMS_SCHEDULE_NEVER ? "never"
						       : vrms_local_time(decision->next_s).text);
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
	rc = judge(repository, policy, vm, vrms_live_list_uuid(&world->vms, vm), &decision, error);
	if (rc < 0) {
		return rc;
	}
	if (rows == NULL) {
		print_next(vm, where, &decision);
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
		printf("%-20s %-14s %-26s %-12s %s\n", "vm", "where", "state", "next", "at");
	}
	if (rc == 0) {
		rc = next_all(&world, open.repository, rows, error);
	}
	if (rc == 0 && rows != NULL) {
		vrms_cli_print_json(rows);
	}
	return rc;
}

int vrms_command_schedule(const struct vrms_cli *cli, struct vrms_error *error)
{
	static const struct {
		const char *word;
		int (*run)(const struct vrms_cli *cli, struct vrms_error *error);
	} words[] = {{"run", run}, {"next", next}, {"install-timers", vrms_install_timers}};

	for (size_t i = 0; i < VRMS_COUNT_OF(words); i++) {
		if (strcmp(words[i].word, cli->arguments[0]) == 0) {
			return words[i].run(cli, error);
		}
	}
	return vrms_error_set(error, -EINVAL, "schedule: '%s' is none of run, next, install-timers",
			      cli->arguments[0]);
}
