/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/vm/migration/vm_migration_job.h"

#include <errno.h>
#include <libvirt/libvirt.h>
#include <string.h>
#include <strings.h>
#include <sys/param.h>

#include "common/log.h"
#include "hypervisor/records/move_record.h"

enum {
	CALL_MS_MAX = 10000,
	ABORT_RESERVE_MS = 15000, /* kept for ending a migration; of a short time-out a third */
	LAST_SHARE = 20,          /* of the time-out stays for what comes after its end */
	LAST_MS_MAX = 6000,
	POLL_MS = 20, /* between two polls, each of which waits for the end of the migration */
	LOG_EVERY_MS = 10000,
	KEEPALIVE_MS = 2000, /* without progress, before the target is asked for a sign of life */
	SILENT_MS = 15000,   /* outlasts a switch's restart */
	RECOVERY_WAIT_MS = 30000, /* for a copy that delays the recovery of another resource */
	GIVE_UP_MS = 3000, /* for the end of an aborted one; a dead target never confirms it */
	EXIT_RESERVE_MS = 500,
};

void vrms_journey_limit_call(const struct vrms_vm *vm, struct vrms_hypervisor *hypervisor)
{
	int64_t until_ms = vrms_vm_now_ms(vm) + CALL_MS_MAX;

	hypervisor->deadline_ms = MIN(until_ms, vm->call->deadline_ms - EXIT_RESERVE_MS);
}

/* A machine that libvirt had defined arrives transient, and its next stop would delete the state of
 * its TPM.  The UEFI variables may be moving to another file.  NULL: it can travel as it runs. */
static char *describe_for_target(struct vrms_journey *journey)
{
	struct vrms_vm *vm = journey->vm;
	struct vrms_domain_xml *xml VRMS_CLEANUP(vrms_domain_xml_freep) = NULL;
	char *text VRMS_CLEANUP(vrms_freep) = NULL, *changed = NULL;
	struct vrms_error error = {.text = ""};

	if (vm->xml != NULL && !vm->xml->has_tpm && strstr(vm->xml_text, VRMS_MOVE_SPACE) == NULL) {
		return NULL;
	}
	vrms_journey_limit_call(vm, vm->hypervisor);
	int rc = vm->hypervisor->ops->get_xml(vm->hypervisor, journey->id->uuid, &text, &error)
		     ?: vrms_domain_xml_parse(text, strlen(text), "libvirt", &xml, &error);

	if (rc == 0 && xml->loses_tpm_state) {
		rc = vrms_domain_xml_keep_tpm_state(text, strlen(text), &changed, &error);
	}
	if (rc < 0) {
		vrms_log(LOG_WARNING, "%s: may lose the state of its TPM: %s", journey->id->name,
			 error.text);
	}
	char *redirected = vrms_move_record_redirect_nvram(changed ?: text, vm->xml_text);

	if (redirected == NULL) {
		return changed;
	}
	free(changed);
	return redirected;
}

static int begin(struct vrms_journey *journey, struct vrms_error *error)
{
	struct vrms_vm *vm = journey->vm;
	char *xml VRMS_CLEANUP(vrms_freep) = describe_for_target(journey);
	const struct vrms_migration migration = {
	    .uuid = journey->id->uuid,
	    .target_uri = journey->target_uri,
	    .migrate_uri = journey->migrate_uri[0] == '\0' ? NULL : journey->migrate_uri,
	    .xml = xml,
	    .flags = journey->flags,
	    .options = &journey->options,
	    .speed_mibs = vm->config->migration_speed_mibs,
	    /* A refusal must not make Pacemaker restart the VM. */
	    .spares_backup = journey->cluster.is_automatic &&
			     vrms_vm_cluster_obstacle(vm, vm->call->node) == NULL,
	};
	struct vrms_hypervisor *hypervisor = vm->hypervisor;

	vrms_journey_limit_call(vm, hypervisor);
	if (vm->config->migration_downtime_ms > 0) {
		int rc =
		    hypervisor->migration->set_downtime(hypervisor, journey->id->uuid,
							vm->config->migration_downtime_ms, error);
		if (rc < 0) {
			return vrms_error_wrap(error, rc, "migration_downtime=%lld",
					       (long long)vm->config->migration_downtime_ms);
		}
	}
	vrms_log(LOG_INFO, "%s: live migration to node %s by %s%s%s", journey->id->name,
		 vm->call->migrate_target, journey->target_uri,
		 migration.migrate_uri == NULL ? "" : ", data to ", journey->migrate_uri);
	journey->started_ms = vrms_vm_now_ms(vm);
	journey->logged_ms = journey->started_ms;
	journey->alive_ms = journey->started_ms;

	int rc = hypervisor->migration->begin(hypervisor, &migration, error);
	journey->is_underway = rc == 0;
	return rc;
}

/* --- On the way ----------------------------------------------------------------------------- */

static void log_progress(struct vrms_journey *journey,
			 const struct vrms_migration_progress *progress)
{
	int64_t now = vrms_vm_now_ms(journey->vm);

	if (now - journey->logged_ms < LOG_EVERY_MS) {
		return;
	}
	journey->logged_ms = now;
	vrms_log(LOG_INFO, "%s: migrating for %lld s: %llu of %llu MiB left, pass %llu%s",
		 journey->id->name, (long long)(now - journey->started_ms) / 1000,
		 (unsigned long long)progress->remaining_bytes >> 20U,
		 (unsigned long long)progress->total_bytes >> 20U,
		 (unsigned long long)progress->pass_count,
		 journey->is_post_copy ? ", post-copy" : "");
}

static void switch_to_post_copy(struct vrms_journey *journey)
{
	struct vrms_error error = {.text = ""};
	struct vrms_hypervisor *hypervisor = journey->vm->hypervisor;

	vrms_journey_limit_call(journey->vm, hypervisor);
	if (hypervisor->migration->switch_to_post_copy(hypervisor, journey->id->uuid, &error) < 0) {
		vrms_log(LOG_WARNING, "%s: no post-copy: %s", journey->id->name, error.text);
	} else {
		vrms_log(LOG_INFO, "%s: continues as post-copy", journey->id->name);
		journey->is_post_copy = true;
	}
	journey->wants_post_copy = false;
}

/* A guest that stands still is copied in one pass; the target lets it run on. */
static void suspend(struct vrms_journey *journey)
{
	struct vrms_error error = {.text = ""};
	struct vrms_hypervisor *hypervisor = journey->vm->hypervisor;

	journey->is_suspended = true;
	vrms_journey_limit_call(journey->vm, hypervisor);
	if (hypervisor->migration->suspend(hypervisor, journey->id->uuid, &error) < 0) {
		vrms_log(LOG_WARNING, "%s: not suspended: %s", journey->id->name, error.text);
	} else {
		vrms_log(LOG_INFO, "%s: suspended, it had not migrated after %lld s",
			 journey->id->name, (long long)journey->options.timeout_ms / 1000);
	}
}

static void help_it_converge(struct vrms_journey *journey,
			     const struct vrms_migration_progress *progress)
{
	const struct vrms_migrate_options *options = &journey->options;
	bool is_late = options->timeout_ms > 0 &&
		       vrms_vm_now_ms(journey->vm) - journey->started_ms >= options->timeout_ms;

	if (journey->is_post_copy || journey->is_suspended) {
		return;
	}
	if (is_late && options->on_timeout == VRMS_MIGRATE_TIMEOUT_SUSPEND) {
		suspend(journey);
	} else if ((is_late && (journey->flags & VIR_MIGRATE_POSTCOPY) != 0) ||
		   (journey->wants_post_copy && progress->pass_count > 1)) {
		switch_to_post_copy(journey);
	}
}

static void set_downtime(struct vrms_journey *journey, int64_t ms)
{
	struct vrms_error error = {.text = ""};
	struct vrms_hypervisor *hypervisor = journey->vm->hypervisor;

	vrms_log(LOG_INFO, "%s: setting the longest pause to %lld ms", journey->id->name,
		 (long long)ms);
	vrms_journey_limit_call(journey->vm, hypervisor);
	if (hypervisor->migration->set_downtime(hypervisor, journey->id->uuid, ms, &error) < 0) {
		vrms_log(LOG_WARNING, "%s: %s", journey->id->name, error.text);
	}
}

/* `progress` is NULL if libvirt has not answered. */
static void watch_progress(struct vrms_journey *journey,
			   const struct vrms_migration_progress *progress)
{
	int64_t before_ms = journey->convergence.downtime_ms;

	journey->hopeless =
	    vrms_convergence_step(&journey->convergence, progress,
				  vrms_vm_now_ms(journey->vm) - journey->started_ms);
	if (journey->convergence.downtime_ms != before_ms) {
		set_downtime(journey, journey->convergence.downtime_ms);
	}
}

/* The keepalive.  Not libvirt's own, which needs an event loop and covers neither a connection that
 * is being opened nor the one that libvirtd makes for a peer-to-peer migration. */
static bool is_target_silent(struct vrms_journey *journey,
			     const struct vrms_migration_progress *progress)
{
	struct vrms_error ignored;
	struct vrms_domain_view domain;

	if (progress->remaining_bytes != 0 &&
	    progress->remaining_bytes != journey->remaining_bytes) {
		journey->remaining_bytes = progress->remaining_bytes;
		journey->alive_ms = vrms_vm_now_ms(journey->vm);
	}
	if (vrms_vm_now_ms(journey->vm) - journey->alive_ms < KEEPALIVE_MS) {
		return false;
	}
	vrms_journey_limit_call(journey->vm, journey->target);
	/* A question about the domain would wait while the target prepares it, because libvirt
	 * labels the disks under the domain's lock (qemuMigrationDstPrepareActive()). */
	int rc = journey->target->ops->ping(journey->target, &ignored);
	bool is_away = rc == -ETIMEDOUT || rc == -ENOTCONN;
	/* Back without the VM: the host has booted, and libvirt waits for its answer for ever. */
	bool has_forgotten = journey->was_target_away && rc == 0 &&
			     journey->target->ops->find(journey->target, journey->id->name, &domain,
							&ignored) == 0 &&
			     (!domain.present || domain.state == VIR_DOMAIN_SHUTOFF);

	journey->was_target_away = is_away || has_forgotten;
	if (!journey->was_target_away) { /* a refusal is a sign of life, too */
		journey->alive_ms = vrms_vm_now_ms(journey->vm);
	}
	return vrms_vm_now_ms(journey->vm) - journey->alive_ms >= SILENT_MS;
}

static void ask_to_abort(struct vrms_journey *journey)
{
	struct vrms_error error = {.text = ""};
	struct vrms_hypervisor *hypervisor = journey->vm->hypervisor;

	if (journey->is_post_copy || journey->is_aborted) {
		return;
	}
	vrms_log(LOG_WARNING, "%s: not migrated after %lld s, aborting", journey->id->name,
		 (long long)(vrms_vm_now_ms(journey->vm) - journey->started_ms) / 1000);
	vrms_journey_limit_call(journey->vm, hypervisor);
	journey->is_aborted =
	    hypervisor->migration->abort(hypervisor, journey->id->uuid, &error) == 0;
	if (!journey->is_aborted) {
		vrms_log(LOG_WARNING, "%s: abort: %s", journey->id->name, error.text);
	}
}

/* From the switch-over on, libvirt shows the source as paused for the migration or for post-copy.
 * If the switch-over begins just after this question, libvirt either still aborts or completes the
 * migration (qemuDomainAbortJobFlags()). */
static bool is_before_switch_over(const struct vrms_journey *journey)
{
	struct vrms_error ignored;
	struct vrms_domain_view domain;
	struct vrms_hypervisor *hypervisor = journey->vm->hypervisor;

	vrms_journey_limit_call(journey->vm, hypervisor);
	return hypervisor->ops->find(hypervisor, journey->id->name, &domain, &ignored) == 0 &&
	       domain.present &&
	       (domain.state != VIR_DOMAIN_PAUSED || domain.reason == VIR_DOMAIN_PAUSED_USER);
}

/* A VM that cannot be refreshed keeps its migration, because Pacemaker would restart it after an
 * abort. With a fenced target there is nothing to keep. */
static bool can_be_refreshed(struct vrms_journey *journey)
{
	const char *obstacle = vrms_vm_cluster_obstacle(journey->vm, journey->vm->call->node);

	if (obstacle != NULL && obstacle != journey->obstacle) {
		vrms_log(LOG_WARNING, "%s: host %s is lost, but the migration goes on, because %s",
			 journey->id->name, journey->cluster.lost_node, obstacle);
	}
	journey->obstacle = obstacle;
	return obstacle == NULL;
}

static void watch_cluster(struct vrms_journey *journey)
{
	const struct vrms_vm_cluster *cluster = &journey->cluster;

	if (journey->is_ending || journey->is_aborted || journey->is_post_copy ||
	    !vrms_vm_cluster_is_due(journey->vm, &journey->cluster)) {
		return;
	}
	vrms_vm_cluster_poll(journey->vm, &journey->cluster);
	if (cluster->lost_node[0] == '\0' ||
	    !(cluster->is_target_fenced || can_be_refreshed(journey)) ||
	    !is_before_switch_over(journey)) {
		return;
	}
	vrms_log(LOG_WARNING, "%s: host %s is lost, and its fail-over waits for this migration",
		 journey->id->name, cluster->lost_node);
	ask_to_abort(journey);
	if (journey->is_aborted) {
		memcpy(journey->lost_node, cluster->lost_node, sizeof(journey->lost_node));
	}
}

static bool delays_recovery(struct vrms_journey *journey)
{
	const struct vrms_vm *vm = journey->vm;
	bool is_due =
	    vrms_vm_now_ms(vm) - MAX(journey->calm_ms, journey->started_ms) >= RECOVERY_WAIT_MS;

	if (is_due || !journey->cluster.has_new_failure) {
		journey->calm_ms = vrms_vm_now_ms(vm);
	}
	return is_due && journey->cluster.has_new_failure && is_before_switch_over(journey) &&
	       vrms_vm_cluster_obstacle(vm, vm->call->node) == NULL;
}

static bool becomes_hopeless(struct vrms_journey *journey,
			     const struct vrms_migration_progress *progress)
{
	if (journey->is_ending) {
		return false;
	}
	if (journey->is_aborted &&
	    strcasecmp(journey->lost_node, journey->vm->call->migrate_target) == 0) {
		journey->hopeless = "the target is lost";
	} else if (is_target_silent(journey, progress)) {
		journey->hopeless = "the target does not answer";
	} else if (journey->cluster.is_everybody_leaving && !journey->is_post_copy) {
		journey->hopeless = "all hosts are shutting down";
	} else if (journey->cluster.is_target_leaving && !journey->is_post_copy) {
		journey->hopeless = "the target is shutting down";
	} else if (delays_recovery(journey)) {
		journey->hopeless = VRMS_VM_RECOVERY_WAITS;
	}
	return journey->hopeless != NULL;
}

/* When a migration that is still under way has to be ended. */
static int64_t abort_at_ms(const struct vrms_vm *vm)
{
	return vm->call->deadline_ms - MIN(vm->call->timeout_ms / 3, ABORT_RESERVE_MS);
}

/* Looks until it has ended or until_ms.  Returns 0 (succeeded), -EINPROGRESS, or its failure. */
static int follow(struct vrms_journey *journey, int64_t until_ms, struct vrms_error *error)
{
	struct vrms_vm *vm = journey->vm;
	struct vrms_hypervisor *hypervisor = vm->hypervisor;

	for (;;) {
		struct vrms_migration_progress progress = {.phase = VRMS_MIGRATION_UNDERWAY};

		vrms_journey_limit_call(vm, hypervisor);
		int rc =
		    hypervisor->migration->poll(hypervisor, journey->id->uuid, &progress, error);
		if (rc == 0 && progress.phase != VRMS_MIGRATION_UNDERWAY) {
			journey->is_underway = false;
			return progress.phase == VRMS_MIGRATION_FAILED ? progress.failure : 0;
		}
		if (journey->is_qemu && !journey->is_ending) {
			watch_progress(journey, rc == 0 ? &progress : NULL);
		}
		watch_cluster(journey);
		if (vrms_vm_now_ms(vm) >= until_ms || becomes_hopeless(journey, &progress)) {
			return -EINPROGRESS;
		}
		if (rc == 0 && journey->hopeless == NULL && !journey->is_aborted) {
			log_progress(journey, &progress);
			help_it_converge(journey, &progress);
		}
		vrms_clock_sleep_ms(vm->call->clock, POLL_MS);
	}
}

/* The machine stays where it is; post-copy cannot turn back and is only waited for. */
static int end_in_time(struct vrms_journey *journey, struct vrms_error *error)
{
	const struct vrms_vm *vm = journey->vm;
	int64_t last_ms =
	    vm->call->deadline_ms - MIN(vm->call->timeout_ms / LAST_SHARE, LAST_MS_MAX);

	ask_to_abort(journey);
	int rc = follow(journey, last_ms, error);

	if (rc == -EINPROGRESS) {
		return vrms_error_set(error, -ETIMEDOUT,
				      journey->is_aborted
					  ? "aborted, but it has not ended"
					  : "the migration neither ended nor could be aborted");
	}
	if (rc < 0 && !journey->is_post_copy) {
		return vrms_error_set(error, -ETIMEDOUT, "not done after %lld s, aborted",
				      (long long)(vrms_vm_now_ms(vm) - journey->started_ms) / 1000);
	}
	return rc;
}

static int give_up(struct vrms_journey *journey, struct vrms_error *error)
{
	ask_to_abort(journey); /* if that fails, the stop that follows ends it */
	if (follow(journey, vrms_vm_now_ms(journey->vm) + GIVE_UP_MS, error) == 0) {
		return 0;
	}
	return vrms_error_set(error, -ETIMEDOUT, "given up: %s", journey->hopeless);
}

int vrms_journey_travel(struct vrms_journey *journey, struct vrms_error *error)
{
	int rc = begin(journey, error);

	if (rc == 0) {
		rc = follow(journey, abort_at_ms(journey->vm), error);
	}
	if (rc == -EINPROGRESS) {
		journey->is_ending = true;
		rc = journey->hopeless != NULL ? give_up(journey, error)
					       : end_in_time(journey, error);
	}
	/* libvirt restores the downtime when a migration fails (qemuMigrationParamsReset()), but
	 * the last increase may have come just after that. */
	if (rc < 0 && !journey->is_underway &&
	    journey->convergence.downtime_ms > VRMS_DOWNTIME_MS_FIRST) {
		set_downtime(journey, VRMS_DOWNTIME_MS_FIRST);
	}
	return rc < 0 && journey->lost_node[0] != '\0'
		   ? vrms_error_set(error, rc, "aborted, because host %s is lost",
				    journey->lost_node)
		   : rc;
}
