/* topology.h - may a second opinion be asked about a node? What the fencing topology says.
 *
 * A second opinion alone would be taken for a fence: Pacemaker goes by the exit status, and the
 * node would run on, and its machines start elsewhere.  So it may be asked only where the
 * topology puts another device beside it.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_QUORUM_FENCING_TOPOLOGY_H
#define VRMS_QUORUM_FENCING_TOPOLOGY_H

#include "common/error.h"
#include "pacemaker/cib.h"

/* What of the CIB is looked at: all but the status. */
#define VRMS_TOPOLOGY_SCOPE "configuration"

/* Looks at the levels for the node: by its name, a pattern or a node attribute.  Only one of these
 * kinds is used by Pacemaker; here all of them have to be right.
 *
 * cib:    the <configuration>, or the whole <cib>.
 * agent:  which type of fence device is no fence, such as "fence_vrms_verdict".
 * Returns 0, -ENOENT (no level for the node has such a device) or -EPERM (one has nothing else).
 * Source: Pacemaker Explained, "Fencing Topologies".
 */
VRMS_MUST_CHECK int vrms_topology_check_cib(const struct vrms_cib *cib, const char *node,
					    const char *agent, struct vrms_error *error);

/* Pacemaker has levels 1 to 9. */
enum {
	VRMS_TOPOLOGY_LEVELS_MAX = 9,
	VRMS_TOPOLOGY_DEVICES_MAX = 16,
	VRMS_TOPOLOGY_NAME_BYTES = 128
};

struct vrms_topology_level {
	const char *index;
	const xmlNode *element;
	int devices[VRMS_TOPOLOGY_DEVICES_MAX]; /* resources; names of none are left out */
	int device_count;
	bool asks_first; /* the first name is a second opinion, which is devices[0] */
	bool
	    has_watchdog; /* it names "watchdog", the fencer's own device for sbd, as no resource */
	/* This is the first other name that is no resource, or "".  The fencer knows such a device
	 * only if "stonith_admin --register" has made it. */
	char unknown[VRMS_TOPOLOGY_NAME_BYTES];
	/* The index is a plain number from 1 to 9.  The fencer ignores most other levels, but it
	 * accepts blanks around the number. */
	bool has_usual_index;
};

/* Finds the levels that the fencer uses for a node, in the order of the CIB, and returns their
 * number.  Levels for the node's name hide those for a pattern or an attribute
 * (find_topology_for_host()), and two elements with the same target and index are one level
 * (fenced_register_level()). */
int vrms_topology_levels(const struct vrms_cib *cib, const char *node,
			 struct vrms_topology_level levels[VRMS_TOPOLOGY_LEVELS_MAX]);

/* Steps through all levels for a node, whatever their index.  There can be more than
 * VRMS_TOPOLOGY_LEVELS_MAX, because its name, patterns and attributes each have their own.  *cursor
 * is NULL at first.  Returns false after the last level. */
bool vrms_topology_next_level(const struct vrms_cib *cib, const char *node, const xmlNode **cursor,
			      struct vrms_topology_level *ret_level);

/* A duration of the CIB, 24 days at most; fallback_ms for NULL and what is none. */
int64_t vrms_topology_ms(const char *text, int64_t fallback_ms);

/* The same for a device's pcmk_ACTION_timeout, as the cluster's fencer reads it.  Before Pacemaker
 * 2.1.8 that takes the leading number for seconds, so "2min" is 2 s (get_action_timeout()). */
typedef int64_t vrms_topology_read_ms(const char *text, int64_t fallback_ms);
vrms_topology_read_ms *vrms_topology_timeout_reader(const struct vrms_cib *cib);

/* These are the defaults of stonith-timeout and of the grace period of fence_vrms_verdict. */
enum { VRMS_TOPOLOGY_TIMEOUT_MS = 60000, VRMS_TOPOLOGY_GRACE_MS = 2000 };

/* The longest wait that pcmk_delay_base and pcmk_delay_max put before a device on any host. */
int64_t vrms_topology_delay_ms(const struct vrms_cib *cib, int device);

/* How long fences may take, over all members.  Only the time-outs of "off" count: a level of
 * several devices turns a reboot into off and on, and retries are made within the time-out
 * (op_phase_off() and update_remaining_timeout() of Pacemaker).  Where rules give a device other
 * parameters on some hosts, the worst value counts. */
struct vrms_topology_times {
	int64_t order_ms;   /* T of quorum/core/race.h: all real devices of one host, and 5 s */
	int64_t wait_ms;    /* as much of T as the second opinions' time-outs leave room for */
	int64_t timeout_ms; /* which would leave room for all of it */
};
struct vrms_topology_times vrms_topology_times(const struct vrms_cib *cib);

/* Returns false if stonith-action says that a fenced host stays off. */
bool vrms_topology_reboots(const struct vrms_cib *cib);

#endif
