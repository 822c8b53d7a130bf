/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <errno.h>
#include <libvirt/libvirt.h>
#include <stdlib.h>
#include <string.h>

#include "agents/vm/vm.h"
#include "agents/vm/migration/destination.h"
#include "agents/vm/disks/devices.h"
#include "agents/vm/disks/firmware.h"
#include "agents/vm/migration/vm_migration_job.h"
#include "agents/vm/guest/order.h"
#include "agents/vm/vm_peers.h"
#include "agents/vm/migration/refresh.h"
#include "agents/vm/migration/retry.h"
#include "agents/vm/disks/volumes.h"
#include "common/log.h"
#include "common/xml.h"
#include "hypervisor/local_path.h"

enum {
	LOOK_PERCENT = 20, /* of the time left: libvirt's share for an answer */
	LOOK_MS_MAX = 30000,
	SWITCH_OVER_MS_MAX = 10000,
	POLL_MS = 500,
	PROCESS_END_MS_MAX = 5000,
	EXIT_RESERVE_MS = 500,
};

static int64_t look_until_ms(const struct vrms_vm *vm)
{
	return vrms_vm_share_up_to_ms(vm, LOOK_PERCENT, LOOK_MS_MAX);
}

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
static bool has_stayed(const struct vrms_journey *journey, const struct vrms_vm_look *look)
{
	return journey->started_ms == 0 ||
	       (look->source == VRMS_VM_BY_LIBVIRT &&
		(journey->is_aborted ||
		 (!journey->is_underway && look->domain.state != VIR_DOMAIN_PAUSED)));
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

static int await_departure(struct vrms_vm *vm, struct vrms_vm_look *look, struct vrms_error *error)
{
	struct vrms_deadline deadline = vrms_deadline_in(vm->call->clock, PROCESS_END_MS_MAX);

	for (;;) {
		int rc = vrms_vm_look_steadily(vm, look_until_ms(vm), look, error);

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
	const char *target = vm->call->migrate_target;
	int rc = await_departure(vm, &look, error);

	if (rc < 0) {
		return rc;
	}
	vrms_journey_limit_call(vm, vm->hypervisor);
	if (vrms_vm_undefine(vm, &look.domain, error) < 0) {
		vrms_log(LOG_WARNING, "%s: %s", journey->id->name, error->text);
		vrms_error_clear(error);
	}
	vrms_vm_forget(vm);
	vrms_log(LOG_INFO, "%s: migrated to host %s in %lld ms", journey->id->name, target,
		 (long long)(vrms_vm_now_ms(vm) - journey->started_ms));
	if (vrms_vm_cluster_has_changed(vm, &journey->cluster)) {
		/* The target may have been fenced or probed meanwhile, and no stop will follow
		 * here. */
		(void)vrms_vm_destination_record(vm, target, false);
		vrms_vm_unmap_volumes(vm);
		(void)vrms_vm_refresh_after_others(vm, &journey->cluster, target);
	}
	return 0;
}

/* Waits until libvirt has either resumed or ended a guest that it has paused for the switch-over.
 */
static int look_after_failure(struct vrms_vm *vm, struct vrms_vm_look *look)
{
	struct vrms_error ignored = {.text = ""};
	struct vrms_deadline deadline =
	    vrms_deadline_at(vm->call->clock,
			     vrms_vm_share_up_to_ms(vm, LOOK_PERCENT, SWITCH_OVER_MS_MAX));
	int rc;

	do {
		rc = vrms_vm_look_patiently(vm, look_until_ms(vm), look, &ignored);
	} while (rc == 0 &&
		 vrms_vm_is_paused_by_migration(look->domain.state, look->domain.reason) &&
		 vrms_deadline_pause(&deadline, POLL_MS));
	return rc;
}

/* Keeps a healthy guest here.  Unless the target is known not to have it, both hosts are probed. */
static void stay(struct vrms_journey *journey, const struct vrms_vm_look *look, const char *reason)
{
	struct vrms_vm *vm = journey->vm;

	mark(journey, NULL);
	vrms_vm_cluster_poll(vm, &journey->cluster);
	bool is_only_here = has_stayed(journey, look) && remove_leftover(journey);

	if (is_only_here) {
		release_target(journey);
	}
	if (is_only_here && !journey->is_underway) { /* Otherwise the probe does it. */
		vrms_vm_hold_block_jobs(vm, journey->id, false);
	}
	if (is_only_here && vrms_vm_retry_is_exhausted(vm, &journey->cluster)) {
		vrms_vm_destination_clear(vm);
		return;
	}
	(void)vrms_vm_destination_record(vm,
					 is_only_here ? vm->call->node : vm->call->migrate_target,
					 false);
	vrms_vm_retry_note_failure(vm, &journey->cluster, reason,
				   journey->lost_node[0] != '\0' ? journey->lost_node
								 : journey->cluster.lost_node);
	(void)vrms_vm_refresh_after_others(vm, &journey->cluster, vm->call->node);
}

static int judge_failure(struct vrms_journey *journey, int rc, struct vrms_error *error)
{
	struct vrms_vm *vm = journey->vm;
	struct vrms_vm_look look;
	const struct vrms_error reason = *error;
	const char *outcome = "; its state on this host is not known";

	if (look_after_failure(vm, &look) == 0) {
		if (arrived_nevertheless(journey, &look)) {
			vrms_log(LOG_WARNING, "%s: runs on host %s, though: %s", journey->id->name,
				 vm->call->migrate_target, reason.text);
			return leave(journey, error);
		}
		if (vrms_vm_is_well(vm, &look)) {
			outcome = "; it still runs here";
			stay(journey, &look, reason.text);
		} else if (vrms_vm_refresh_if_unsettled(vm, &look)) {
			outcome = "; it has migrated already";
		}
	}
	return vrms_error_set(error, rc, "live migration of \"%s\" to host \"%s\": %.300s%s",
			      journey->id->name, vm->call->migrate_target, reason.text, outcome);
}

/* The clean-up after a failure must not hit a migration that somebody else has begun. */
static bool is_migrating_already(const struct vrms_journey *journey)
{
	struct vrms_hypervisor *hypervisor = journey->vm->hypervisor;
	struct vrms_migration_progress progress = {0};
	struct vrms_error ignored;

	vrms_journey_limit_call(journey->vm, hypervisor);
	return hypervisor->migration->poll(hypervisor, journey->id->uuid, &progress, &ignored) ==
		   0 &&
	       progress.pass_count > 0;
}

/* The move of the target's connection would wait for the copy, and an aborted transition would
 * leave it half done.  The scheduler then migrates nothing to or from that host, but restarts it
 * (apply_remote_ordering()).  Only this agent outlasts the short time for which giving way has the
 * same effect, so it does not give way beside a resource of another agent that could migrate. */
static bool yields_to_connection(const struct vrms_journey *journey)
{
	const struct vrms_vm *vm = journey->vm;

	if (!journey->cluster.is_connection_moving || journey->cluster.has_move_constraint) {
		return false;
	}
	xmlDoc *others VRMS_CLEANUP(xmlFreeDocp) = vrms_vm_cluster_select(
	    vm,
	    "/cib/status/node_state[@uname='%s']/lrm/*/*[@provider!='vrms'][@type!='remote']"
	    "[@id=/cib/configuration//primitive[*/*[@name='allow-migrate'][@value='true']]/@id]"
	    "[*[@rc-code='0'][@operation!='stop'][not(../*/@call-id>@call-id)]]",
	    vm->call->node);

	return vrms_xml_child(xmlDocGetRootElement(others), "lrm_resource") == NULL &&
	       vrms_vm_cluster_obstacle(vm, vm->call->node) == NULL;
}

static int travel(struct vrms_journey *journey, struct vrms_error *error)
{
	struct vrms_vm *vm = journey->vm;

	/* Only the host on which Pacemaker finds the VM afterwards may resume a waiting guest. */
	(void)vrms_vm_order_dismiss(vm);
	vrms_vm_cluster_await_properties(vm, &journey->cluster);
	/* It may have booted again, but Pacemaker takes it for empty until it joins. */
	if (journey->cluster.is_target_fenced) {
		return vrms_error_set(error, -EHOSTDOWN, "the target has been fenced meanwhile");
	}
	if (yields_to_connection(journey)) {
		return vrms_error_set(error, -EAGAIN, "the target's connection has to move first");
	}
	if (is_migrating_already(journey)) {
		return vrms_error_set(error, -EBUSY, "libvirt is migrating or saving it already");
	}
	int rc = vrms_journey_plan(journey, error);

	if (rc >= 0) {
		rc = vrms_vm_firmware_check_migration(vm, error);
	}
	if (rc < 0) {
		return rc;
	}
	vrms_vm_save_config(vm, journey->id->uuid);
	vrms_vm_forget_cache(vm);
	vrms_vm_note_devices(vm); /* for the stop that follows on this host */
	/* From here on no job changes the images that the target is told to open. */
	vrms_vm_hold_block_jobs(vm, journey->id, true);
	rc = prepare_target(journey, error)
		 ?: vrms_vm_map_volumes_on_target(vm, journey->id->uuid, error);
	if (rc < 0) {
		return rc;
	}
	mark(journey, vm->call->instance);
	/* Where Pacemaker cannot be made to probe, a refusal would restart the VM. */
	if (!vrms_vm_destination_record(vm, vm->call->migrate_target, true) &&
	    vrms_vm_cluster_obstacle(vm, vm->call->node) == NULL) {
		return vrms_error_set(error, -EIO, "the migration cannot be recorded in the CIB");
	}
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
	       vrms_vm_is_active_on(vm, vm->call->migrate_target, look_until_ms(vm)) > 0;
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
	struct vrms_journey journey VRMS_CLEANUP(journey_done) = {.vm = vm, .id = &look.id};
	int rc = vrms_vm_identify(vm, error);

	if (rc < 0) {
		return rc;
	}
	vrms_vm_cluster_poll(vm, &journey.cluster); /* before libvirt can keep us waiting */
	if (vm->has_run_here && !vrms_vm_retry_pause(vm, &journey.cluster) &&
	    vrms_vm_destination_record(vm, vm->call->node, false) &&
	    vrms_vm_refresh_after_others(vm, &journey.cluster, vm->call->node)) {
		return vrms_error_set(error, -EAGAIN,
				      "the migration was not begun, because the cluster has "
				      "changed or a VM has to start first");
	}
	rc = vrms_vm_look_patiently(vm, look_until_ms(vm), &look, error);
	if (rc < 0) {
		return rc;
	}
	if (has_left_already(vm, &look)) {
		vrms_log(LOG_NOTICE, "%s: has migrated to host %s already", vrms_vm_name(vm),
			 vm->call->migrate_target);
		(void)vrms_vm_refresh_if_unsettled(vm, &look);
		return 0;
	}
	rc = check_departure(&look, error);
	if (rc == 0) {
		rc = travel(&journey, error);
	}
	return rc < 0 ? judge_failure(&journey, rc, error) : leave(&journey, error);
}
