/* vg_lock.h - the one lock of the cluster under which volume groups' metadata is written.
 *
 * Pure, and without a clock: the lock never passes on after a time.  A host asks with a ticket
 * above all that it has heard; each other host confirms, unless it holds the lock or waits with a
 * lower ticket (Ricart and Agrawala, CACM 24(1), 1981).  The asker holds the lock when it has
 * quorum, and each host of the node list has confirmed or is known to be off.
 *
 * A host that was confirmed is a suspect until it says that it is done, or is fenced.  Nobody
 * confirms or takes the lock while a suspect is away, however cleanly that one has left.
 *
 * Needs what CPG gives: messages and changes of the group in one order (cpg_overview(3)).
 * Sets of hosts are bits; which host has which bit is the caller's own matter.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_QUORUM_CORE_VG_LOCK_H
#define VRMS_QUORUM_CORE_VG_LOCK_H

#include <stdbool.h>
#include <stdint.h>

enum { VRMS_VG_LOCK_HOSTS_MAX = 64 };

enum vrms_vg_lock_phase { VRMS_VG_LOCK_IDLE, VRMS_VG_LOCK_WAITING, VRMS_VG_LOCK_HOLDING };

/* The values go over the wire. */
enum vrms_vg_lock_message_kind {
	VRMS_VG_LOCK_FREE,
	VRMS_VG_LOCK_ASK,
	VRMS_VG_LOCK_HELD,
	VRMS_VG_LOCK_YES
};

struct vrms_vg_lock_message {
	enum vrms_vg_lock_message_kind kind;
	uint64_t ticket; /* ASK, YES: a count in the upper half, the asker's node id in the lower */
	uint32_t
	    incarnation; /* the asker's: a daemon that has begun anew draws the old tickets again */
};

struct vrms_vg_lock_view {
	uint64_t self_bit, listed_bits, ring_bits;
	uint64_t group_bits; /* their vrmsd hears this one */
	uint32_t self_id;
	bool is_quorate;
};

/* Begin with zeros, a new .life, the last daemon's suspects, and HOLDING if its writer lives. */
struct vrms_vg_lock {
	uint32_t incarnation;
	struct vrms_vg_lock_view view;
	enum vrms_vg_lock_phase phase;
	uint64_t ticket, highest_ticket;
	uint64_t confirmed_bits, off_bits, possible_holder_bits;
	struct vrms_vg_lock_message
	    last[VRMS_VG_LOCK_HOSTS_MAX]; /* of each host; an ASK until it is answered */
};

enum vrms_vg_lock_event_kind {
	VRMS_VG_LOCK_VIEW,     /* view */
	VRMS_VG_LOCK_WANT,     /* a writer asks, and all earlier ones of this host have ended */
	VRMS_VG_LOCK_DONE,     /* the writer and its children have ended */
	VRMS_VG_LOCK_RECEIVED, /* message, from the host of bits */
	VRMS_VG_LOCK_OFF, /* bits: fenced or shut down, as Pacemaker has said since the last VIEW */
	VRMS_VG_LOCK_FENCED, /* bits */
};

struct vrms_vg_lock_event {
	enum vrms_vg_lock_event_kind kind;
	uint64_t bits;
	struct vrms_vg_lock_view view;
	struct vrms_vg_lock_message message;
};

/* To be sent to the whole group, in this order, after .possible_holder_bits are stored. */
struct vrms_vg_lock_plan {
	unsigned count;
	struct vrms_vg_lock_message messages[VRMS_VG_LOCK_HOSTS_MAX + 1];
};

void vrms_vg_lock_step(struct vrms_vg_lock *lock, const struct vrms_vg_lock_event *event,
		       struct vrms_vg_lock_plan *plan);

/* What a waiting host waits for; the first that applies. */
enum vrms_vg_lock_obstacle {
	VRMS_VG_LOCK_CLEAR,
	VRMS_VG_LOCK_NO_QUORUM,
	VRMS_VG_LOCK_NO_DAEMON,
	VRMS_VG_LOCK_LOST,
	VRMS_VG_LOCK_HOLDER_AWAY,
	VRMS_VG_LOCK_UNCONFIRMED,
};

/* ret_bits: the hosts that it is about. */
enum vrms_vg_lock_obstacle vrms_vg_lock_obstacle(const struct vrms_vg_lock *lock,
						 uint64_t *ret_bits);

#endif
