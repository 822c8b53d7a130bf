/* gather.h - carries a client's request from one vrmsd to the others, and collects their answers.
 *
 * Commands use it to query or instruct all hosts without ssh.  This module only keeps the state of
 * the open requests.  It has no I/O and no clock; quorum/daemon/daemon_gather.c connects it to
 * corosync, to child processes and to the time.
 *
 * A message consists of two JSON objects, a short head and the body, with a newline between them.
 * The first line below shows a request and the second its answer:
 *
 *     {"ask": NAME, "id": N, "to": NODE or 0, "root": BOOL, "timeout_ms": N}   arguments
 *     {"id": N, "to": NODE}                         {"answer": OBJECT} or {"error": TEXT}
 *
 * Pacemaker opens corosync to the group haclient (uidgid.gid.* in cmap), so other programs than
 * vrmsd can join the CPG group.  Messages from a node that has more than one process in the group
 * are therefore ignored.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_QUORUM_API_GATHER_H
#define VRMS_QUORUM_API_GATHER_H

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

#include "common/error.h"

/* Clients recognize these two failures by their words (cluster/reply.c). */
#define VRMS_GATHER_LATE "the host has not answered in time"
#define VRMS_GATHER_BUSY "too many questions"

enum {
	VRMS_GATHER_BYTES_MAX = 384 * 1024, /* of arguments and of an answer, as compact JSON */
	VRMS_GATHER_TIMEOUT_MS_MAX = 24 * 3600000,
	/* This many requests can be open at once.  Half of the places are reserved for root. */
	VRMS_GATHER_REQUESTS_MAX = 32,
	/* A request is forgotten when its client has not collected answers for this long. */
	VRMS_GATHER_LEASE_MS = 60000,
};

/* Identifies the node and the request to which an answer belongs. */
struct vrms_gather_ticket {
	uint32_t node;
	int64_t id;
};

struct vrms_gather_request {
	const char *name;
	const json_t *arguments; /* an object */
	bool is_from_root;
	int64_t timeout_ms;
};

struct vrms_gather_port {
	void *context;
	/* Sends a message to the whole group, including this node. */
	int (*send)(void *context, const char *message, struct vrms_error *error);
	/* Handles a request for this node.  It must call vrms_gather_reply(), now or later. */
	void (*asked)(void *context, const struct vrms_gather_request *request,
		      struct vrms_gather_ticket ticket);
};

struct vrms_gather_host {
	uint32_t node;
	const char *name;
};

struct vrms_gather; /* opaque */

/* Returns NULL without memory.  first_id must be above every id that an earlier vrmsd on this node
 * has used, because answers to its requests may still arrive. */
struct vrms_gather *vrms_gather_new(const struct vrms_gather_port *port, int64_t first_id);
void vrms_gather_free(struct vrms_gather *gather); /* accepts NULL */

/* Takes a new membership of the group.  `nodes` has the node id of each process in it.  Open
 * requests stop waiting for the nodes that have left. */
void vrms_gather_take_group(struct vrms_gather *gather, uint32_t self, const uint32_t *nodes,
			    size_t count);

/* Takes a message from the group.  It is dropped if it is malformed or meant for another node. */
void vrms_gather_take_message(struct vrms_gather *gather, uint32_t sender, const char *bytes,
			      size_t size);

/* Sends `answer` and takes over its reference.  If `answer` is NULL, it sends the error text
 * `why_not` instead. */
void vrms_gather_reply(struct vrms_gather *gather, struct vrms_gather_ticket ticket, json_t *answer,
		       const char *why_not);

/* Sends a request of the user `uid` to one host or to all members.  Returns 0, -EBUSY, -E2BIG or
 * the error of the port's send(). */
VRMS_MUST_CHECK int vrms_gather_begin(struct vrms_gather *gather,
				      const struct vrms_gather_request *request, int64_t uid,
				      const struct vrms_gather_host *hosts, size_t host_count,
				      int64_t *ret_id, struct vrms_error *error);

/* Returns the answers that have arrived, as many as fit into one reply, and each only once:
 * {"hosts": {NAME: BODY}, "done": BOOL}. Returns NULL if this user has no request with that id. */
json_t *vrms_gather_collect(struct vrms_gather *gather, int64_t id, int64_t uid);

/* Sets the current time, and ends the requests that have timed out or lost their client. */
void vrms_gather_tick(struct vrms_gather *gather, int64_t now_ms);

#endif
