/* race_client.h - runs the fence race for fence_vrms_verdict, when two hosts have lost contact and
 * both have quorum.
 *
 * The rules are in quorum/core/race.h.  This adapter gives them both slots of the beat area, and
 * asks vrmsd to write this host's claim.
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
	int64_t step_ms; /* when the last step was taken */
	/* This is the race's own time, which skips long gaps between two steps.  It is 0 until the
	 * race begins. */
	int64_t clock_ms;
	int64_t read_ms; /* when the last read that was used began */
	int64_t sent_ms; /* when vrmsd got the last request */
};

/* Advances the race; call it while the verdict is DONE.  Returns DONE at once unless two_node is in
 * force.  Otherwise it returns WAIT until the race is won or lost.
 *
 * now_ms is on CLOCK_MONOTONIC. `reason` holds the verdict's reason, and is replaced if the race
 * has one of its own.
 */
enum vrms_verdict_answer vrms_race_client_step(struct vrms_race_client *race,
					       const struct vrms_observation *observation,
					       int64_t now_ms, enum vrms_reason *reason);

/* Passes the agent's final answer on to vrmsd, which keeps or withdraws the claim. */
void vrms_race_client_end(struct vrms_race_client *race, enum vrms_verdict_answer answer);

#endif
