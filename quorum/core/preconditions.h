/* preconditions.h - decides whether the token may be shorter than the one that the admin has
 * configured.
 *
 * With a short token, corosync declares a host lost after half a second of silence on the network.
 * But a bond that fails over, or a switch that restarts, is silent for seconds.  Such a false loss
 * does no harm to a living host if all of the following conditions hold.  If one of them is
 * missing, the token stays as configured.
 *
 *   beats     This host writes beats to the SAN, which show the others that it is alive.
 *   verdict   Each fencing level for this host begins with fence_vrms_verdict, which delays
 *             the fence of a host whose beats are fresh.
 *   grace     That agent waits at least as long as the configured token would have taken to
 *             notice the loss.
 *   timeout   Pacemaker gives the agent that much time.  A device that times out has failed,
 *             and its whole level fails with it.
 *   policy    no-quorum-policy is freeze, so a host that loses quorum keeps its VMs running.
 *   connections
 *             The connections to remote hosts stay on their host until it is fenced.
 *
 * Each host checks the conditions for itself, and the longest token that any host requires is used
 * (quorum/core/agree.h).  A cluster of one host needs no conditions, because it cannot lose a
 * member.  This module is pure: it has no I/O and no clock.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_QUORUM_CORE_PRECONDITIONS_H
#define VRMS_QUORUM_CORE_PRECONDITIONS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "quorum/core/reason.h"

/* Each row is X(NAME, "advice to the admin").  In the advice, "@s" stands for a number of seconds.
 * The reason code PATIENCE_NAME describes the missing condition. */
#define VRMS_PRECONDITIONS(X)                                                                  \
	X(BEATS,                                                                               \
	  "check the storage of the heartbeat area, or, if the cluster has no such area, run " \
	  "vrms setup --beats DEVICE")                                                         \
	X(CIB, "start Pacemaker; vrmsd.conf needs vm_watch = yes")                             \
	X(VERDICT, "put a device of type fence_vrms_verdict first in each fencing level: "     \
		   "fence_vrms_verdict(8)")                                                    \
	X(GRACE, "crm_resource --resource DEVICE --set-parameter grace --parameter-value @s, " \
		 "for the device of type fence_vrms_verdict")                                  \
	X(TIMEOUT, "set pcmk_off_timeout and pcmk_reboot_timeout of the device of type "       \
		   "fence_vrms_verdict to @s")                                                 \
	X(POLICY, "run vrms setup, which sets no-quorum-policy=freeze only where a fence is "  \
		  "sure to end what the host runs")                                            \
	X(CONNECTIONS, "run vrms doctor --fix remote.take-over, which sets requires=fencing")

#define VRMS_PRECONDITION_ENUM(name, line) VRMS_PRECONDITION_##name,
enum vrms_precondition { VRMS_PRECONDITIONS(VRMS_PRECONDITION_ENUM) VRMS_PRECONDITION_COUNT };
#undef VRMS_PRECONDITION_ENUM

/* The settings of the CIB that matter when one particular host is lost. */
struct vrms_preconditions_cluster {
	bool is_known;
	bool freezes;           /* no-quorum-policy=freeze */
	bool asks_first;        /* fencing is on, and each level begins with the second opinion */
	bool moves_connections; /* Pacemaker takes connections from an unfenced host */
	int64_t grace_ms;       /* the shortest grace among those devices */
	int64_t timeout_ms;     /* the shortest time that Pacemaker gives one of them */
};

struct vrms_preconditions_facts {
	unsigned host_count;  /* in corosync's node list */
	bool beats;           /* this host writes and reads the beat area */
	int64_t detection_ms; /* the configured token plus consensus */
	struct vrms_preconditions_cluster cluster;
};

/* Returns the missing conditions as bits (1 << enum vrms_precondition).  It also lists them for a
 * cluster of one host. */
unsigned vrms_preconditions_missing(const struct vrms_preconditions_facts *facts);

/* Returns the reason why the token must stay as configured, or NONE if it may be short. */
enum vrms_reason vrms_preconditions_evaluate(const struct vrms_preconditions_facts *facts);

/* Returns the reason code that stands for the lack of this condition. */
enum vrms_reason vrms_precondition_reason(enum vrms_precondition condition);

/* Writes the advice for a missing condition into `text`. */
void vrms_precondition_advise(enum vrms_precondition condition,
			      const struct vrms_preconditions_facts *facts, char *text,
			      size_t bytes);

#endif
