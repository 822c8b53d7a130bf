/* corosync.h - corosync as the daemon sees it: ring, group, messages, quorum, token.
 *
 * One connection each to CPG, quorum and cmap on the daemon's main loop.  When any of
 * them breaks, all are closed and `lost` is called; vrms_corosync_open() again connects anew.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_QUORUM_COROSYNC_COROSYNC_H
#define VRMS_QUORUM_COROSYNC_COROSYNC_H

#include <qb/qbloop.h>
#include <stdbool.h>
#include <stdint.h>

#include "common/cleanup.h"
#include "common/error.h"
#include "quorum/corosync/corosync_conf.h"
#include "quorum/core/members.h"
#include "quorum/corosync/message.h"

/* All are called on the main loop; nodes are borrowed. */
struct vrms_corosync_events {
	void *context;
	void (*ring)(void *context, const struct vrms_ring_id *ring, const uint32_t *nodes,
		     unsigned count);
	void (*quorum)(void *context, bool quorate);
	void (*group)(void *context, const uint32_t *nodes, unsigned count);
	void (*message)(void *context, uint32_t sender, const struct vrms_message *message);
	void (*token)(void *context, int64_t token_ms); /* in force, when it changes */
	void (*reloaded)(void *context); /* corosync has taken corosync.conf in anew */
	void (*lost)(void *context);     /* the handle is free after this */
	/* Returns the name of a node that the node list has only by its address, or NULL.  The
	 * function itself may be NULL. */
	const char *(*name_of)(void *context, const char *id);
};

struct vrms_corosync; /* opaque */

/* Connects and joins the group of daemons.  -ENOTCONN: corosync does not run. */
VRMS_MUST_CHECK int vrms_corosync_open(qb_loop_t *loop, const struct vrms_corosync_events *events,
				       struct vrms_corosync **ret_cluster,
				       struct vrms_error *error);
void vrms_corosync_free(struct vrms_corosync *cluster); /* accepts NULL */
VRMS_DEFINE_CLEANUP(struct vrms_corosync *, vrms_corosync_free);

/* Returns how long ago the node has left the ring, or 0, and forgets it.  Corosync delivers a ring
 * only after its synchronization, which an outage in one direction can delay for many seconds. */
int64_t vrms_corosync_take_absence_ms(struct vrms_corosync *cluster, uint32_t node);

uint32_t vrms_corosync_self(const struct vrms_corosync *cluster);

/* See vrms_totem_life(). */
uint64_t vrms_corosync_life(const struct vrms_corosync *cluster);

/* totem.cluster_name; "" when it has none. */
const char *vrms_corosync_name(const struct vrms_corosync *cluster);

/* The node's name in the node list, or else that from name_of(), or else its number as text. */
void vrms_corosync_node_name(const struct vrms_corosync *cluster, uint32_t node,
			     char name[VRMS_COROSYNC_NAME_BYTES]);

/* Sends now, or as soon as corosync takes it; -EAGAIN: 32 messages are waiting already. */
int vrms_corosync_send(struct vrms_corosync *cluster, const struct vrms_message *message);

/* Sends now or not at all: for what is worth nothing later. */
int vrms_corosync_send_now(struct vrms_corosync *cluster, const struct vrms_message *message);

VRMS_MUST_CHECK int vrms_corosync_apply_token(struct vrms_corosync *cluster, int64_t token_ms,
					      struct vrms_error *error);
VRMS_MUST_CHECK int vrms_corosync_tokens(struct vrms_corosync *cluster, int64_t *ret_applied_ms,
					 int64_t *ret_configured_ms, struct vrms_error *error);

/* The admin has changed the token: take what is in force as configured. */
void vrms_corosync_forget_token(struct vrms_corosync *cluster);

/* What corosync.conf says, as read at the start and after each reload.
 *
 * Its link_floor_ms is the shortest token with which a dead knet link, one of several, costs no
 * node; 0: any.  Unless totem.link_mode is active, packets go into a dead link until its ping
 * time-out; a member is dropped after 2 x token (quorum/core/tuner.h).
 */
const struct vrms_corosync_conf *vrms_corosync_conf(const struct vrms_corosync *cluster);

/* Has every corosync of the ring read corosync.conf again. */
VRMS_MUST_CHECK int vrms_corosync_reload(struct vrms_error *error);

#endif
