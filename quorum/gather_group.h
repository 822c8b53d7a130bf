/* gather_group.h - the CPG group that carries quorum/gather.h's messages.
 *
 * A connection of its own: a long answer never waits in one queue with the token's agreement, and
 * daemons that know no questions never see one.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_QUORUM_GATHER_GROUP_H
#define VRMS_QUORUM_GATHER_GROUP_H

#include <corosync/cpg.h>
#include <qb/qbloop.h>

#include "quorum/gather.h"

enum { VRMS_GATHER_QUEUE_MAX = 32 };

/* Zeros, .loop and .gather; it must not move. */
struct vrms_gather_group {
	qb_loop_t *loop;
	struct vrms_gather *gather; /* is told of members and messages */
	bool is_open, has_joined;
	cpg_handle_t cpg;
	int fd;
	uint32_t self;
	char *queue[VRMS_GATHER_QUEUE_MAX];
	unsigned queue_count;
};

/* Connects when it is not connected, and sends what corosync has not taken so far. */
void vrms_gather_group_tick(struct vrms_gather_group *group);
void vrms_gather_group_close(struct vrms_gather_group *group);

/* Sends now or at a later tick.  -EAGAIN: not connected, or too much is waiting. */
VRMS_MUST_CHECK int vrms_gather_group_send(struct vrms_gather_group *group, const char *message,
					   struct vrms_error *error);

#endif
