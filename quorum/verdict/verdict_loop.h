/* verdict_loop.h - feeds the observations of the sensors to the verdict (quorum/core/verdict.h)
 * until it has an answer.
 *
 * The sensors may be slow or dead.  This loop turns an observation that is too old into "pending"
 * or "unreadable", so that the verdict never decides on outdated facts.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_QUORUM_VERDICT_VERDICT_LOOP_H
#define VRMS_QUORUM_VERDICT_VERDICT_LOOP_H

#include "common/clock.h"
#include "quorum/verdict/race_client.h"
#include "quorum/verdict/events.h"

/* Corosync has this long to answer.  "vrms setup" gives the agent 20 s beyond the grace. */
enum { VRMS_VERDICT_LOOP_COROSYNC_MS = 15000 };

struct vrms_verdict_loop {
	int64_t begin_ms; /* when the agent was started, on the clock below */
	int64_t grace_ms;
	int64_t silent_count;    /* beat intervals without a change that count as silence, > 0 */
	int64_t read_timeout_ms; /* the area is unreadable when it gives nothing for that long */
	enum vrms_verdict_policy policy;
	const struct vrms_clock *clock;
	struct vrms_verdict_pacemaker pacemaker;
	struct vrms_verdict_events *journal;
	struct vrms_race_client *race; /* must agree to each DONE of the verdict */
	struct vrms_sensors *sensors;
	/* This is vrms_sensors_observe(), except in tests. */
	const struct vrms_observation *(*observe)(struct vrms_sensors *sensors, int64_t wait_ms);
};

/* Returns DONE or REFUSE. */
enum vrms_verdict_answer vrms_verdict_loop_run(const struct vrms_verdict_loop *loop,
					       enum vrms_reason *ret_reason);

#endif
