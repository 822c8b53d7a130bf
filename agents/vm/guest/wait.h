/* wait.h - the waiter, which takes a marked domain to the end of its start (see guest/order.h).
 *
 * It resumes the guest when the VMs before it are ready, then tests the guest until it is ready
 * itself, and removes the mark.  Each of the two phases ends at a time limit, but the second is
 * not timed while the administrator has paused the guest.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_AGENTS_VM_GUEST_WAIT_H
#define VRMS_AGENTS_VM_GUEST_WAIT_H

#include "agents/vm/vm.h"
#include "pacemaker/cib.h"
#include "pacemaker/cib_follow.h"

/* The time that one step may take; the caller sets the deadline of vm->call by it. */
enum { VRMS_VM_WAIT_STEP_MS = 60000 };

/* Zeroed before the first step, except for the name. */
struct vrms_vm_wait {
	const char *domain;
	int64_t since_ms; /* of the mark to which began_ms belongs */
	int64_t began_ms; /* the same moment on the call's clock, which does not jump */
	int64_t limit_ms; /* of the wait for other VMs; 0 until Pacemaker has answered */
	int64_t seen_ms;  /* when libvirt last answered a step, on the call's clock; or 0 */
	bool has_warned;  /* that Pacemaker does not take the attribute */
	struct vrms_cib_follower follower;
	struct vrms_cib *copy; /* vm-watch's copy of the CIB while the guest waits, or NULL */
};

void vrms_vm_wait_done(struct vrms_vm_wait *wait);

/* Takes one step.  Returns the pause before the next one in milliseconds, or 0 at the end. */
int64_t vrms_vm_wait_step(struct vrms_vm *vm, struct vrms_vm_wait *wait);

/* Writes a time of the monotonic clock into the waiter's file, as a sign that the waiter works. */
void vrms_vm_wait_stamp(int fd, int64_t seen_ms);

/* Lets the monitor dismiss a waiter whose stamp is several steps old, and end the wait if that is
 * due.  vrms_vm_order_follow() then starts a new waiter. */
void vrms_vm_wait_take_over(struct vrms_vm *vm, const struct vrms_domain_view *domain);

#endif
