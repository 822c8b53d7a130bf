/* race.h - two hosts have lost sight of each other, and both have quorum: may this one shoot?
 *
 * Pure.  A power controller carries out the order of a host that dies meanwhile, so two orders must
 * never be on their way at once.  The SAN is what both see in one order: a host has its claim
 * written, reads the other's slot anew, and shoots only if no claim is there.  Of two that have
 * written, at least one sees the other.  T is the longest time that an order may be on its way.
 *
 *   1. The lesser host by rank begins 2 s later.
 *   2. Both claim: the higher node id takes its claim back.
 *   3. Who has failed more often lets the other try, unless that is silent or does not ask for T.
 *   4. The claim of a silent host counts for T.
 *   5. No claim can be written here: shoot after T, the higher node id after 2T.
 *   6. The area cannot be read here: after 3T, the higher node id after 4T.
 *   7. The other one has fenced this boot of this host: refuse.
 *   8. The fence of a member is claimed too, where that is possible without a wait: a stop may have
 *      failed on both hosts.
 *
 * vrms_failures(7) says what follows for admins.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_QUORUM_CORE_RACE_H
#define VRMS_QUORUM_CORE_RACE_H

#include "quorum/core/claim.h"
#include "quorum/core/verdict.h"

enum {
	VRMS_RACE_LESSER_MS = 2000,
	VRMS_RACE_STUCK_MS = 3000, /* a read or a write that takes so long does not happen */
	VRMS_RACE_WAITS = 4,       /* the longest wait, in T */
};

struct vrms_race_config {
	int64_t order_ms; /* T */
	int64_t wait_ms; /* T of the rules 3, 5 and 6: less where Pacemaker would not wait for 4T */
	bool is_lower;   /* this host's node id */
};

struct vrms_race_slot {
	struct vrms_claim claim;
	int64_t still_ms; /* its beat has not changed for at least so long */
	bool is_silent;
};

struct vrms_race_observation {
	int64_t now_ms;
	enum vrms_verdict_member member;
	bool is_read; /* the slots are of a read that began after the last one had ended */
	struct vrms_race_slot own, other;
};

/* Plain data: begin it with vrms_race_begin(). */
struct vrms_race {
	struct vrms_race_config config;
	struct vrms_claim_request request; /* for vrmsd after each step, when has_request */
	bool has_request, is_written;
	int64_t begin_ms, requested_ms;
	int64_t read_ms, able_ms, claimed_ms; /* last: read, could write, saw the other claim */
};

void vrms_race_begin(struct vrms_race *race, const struct vrms_race_config *config, int64_t now_ms);

/* Is called only while vrms_verdict_step() says DONE.
 *
 * ret_reason: why DONE or REFUSE; untouched for WAIT, and for the DONE about a host that knows
 * nothing of claims. */
enum vrms_verdict_answer vrms_race_step(struct vrms_race *race,
					const struct vrms_race_observation *observation,
					enum vrms_reason *ret_reason);

/* Takes the agent's final answer: a refusal withdraws the claim.  Returns whether vrmsd has to get
 * the wish once more. */
bool vrms_race_end(struct vrms_race *race, enum vrms_verdict_answer answer);

#endif
