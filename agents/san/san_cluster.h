/* san_cluster.h - asks corosync and Pacemaker about this host on behalf of the storage agents, and
 * puts the host into standby while it waits for its storage.
 *
 * The LUNs alone cannot always show whether a host was fenced, because an array that loses its keys
 * also loses the traces of a fence.  The cluster's fencing history decides in that case.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_AGENTS_SAN_SAN_CLUSTER_H
#define VRMS_AGENTS_SAN_SAN_CLUSTER_H

#include <time.h>

#include "agents/san/san_settings.h"
#include "san/admission.h"

enum { VRMS_SAN_FENCE_STATUS_MS = 3000 };

/* Finds out whether the cluster has fenced this host.
 *
 * The result is NOT_FENCED only if the host has quorum, no fence of it is pending, and none was
 * completed after `since` (wall clock).  In a cluster of two, the other host must also be a member
 * or known to be down.  That result takes VRMS_SAN_FENCE_STATUS_MS, because a host that has just
 * resumed after a freeze may not have heard of its fence yet.
 * why: receives the reason when the result is UNKNOWN. */
enum vrms_san_fence_status vrms_san_fence_status_query(const struct vrms_san *san, time_t since,
						       struct vrms_error *why);

/* Returns 1 when Pacemaker has a fence device with these LUNs, 0 when it has none, or a negative
 * errno when it does not answer. */
int vrms_san_is_configured(const struct vrms_san *san);

/* True when Pacemaker says that no resource is active on this host. */
bool vrms_san_is_idle(const struct vrms_san *san);

/* Sets a transient attribute of this node, or deletes it when the value is NULL.
 * Errors: those of vrms_child_check(). */
VRMS_MUST_CHECK int vrms_san_set_attribute(const char *name, const char *value, int64_t timeout_ms,
					   struct vrms_error *error);

/* Puts this host into standby until it leaves the cluster, with the attribute vrms-storage=waiting,
 * and returns when the CIB has both.  Errors: as vrms_child_check(). */
VRMS_MUST_CHECK int vrms_san_standby_begin(const struct vrms_san *san, struct vrms_error *error);

/* Undoes vrms_san_standby_begin(), if that is in force.  A standby that an administrator has set
 * stays. */
VRMS_MUST_CHECK int vrms_san_standby_end(const struct vrms_san *san, struct vrms_error *error);

#endif
