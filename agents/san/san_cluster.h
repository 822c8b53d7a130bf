/* san_cluster.h - what the storage's agents ask of corosync and Pacemaker about this host.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_AGENTS_SAN_SAN_CLUSTER_H
#define VRMS_AGENTS_SAN_SAN_CLUSTER_H

#include <time.h>

#include "agents/san/san_settings.h"
#include "san/admission.h"

enum { VRMS_SAN_FENCE_STATUS_MS = 3000 };

/* Whether the cluster counts on this host: it has quorum, no fence of it is pending or was done
 * since `since` (wall clock), and of two hosts the other is a member or known to be down.
 * GOOD takes VRMS_SAN_FENCE_STATUS_MS: a host that has just woken up has yet to hear of its fence.
 * why: the reason for DOUBT. */
enum vrms_san_fence_status vrms_san_fence_status_query(const struct vrms_san *san, time_t since,
						       struct vrms_error *why);

/* 1: Pacemaker has a fence device with these LUNs; 0: it has none; below 0: it gives no answer. */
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

/* Takes that back, if it is there; an admin's standby stays. */
VRMS_MUST_CHECK int vrms_san_standby_end(const struct vrms_san *san, struct vrms_error *error);

#endif
