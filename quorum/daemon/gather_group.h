/* gather_group.h - a CPG group that carries texts: those of quorum/api/gather.h, or of the lock.
 *
 * A connection of its own: a long answer never waits in one queue with the token's agreement, and
 * daemons that know no questions never see one.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_QUORUM_DAEMON_GATHER_GROUP_H
#define VRMS_QUORUM_DAEMON_GATHER_GROUP_H

#include <corosync/cpg.h>
#include <qb/qbloop.h>

#include "quorum/api/gather.h"

enum { VRMS_GATHER_QUEUE_MAX = 32 };

/* The first five, and zeros; it must not move. */
struct vrms_gather_group {
	qb_loop_t *loop;
	const char *name;
	void *context;
	/* As vrms_gather_take_group() and vrms_gather_take_message(). */
	void (*take_group)(void *context, uint32_t self, const uint32_t *nodes, size_t count);
	void (*take_message)(void *context, uint32_t sender, const char *bytes, size_t size);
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
