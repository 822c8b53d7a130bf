/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <errno.h>
#include <libvirt/libvirt.h>
#include <stdlib.h>
#include <string.h>

#include "agents/vm/vm.h"
#include "agents/vm/vm_departure.h"
#include "agents/vm/vm_destination.h"
#include "agents/vm/vm_devices.h"
#include "agents/vm/vm_hold.h"
#include "agents/vm/vm_migration_job.h"
#include "agents/vm/vm_order.h"
#include "agents/vm/vm_peers.h"
#include "agents/vm/vm_volumes.h"
#include "common/log.h"
#include "hypervisor/local_path.h"

enum {
	LOOK_PERCENT = 20, /* of the time left: libvirt's share for an answer */
	POLL_MS = 500,
	PROCESS_END_MS_MAX = 5000,
	EXIT_RESERVE_MS = 500,
};

/* --- Preparations ------------------------------------------------------------------------ */

/* A definition that was left on the target decides there what libvirt makes of the machine: with
 * another UUID it refuses it, with the same one it takes it for the next start.  So it goes before.
 * Where config is libvirt's own file, on each host its own, the machine's of today takes its place.
 */
static int clear_way(struct vrms_journey *journey, struct vrms_error *error)
{
	struct vrms_vm *vm = journey->vm;
	struct vrms_hypervisor *target = journey->target;
	struct vrms_domain_view domain;
	char *text VRMS_CLEANUP(vrms_freep) = NULL;

	vrms_journey_limit_call(vm, target);
	int rc = target->ops->find(target, journey->id->name, &domain, error);
	if (rc < 0 || !domain.present || domain.state != VIR_DOMAIN_SHUTOFF) {
		return rc;
	}
	if (vrms_path_is_libvirt_definition(vm->config->config)) {
		vrms_journey_limit_call(vm, vm->hypervisor);
		rc = vrms_vm_describe(vm, journey->id->uuid, &text, error);
	}
	if (rc == 0) {
		vrms_log(LOG_NOTICE, "%s: removing the old definition on host %s, UUID %s",
			 domain.id.name, vm->call->migrate_target, domain.id.uuid);
		vrms_journey_limit_call(vm, target);
		rc = target->ops->undefine(target, domain.id.uuid,
					   strcmp(domain.id.uuid, journey->id->uuid) != 0, error);
	}
	if (rc == 0 && text != NULL) {
		rc = target->definition->define(target, text, error);
	}
	return rc;
}

/* So that it is found where config is missing. */
static void mark(struct vrms_journey *journey, const char *resource)
{
	struct vrms_error error = {.text = ""};
	struct vrms_hypervisor *hypervisor = journey->vm->hypervisor;

	if (journey->is_underway) {
		return; /* libvirt would wait for the migration's end */
	}
	vrms_journey_limit_call(journey->vm, hypervisor);
	if (hypervisor->definition->mark(hypervisor, journey->id->uuid, resource, &error) < 0) {
		vrms_log(LOG_INFO, "%s: not marked: %s", journey->id->name, error.text);
	}
}

static int prepare_target(struct vrms_journey *journey, struct vrms_error *error)
{
	struct vrms_vm *vm = journey->vm;
	struct vrms_hypervisor *local = vm->hypervisor;
	int rc = local->migration->open_peer(local, journey->target_uri, &journey->target, error);

	if (rc < 0) {
		return rc;
	}
	struct vrms_error leftover = {.text = ""};
	if (clear_way(journey, &leftover) < 0) { /* the migration itself says whether it matters */
		vrms_log(LOG_WARNING, "%s: %s: %s", journey->id->name, journey->target_uri,
			 leftover.text);
	}
	if (!vm->config->start_resources) {
		return 0;
	}
	vrms_journey_limit_call(vm, journey->target);
	rc = vrms_vm_start_resources(vm, journey->target, error);
	return rc < 0 ? vrms_error_wrap(error, rc, "%s", journey->target_uri) : 0;
}

/* --- Afterwards ------------------------------------------------------------------------------ */

/* What failed migrations may leave there: a domain that waits for its memory. */
static bool is_leftover(const struct vrms_domain_view *domain)
{
	return domain->present && domain->state == VIR_DOMAIN_PAUSED &&
	       (domain->reason == VIR_DOMAIN_PAUSED_MIGRATION ||
		domain->reason == VIR_DOMAIN_PAUSED_STARTING_UP ||
		domain->reason == VIR_DOMAIN_PAUSED_UNKNOWN);
}

static int find_on_target(struct vrms_journey *journey, struct vrms_domain_view *ret_domain,
			  struct vrms_error *error)
{
	if (journey->target == NULL) {
		return vrms_error_set(error, -ENOTCONN, "%s: not connected", journey->target_uri);
	}
	vrms_journey_limit_call(journey->vm, journey->target);
	return journey->target->ops->find(journey->target, journey->id->name, ret_domain, error);
}

/* Only called when the source certainly runs.  While the migration may still be under way, what
 * waits there may yet become the machine.  Returns false when the VM is active on the target, too.
 */
static bool remove_leftover(struct vrms_journey *journey)
{
	struct vrms_error error = {.text = ""};
	struct vrms_domain_view domain;

	if (journey->is_underway || journey->target == NULL) {
		return true;
	}
	int rc = find_on_target(journey, &domain, &error);

	if (rc == 0 && is_leftover(&domain)) {
		vrms_log(LOG_NOTICE, "%s: removing its remains on host %s", journey->id->name,
			 journey->vm->call->migrate_target);
		vrms_journey_limit_call(journey->vm, journey->target);
		rc = journey->target->ops->destroy(journey->target, journey->id->uuid, &error);
	} else if (rc == 0 && domain.present && domain.state != VIR_DOMAIN_SHUTOFF) {
		vrms_log(LOG_CRIT, "%s: active on host %s too, though its migration failed",
			 journey->id->name, journey->vm->call->migrate_target);
		return false;
	}
	if (rc < 0 && rc != -ESRCH) {
		vrms_log(LOG_WARNING, "%s: %s", journey->id->name, error.text);
	}
	return true;
}

/* A guest that an admin has paused looks the same after the switch-over, so it counts only when its
 * migration was aborted. */
static bool runs_here(const struct vrms_journey *journey, const struct vrms_vm_look *look)
{
	const struct vrms_domain_view *domain = &look->domain;

	return look->source == VRMS_VM_BY_LIBVIRT && look->is_active && !look->is_orphan &&
	       (domain->state == VIR_DOMAIN_RUNNING || domain->state == VIR_DOMAIN_BLOCKED ||
		(journey->is_aborted && domain->state == VIR_DOMAIN_PAUSED &&
		 domain->reason == VIR_DOMAIN_PAUSED_USER));
}

/* Pacemaker tries a forgotten migration again, so the failure is hidden only where the same failure
 * will not simply repeat: a lost node was its cause, or the hold deletes the constraint that asked
 * for the migration.  While all hosts shut down, the VM has to stop anyway, and Pacemaker would not
 * stop a VM in maintenance. */
static void prevent_restart(struct vrms_journey *journey, const char *reason)
{
	struct vrms_vm_cluster *cluster = &journey->cluster;

	vrms_vm_cluster_poll(journey->vm, cluster);
	if (journey->lost_node[0] != '\0') { /* the node may be back already */
		memcpy(cluster->lost_node, journey->lost_node, sizeof(cluster->lost_node));
	}
	if (!cluster->is_everybody_leaving &&
	    (cluster->lost_node[0] != '\0' || cluster->has_move_constraint ||
	     cluster->hold_end[0] != '\0')) {
		vrms_vm_hold(journey->vm, cluster, reason);
	}
}

/* Pacemaker runs no stop on the target when the failure is hidden from it.  A target that is lost
 * cannot answer, and its fence must not wait for this action. */
static void release_target(struct vrms_journey *journey)
{
	struct vrms_vm *vm = journey->vm;

	if (journey->target != NULL &&
	    strcmp(journey->cluster.lost_node, vm->call->migrate_target) != 0) {
		vrms_vm_unmap_volumes_on_target(vm, journey->id->uuid);
	}
}

/* The error came after the switch-over when the target runs and the source has ended. */
static bool arrived_nevertheless(struct vrms_journey *journey, const struct vrms_vm_look *look)
{
	struct vrms_error error = {.text = ""};
	struct vrms_domain_view domain;

	return look->source == VRMS_VM_BY_LIBVIRT && !look->is_active &&
	       find_on_target(journey, &domain, &error) == 0 && domain.present &&
	       domain.state == VIR_DOMAIN_RUNNING;
}

static int judge_failure(struct vrms_journey *journey, int rc, struct vrms_error *error)
{
	struct vrms_vm *vm = journey->vm;
	struct vrms_vm_look look;
	struct vrms_error ignored = {.text = ""};
	const char *outcome = "; how it is here is not known";
	bool may_yet_arrive = journey->is_underway && !journey->is_aborted;

	if (vrms_vm_look(vm, vm->call->deadline_ms - EXIT_RESERVE_MS, &look, &ignored) == 0) {
		if (arrived_nevertheless(journey, &look)) {
			vrms_log(LOG_WARNING, "%s: runs on host %s, though: %s", journey->id->name,
				 vm->call->migrate_target, error->text);
			return 0;
		}
		if (runs_here(journey, &look)) {
			outcome = "; it still runs here";
			mark(journey, NULL);
			if (!may_yet_arrive && remove_leftover(journey)) {
				prevent_restart(journey, error->text);
				release_target(journey);
				vrms_vm_destination_clear(vm);
			}
		}
	}
	const struct vrms_error reason = *error;
	return vrms_error_set(error, rc, "live migration of \"%s\" to host \"%s\": %.300s%s",
			      journey->id->name, vm->call->migrate_target, reason.text, outcome);
}

static int await_departure(struct vrms_vm *vm, struct vrms_vm_look *look, struct vrms_error *error)
{
	struct vrms_deadline deadline = vrms_deadline_in(vm->call->clock, PROCESS_END_MS_MAX);

	for (;;) {
		int rc = vrms_vm_look_steadily(vm, vrms_vm_share_ms(vm, LOOK_PERCENT), look, error);

		if (rc < 0 || !look->is_active) {
			return rc;
		}
		if (vrms_deadline_has_passed(&deadline) ||
		    !vrms_ocf_call_pause(vm->call, EXIT_RESERVE_MS, POLL_MS)) {
			return vrms_error_set(error, -EIO,
					      "\"%s\" has migrated and is still active here",
					      look->id.name);
		}
	}
}

/* The proof that nothing of it is left here; a definition that stays would be a second home. */
static int leave(struct vrms_journey *journey, struct vrms_error *error)
{
	struct vrms_vm *vm = journey->vm;
	struct vrms_vm_look look;
	struct vrms_hypervisor *hypervisor = vm->hypervisor;
	int rc = await_departure(vm, &look, error);

	if (rc < 0) {
		return rc;
	}
	vrms_journey_limit_call(vm, hypervisor);
	if (vrms_vm_undefine(vm, &look.domain, error) < 0) {
		vrms_log(LOG_WARNING, "%s: %s", journey->id->name, error->text);
		vrms_error_clear(error);
	}
	vrms_vm_forget(vm);
	return 0;
}

static int travel(struct vrms_journey *journey, struct vrms_error *error)
{
	int rc = vrms_vm_hold_check(journey->vm, &journey->cluster, error);

	if (rc < 0) {
		return rc;
	}
	/* It may have booted again, but Pacemaker takes it for empty until it joins. */
	if (journey->cluster.is_target_fenced) {
		return vrms_error_set(error, -EHOSTDOWN, "the target has been fenced meanwhile");
	}
	rc = vrms_journey_plan(journey, error) ?: vrms_vm_departure_note(journey->vm, error);
	if (rc < 0) {
		return rc;
	}
	vrms_vm_save_config(journey->vm, journey->id->uuid);
	vrms_vm_forget_cache(journey->vm);
	vrms_vm_note_devices(journey->vm); /* for the stop that follows on this host */
	rc = prepare_target(journey, error)
		 ?: vrms_vm_map_volumes_on_target(journey->vm, journey->id->uuid, error);
	if (rc < 0) {
		return rc;
	}
	mark(journey, journey->vm->call->instance);
	vrms_vm_destination_record(journey->vm);
	return vrms_journey_travel(journey, error);
}

/* Only a machine that libvirt has in its hands can be sent. */
static int check_departure(const struct vrms_vm_look *look, struct vrms_error *error)
{
	if (look->source == VRMS_VM_BY_PROCESS) {
		return vrms_error_set(error, look->no_libvirt_rc, "%s", look->no_libvirt.text);
	}
	if (!look->is_active || look->is_orphan) {
		return vrms_error_set(error, -EIO, "\"%s\" does not run here", look->id.name);
	}
	if (vrms_vm_health_is_failure(look->health)) {
		return vrms_error_set(error, -EIO, "domain \"%s\" is %s", look->id.name,
				      vrms_vm_health_text(look->health));
	}
	return 0;
}

/* After an election, the DC orders a migrate_to again that was running, and the executor begins it
 * when the first one has ended.  A failure would make Pacemaker restart the VM on the target. */
static bool has_left_already(struct vrms_vm *vm, const struct vrms_vm_look *look)
{
	return look->source == VRMS_VM_BY_LIBVIRT && !look->is_active &&
	       vrms_vm_is_active_on(vm, vm->call->migrate_target,
				    vrms_vm_share_ms(vm, LOOK_PERCENT)) > 0;
}

static void journey_done(struct vrms_journey *journey)
{
	vrms_vm_cluster_done(&journey->cluster);
	if (journey->target != NULL) {
		journey->vm->hypervisor->migration->close_peer(journey->target);
	}
}

int vrms_vm_migrate_to(struct vrms_vm *vm, struct vrms_error *error)
{
	struct vrms_vm_look look;
	struct vrms_journey journey VRMS_CLEANUP(journey_done) = {.vm = vm, .id = &look.domain.id};
	int rc = vrms_vm_identify(vm, error);

	if (rc == 0) {
		vrms_vm_cluster_poll(vm, &journey.cluster); /* before libvirt can keep us waiting */
		rc = vrms_vm_look_patiently(vm, vrms_vm_share_ms(vm, LOOK_PERCENT), &look, error);
	}
	if (rc < 0) {
		return rc;
	}
	if (has_left_already(vm, &look)) {
		vrms_log(LOG_NOTICE, "%s: has migrated to host %s already", vrms_vm_name(vm),
			 vm->call->migrate_target);
		return 0;
	}
	rc = check_departure(&look, error);
	if (rc < 0) {
		return rc;
	}
	/* Only the host on which Pacemaker finds the VM afterwards may resume a waiting guest. */
	(void)vrms_vm_order_dismiss(vm);
	vrms_vm_cluster_poll(vm, &journey.cluster);
	rc = travel(&journey, error);
	if (rc < 0) {
		rc = judge_failure(&journey, rc, error);
	}
	if (rc == 0) {
		vrms_vm_destination_note_arrival(vm);
		rc = leave(&journey, error);
	}
	if (rc < 0) {
		return rc;
	}
	vrms_log(LOG_INFO, "%s: migrated to host %s in %lld ms", look.domain.id.name,
		 vm->call->migrate_target, (long long)(vrms_vm_now_ms(vm) - journey.started_ms));
	return 0;
}
