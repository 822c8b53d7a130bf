/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <errno.h>
#include <libvirt/libvirt.h>
#include <sys/param.h>
#include <sys/stat.h>

#include "agents/vm/vm.h"
#include "agents/vm/migration/destination.h"
#include "agents/vm/disks/devices.h"
#include "agents/vm/guest/hang.h"
#include "agents/vm/definition/drift.h"
#include "agents/vm/disks/firmware.h"
#include "agents/vm/guest/frozen.h"
#include "agents/vm/guest/order.h"
#include "agents/vm/disks/overlay.h"
#include "agents/vm/vm_record.h"
#include "agents/vm/migration/refresh.h"
#include "agents/vm/migration/stranded.h"
#include "agents/vm/disks/volumes.h"
#include "agents/vm/guest/wait.h"
#include "common/file.h"
#include "common/log.h"
#include "common/word_list.h"
#include "pacemaker/cib_sick.h"

enum {
	ANSWER_PERCENT = 50,   /* of the time left: libvirt's share, the rest is for /proc ... */
	ANSWER_MS_MAX = 10000, /* ... and no more than this */
	RESUME_RESERVE_MS = 2000,
	RESUME_PROOF_MS = 1000, /* it runs this long: the disks answer */
	RESUME_RETRY_MS = 1000,
	ELSEWHERE_MS = 100000, /* An array may take 90 s to take over. */
	REOPENING_MS = 30000,
	RESUMED_LAST = 0, /* This stands for the time of the first error after the last attempt. */
	MARK_AGE_S_MAX = 30,
	MARK_BYTES_MAX = 1 << 20,
	WRITES_MS_MAX = 2000, /* for the last writes of a dead QEMU; the stop waits longer */
};

static int64_t answer_until_ms(const struct vrms_vm *vm)
{
	return vrms_vm_share_up_to_ms(vm, ANSWER_PERCENT, ANSWER_MS_MAX);
}

/* --- Paused by an I/O error -------------------------------------------------------- */

static void describe_io_error(struct vrms_vm *vm, const struct vrms_domain_id *id,
			      struct vrms_error *error)
{
	char disks[256] = "";
	struct vrms_hypervisor *hypervisor = vm->hypervisor;

	if (hypervisor->storage->get_disk_errors(hypervisor, id->uuid, disks, sizeof(disks), NULL) <
	    0) {
		disks[0] = '\0';
	}
	(void)vrms_error_set(error, -EIO, "domain \"%s\" is %s%s%s%s", id->name,
			     vrms_vm_health_text(VRMS_VM_IO_ERROR), disks[0] == '\0' ? "" : " (",
			     disks, disks[0] == '\0' ? "" : ")");
}

/* QEMU repeats the failed requests when it continues: no better question to the disks exists. */
static bool try_resume(struct vrms_vm *vm, const struct vrms_domain_id *id)
{
	struct vrms_error error = {.text = ""};
	struct vrms_domain_view domain;
	struct vrms_hypervisor *hypervisor = vm->hypervisor;

	if (hypervisor->ops->resume(hypervisor, id->uuid, &error) < 0) {
		vrms_log(LOG_INFO, "%s: %s", id->name, error.text);
		return false;
	}
	vrms_clock_sleep_ms(vm->call->clock, RESUME_PROOF_MS);
	return hypervisor->ops->find(hypervisor, id->name, &domain, &error) == 0 &&
	       domain.present &&
	       vrms_vm_health_from(domain.state, domain.reason) == VRMS_VM_HEALTHY;
}

static bool resume_in_time(struct vrms_vm *vm, const struct vrms_domain_id *id)
{
	int64_t left_ms = vrms_ocf_call_left_ms(vm->call, RESUME_RESERVE_MS + RESUME_PROOF_MS);
	struct vrms_deadline deadline =
	    vrms_deadline_in(vm->call->clock, MIN(left_ms, vm->config->io_error_wait_ms));

	vm->hypervisor->deadline_ms = deadline.end_ms + RESUME_PROOF_MS;
	while (!try_resume(vm, id)) {
		if (!vrms_deadline_pause_within(&deadline, RESUME_RETRY_MS)) {
			return false;
		}
	}
	vrms_log(LOG_NOTICE, "%s: continued after an I/O error", id->name);
	return true;
}

static bool is_storage_elsewhere(const struct vrms_vm *vm)
{
	char *ids VRMS_CLEANUP(vrms_freep) = vrms_file_load(MARK_BYTES_MAX, VRMS_SICK_STORAGE_MARK);
	struct stat mark;

	return vrms_text_has_word(ids ?: "", " ", vm->call->instance) &&
	       stat(VRMS_SICK_STORAGE_MARK, &mark) == 0 &&
	       vrms_clock_date_s() - mark.st_mtime <= MARK_AGE_S_MAX;
}

/* Returns for how long the errors may last before a restart, or -1 if a restart would not help. */
static int64_t find_patience_ms(struct vrms_vm *vm, const struct vrms_domain_id *id)
{
	if (is_storage_elsewhere(vm)) {
		return ELSEWHERE_MS;
	}
	return vrms_vm_inspect_storage(vm, id).state == VRMS_STORAGE_NEEDS_REOPENING ? REOPENING_MS
										     : -1;
}

/* A probe resumes nothing: its host may return from a fence at the storage, and the guest's pending
 * write would then reach a disk that another host uses. */
static bool waits_for_storage(struct vrms_vm *vm, const struct vrms_domain_id *id)
{
	int64_t since_ms = vrms_vm_number_read(vm->call->instance, VRMS_VM_IO_SINCE);
	int64_t patience_ms = find_patience_ms(vm, id);

	if (since_ms == VRMS_VM_NO_NUMBER || patience_ms < 0) {
		since_ms = vrms_vm_now_ms(vm);
	}
	if (since_ms == RESUMED_LAST) {
		return false;
	}
	vm->hypervisor->deadline_ms = answer_until_ms(vm);
	bool is_last = patience_ms >= 0 && vrms_vm_now_ms(vm) - since_ms >= patience_ms;
	bool runs = !vm->call->is_probe && try_resume(vm, id);

	/* A request may take seconds to fail again, so only the next monitor ends the count. */
	vrms_vm_number_write(vm->call->instance, VRMS_VM_IO_SINCE,
			     is_last           ? RESUMED_LAST
			     : patience_ms < 0 ? VRMS_VM_NO_NUMBER
					       : since_ms);
	vrms_log(LOG_WARNING, "%s: an I/O error has paused it, and it %s", id->name,
		 runs ? "was resumed" : "waits for its storage");
	return runs || !is_last;
}

/* True when the monitor goes on as if the machine were healthy. */
static bool is_io_error_tolerated(struct vrms_vm *vm, const struct vrms_domain_id *id,
				  struct vrms_error *error)
{
	describe_io_error(vm, id, error);
	if (vm->config->on_io_error == VRMS_ON_IO_ERROR_IGNORE) {
		vrms_log(LOG_WARNING, "%s; on_io_error=ignore", error->text);
		vrms_error_clear(error);
		return true;
	}
	if (vm->config->on_io_error == VRMS_ON_IO_ERROR_RESUME && resume_in_time(vm, id)) {
		vrms_error_clear(error);
		return true;
	}
	return false;
}

/* --- Running ------------------------------------------------------------------------ */

static int check_services(struct vrms_vm *vm, const struct vrms_vm_look *look,
			  struct vrms_error *error)
{
	vrms_vm_wait_take_over(vm, &look->domain);
	/* A guest that waits for another VM, or still boots, cannot answer yet.  One that boots may
	 * already write to a snapshot. */
	if (vrms_vm_order_follow(vm, &look->domain)) {
		if (look->domain.state == VIR_DOMAIN_RUNNING) {
			vm->hypervisor->deadline_ms = answer_until_ms(vm);
			(void)vrms_vm_note_overlays(vm, &look->domain);
		}
		return 0;
	}
	int rc = vrms_vm_hang_check(vm, look, error);

	if (rc == 0) {
		rc = vrms_vm_run_scripts(vm, error);
	}
	if (rc < 0) {
		vrms_vm_forget_cache(vm);
		return rc;
	}
	if (look->source == VRMS_VM_BY_LIBVIRT) {
		vm->hypervisor->deadline_ms = answer_until_ms(vm);
		vrms_vm_forbid_autostart(vm, &look->domain);
		vrms_vm_number_write(vm->call->instance, VRMS_VM_IO_SINCE, VRMS_VM_NO_NUMBER);
		vrms_vm_mark_drift(vm, &look->domain, false);
		/* The cache is written before the disks are read, so that a snapshot taken
		 * meanwhile makes it stale. */
		vrms_vm_remember(vm, &look->id);
		if (!vrms_vm_note_overlays(vm, &look->domain)) {
			vrms_vm_forget_cache(vm);
		}
		vrms_vm_save_config(vm, look->id.uuid);
		if (!vm->has_run_here) {
			vrms_vm_firmware_send(vm);
		}
	}
	return 0;
}

/* --- The three kinds of answers ------------------------------------------------------- */

static int judge_process(struct vrms_vm *vm, const struct vrms_vm_look *look,
			 struct vrms_error *error)
{
	if (!look->is_active) {
		vrms_log(LOG_WARNING,
			 "%s: libvirt: %s; there is no QEMU process, so it does not run",
			 look->id.name, look->no_libvirt.text);
		vm->exit_code = VRMS_OCF_NOT_RUNNING;
		return 0;
	}
	if (look->process_state == VRMS_QEMU_STOPPED) {
		return vrms_error_set(error, -EIO,
				      "domain \"%s\": its QEMU, process %d, is stopped by a signal",
				      look->id.name, (int)look->pid);
	}
	vrms_log(LOG_WARNING, "%s: libvirt: %s; its QEMU, process %d, runs", look->id.name,
		 look->no_libvirt.text, (int)look->pid);
	return check_services(vm, look, error);
}

static int judge_inactive(struct vrms_vm *vm, const struct vrms_vm_look *look)
{
	if (vrms_vm_health_is_failure(look->health)) {
		vrms_log(LOG_WARNING, "%s: is off, it has %s", look->id.name,
			 vrms_vm_health_text(look->health));
	}
	if (!vm->is_guess) {
		vrms_vm_forbid_autostart(vm, &look->domain);
	}
	vrms_vm_forget(vm);
	vm->exit_code = VRMS_OCF_NOT_RUNNING;
	return 0;
}

/* A guest whose kernel has panicked may be described to boot again: libvirt does that, after it has
 * written out its memory. */
static bool boots_again(struct vrms_vm *vm, const struct vrms_vm_look *look)
{
	char *xml VRMS_CLEANUP(vrms_freep) = NULL;

	if (look->health != VRMS_VM_PANICKED ||
	    vm->hypervisor->ops->get_xml(vm->hypervisor, look->id.uuid, &xml, NULL) < 0 ||
	    !vrms_vm_reboots_after_panic(xml)) {
		return false;
	}
	vrms_log(LOG_WARNING, "%s: its kernel has panicked; libvirt boots it again", look->id.name);
	return true;
}

static int judge_active(struct vrms_vm *vm, const struct vrms_vm_look *look,
			struct vrms_error *error)
{
	if (look->health == VRMS_VM_IO_ERROR) {
		vrms_vm_forget_cache(vm);
		if (vrms_vm_retry_full_disks(vm, &look->id) ||
		    (vm->config->on_io_error == VRMS_ON_IO_ERROR_WAIT &&
		     waits_for_storage(vm, &look->id))) {
			vrms_vm_hang_excuse(vm);
			return 0; /* Its services cannot have answered. */
		}
		return is_io_error_tolerated(vm, &look->id, error) ? check_services(vm, look, error)
								   : -EIO;
	}
	if (vrms_vm_health_is_failure(look->health) && !boots_again(vm, look)) {
		vrms_vm_forget_cache(vm);
		return vrms_error_set(error, -EIO, "domain \"%s\" is %s", look->id.name,
				      vrms_vm_health_text(look->health));
	}
	vm->hypervisor->deadline_ms = answer_until_ms(vm);
	if (vrms_vm_is_stranded(vm, &look->domain)) {
		vrms_vm_forget_cache(vm);
		return vrms_vm_stranded_fail(vm, error);
	}
	int rc = vrms_vm_frozen_check(vm, look, error);

	if (rc == 0) {
		return check_services(vm, look, error);
	}
	vrms_vm_forget_cache(vm);
	vrms_vm_hang_excuse(vm);
	return MIN(rc, 0);
}

static int judge(struct vrms_vm *vm, const struct vrms_vm_look *look, struct vrms_error *error)
{
	if (look->source == VRMS_VM_BY_PROCESS) {
		return judge_process(vm, look, error);
	}
	if (look->is_orphan) {
		return vrms_error_set(
		    error, -EIO, "QEMU of \"%s\", process %d, runs, but libvirt does not know it",
		    look->id.name, (int)look->pid);
	}
	return look->is_active ? judge_active(vm, look, error) : judge_inactive(vm, look);
}

/* A probe on the target during the copy must not make Pacemaker see the VM on two hosts.  The
 * source has this host probed again when the VM has arrived. */
static bool is_incoming(const struct vrms_vm *vm, const struct vrms_vm_look *look)
{
	return vm->call->is_probe && !vm->has_run_here && !vm->may_be_starting &&
	       look->domain.state == VIR_DOMAIN_PAUSED &&
	       (look->domain.reason == VIR_DOMAIN_PAUSED_MIGRATION ||
		look->domain.reason == VIR_DOMAIN_PAUSED_STARTING_UP);
}

int vrms_vm_monitor(struct vrms_vm *vm, struct vrms_error *error)
{
	struct vrms_vm_look look;
	int rc = vrms_vm_identify(vm, error);

	if (rc < 0) {
		/* Config is not set, and never was while something ran here. */
		vrms_log(LOG_WARNING, "%s: nothing runs here that is known to be this resource",
			 error->text);
		vm->exit_code = VRMS_OCF_NOT_RUNNING;
		return 0;
	}
	if (vm->config_rc < 0) {
		vrms_log(LOG_WARNING, "%s: %s", vrms_vm_name(vm), vm->config_error.text);
	}
	rc = vrms_vm_look_steadily(vm, answer_until_ms(vm), &look, error);
	if (rc < 0) {
		return vrms_error_wrap(error, rc, "cannot tell whether \"%s\" runs",
				       vrms_vm_name(vm));
	}
	if (vrms_vm_is_late_monitor(vm, &look)) {
		return 0;
	}
	if (is_incoming(vm, &look)) {
		vm->exit_code = VRMS_OCF_NOT_RUNNING;
		return 0;
	}
	if (look.is_active) {
		vrms_vm_note_devices(vm);
		vrms_vm_adopt(vm, &look);
	} else if (vrms_vm_await_writes(vm,
					vrms_vm_share_up_to_ms(vm, ANSWER_PERCENT, WRITES_MS_MAX),
					error) < 0) {
		return -EIO; /* No stop would follow a probe that says "not running". */
	} else if (vrms_vm_has_left_unseen(vm, &look) &&
		   !(vrms_vm_follow(vm) && vm->call->is_probe)) {
		return 0; /* The guest has not failed, and must not be started again. */
	}
	rc = judge(vm, &look, error);
	/* This comes last, because only the record shows the VM until the probe's result does.  The
	 * start that follows a failure still needs it. */
	if (rc == 0 && look.is_active && vm->call->is_probe) {
		vrms_vm_destination_clear_if_here(vm);
	}
	return rc;
}
