/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The action start.  The tables under "The order of the steps" show all that it checks, prepares
 * and starts. */
#include <errno.h>
#include <libvirt/libvirt.h>
#include <unistd.h>

#include "agents/vm/vm.h"
#include "agents/vm/definition/current.h"
#include "agents/vm/definition/drift.h"
#include "agents/vm/disks/base.h"
#include "agents/vm/disks/cd.h"
#include "agents/vm/disks/devices.h"
#include "agents/vm/disks/firmware.h"
#include "agents/vm/disks/overlay.h"
#include "agents/vm/disks/vm_image.h"
#include "agents/vm/disks/volumes.h"
#include "agents/vm/guest/order.h"
#include "agents/vm/guest/saved.h"
#include "agents/vm/migration/destination.h"
#include "agents/vm/migration/refresh.h"
#include "agents/vm/vm_peers.h"
#include "common/log.h"
#include "common/shut_out_marks.h"
#include "common/xml.h"
#include "hypervisor/inventory.h"
#include "hypervisor/records/boot_log.h"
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

struct start {
	struct vrms_vm *vm;
	struct vrms_vm_look look;
	int outdated_rc; /* why this host's copy of the definition may be an old one */
	struct vrms_error outdated;
	struct vrms_lv_use volumes;     /* of one attempt */
	bool is_undefined;              /* The steps that need libvirt's own definition are done. */
	struct vrms_domain_view domain; /* once it runs */
};

/* A step returns 0, a negative errno, or DONE if the rest of its table is needless. */
enum { DONE = 1 };
typedef int step_fn(struct start *start, struct vrms_error *error);

/* The one that config describes; a remembered one with another name is not to be started. */
static const struct vrms_domain_id *wanted(const struct vrms_vm *vm)
{
	return &vm->ids[vm->id_count - 1];
}

/* --- Checks ------------------------------------------------------------------------------ */

static int read_definition(struct start *start, struct vrms_error *error)
{
	struct vrms_vm *vm = start->vm;

	start->outdated_rc = vrms_vm_make_current(vm, &start->outdated);
	int rc = vrms_vm_identify(vm, error);

	if (rc == 0 && vm->xml == NULL) {
		*error = start->outdated_rc < 0 ? start->outdated : vm->config_error;
		rc = vm->config_rc;
	}
	return rc;
}

static int ask_libvirt(struct start *start, struct vrms_error *error)
{
	const struct vrms_vm_look *look = &start->look;
	int rc = vrms_vm_look_patiently(start->vm, vrms_vm_share_ms(start->vm, LOOK_PERCENT),
					&start->look, error);

	if (rc == 0 && !look->is_orphan && look->source == VRMS_VM_BY_PROCESS) {
		return vrms_error_set(error, look->no_libvirt_rc, "%s", look->no_libvirt.text);
	}
	return rc;
}

static int refuse_orphan(struct start *start, struct vrms_error *error)
{
	if (start->look.is_orphan) {
		return vrms_error_set(error, -EBUSY,
				      "QEMU of \"%s\", process %d, runs, but libvirt does not know "
				      "it: not started twice",
				      start->look.id.name, (int)start->look.pid);
	}
	return 0;
}

static int accept_running(struct start *start, struct vrms_error *error)
{
	struct vrms_vm *vm = start->vm;
	const struct vrms_vm_look *look = &start->look;

	if (!look->is_active) {
		return 0;
	}
	bool waits =
	    look->health == VRMS_VM_IO_ERROR &&
	    (vm->config->on_io_error == VRMS_ON_IO_ERROR_WAIT || vrms_vm_lacks_space(vm, look));

	if (vrms_vm_health_is_failure(look->health) && !waits) {
		return vrms_error_set(error, -EIO, "domain \"%s\" is %s", look->id.name,
				      vrms_vm_health_text(look->health));
	}
	vrms_log(LOG_INFO, "%s: runs already", look->id.name);
	return DONE;
}

/* A VM that was restored before it got its resource has the record only in libvirt's definition,
 * which the start would replace.  A restore of a resource may have been finished on another host.
 */
static int refuse_restoring(struct start *start, struct vrms_error *error)
{
	struct vrms_vm *vm = start->vm;
	const struct vrms_vm_look *look = &start->look;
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

static int refuse_outdated(struct start *start, struct vrms_error *error)
{
	if (start->outdated_rc < 0) {
		*error = start->outdated;
	}
	return start->outdated_rc < 0 ? start->outdated_rc : 0;
}

/* A start makes only one query, because each one lengthens a fail-over. */
#define START_XPATH VRMS_CIB_RECORD_XPATH(VRMS_CIB_MIGRATION_PREFIX) " | " VRMS_VM_ORDER_XPATH

static int ask_cib(struct start *start, struct vrms_error *error)
{
	struct vrms_vm *vm = start->vm;
	char target[VRMS_VM_NODE_BYTES];
	xmlDoc *answer VRMS_CLEANUP(xmlFreeDocp) =
	    vrms_vm_cluster_select(vm, START_XPATH, vm->call->instance);
	int rc = vrms_vm_destination_check(vm, answer, target, error);

	if (rc < 0) {
		return vrms_vm_refresh(vm, target) ? DONE : rc;
	}
	vrms_vm_order_plan(vm, answer);
	return 0;
}

static int ask_peers(struct start *start, struct vrms_error *error)
{
	int rc = vrms_vm_ask_peers(start->vm, error);

	return rc < 0 ? rc : 0;
}

static int refuse_shut_out(struct start *start, struct vrms_error *error)
{
	(void)start;
	if (access(VRMS_SHUT_OUT_MARK, F_OK) == 0) {
		return vrms_error_set(
		    error, -EIO,
		    "the storage has shut this host out, and it is not unfenced yet (%s)",
		    VRMS_SHUT_OUT_MARK);
	}
	return 0;
}

static int refuse_base(struct start *start, struct vrms_error *error)
{
	start->vm->hypervisor->deadline_ms = vrms_vm_share_ms(start->vm, START_PERCENT);
	return start->is_undefined ? 0 : vrms_vm_refuse_base(start->vm, error);
}

static int refuse_image_below(struct start *start, struct vrms_error *error)
{
	if (start->is_undefined) {
		return 0;
	}
	vrms_vm_note_overlays(start->vm, &start->look.domain);
	return vrms_vm_refuse_image_below(start->vm, error);
}

/* --- Preparations ------------------------------------------------------------------------ */

static int fetch_firmware(struct start *start, struct vrms_error *error)
{
	int rc = vrms_vm_firmware_fetch(start->vm, error);

	return rc < 0 ? rc : 0;
}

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

static int start_resources(struct start *start, struct vrms_error *error)
{
	start->vm->hypervisor->deadline_ms = vrms_vm_share_ms(start->vm, START_PERCENT);
	return vrms_vm_start_resources(start->vm, start->vm->hypervisor, error);
}

static int map_volumes(struct start *start, struct vrms_error *error)
{
	return vrms_vm_map_volumes(start->vm, &start->volumes, error);
}

static int undefine(struct start *start, struct vrms_error *error)
{
	int rc = start->is_undefined ? 0 : vrms_vm_undefine(start->vm, &start->look.domain, error);

	start->is_undefined = rc == 0;
	return rc;
}

static int make_image(struct start *start, struct vrms_error *error)
{
	return vrms_vm_make_image(start->vm, &start->volumes, error);
}

/* --- Starting ---------------------------------------------------------------------------- */

static int resume_saved(struct start *start, struct vrms_error *error)
{
	return vrms_vm_restore_memory(start->vm, wanted(start->vm)->name, error);
}

static int create(struct start *start, struct vrms_error *error)
{
	struct vrms_vm *vm = start->vm;
	char *changed VRMS_CLEANUP(vrms_freep) = NULL;
	int rc = 0;

	if (vm->xml->loses_tpm_state) {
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
static int await_running(struct start *start, struct vrms_error *error)
{
	struct vrms_vm *vm = start->vm;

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
			start->domain = domain;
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

static int begin_order(struct start *start, struct vrms_error *error)
{
	int rc = vrms_vm_order_begin(start->vm, &start->domain, error);

	return rc < 0 ? rc : 0;
}

static int mark_drift(struct start *start, struct vrms_error *error)
{
	(void)error;
	vrms_vm_mark_drift(start->vm, &start->domain,
			   start->domain.state != VIR_DOMAIN_RUNNING ||
			       start->domain.reason != VIR_DOMAIN_RUNNING_RESTORED);
	return 0;
}

/* After it runs: what the other actions want to know, and what inside it must be up. */
static int finish(struct start *start, struct vrms_error *error)
{
	struct vrms_vm *vm = start->vm;
	const struct vrms_domain_view *domain = &start->domain;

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

/* --- The order of the steps -------------------------------------------------------------- */

/* clang-format off */
static step_fn *const host_checks[] = {
	ask_libvirt,        /* A libvirt that does not answer ends the start. */
	refuse_orphan,      /* A QEMU runs here without libvirt's knowledge. */
	accept_running,     /* A domain that runs here already needs only finish(). */
	refuse_restoring,   /* The disks may be of two states (hypervisor/records/restore_record.h). */
	NULL};
static step_fn *const cluster_checks[] = {
	refuse_outdated,    /* Another host has a newer definition (definition/current.h). */
	ask_cib,            /* A migration may have left the VM elsewhere (migration/destination.h). */
	NULL};
static step_fn *const peer_steps[] = {
	ask_peers,          /* Another host's libvirt runs the VM (vm_peers.h). */
	fetch_firmware,     /* The newest UEFI variables and TPM state come here (disks/firmware.h). */
	NULL};
static step_fn *const attempt_steps[] = {
	refuse_shut_out,    /* The storage has fenced this host. */
	start_resources,    /* Pools come before volumes, because an overlay in a pool may name one. */
	map_volumes,        /* (disks/volumes.h) */
	refuse_base,        /* A disk is the backing file of another VM (disks/base.h). */
	refuse_image_below, /* A disk lies below the VM's own snapshot (disks/overlay.h). */
	undefine,           /* libvirt's own definition goes (definition/config_file.c). */
	resume_saved,       /* A guest with saved memory needs no boot (guest/saved.h). */
	make_image,         /* A stateless VM gets its overlay (disks/vm_image.h). */
	create,             /* QEMU starts, with a paused guest if that has to wait for others. */
	NULL};
static step_fn *const last_steps[] = {
	await_running,      /* libvirt confirms the state. */
	begin_order,        /* The domain gets its start mark (guest/order.h). */
	mark_drift,         /* Later changes by virsh will show (definition/drift.h). */
	finish,
	NULL};
/* clang-format on */

static int run(step_fn *const *steps, struct start *start, struct vrms_error *error)
{
	int rc = 0;

	while (rc == 0 && *steps != NULL) {
		rc = (*steps++)(start, error);
	}
	return rc;
}

/* A file server keeps the locks of a dead host until their lease is over (nfsd(7), nfsv4leasetime),
 * and one failed start bars this host for good (Pacemaker Explained, start-failure-is-fatal).  The
 * lock is never broken, and the last refusal comes in time to be the start's answer.  The backup of
 * a VM that is off holds its image for a moment, too. */
static int outwait_locks(struct start *start, struct vrms_error *error)
{
	struct vrms_vm *vm = start->vm;

	start->is_undefined = false;
	for (bool is_first = true;; is_first = false) {
		int64_t begin_ms = vrms_clock_now_ms(vm->call->clock);
		int rc = run(attempt_steps, start, error);

		vrms_lv_use_leave(&start->volumes);
		start->volumes = (struct vrms_lv_use){0};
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

static int start_it(struct start *start, struct vrms_error *error)
{
	struct vrms_vm *vm = start->vm;
	int rc = run(peer_steps, start, error);

	if (rc < 0) {
		return rc;
	}
	vrms_vm_remember_start(vm, wanted(vm));
	rc = outwait_locks(start, error);
	if (rc < 0 && !vrms_vm_may_still_happen(rc)) {
		vrms_vm_forget(vm); /* libvirt's own word: nothing is under way any more */
	}
	return rc < 0 ? vrms_error_wrap(error, rc, "start of \"%s\"", wanted(vm)->name) : 0;
}

/* A libvirtd that is restarted takes a start that was under way down with it: once it is back and
 * says that nothing runs, it is told again.  Saved memory is used up by the first attempt. */
static int start_in_spite_of_restarts(struct start *start, struct vrms_error *error)
{
	struct vrms_vm *vm = start->vm;
	int rc = start_it(start, error);

	for (int i = 0;
	     i < ATTEMPTS_MAX && rc == -ENOTCONN && !vrms_param_is_set(vm->config->snapshot); i++) {
		vrms_log(LOG_WARNING, "%s: %s; trying again", wanted(vm)->name, error->text);
		rc = run(host_checks, start, error);
		if (rc != 0) {
			return rc < 0 ? rc : 0;
		}
		rc = start_it(start, error);
	}
	return rc;
}

int vrms_vm_start(struct vrms_vm *vm, struct vrms_error *error)
{
	struct start start = {vm};
	int rc = read_definition(&start, error);

	if (rc == 0) {
		rc = run(host_checks, &start, error);
	}
	if (rc == DONE) {
		vrms_vm_adopt(vm, &start.look);
		vrms_vm_destination_clear_if_here(vm);
		start.domain = start.look.domain;
		return finish(&start, error);
	}
	if (rc == 0) {
		rc = run(cluster_checks, &start, error);
	}
	if (rc != 0) {
		return rc < 0 ? rc : 0;
	}
	rc = start_in_spite_of_restarts(&start, error);
	if (rc == 0 || vrms_vm_may_still_happen(rc)) {
		vm->host->log_event(vm->host->context, VRMS_BOOT_LOG_BOOT, vm->call->instance);
	}
	return rc < 0 ? rc : run(last_steps, &start, error);
}
