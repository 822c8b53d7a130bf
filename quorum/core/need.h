/* need.h - turns the results of one host's probes into the state of a need.
 *
 * A need is something that VMs use on their host, such as a file system, a LUN, a bridge or
 * libvirt. Times come from the host's monotonic clock, and are above 0.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_QUORUM_CORE_NEED_H
#define VRMS_QUORUM_CORE_NEED_H

#include <stdbool.h>
#include <stdint.h>

enum {
	VRMS_NEED_PROBE_MS = 1000,  /* the pause between two probes */
	VRMS_NEED_NOTICE_MS = 5000, /* A shorter fault is not reported. */
	VRMS_NEED_RECOVERY_MS = 30000,
	/* VMs leave a host whose uplink has been down for so long.  Such a link recovers slowly, so
	 * that the VMs do not return while it flaps. */
	VRMS_NEED_UPLINK_MS = 20000,
	VRMS_NEED_UPLINK_RECOVERY_MS = 600000,
};

enum vrms_need_kind { VRMS_NEED_STORAGE, VRMS_NEED_NETWORK, VRMS_NEED_LIBVIRT };

/* The worst state comes first.  Hosts send these numbers to each other. */
enum vrms_need_state {
	VRMS_NEED_FAILED,  /* It hangs or gives errors, and so do the guests that use it. */
	VRMS_NEED_MISSING, /* No VM can start with it, but a guest that has it open may work. */
	VRMS_NEED_UNKNOWN,
	VRMS_NEED_RECOVERING,
	VRMS_NEED_WORKS,
};

struct vrms_need_view {
	enum vrms_need_state state;
	int64_t for_ms; /* how long the probes have had their present result */
};

/* It begins zeroed, except for the kind. */
struct vrms_need {
	enum vrms_need_kind kind;
	enum vrms_need_state result; /* of the last probe */
	int64_t since_ms;            /* when the probes began to have that result; 0: never */
	int64_t probe_ms;            /* when the probe began that has not returned yet, or 0 */
	int64_t recovered_ms;        /* when the recovery ends; 0: the need has never worked */
	int64_t recovery_ms;         /* how long it takes */
};

/* Records that the probe which began at need->probe_ms has found FAILED, MISSING or WORKS. */
void vrms_need_record(struct vrms_need *need, enum vrms_need_state result, int64_t now_ms);

/* Makes a new need begin as one that is recovering.  It is for a need that did not work when the
 * probes were interrupted. */
void vrms_need_resume(struct vrms_need *need, int64_t now_ms);

struct vrms_need_view vrms_need_view(const struct vrms_need *need, int64_t now_ms);

#endif
