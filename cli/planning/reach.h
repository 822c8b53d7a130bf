/* reach.h - finds out which hosts of the ring reach which remote host, and keeps connections there.
 *
 * Pacemaker moves a connection without trying the new way first.  A failed move counts as a lost
 * connection, for which it fences the remote host (unpack_operation() in lib/pengine/pe_actions.c).
 * So a connection gets a preference for the hosts that reach its port before a standby changes.  A
 * ban would go on excluding a host after its firewall was fixed, even if no other host is left.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_PLANNING_REACH_H
#define VRMS_CLI_PLANNING_REACH_H

#include "cluster/reply.h"
#include "placement/io/cib_moves.h"

/* The id of a preference is this prefix followed by the connection's id. */
#define VRMS_REACH_PREFIX "vrms-reach-"

/* Returns a new object {name, address, port} for a remote host. */
json_t *vrms_reach_describe(const struct vrms_cib *cib, int node);

/* Returns a new array of these for the remote hosts that are online.  The CIB may be NULL. */
json_t *vrms_reach_list(const struct vrms_cib *cib);

/* Tries the ports of such an array from this host, all at once, and returns a new object
 * {name: whether the port accepts a connection}.  A silent address costs two seconds. */
json_t *vrms_reach_try(const json_t *hosts);

/* Answers the request "reach" with that object for the remote hosts in this host's CIB. */
vrms_gather_answer_fn vrms_reach_answer;

/* Returns whether `change` changes a ring host's standby in a cluster with remote hosts. */
bool vrms_reach_may_move(const struct vrms_cib *cib, const struct vrms_cib_moves *change);

/* Checks that the change of a standby in `change` moves no connection to a host that is known not
 * to reach the remote host.  Unless it is a dry run, it also brings the preferences up to date.
 * The CIB is that of the running cluster, whose standby is left to the caller.
 *
 * Returns 0, -ECANCELED if a connection would move there, or an error of vrms_cib_commit(). */
VRMS_MUST_CHECK int vrms_reach_steer(const struct vrms_cib *cib,
				     const struct vrms_cib_moves *change, bool is_dry_run,
				     struct vrms_error *error);

#endif
