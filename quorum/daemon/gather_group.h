/* gather_group.h - a CPG group whose members send each other texts.
 *
 * vrmsd has one such group for the requests of quorum/api/gather.h and one for the storage lock.
 * Each has a connection of its own.  A long answer therefore never queues in front of the agreement
 * on the token, and an older vrmsd never receives messages that it does not know.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_QUORUM_DAEMON_GATHER_GROUP_H
#define VRMS_QUORUM_DAEMON_GATHER_GROUP_H

#include <corosync/cpg.h>
#include <qb/qbloop.h>

#include "quorum/api/gather.h"

enum { VRMS_GATHER_QUEUE_MAX = 32 };

/* The caller sets the first five members and leaves the others zero.  The struct must not move. */
struct vrms_gather_group {
	qb_loop_t *loop;
	const char *name;
	void *context;
	/* These are called like vrms_gather_take_group() and vrms_gather_take_message(). */
	void (*take_group)(void *context, uint32_t self, const uint32_t *nodes, size_t count);
	void (*take_message)(void *context, uint32_t sender, const char *bytes, size_t size);
	bool is_open, has_joined;
	cpg_handle_t cpg;
	int fd;
	uint32_t self;
	char *queue[VRMS_GATHER_QUEUE_MAX];
	unsigned queue_count;
};

/* Joins the group if necessary, and sends the messages that corosync has not accepted yet. */
void vrms_gather_group_tick(struct vrms_gather_group *group);
void vrms_gather_group_close(struct vrms_gather_group *group);

/* Sends the message now or at a later tick.  Returns -EAGAIN if there is no connection or the queue
 * is full. */
VRMS_MUST_CHECK int vrms_gather_group_send(struct vrms_gather_group *group, const char *message,
					   struct vrms_error *error);

#endif
