/* checkup_child.h - the first daemon of the group runs "vrms checkup" once in doctor_interval,
 * and when the membership has changed since its last one.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_QUORUM_DAEMON_CHECKUP_CHILD_H
#define VRMS_QUORUM_DAEMON_CHECKUP_CHILD_H

#include <stdint.h>
#include <sys/types.h>

struct vrms_daemon;

/* Zeros at first. */
struct vrms_checkup_child {
	pid_t pid; /* 0: none runs */
	int64_t rests_since_ms;
	int64_t begun_ms; /* of the last one; 0: none yet */
};

/* To be called often; never waits.  The child keeps its own time limit. */
void vrms_checkup_child_tick(struct vrms_checkup_child *child, const struct vrms_daemon *daemon);
void vrms_checkup_child_stop(struct vrms_checkup_child *child);

#endif
