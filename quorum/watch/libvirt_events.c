/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "quorum/watch/libvirt_events.h"

#include <libvirt/libvirt.h> /* its numbers only: nothing of it is linked */
#include <string.h>

#include "hypervisor/vm_state.h"
#include "common/cleanup.h"

/* Any detail of the event. */
enum { ANY = -1 };

#define NOTE(words) IS(NOTE, words)
#define IS(kind, words)                                         \
	{                                                       \
		VRMS_VM_MESSAGE_##kind, VRMS_REASON_NONE, words \
	}
#define FAILED(why, words)                                            \
	{                                                             \
		VRMS_VM_MESSAGE_EVIDENCE, VRMS_REASON_VM_##why, words \
	}
#define REBOOTS(words)                                               \
	{                                                            \
		VRMS_VM_MESSAGE_NOTE, VRMS_REASON_VM_REBOOTED, words \
	}

/* Looked up from above: an event's special details stand before its ANY. */
static const struct {
	int event, detail;
	struct vrms_vm_sign sign;
} lifecycle[] = {
    {VIR_DOMAIN_EVENT_DEFINED, ANY, NOTE("defined")},
    {VIR_DOMAIN_EVENT_UNDEFINED, ANY, NOTE("undefined")},
    {VIR_DOMAIN_EVENT_STARTED, ANY, IS(RUNNING, "started")},
    {VIR_DOMAIN_EVENT_SUSPENDED, VIR_DOMAIN_EVENT_SUSPENDED_MIGRATED,
     IS(MOVING, "paused for a migration")},
    {VIR_DOMAIN_EVENT_SUSPENDED, VIR_DOMAIN_EVENT_SUSPENDED_POSTCOPY,
     IS(MOVING, "paused for a post-copy migration")},
    {VIR_DOMAIN_EVENT_SUSPENDED, VIR_DOMAIN_EVENT_SUSPENDED_IOERROR,
     FAILED(IO_ERROR, "paused by an I/O error")},
    {VIR_DOMAIN_EVENT_SUSPENDED, VIR_DOMAIN_EVENT_SUSPENDED_WATCHDOG,
     FAILED(WATCHDOG, "paused by its watchdog")},
    {VIR_DOMAIN_EVENT_SUSPENDED, VIR_DOMAIN_EVENT_SUSPENDED_POSTCOPY_FAILED,
     FAILED(POSTCOPY_FAILED, "paused by a failed post-copy migration")},
    {VIR_DOMAIN_EVENT_SUSPENDED, VIR_DOMAIN_EVENT_SUSPENDED_API_ERROR,
     FAILED(STOPPED_FAILED, "paused, and libvirt could not resume it")},
    {VIR_DOMAIN_EVENT_SUSPENDED, ANY, NOTE("paused on request")},
    {VIR_DOMAIN_EVENT_RESUMED, VIR_DOMAIN_EVENT_RESUMED_POSTCOPY_FAILED,
     FAILED(POSTCOPY_FAILED, "runs in the middle of a failed post-copy migration")},
    {VIR_DOMAIN_EVENT_RESUMED, ANY, IS(RUNNING, "resumed")},
    {VIR_DOMAIN_EVENT_STOPPED, VIR_DOMAIN_EVENT_STOPPED_SHUTDOWN,
     FAILED(STOPPED_SHUTDOWN, "stopped: shut down")},
    {VIR_DOMAIN_EVENT_STOPPED, VIR_DOMAIN_EVENT_STOPPED_CRASHED,
     FAILED(STOPPED_CRASHED, "stopped: crashed")},
    {VIR_DOMAIN_EVENT_STOPPED, VIR_DOMAIN_EVENT_STOPPED_FAILED,
     FAILED(STOPPED_FAILED, "stopped: failed")},
    {VIR_DOMAIN_EVENT_STOPPED, VIR_DOMAIN_EVENT_STOPPED_MIGRATED,
     IS(MOVED, "stopped: migrated away")},
    /* Libvirt starts it again from the snapshot; if it cannot, the monitor says so. */
    {VIR_DOMAIN_EVENT_STOPPED, VIR_DOMAIN_EVENT_STOPPED_FROM_SNAPSHOT,
     IS(MOVING, "stopped: reverts to a snapshot")},
    {VIR_DOMAIN_EVENT_STOPPED, VIR_DOMAIN_EVENT_STOPPED_SAVED,
     FAILED(STOPPED_DESTROYED, "stopped: saved")},
    {VIR_DOMAIN_EVENT_STOPPED, ANY, FAILED(STOPPED_DESTROYED, "destroyed")},
    /* The domain keeps running (processGuestCrashloadedEvent()), and kdump reboots the guest. */
    {VIR_DOMAIN_EVENT_CRASHED, VIR_DOMAIN_EVENT_CRASHED_CRASHLOADED,
     REBOOTS("its kernel panicked, and the guest writes a crash dump")},
    /* Libvirt may be about to boot it again (on_crash): its state tells a moment later. */
    {VIR_DOMAIN_EVENT_CRASHED, ANY, NOTE("its kernel panicked")},
    {VIR_DOMAIN_EVENT_SHUTDOWN, ANY, NOTE("shutting down")},
    {VIR_DOMAIN_EVENT_PMSUSPENDED, ANY, NOTE("asleep")},
};

static const struct vrms_vm_sign healths[VRMS_VM_HEALTH_COUNT] = {
    [VRMS_VM_OFF] = NOTE("off"),
    [VRMS_VM_HEALTHY] = IS(LISTED, "active"),
    [VRMS_VM_IO_ERROR] = FAILED(IO_ERROR, "found paused by an I/O error"),
    [VRMS_VM_NO_SPACE] = FAILED(IO_NO_SPACE, "found paused: no space"),
    [VRMS_VM_PANICKED] = FAILED(PANICKED, "found panicked"),
    [VRMS_VM_WATCHDOG] = FAILED(WATCHDOG, "found paused by its watchdog"),
    [VRMS_VM_CRASHED] = FAILED(STOPPED_CRASHED, "found crashed"),
    [VRMS_VM_NOT_RESUMED] = FAILED(STOPPED_FAILED, "found paused, libvirt could not resume it"),
    [VRMS_VM_KVM_ERROR] = FAILED(STOPPED_FAILED, "found paused by an error of KVM"),
    [VRMS_VM_POSTCOPY_FAILED] = FAILED(POSTCOPY_FAILED, "found in a failed migration"),
};

struct vrms_vm_sign vrms_vm_sign_lifecycle(int event, int detail)
{
	for (size_t i = 0; i < VRMS_COUNT_OF(lifecycle); i++) {
		if (lifecycle[i].event == event &&
		    (lifecycle[i].detail == detail || lifecycle[i].detail == ANY)) {
			return lifecycle[i].sign;
		}
	}
	return (struct vrms_vm_sign)NOTE("an unknown event of libvirt");
}

struct vrms_vm_sign vrms_vm_sign_io_error(int action, const char *why)
{
	if (action != VIR_DOMAIN_EVENT_IO_ERROR_PAUSE) {
		return (struct vrms_vm_sign)NOTE("a disk reports an I/O error to the guest");
	}
	if (why != NULL && strcmp(why, "enospc") == 0) {
		return (struct vrms_vm_sign)FAILED(IO_NO_SPACE, "paused: no space");
	}
	return (struct vrms_vm_sign)FAILED(IO_ERROR, "paused by an I/O error");
}

struct vrms_vm_sign vrms_vm_sign_watchdog(int action)
{
	if (action == VIR_DOMAIN_EVENT_WATCHDOG_PAUSE) {
		return (struct vrms_vm_sign)FAILED(WATCHDOG, "paused by its watchdog");
	}
	if (action == VIR_DOMAIN_EVENT_WATCHDOG_RESET) {
		return (struct vrms_vm_sign)REBOOTS("its watchdog fired");
	}
	/* A power-off is a lifecycle event. */
	return (struct vrms_vm_sign)NOTE("its watchdog fired");
}

struct vrms_vm_sign vrms_vm_sign_memory_failure(int action)
{
	if (action == VIR_DOMAIN_EVENT_MEMORY_FAILURE_ACTION_FATAL) {
		return (struct vrms_vm_sign)FAILED(MEMORY_FAILURE, "fatal memory failure");
	}
	return (struct vrms_vm_sign)NOTE("memory failure, handled");
}

struct vrms_vm_sign vrms_vm_sign_state(int state, int reason)
{
	return healths[vrms_vm_health_from(state, reason)];
}
