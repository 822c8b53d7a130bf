/* chaos_rules.h - decides whether an observation shows that a VM runs twice, or is down unnoticed.
 * Two QEMU processes of one VM are normal during a migration, and for a short time after a fence at
 * the storage, so the observer cannot simply count them.
 *
 * The module is pure.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_LAB_CHAOS_CHAOS_RULES_H
#define VRMS_LAB_CHAOS_CHAOS_RULES_H

#include "lab/guest/guest.h"

/* One QEMU process. */
struct vrms_lab_copy {
	int node;
	uint64_t start_ticks;
	bool is_incoming; /* it was started as the target of a migration */
	bool is_paused;   /* libvirt has paused it for a start or a migration */
	bool is_frozen;   /* by SIGSTOP */
};

enum { VRMS_LAB_FOR_EVER = INT32_MAX };

/* Returns for how many milliseconds two processes of one VM may exist side by side.
 *
 * is_san_fenced: the cluster fences at the storage first, so the old process ends only after the
 * new one may have started.
 */
int64_t vrms_lab_copies_allowed_ms(const struct vrms_lab_copy *one,
				   const struct vrms_lab_copy *other, bool is_san_fenced);

/* The counters that a guest writes to its disk only go up.  If they have gone down, an older copy
 * of the VM has written to the disk. */
bool vrms_lab_has_two_writers(const struct vrms_guest_record *earlier,
			      const struct vrms_guest_record *later);

/* Returns true if a status has hidden the outage of a guest, which began at down_ms.
 *
 * The status last had an error at alarm_ms, or never with 0, and last had none at calm_ms.  The
 * minute begins anew with an error, because a guest needs time to boot after its cause has gone. */
bool vrms_lab_is_outage_hidden(int64_t down_ms, int64_t alarm_ms, int64_t calm_ms);

/* Returns true if libvirt's status file of a domain shows a guest that runs, but whose guest agent
 * has not connected.  An emulated Linux stays so for over a minute on a busy machine. */
bool vrms_lab_awaits_guest_agent(const char *status);

#endif
