/* vg_lock.h - the protocol of the cluster-wide lock under which the metadata of volume groups is
 * written.
 *
 * LVM's metadata on shared storage is damaged if two hosts write it at once.  A host requests the
 * lock with a ticket above all tickets that it has received.  Every other host confirms the
 * request, unless it holds the lock or waits with a lower ticket (Ricart and Agrawala, CACM 24(1),
 * 1981).  The requester holds the lock once it has quorum and every host of the node list has
 * confirmed or is known to be off.
 *
 * A host whose request was confirmed counts as a possible holder until it reports that it is done,
 * or until it is fenced.  While a possible holder is absent, no host confirms a request or takes
 * the lock, even if the absent host has left cleanly.  The lock never expires, so this pure module
 * needs no clock.
 *
 * The protocol relies on CPG to deliver messages and changes of the group in the same order
 * everywhere (cpg_overview(3)).  Sets of hosts are bit masks, and the caller assigns the bits to
 * the hosts.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_QUORUM_CORE_VG_LOCK_H
#define VRMS_QUORUM_CORE_VG_LOCK_H

#include <stdbool.h>
#include <stdint.h>

enum { VRMS_VG_LOCK_HOSTS_MAX = 64 };

enum vrms_vg_lock_phase { VRMS_VG_LOCK_IDLE, VRMS_VG_LOCK_WAITING, VRMS_VG_LOCK_HOLDING };

/* These values are sent between hosts and must not change. */
enum vrms_vg_lock_message_kind {
	VRMS_VG_LOCK_FREE,
	VRMS_VG_LOCK_ASK,
	VRMS_VG_LOCK_HELD,
	VRMS_VG_LOCK_YES
};

struct vrms_vg_lock_message {
	enum vrms_vg_lock_message_kind kind;
	/* In ASK and YES, the upper half is a counter and the lower half the requester's id. */
	uint64_t ticket;
	/* This identifies the requester's vrmsd process, because a restarted one uses the old
	 * tickets again. */
	uint32_t incarnation;
};

struct vrms_vg_lock_view {
	uint64_t self_bit, listed_bits, ring_bits;
	uint64_t group_bits; /* the hosts whose vrmsd is in the CPG group */
	uint32_t self_id;
	bool is_quorate;
};

/* The state of one host.  Initialize it with zeros, a new .incarnation and the possible holders
 * that the previous vrmsd has stored.  The phase is HOLDING if a writer from that time still runs.
 */
struct vrms_vg_lock {
	uint32_t incarnation;
	struct vrms_vg_lock_view view;
	enum vrms_vg_lock_phase phase;
	uint64_t ticket, highest_ticket;
	uint64_t confirmed_bits, off_bits, possible_holder_bits;
	/* The last message of each host.  An ASK stays here until it is confirmed. */
	struct vrms_vg_lock_message last[VRMS_VG_LOCK_HOSTS_MAX];
};

enum vrms_vg_lock_event_kind {
	VRMS_VG_LOCK_VIEW, /* the membership has changed to .view */
	VRMS_VG_LOCK_WANT, /* a writer wants the lock, and this host's earlier writers have ended */
	VRMS_VG_LOCK_DONE, /* the writer and its children have ended */
	/* .message has arrived from the host in .bits */
	VRMS_VG_LOCK_RECEIVED,
	/* Since the last VIEW, Pacemaker has reported the hosts in .bits as fenced or shut down. */
	VRMS_VG_LOCK_OFF,
	VRMS_VG_LOCK_FENCED, /* the hosts in .bits were fenced */
};

struct vrms_vg_lock_event {
	enum vrms_vg_lock_event_kind kind;
	uint64_t bits;
	struct vrms_vg_lock_view view;
	struct vrms_vg_lock_message message;
};

/* The caller sends these messages to the whole group in this order, but only after it has stored
 * .possible_holder_bits. */
struct vrms_vg_lock_plan {
	unsigned count;
	struct vrms_vg_lock_message messages[VRMS_VG_LOCK_HOSTS_MAX + 1];
};

/* Applies one event to the state, and fills `plan` with the messages to send. */
void vrms_vg_lock_step(struct vrms_vg_lock *lock, const struct vrms_vg_lock_event *event,
		       struct vrms_vg_lock_plan *plan);

/* The reasons why a host does not get the lock yet, in the order in which they are checked. */
enum vrms_vg_lock_obstacle {
	VRMS_VG_LOCK_CLEAR,
	VRMS_VG_LOCK_NO_QUORUM,
	VRMS_VG_LOCK_NO_DAEMON,
	VRMS_VG_LOCK_LOST,
	VRMS_VG_LOCK_HOLDER_AWAY,
	VRMS_VG_LOCK_UNCONFIRMED,
};

/* Returns the first obstacle that applies.  ret_bits receives the hosts that cause it. */
enum vrms_vg_lock_obstacle vrms_vg_lock_obstacle(const struct vrms_vg_lock *lock,
						 uint64_t *ret_bits);

#endif
