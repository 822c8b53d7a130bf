/* race_client.h - settles which of two hosts may fence the other when both have quorum.
 *
 * The rule is in quorum/core/race.h.  This adapter gives it both slots of the beat area, and asks
 * vrmsd to write this host's claim.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_QUORUM_VERDICT_RACE_CLIENT_H
#define VRMS_QUORUM_VERDICT_RACE_CLIENT_H

#include "pacemaker/cib.h"
#include "quorum/core/race.h"
#include "quorum/verdict/sensors.h"

struct vrms_race_client {
	/* The caller sets these members and leaves the others zero. */
	struct vrms_sensors *sensors;
	const struct vrms_cib *cib;
	const char *socket;   /* of vrmsd: quorum/api/verdict_socket.h */
	uint32_t target;      /* node id */
	int64_t silent_count; /* beat intervals */

	struct vrms_race core;
	int64_t step_ms;  /* when the last step was taken */
	int64_t clock_ms; /* the race's own time, which stands still between distant steps; 0: not
			     begun */
	int64_t read_ms;  /* when the last read that was used began */
	int64_t sent_ms;  /* when vrmsd got the last request */
};

/* Is called while the verdict says DONE.  Returns DONE at once unless two_node is in force, and
 * otherwise WAIT until the race is won or lost.
 *
 * now_ms: CLOCK_MONOTONIC.
 * reason: the verdict's; it is replaced when the race has another. */
enum vrms_verdict_answer vrms_race_client_step(struct vrms_race_client *race,
					       const struct vrms_observation *observation,
					       int64_t now_ms, enum vrms_reason *reason);

/* Passes the agent's final answer on to vrmsd, which keeps or withdraws the claim. */
void vrms_race_client_end(struct vrms_race_client *race, enum vrms_verdict_answer answer);

#endif
