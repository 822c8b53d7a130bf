/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <errno.h>
#include <libvirt/libvirt.h>
#include <sys/param.h>

#include "agents/vm/vm.h"
#include "agents/vm/guest/crash_loop.h"
#include "agents/vm/disks/devices.h"
#include "agents/vm/guest/hang.h"
#include "agents/vm/disks/firmware.h"
#include "agents/vm/guest/frozen.h"
#include "agents/vm/guest/order.h"
#include "agents/vm/disks/overlay.h"
#include "agents/vm/migration/refresh.h"
#include "agents/vm/migration/stranded.h"
#include "agents/vm/guest/saved.h"
#include "agents/vm/actions/stop_cause.h"
#include "agents/vm/disks/volumes.h"
#include "common/log.h"

enum {
	LOOK_PERCENT = 25,  /* of the time left: libvirt's share for a first answer ... */
	START_PERCENT = 50, /* ... and for its word about a start that was cut off */
	REACH_PERCENT = 40, /* ... and for its return, without which no guest can be asked */
	REACH_MS_MAX = 60000,
	POLL_MS_MIN = 50, /* between looks at a guest that shuts down ... */
	POLL_MS_MAX = 500,
	REQUEST_MS_MAX = 2000,   /* for libvirt's word about a request; it goes on without us */
	RETRY_MS = 1000,         /* after a request that was refused */
	ASK_AGAIN_MS = 10000,    /* a guest in its firmware loses the first request */
	PROCESS_GRACE_MS = 5000, /* between TERM and KILL, when we end QEMU ourselves */
	TURN_BACK_MS = 10000,    /* for the source of an aborted migration to run again */
	RESERVE_MS_MIN = 5000,   /* what VirtualDomain keeps back of any time-out */
	EXIT_RESERVE_MS = 500,
	WRITES_RESERVE_MS = 1500,
	LOOK_MS_MAX = 10000, /* libvirt gets no more than this for a first answer */
};

/* The last moment at which the guest may still be waited for.
 *
 * Of a short time-out at most half is kept back; a quarter, unless the admin has asked for more.
 */
static int64_t destroy_at_ms(const struct vrms_vm *vm)
{
	int64_t reserve_ms = vm->config->destroy_reserve_ms;

	if (vm->call->lookup(vm->call->lookup_context, "destroy_reserve") == NULL) {
		reserve_ms = MIN(reserve_ms, MAX(vm->call->timeout_ms / 4, RESERVE_MS_MIN));
	}
	return vm->call->deadline_ms - MIN(reserve_ms, vm->call->timeout_ms / 2);
}

/* --- Asking the guest ----------------------------------------------------------------- */

enum readiness {
	IS_OFF,
	CAN_HEAR,    /* tell it to shut down */
	HAS_TO_WAKE, /* sleeps, or was paused by somebody who is not coming back for it */
	IS_BUSY,     /* libvirt has paused it for a job, and lets it run on afterwards */
	IS_DEAF,     /* its processors stand still for good */
};

static enum readiness judge(const struct vrms_domain_view *domain)
{
	if (!domain->present || domain->state == VIR_DOMAIN_SHUTOFF) {
		return IS_OFF;
	}
	if (vrms_vm_health_is_failure(vrms_vm_health_from(domain->state, domain->reason))) {
		return IS_DEAF;
	}
	switch (domain->state) {
	case VIR_DOMAIN_PMSUSPENDED:
		return HAS_TO_WAKE;
	case VIR_DOMAIN_SHUTDOWN:
		return IS_BUSY;
	case VIR_DOMAIN_PAUSED:
		return domain->reason == VIR_DOMAIN_PAUSED_USER ||
			       domain->reason == VIR_DOMAIN_PAUSED_UNKNOWN
			   ? HAS_TO_WAKE
			   : IS_BUSY;
	default:
		return CAN_HEAR;
	}
}

/* A migration whose other side has died leaves this side paused for good, and the machine would be
 * down for as long as the stop may take.  The target holds no guest yet.  The source runs on at
 * once if it can; after the switch-over it must not, for the target may have written to the disks.
 */
static bool stays_paused(struct vrms_vm *vm, const struct vrms_domain_view *domain,
			 int64_t waited_ms)
{
	/* The question would wait for a QEMU that is stuck in its migration. */
	if (domain->state == VIR_DOMAIN_PAUSED && domain->reason == VIR_DOMAIN_PAUSED_MIGRATION) {
		return !vm->has_run_here || waited_ms >= TURN_BACK_MS;
	}
	return vrms_vm_is_stranded(vm, domain);
}

/* What will be the same at the next try. */
static bool is_final(int rc)
{
	return rc == -ENOSYS || rc == -EACCES || rc == -EINVAL;
}

/* Asks once; when the chosen mode does not work, once more in libvirt's own.
 * Returns 0 when the guest was told, also when libvirt still waits for its agent. */
static int request_shutdown(struct vrms_vm *vm, const char *uuid, struct vrms_error *error)
{
	struct vrms_hypervisor *hypervisor = vm->hypervisor;
	const char *mode = vm->config->shutdown_mode;
	unsigned int flags = 0;
	int rc = vrms_shutdown_mode_parse(mode, &flags, error);

	hypervisor->deadline_ms = MIN(destroy_at_ms(vm), vrms_vm_now_ms(vm) + REQUEST_MS_MAX);
	if (rc == 0) {
		rc = hypervisor->ops->shutdown(hypervisor, uuid, flags, error);
	}
	if (rc < 0 && rc != -EINPROGRESS && rc != -ESRCH && rc != -ENOTCONN && mode != NULL &&
	    mode[0] != '\0') {
		vrms_log(LOG_WARNING, "%s: shutdown_mode=%s: %s; asking in libvirt's own way",
			 vrms_vm_name(vm), mode, error->text);
		rc = hypervisor->ops->shutdown(hypervisor, uuid, 0, error);
	}
	return rc == -EINPROGRESS || rc == -ESRCH ? 0 : rc;
}

/* One step of a shutdown.  Returns 0 when the guest has been told, -EAGAIN when not yet. */
static int approach(struct vrms_vm *vm, const struct vrms_domain_view *domain,
		    enum readiness readiness, struct vrms_error *error)
{
	if (readiness == IS_BUSY) {
		return -EAGAIN;
	}
	if (readiness == HAS_TO_WAKE) {
		vm->hypervisor->deadline_ms =
		    MIN(destroy_at_ms(vm), vrms_vm_now_ms(vm) + REQUEST_MS_MAX);
		int rc = vm->hypervisor->ops->resume(vm->hypervisor, domain->id.uuid, error);

		return rc == 0 ? -EAGAIN : rc;
	}
	return request_shutdown(vm, domain->id.uuid, error);
}

struct farewell {
	int64_t until_ms; /* then it is switched off */
	int64_t ask_at_ms;
	bool was_told;
};

/* Asks when it is time: a power button pressed before the guest's kernel listens is lost, and
 * libvirt refuses while another job has the machine.  Returns false when no further try can help.
 */
static bool ask(struct vrms_vm *vm, const struct vrms_domain_view *domain, enum readiness readiness,
		struct farewell *farewell)
{
	struct vrms_error error = {.text = ""};

	if (vrms_vm_now_ms(vm) < farewell->ask_at_ms) {
		return true;
	}
	int rc = approach(vm, domain, readiness, &error);
	if (rc == 0 && !farewell->was_told) {
		farewell->was_told = true;
		vrms_log(LOG_INFO, "%s: asked to shut down, has %lld s for it", domain->id.name,
			 (long long)(farewell->until_ms - vrms_vm_now_ms(vm)) / 1000);
	} else if (rc < 0 && rc != -EAGAIN && !farewell->was_told) {
		vrms_log(LOG_WARNING, "%s: cannot be asked to shut down: %s", domain->id.name,
			 error.text);
	}
	farewell->ask_at_ms = vrms_vm_now_ms(vm) + (rc == 0 ? ASK_AGAIN_MS : RETRY_MS);
	return farewell->was_told || !is_final(rc);
}

/* The guest has until the last moment, whatever happens to libvirtd and its answers meanwhile.
 * Returns true when libvirt says that it is off. */
static bool shut_down(struct vrms_vm *vm, const struct vrms_domain_id *id)
{
	struct vrms_error error = {.text = ""};
	struct farewell farewell = {.until_ms = destroy_at_ms(vm)};
	int64_t pause_ms = POLL_MS_MIN, began_ms = vrms_vm_now_ms(vm);

	while (vrms_vm_now_ms(vm) < farewell.until_ms) {
		struct vrms_domain_view domain;

		vm->hypervisor->deadline_ms = farewell.until_ms;
		int rc = vm->hypervisor->ops->find(vm->hypervisor, id->name, &domain, &error);
		enum readiness readiness = rc < 0 ? IS_BUSY : judge(&domain);

		if (readiness == IS_OFF) {
			return true;
		}
		if (rc == 0 && !farewell.was_told &&
		    stays_paused(vm, &domain, vrms_vm_now_ms(vm) - began_ms)) {
			vrms_log(LOG_NOTICE, "%s: paused by a migration that does not end",
				 id->name);
			return false;
		}
		if (readiness == IS_DEAF) {
			vrms_log(LOG_NOTICE, "%s: cannot shut down as it is: %s", id->name,
				 vrms_vm_health_text(
				     vrms_vm_health_from(domain.state, domain.reason)));
			return false;
		}
		if (rc == 0 && !ask(vm, &domain, readiness, &farewell)) {
			return false;
		}
		vrms_clock_sleep_ms(vm->call->clock,
				    MIN(pause_ms, farewell.until_ms - vrms_vm_now_ms(vm)));
		pause_ms = MIN(pause_ms + pause_ms / 4, POLL_MS_MAX);
	}
	vrms_log(LOG_NOTICE, "%s: did not shut down in time", id->name);
	return false;
}

/* --- Switching it off --------------------------------------------------------------------- */

/* Ends the process itself: the proof that it is gone, or the means. */
static int end_process(struct vrms_vm *vm, const struct vrms_domain_id *id,
		       struct vrms_error *error)
{
	return vm->host->end_process(vm->host->context, id->name, PROCESS_GRACE_MS,
				     vm->call->deadline_ms - EXIT_RESERVE_MS, error);
}

/* Half of what is left is libvirt's, the rest ours. */
static void destroy_by_libvirt(struct vrms_vm *vm, const struct vrms_domain_id *id)
{
	struct vrms_error error = {.text = ""};

	vrms_log(LOG_INFO, "%s: switching it off", id->name);
	vm->hypervisor->deadline_ms = vrms_vm_share_ms(vm, 50);
	int rc = vm->hypervisor->ops->destroy(vm->hypervisor, id->uuid, &error);
	if (rc < 0 && rc != -ESRCH) {
		vrms_log(LOG_WARNING, "%s: libvirt did not switch it off: %s", id->name,
			 error.text);
	}
}

/* Proof for what libvirt alone can see: other hypervisors, other nodes. */
static int prove_off(struct vrms_vm *vm, const struct vrms_domain_id *id, struct vrms_error *error)
{
	struct vrms_domain_view domain;

	if (vrms_vm_is_local_qemu(vm)) {
		return end_process(vm, id, error);
	}
	vm->hypervisor->deadline_ms = vm->call->deadline_ms - EXIT_RESERVE_MS;
	int rc = vm->hypervisor->ops->find(vm->hypervisor, id->name, &domain, error);
	if (rc < 0) {
		return rc;
	}
	return domain.present && domain.state != VIR_DOMAIN_SHUTOFF
		   ? vrms_error_set(error, -EIO, "domain \"%s\" still runs", id->name)
		   : 0;
}

static int stop_by_libvirt(struct vrms_vm *vm, const struct vrms_vm_look *look,
			   struct vrms_error *error)
{
	bool is_off = false;

	vm->hypervisor->deadline_ms = destroy_at_ms(vm);
	vrms_vm_note_overlays(vm, &look->domain);
	vrms_vm_save_config(vm, look->id.uuid);
	/* A domain that is starting up has no guest yet, unless it loads its saved memory. */
	bool is_empty = look->domain.state == VIR_DOMAIN_PAUSED &&
			look->domain.reason == VIR_DOMAIN_PAUSED_STARTING_UP &&
			!vrms_param_is_set(vm->config->snapshot);

	/* A guest that hangs or has never run has nothing to shut down or to save. */
	if (!vm->config->force_stop && !is_empty && !vrms_vm_is_hung(vm) &&
	    !vrms_vm_is_frozen(vm) && !vrms_vm_order_is_waiting(vm, &look->domain)) {
		vm->hypervisor->deadline_ms = destroy_at_ms(vm);
		is_off = vrms_vm_save_memory(vm, &look->id, destroy_at_ms(vm)) ||
			 shut_down(vm, &look->id);
	}
	if (!is_off) {
		destroy_by_libvirt(vm, &look->id);
	}
	return prove_off(vm, &look->id, error);
}

static int stop_by_process(struct vrms_vm *vm, const struct vrms_vm_look *look,
			   struct vrms_error *error)
{
	vrms_log(LOG_NOTICE, "%s: %s; ending its QEMU, process %d", look->id.name,
		 look->is_orphan ? "libvirt does not know it" : look->no_libvirt.text,
		 (int)look->pid);
	return end_process(vm, &look->id, error);
}

static int64_t look_until_ms(const struct vrms_vm *vm)
{
	return vrms_vm_share_up_to_ms(vm, LOOK_PERCENT, LOOK_MS_MAX);
}

/* A guest can be asked only through libvirt, and a call that was given up blocks all later ones: so
 * the first one waits.  To switch it off is not worth that. */
static int first_look(struct vrms_vm *vm, struct vrms_vm_look *look, struct vrms_error *error)
{
	if (vm->config->force_stop || !vrms_vm_has_process(vm)) {
		return vrms_vm_look_steadily(vm, look_until_ms(vm), look, error);
	}
	return vrms_vm_look_patiently(vm, vrms_vm_share_up_to_ms(vm, REACH_PERCENT, REACH_MS_MAX),
				      look, error);
}

/* Libvirt holds a machine's lock while it starts it, and a start may hang in the storage until long
 * after its action was given up.  Then there is no process yet and nobody answers: no proof. */
static bool may_yet_start(const struct vrms_vm *vm, const struct vrms_vm_look *look)
{
	return vm->may_be_starting && look->source == VRMS_VM_BY_PROCESS && !look->is_active &&
	       look->no_libvirt_rc == -ETIMEDOUT;
}

/* Waits for libvirt's word, or for the process that the start was to make. */
static int await_start(struct vrms_vm *vm, struct vrms_vm_look *look, struct vrms_error *error)
{
	int rc = vrms_vm_look_steadily(vm, vrms_vm_share_ms(vm, START_PERCENT), look, error);

	return rc == 0 && may_yet_start(vm, look)
		   ? vrms_error_set(error, -EBUSY,
				    "libvirt was told to start it, does not answer (%s), and may "
				    "still do so",
				    look->no_libvirt.text)
		   : rc;
}

/* Until nothing is left: another candidate may run as well. */
static int stop_all(struct vrms_vm *vm, struct vrms_vm_look *look, struct vrms_error *error)
{
	int rc = may_yet_start(vm, look) ? await_start(vm, look, error) : 0;

	while (rc == 0 && look->is_active && vrms_ocf_call_left_ms(vm->call, EXIT_RESERVE_MS) > 0) {
		if (look->source == VRMS_VM_BY_PROCESS || look->is_orphan) {
			rc = stop_by_process(vm, look, error);
		} else {
			rc = stop_by_libvirt(vm, look, error);
		}
		if (rc < 0) {
			return rc;
		}
		rc = vrms_vm_look_steadily(vm, look_until_ms(vm), look, error);
		if (rc == 0 && look->is_active) {
			vrms_clock_sleep_ms(vm->call->clock, POLL_MS_MAX);
		}
	}
	return rc;
}

/* It may run elsewhere next: what libvirt keeps here must not bring it up a second time, or put old
 * memory over its disks. */
static void leave_nothing_to_start(struct vrms_vm *vm, const struct vrms_domain_view *domain)
{
	struct vrms_error error = {.text = ""};

	if (vm->is_guess) {
		return;
	}
	vm->hypervisor->deadline_ms = look_until_ms(vm);
	vrms_vm_forbid_autostart(vm, domain);
	if (domain->reason == VIR_DOMAIN_SHUTOFF_SAVED &&
	    vrms_vm_undefine(vm, domain, &error) < 0) {
		vrms_log(LOG_WARNING, "%s: %s", domain->id.name, error.text);
	}
}

int vrms_vm_stop(struct vrms_vm *vm, struct vrms_error *error)
{
	struct vrms_vm_look look;
	int rc = vrms_vm_identify(vm, error);

	if (rc < 0) {
		/* Config is not set, and never was while something ran here.  A stop that fails
		 * would cost the node. */
		vrms_log(LOG_NOTICE, "%s: nothing of resource \"%s\" was started on this host",
			 error->text, vm->call->instance);
		return 0;
	}
	vrms_vm_forget_cache(vm);
	bool had_waiter = vrms_vm_order_dismiss(vm);

	vrms_vm_note_devices(vm);
	rc = first_look(vm, &look, error);
	if (rc == 0 && look.is_active && vrms_vm_refresh_if_unsettled(vm, &look)) {
		return 0;
	}
	const char *cause = rc == 0 ? vrms_vm_stop_cause(vm, &look) : NULL;

	if (rc == 0) {
		rc = stop_all(vm, &look, error);
	}
	if (rc < 0) {
		return vrms_error_wrap(error, rc, "stop of \"%s\"", vrms_vm_name(vm));
	}
	if (look.is_active) {
		return vrms_error_set(error, -ETIMEDOUT, "stop of \"%s\": it still runs",
				      look.id.name);
	}
	if (cause != NULL) {
		vm->host->log_event(vm->host->context, cause, vm->call->instance);
	}
	leave_nothing_to_start(vm, &look.domain);
	rc = vrms_vm_await_writes(vm, vm->call->deadline_ms - WRITES_RESERVE_MS, error);
	if (rc < 0) {
		return rc;
	}
	vrms_vm_forget(vm);
	vrms_vm_unmap_volumes(vm);
	vrms_vm_crash_loop_count(vm);
	if (had_waiter) {
		(void)vrms_vm_order_publish(vm, false, LOG_WARNING);
	}
	vrms_vm_firmware_send(vm);
	(void)vrms_vm_refresh_if_unsettled(vm, &look);
	return 0;
}
