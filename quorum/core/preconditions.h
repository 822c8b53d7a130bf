/* preconditions.h - may the token be shorter than the admin's? Speed needs two signs of death.
 *
 * Pure.  A short token takes silence in the network for death after half a second.  A bond that
 * changes over, or a switch that restarts, is silent for seconds.  That costs the living nothing
 * where each of these holds; where one is missing the token stays as the admin configured it:
 *
 *   beats     this host writes beats to the SAN: who still does has not died;
 *   verdict   each fencing level for this host begins with fence_vrms_verdict, which waits for a
 *             host whose beats are fresh;
 *   grace     and waits as long as the configured token would have taken to notice;
 *   timeout   and Pacemaker gives it that time: a device that is cut short has failed, and with it
 *             its whole level;
 *   policy    no-quorum-policy=freeze: a host that hears nobody keeps what runs on it.
 *
 * Each host answers for itself, and the longest token that one asks for wins (quorum/core/agree.h).
 * A ring of one host has nobody to lose.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_QUORUM_CORE_PRECONDITIONS_H
#define VRMS_QUORUM_CORE_PRECONDITIONS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "quorum/core/reason.h"

/* X(NAME, "what to do about it"): "@s" stands for seconds.  What it means says the reason. */
#define VRMS_PRECONDITIONS(X)                                                                   \
	X(BEATS, "make a beat area (vrms san init DEVICE) and write beat_device = DEVICE into " \
		 "vrmsd.conf of every host")                                                    \
	X(CIB, "start Pacemaker; vrmsd.conf needs vm_watch = yes")                              \
	X(VERDICT, "put a device of type fence_vrms_verdict first in each fencing level: "      \
		   "fence_vrms_verdict(8)")                                                     \
	X(GRACE, "crm_resource --resource DEVICE --set-parameter grace --parameter-value @s, "  \
		 "for the device of type fence_vrms_verdict")                                   \
	X(TIMEOUT, "set pcmk_off_timeout and pcmk_reboot_timeout of the device of type "        \
		   "fence_vrms_verdict to @s")                                                  \
	X(POLICY, "crm_attribute --name no-quorum-policy --update freeze")

#define VRMS_PRECONDITION_ENUM(name, line) VRMS_PRECONDITION_##name,
enum vrms_precondition { VRMS_PRECONDITIONS(VRMS_PRECONDITION_ENUM) VRMS_PRECONDITION_COUNT };
#undef VRMS_PRECONDITION_ENUM

/* What Pacemaker is configured to do, for one host. */
struct vrms_preconditions_cluster {
	bool is_known;
	bool freezes;       /* no-quorum-policy=freeze */
	bool asks_first;    /* fencing is on, and each level begins with the second opinion */
	int64_t grace_ms;   /* the shortest one of these */
	int64_t timeout_ms; /* how long Pacemaker waits for it */
};

struct vrms_preconditions_facts {
	unsigned host_count;  /* in corosync's node list */
	bool beats;           /* are written here, and read */
	int64_t detection_ms; /* from the last packet to a loss, as configured: token + consensus */
	struct vrms_preconditions_cluster cluster;
};

/* What is missing, as 1 << enum vrms_precondition; of a ring of one host, too. */
unsigned vrms_preconditions_missing(const struct vrms_preconditions_facts *facts);

/* Why the token stays as it is; NONE: it may be short. */
enum vrms_reason vrms_preconditions_evaluate(const struct vrms_preconditions_facts *facts);

enum vrms_reason vrms_precondition_reason(enum vrms_precondition condition);

/* The line to write, into `text`. */
void vrms_precondition_advise(enum vrms_precondition condition,
			      const struct vrms_preconditions_facts *facts, char *text,
			      size_t bytes);

#endif
