/* members.h - the cluster's name and nodes, as corosync has them.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_SAN_MEMBERS_H
#define VRMS_SAN_MEMBERS_H

#include "san/keys.h"

/* Fills name and nodes of *cluster from corosync's cmap: totem.cluster_name, nodelist.node.N.
 * On a remote host the only node is that host (common/remote_hosts.h).
 * -ENOTCONN: corosync does not run; -ENOENT: it has no cluster name, or no nodelist. */
VRMS_MUST_CHECK int vrms_san_members_read(struct vrms_san_cluster *cluster,
					  struct vrms_error *error);

/* Adds a remote host to the nodes, if there is room.  There may be hundreds, so only the one that a
 * job is about is added.  The keys of the others are known by their form (keys.h). */
void vrms_san_members_add_remote(struct vrms_san_cluster *cluster, const char *name);

struct vrms_san_ring {
	uint64_t id; /* changes with every new membership */
	uint32_t member_count;
	bool is_quorate;
	bool is_pair; /* two_node */
};

/* The ring as it is now: a message of this host has gone round it first, so a host that was cut off
 * or frozen does not answer from memory.  -ENOTCONN, -ETIMEDOUT (2 s). */
VRMS_MUST_CHECK int vrms_san_ring_read(struct vrms_san_ring *ret_ring);

#endif
