/* votes.h - counts corosync's votes, and tells whether quorum outlasts the loss of hosts.
 *
 * Pacemaker starts nothing without quorum, however much room is left.  All commands that
 * count the running cluster's votes use this module, so they agree.  Source: votequorum(5).
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_PLANNING_VOTES_H
#define VRMS_CLI_PLANNING_VOTES_H

#include <jansson.h>

#include "pacemaker/cib.h"

/* Asks this host's Corosync.  The new object is the member "votes" of vrms-status(8).
 * Returns 0, -ENOTCONN if Corosync shows no votes, or an error of vrms_child_run(). */
VRMS_MUST_CHECK int vrms_votes_ask(int64_t limit_ms, json_t **ret_votes, struct vrms_error *error);

/* Returns the same object for a forecast.
 *
 * If corosync does not answer, the CIB's members are assumed to have one vote each, with two_node
 * for two of them, as crmsh and pcs configure a cluster.  If `cib` is NULL too, the result is NULL.
 */
json_t *vrms_votes_count(const struct vrms_cib *cib);
/* Returns only that assumption. */
json_t *vrms_votes_guess(const struct vrms_cib *cib);

/* Returns the number of hosts in the ring, or 0 if Corosync has not answered. */
int vrms_votes_member_count(const json_t *votes);

/* Returns the votes that a quorum device gives this host. */
int64_t vrms_votes_from_device(const json_t *votes);

/* Returns whether the node is in the ring and gets no vote from the quorum device.  Corosync shows
 * a device only while at least one host runs corosync-qdevice. */
bool vrms_votes_lacks_device(const json_t *votes, const struct vrms_cib_node *node);

/* Returns whether this host has enough votes, and only wait_for_all keeps it without quorum. */
bool vrms_votes_is_waiting(const json_t *votes);

/* Returns how much the loss of the CIB's node brings the cluster nearer to the loss of quorum.
 * Only the order of the results has a meaning. */
int64_t vrms_votes_rank(const json_t *votes, const struct vrms_cib *cib, int node);

/* Returns the votes that the other hosts have after the loss of these nodes of the CIB.  No node
 * may be listed twice.  Each host has the quorum device's vote separately, and any of them may
 * become the DC, so the device counts only if all remaining hosts have its vote. */
int64_t vrms_votes_left(const json_t *votes, const struct vrms_cib *cib, const int *nodes,
			int count);

/* Returns whether the other hosts have quorum after that loss. */
bool vrms_votes_have_quorum(const json_t *votes, const struct vrms_cib *cib, const int *nodes,
			    int count);

/* Returns whether Pacemaker may still start resources after that loss, because quorum remains or
 * no-quorum-policy ignores it. */
bool vrms_votes_outlast(const json_t *votes, const struct vrms_cib *cib, const int *nodes,
			int count);

#endif
