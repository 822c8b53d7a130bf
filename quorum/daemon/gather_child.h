/* gather_child.h - "vrms answer QUESTION" as a child of vrmsd, which never waits for it.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_QUORUM_DAEMON_GATHER_CHILD_H
#define VRMS_QUORUM_DAEMON_GATHER_CHILD_H

#include <qb/qbloop.h>
#include <sys/types.h>

#include "quorum/api/gather.h"

/* The caller fills the first four; it must not move. */
struct vrms_gather_child {
	qb_loop_t *loop;
	struct vrms_gather *gather; /* gets the answer */
	struct vrms_gather_ticket ticket;
	int64_t until_ms;
	pid_t pid; /* 0: none runs */
	int pidfd, output;
	bool is_told_to_end;
};

VRMS_MUST_CHECK int vrms_gather_child_start(struct vrms_gather_child *child,
					    const struct vrms_gather_request *question,
					    struct vrms_error *error);

/* TERM to its process group at .until_ms, KILL half a minute later. */
void vrms_gather_child_tick(struct vrms_gather_child *child, int64_t now_ms);

/* The daemon ends: TERM, and no waiting. */
void vrms_gather_child_abandon(struct vrms_gather_child *child);

#endif
