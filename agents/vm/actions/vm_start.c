/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <errno.h>
#include <libvirt/libvirt.h>
#include <unistd.h>

#include "agents/vm/vm.h"
#include "agents/vm/disks/base.h"
#include "agents/vm/disks/cd.h"
#include "agents/vm/definition/current.h"
#include "agents/vm/migration/destination.h"
#include "agents/vm/disks/devices.h"
#include "agents/vm/definition/drift.h"
#include "agents/vm/disks/firmware.h"
#include "agents/vm/disks/vm_image.h"
#include "agents/vm/guest/order.h"
#include "agents/vm/disks/overlay.h"
#include "agents/vm/vm_peers.h"
#include "agents/vm/migration/refresh.h"
#include "agents/vm/guest/saved.h"
#include "agents/vm/disks/volumes.h"
#include "common/log.h"
#include "common/xml.h"
#include "common/shut_out_marks.h"
#include "hypervisor/records/boot_log.h"
#include "hypervisor/inventory.h"
#include "hypervisor/records/restore_record.h"

enum {
	LOOK_PERCENT = 40,  /* of the time left: libvirt's share for the first answer */
	START_PERCENT = 90, /* ... for the start itself */
	RUN_STEP_MS = 100,  /* between looks at a machine that was just started */
	RUN_RESERVE_MS = 1000,
	LOCK_STEP_MS = 2000,    /* between attempts at a disk that is locked */
	LOCK_RESERVE_MS = 5000, /* for the last one, besides what the one before it took */
	ATTEMPTS_MAX = 2,       /* more, when libvirtd is restarted in the middle of one */
};

/* --- Never two copies ------------------------------------------------------------------- */

/* The one that config describes; a remembered one with another name is not to be started. */
static const struct vrms_domain_id *wanted(const struct vrms_vm *vm)
{
	return &vm->ids[vm->id_count - 1];
}

/* A VM that was restored before it got its resource has the record only in libvirt's definition,
 * which the start would replace.  A restore of a resource may have been finished on another host.
 */
static int refuse_restoring(struct vrms_vm *vm, const struct vrms_vm_look *look,
			    struct vrms_error *error)
{
	char *xml VRMS_CLEANUP(vrms_freep) = NULL;
	int rc = vrms_restore_record_refuse(wanted(vm)->name, vm->config->restoring, error);

	if (rc < 0 || !look->domain.present || !look->domain.persistent ||
	    vm->hypervisor->ops->get_xml(vm->hypervisor, look->domain.id.uuid, &xml, NULL) < 0) {
		return rc;
	}
	const struct vrms_format record = vrms_restore_record_find(xml);

	if (vrms_restore_record_get(record.text, "in_cib").text[0] != '\0') {
		return 0;
	}
	return vrms_restore_record_refuse(wanted(vm)->name, record.text, error);
}

/* Returns 1 when there is nothing left to start. */
static int judge_before_start(struct vrms_vm *vm, const struct vrms_vm_look *look,
			      struct vrms_error *error)
{
	if (look->is_orphan) {
		return vrms_error_set(error, -EBUSY,
				      "QEMU of \"%s\", process %d, runs, but libvirt does not know "
				      "it: not started twice",
				      look->id.name, (int)look->pid);
	}
	if (look->source == VRMS_VM_BY_PROCESS) {
		return vrms_error_set(error, look->no_libvirt_rc, "%s", look->no_libvirt.text);
	}
	if (!look->is_active) {
		return refuse_restoring(vm, look, error);
	}
	bool waits =
	    look->health == VRMS_VM_IO_ERROR &&
	    (vm->config->on_io_error == VRMS_ON_IO_ERROR_WAIT || vrms_vm_lacks_space(vm, look));

	if (vrms_vm_health_is_failure(look->health) && !waits) {
		return vrms_error_set(error, -EIO, "domain \"%s\" is %s", look->id.name,
				      vrms_vm_health_text(look->health));
	}
	vrms_log(LOG_INFO, "%s: runs already", look->id.name);
	return 1;
}

/* --- What has to be there first ------------------------------------------------------------ */

int vrms_vm_start_resources(const struct vrms_vm *vm, struct vrms_hypervisor *hypervisor,
			    struct vrms_error *error)
{
	struct vrms_inventory inventory VRMS_CLEANUP(vrms_inventory_done) = {0};

	if (!vm->config->start_resources || vm->xml == NULL) {
		return 0;
	}
	int rc = vrms_inventory_read(&inventory, vm->xml_text, vm->config->config, NULL, error);

	VRMS_EACH_ITEM (item, &inventory) {
		if (rc == 0 && item->kind == VRMS_ITEM_POOL) {
			rc = hypervisor->storage->start_pool(hypervisor, item->name, error);
		} else if (rc == 0 && item->kind == VRMS_ITEM_NETWORK) {
			rc = hypervisor->storage->start_network(hypervisor, item->name, error);
		}
	}
	return rc;
}

/* --- Starting ---------------------------------------------------------------------------- */

static int boot(struct vrms_vm *vm, struct vrms_lv_use *volumes, struct vrms_error *error)
{
	char *changed VRMS_CLEANUP(vrms_freep) = NULL;
	int rc = vrms_vm_make_image(vm, volumes, error);

	if (rc == 0 && vm->xml->loses_tpm_state) {
		rc = vrms_domain_xml_keep_tpm_state(vm->xml_text, vm->xml_bytes, &changed, error);
	}
	if (rc == 0) {
		vm->hypervisor->deadline_ms = vrms_vm_share_ms(vm, START_PERCENT);
		const char *text = changed ?: vm->xml_text;
		char *without_cds VRMS_CLEANUP(vrms_freep) = vrms_vm_spare_missing_cds(vm, text);

		rc = vm->hypervisor->ops->create(vm->hypervisor, without_cds ?: text,
						 vm->awaited[0] != '\0', error);
	}
	return rc;
}

/* Proof: libvirt's word that the CPUs run or are paused as asked, not that the call returned. */
static int await_running(struct vrms_vm *vm, struct vrms_domain_view *ret_domain,
			 struct vrms_error *error)
{
	vm->hypervisor->deadline_ms = vm->call->deadline_ms - RUN_RESERVE_MS;
	for (;;) {
		struct vrms_domain_view domain;
		int rc =
		    vm->hypervisor->ops->find(vm->hypervisor, wanted(vm)->name, &domain, error);

		if (rc == -ENOTCONN && vrms_ocf_call_pause(vm->call, RUN_RESERVE_MS, RUN_STEP_MS)) {
			continue; /* it is restarted */
		}
		if (rc < 0) {
			return rc;
		}
		enum vrms_vm_health health =
		    domain.present ? vrms_vm_health_from(domain.state, domain.reason) : VRMS_VM_OFF;
		bool is_up = domain.state != VIR_DOMAIN_PAUSED ||
			     (vm->awaited[0] != '\0' && domain.reason == VIR_DOMAIN_PAUSED_USER);

		if ((health == VRMS_VM_HEALTHY && is_up) ||
		    (health == VRMS_VM_IO_ERROR &&
		     (vrms_vm_retry_full_disks(vm, &domain.id) ||
		      vm->config->on_io_error == VRMS_ON_IO_ERROR_WAIT))) {
			*ret_domain = domain;
			return 0;
		}
		if (health != VRMS_VM_HEALTHY) {
			return vrms_error_set(error, -EIO,
					      "domain \"%s\" did not stay up after its start: %s",
					      wanted(vm)->name, vrms_vm_health_text(health));
		}
		if (!vrms_ocf_call_pause(vm->call, RUN_RESERVE_MS, RUN_STEP_MS)) {
			return vrms_error_set(error, -ETIMEDOUT,
					      "domain \"%s\" was started but stays paused",
					      wanted(vm)->name);
		}
	}
}

static int attempt(struct vrms_vm *vm, const struct vrms_domain_view *defined,
		   struct vrms_error *error)
{
	if (access(VRMS_SHUT_OUT_MARK, F_OK) == 0) {
		return vrms_error_set(
		    error, -EIO,
		    "the storage has shut this host out, and it is not unfenced yet (%s)",
		    VRMS_SHUT_OUT_MARK);
	}
	struct vrms_lv_use volumes VRMS_CLEANUP(vrms_lv_use_leave) = {0};

	/* The pools come first, because an overlay in a pool may be all that names a volume. */
	vm->hypervisor->deadline_ms = vrms_vm_share_ms(vm, START_PERCENT);
	int rc = vrms_vm_start_resources(vm, vm->hypervisor, error);

	if (rc == 0) {
		rc = vrms_vm_map_volumes(vm, &volumes, error);
	}
	vm->hypervisor->deadline_ms = vrms_vm_share_ms(vm, START_PERCENT);
	if (rc == 0 && defined != NULL) {
		rc = vrms_vm_refuse_base(vm, error);
	}
	if (rc == 0 && defined != NULL) {
		vrms_vm_note_overlays(vm, defined);
		rc = vrms_vm_refuse_image_below(vm, error) ?: vrms_vm_undefine(vm, defined, error);
	}
	rc = rc ?: vrms_vm_restore_memory(vm, wanted(vm)->name, error);
	return rc ?: boot(vm, &volumes, error);
}

/* A file server keeps the locks of a dead host until their lease is over (nfsd(7), nfsv4leasetime),
 * and one failed start bars this host for good (Pacemaker Explained, start-failure-is-fatal).  The
 * lock is never broken, and the last refusal comes in time to be the start's answer.  The backup of
 * a VM that is off holds its image for a moment, too. */
static int outwait_locks(struct vrms_vm *vm, const struct vrms_vm_look *look,
			 struct vrms_error *error)
{
	for (bool is_first = true;; is_first = false) {
		int64_t begin_ms = vrms_clock_now_ms(vm->call->clock);
		int rc = attempt(vm, is_first ? &look->domain : NULL, error);
		int64_t took_ms = vrms_clock_now_ms(vm->call->clock) - begin_ms;
		int64_t left_ms = vrms_ocf_call_left_ms(vm->call, LOCK_RESERVE_MS + took_ms);

		if (rc != -EBUSY || left_ms < LOCK_STEP_MS) {
			return rc;
		}
		if (is_first) {
			vrms_log(LOG_WARNING, "%s: waiting up to %lld s for a lock: %s",
				 wanted(vm)->name, (long long)left_ms / 1000, error->text);
		}
		vrms_error_clear(error);
		vrms_clock_sleep_ms(vm->call->clock, LOCK_STEP_MS);
	}
}

static int start_it(struct vrms_vm *vm, const struct vrms_vm_look *look, struct vrms_error *error)
{
	int rc = vrms_vm_ask_peers(vm, error);

	if (rc >= 0) {
		rc = vrms_vm_firmware_fetch(vm, error);
	}
	if (rc < 0) {
		return rc;
	}
	vrms_vm_remember_start(vm, wanted(vm));
	rc = outwait_locks(vm, look, error);
	if (rc < 0 && !vrms_vm_may_still_happen(rc)) {
		vrms_vm_forget(vm); /* libvirt's own word: nothing is under way any more */
	}
	return rc < 0 ? vrms_error_wrap(error, rc, "start of \"%s\"", wanted(vm)->name) : 0;
}

/* After it runs: what the other actions want to know, and what inside it must be up. */
static int finish(struct vrms_vm *vm, const struct vrms_domain_view *domain,
		  struct vrms_error *error)
{
	vrms_vm_remember(vm, &domain->id);
	vrms_vm_note_devices(vm);
	vrms_vm_firmware_send(vm);
	if (vrms_param_is_set(vm->config->snapshot)) {
		vrms_vm_hold_block_jobs(vm, &domain->id, false);
	}

	int rc = vrms_vm_order_follow(vm, domain) ? 0 : vrms_vm_await_scripts(vm, error);
	if (rc < 0) {
		vrms_vm_forget_cache(vm);
		return rc;
	}
	return 0;
}

/* A libvirtd that is restarted takes a start that was under way down with it: once it is back and
 * says that nothing runs, it is told again.  Saved memory is used up by the first attempt. */
static int start_in_spite_of_restarts(struct vrms_vm *vm, struct vrms_vm_look *look,
				      struct vrms_error *error)
{
	int rc = start_it(vm, look, error);

	for (int i = 0;
	     i < ATTEMPTS_MAX && rc == -ENOTCONN && !vrms_param_is_set(vm->config->snapshot); i++) {
		vrms_log(LOG_WARNING, "%s: %s; trying again", wanted(vm)->name, error->text);
		rc = vrms_vm_look_patiently(vm, vrms_vm_share_ms(vm, LOOK_PERCENT), look, error);
		if (rc == 0) {
			rc = judge_before_start(vm, look, error);
		}
		if (rc != 0) {
			return rc < 0 ? rc : 0;
		}
		rc = start_it(vm, look, error);
	}
	return rc;
}

/* A start makes only one query, because each one lengthens a fail-over. */
#define START_XPATH VRMS_CIB_RECORD_XPATH(VRMS_CIB_MIGRATION_PREFIX) " | " VRMS_VM_ORDER_XPATH

int vrms_vm_start(struct vrms_vm *vm, struct vrms_error *error)
{
	struct vrms_vm_look look;
	struct vrms_domain_view domain;
	struct vrms_error outdated;
	char target[VRMS_VM_NODE_BYTES];
	int outdated_rc = vrms_vm_make_current(vm, &outdated);
	int rc = vrms_vm_identify(vm, error);

	if (rc == 0 && vm->xml == NULL) {
		*error = outdated_rc < 0 ? outdated : vm->config_error;
		rc = vm->config_rc;
	}
	if (rc == 0) {
		rc = vrms_vm_look_patiently(vm, vrms_vm_share_ms(vm, LOOK_PERCENT), &look, error);
	}
	if (rc == 0) {
		rc = judge_before_start(vm, &look, error);
	}
	if (rc < 0) {
		return rc;
	}
	if (rc > 0) {
		vrms_vm_adopt(vm, &look);
		vrms_vm_destination_clear_if_here(vm);
		return finish(vm, &look.domain, error);
	}
	if (outdated_rc < 0) {
		*error = outdated;
		return outdated_rc;
	}
	xmlDoc *answer VRMS_CLEANUP(xmlFreeDocp) =
	    vrms_vm_cluster_select(vm, START_XPATH, vm->call->instance);

	rc = vrms_vm_destination_check(vm, answer, target, error);
	if (rc < 0) {
		return vrms_vm_refresh(vm, target) ? 0 : rc;
	}

	vrms_vm_order_plan(vm, answer);
	rc = start_in_spite_of_restarts(vm, &look, error);
	if (rc == 0 || vrms_vm_may_still_happen(rc)) {
		vm->host->log_event(vm->host->context, VRMS_BOOT_LOG_BOOT, vm->call->instance);
	}
	if (rc == 0) {
		rc = await_running(vm, &domain, error);
	}
	if (rc == 0) {
		rc = vrms_vm_order_begin(vm, &domain, error);
	}
	if (rc < 0) {
		return rc;
	}
	vrms_vm_mark_drift(vm, &domain,
			   domain.state != VIR_DOMAIN_RUNNING ||
			       domain.reason != VIR_DOMAIN_RUNNING_RESTORED);
	return finish(vm, &domain, error);
}
