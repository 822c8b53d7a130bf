/* race.h - decides which of two hosts may fence the other, when they have lost contact and both
 * have quorum.
 *
 * A power controller completes a command even if the host that sent it dies meanwhile.  If both
 * hosts had a fence under way at once, both could be switched off.  The hosts therefore use the
 * SAN, where both see writes in the same order.  A host has its claim written
 * (quorum/core/claim.h), then reads the other host's slot again, and fences only if it finds no
 * claim there.  If both have written a claim, at least one of them sees the other's.
 *
 * In the following rules, T is the longest time that a fence can be under way.
 *
 *   1. The host with the lower rank claims 2 s later.
 *   2. If both hosts claim, the one with the higher node id withdraws its claim.
 *   3. The host whose fences have failed more often lets the other one try first, unless the
 *      other's beat is silent or it makes no claim for T.
 *   4. The claim of a host whose beat is silent stays valid for T.
 *   5. A host that cannot write a claim fences after T, or after 2T if it has the higher id.
 *   6. A host that cannot read the beat area fences after 3T, or after 4T with the higher id.
 *   7. A host refuses to fence if the other one reports that it has fenced this very boot.
 *   8. The fence of a member needs a claim too, if one can be written without waiting, because
 *      a stop may have failed on both hosts.
 *
 * vrms_failures(7) explains the consequences for admins.  This module is pure: it has no I/O and no
 * clock.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_QUORUM_CORE_RACE_H
#define VRMS_QUORUM_CORE_RACE_H

#include "quorum/core/claim.h"
#include "quorum/core/verdict.h"

enum {
	VRMS_RACE_LESSER_MS = 2000,
	VRMS_RACE_STUCK_MS = 3000, /* a read or write that takes this long counts as failed */
	VRMS_RACE_WAITS = 4,       /* the longest wait, as a multiple of T */
};

struct vrms_race_config {
	int64_t order_ms; /* T */
	/* This is T for the rules 3, 5 and 6.  It is shorter than order_ms if Pacemaker would not
	 * wait 4T for the agent. */
	int64_t wait_ms;
	bool is_lower; /* this host has the lower node id */
};

struct vrms_race_slot {
	struct vrms_claim claim;
	int64_t still_ms; /* its beat has not changed for at least so long */
	bool is_silent;
};

struct vrms_race_observation {
	int64_t now_ms;
	enum vrms_verdict_member member;
	/* The slots come from a new read, which began after the previous one had ended. */
	bool is_read;
	struct vrms_race_slot own, other;
};

/* The state of one race.  It owns no memory, and vrms_race_begin() initializes it. */
struct vrms_race {
	struct vrms_race_config config;
	struct vrms_claim_request request; /* to be sent to vrmsd if has_request is set */
	bool has_request, is_written;
	int64_t begin_ms, requested_ms;
	/* These are the last times at which this host read the area, was able to write, and saw a
	 * claim of the other host. */
	int64_t read_ms, able_ms, claimed_ms;
};

void vrms_race_begin(struct vrms_race *race, const struct vrms_race_config *config, int64_t now_ms);

/* Advances the race by one observation.  Call it only while vrms_verdict_step() returns DONE.
 *
 * ret_reason receives the reason for DONE or REFUSE.  It stays untouched for WAIT, and for the DONE
 * that is returned when the other host's vrmsd knows no claims.
 */
enum vrms_verdict_answer vrms_race_step(struct vrms_race *race,
					const struct vrms_race_observation *observation,
					enum vrms_reason *ret_reason);

/* Takes the agent's final answer, and withdraws the claim after a refusal.  Returns true if the
 * request has to be sent to vrmsd once more. */
bool vrms_race_end(struct vrms_race *race, enum vrms_verdict_answer answer);

#endif
