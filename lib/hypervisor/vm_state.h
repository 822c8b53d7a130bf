/* vm_state.h - what a libvirt domain state means for a cluster: healthy, off, or failed and why.
 *
 * Pure.  The one table that monitor, start, the daemon and the simulator's checks share.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_HYPERVISOR_VM_STATE_H
#define VRMS_HYPERVISOR_VM_STATE_H

#include <stdbool.h>

enum vrms_vm_health {
	VRMS_VM_OFF,      /* shut off, or not defined at all: "not running" */
	VRMS_VM_HEALTHY,  /* runs, or is on its way between two states by somebody's will: booting,
			     paused by an admin, for a migration, a save, a snapshot or a dump,
			     pmsuspended, shutting down */
	VRMS_VM_IO_ERROR, /* paused because a disk failed */
	VRMS_VM_PANICKED, /* the guest kernel panicked (crashed, or paused by it) */
	VRMS_VM_WATCHDOG, /* paused by its watchdog */
	VRMS_VM_CRASHED,  /* QEMU says crashed, or the domain was shut off by a crash */
	VRMS_VM_POSTCOPY_FAILED, /* paused in the middle of a failed post-copy migration */
	VRMS_VM_NOT_RESUMED,     /* paused by libvirt for a job, which could not resume it */
	VRMS_VM_KVM_ERROR,       /* paused by QEMU, for KVM cannot go on; only a reset helps */
	VRMS_VM_NO_SPACE,        /* paused because its storage is full, which is no failure */
	VRMS_VM_HEALTH_COUNT
};

/* A reason of ours for VIR_DOMAIN_PAUSED: libvirt calls it unknown, QEMU "internal-error".
 * Source: QEMU's kvm_cpu_exec(), RUN_STATE_INTERNAL_ERROR. */
enum { VRMS_PAUSED_KVM_ERROR = 1000 };

/* vrms_domain_stats_state() gives this reason in place of an I/O error that is a lack of space. */
enum { VRMS_PAUSED_NO_SPACE = 1001 };

/* True where libvirt's word is not enough, and QEMU has to be asked. */
bool vrms_vm_state_is_unexplained(int state, int reason);

/* state, reason: as virDomainGetState() gives them (libvirt's virDomainState and its reasons).
 * Unknown pairs: a running-like state is HEALTHY, a shutoff-like one OFF.
 */
enum vrms_vm_health vrms_vm_health_from(int state, int reason);

/* True for the values that a monitor reports as a failure. */
bool vrms_vm_health_is_failure(enum vrms_vm_health health);

/* "paused by an I/O error" ...: completes "the domain is ...". */
const char *vrms_vm_health_text(enum vrms_vm_health health);

/* Returns that text if the admin has to know of it, and NULL for a domain that is well or off. */
const char *vrms_vm_health_trouble(enum vrms_vm_health health);

/* True when the definition says that libvirt boots the guest again after a panic: until then its
 * state is "crashed".
 *
 * xml: as libvirt writes it.
 * Source: formatdomain, "Events configuration", on_crash.
 */
bool vrms_vm_reboots_after_panic(const char *xml);

/* Returns whether a domain in this state is paused by an incoming or an outgoing migration. */
bool vrms_vm_is_paused_by_migration(int state, int reason);

#endif
