/* gather.h - questions that one vrmsd asks the others for a client, and their answers.
 *
 * No I/O and no clock: quorum/daemon/daemon_gather.c brings corosync, children and time.  A message
 * is two JSON objects with a newline between them, a short head and the body:
 *
 *     {"ask": QUESTION, "id": N, "to": NODE or 0, "root": BOOL, "timeout_ms": N}   arguments
 *     {"id": N, "to": NODE}                             {"answer": OBJECT} or {"error": TEXT}
 *
 * Pacemaker opens corosync to the group haclient (uidgid.gid.* in cmap), so others than vrmsd can
 * join.  Nothing is believed from a node that has more than one process in the group.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_QUORUM_API_GATHER_H
#define VRMS_QUORUM_API_GATHER_H

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

#include "common/error.h"

enum {
	VRMS_GATHER_BYTES_MAX = 384 * 1024, /* of arguments and of an answer, as compact JSON */
	VRMS_GATHER_TIMEOUT_MS_MAX = 24 * 3600000,
	VRMS_GATHER_REQUESTS_MAX = 32, /* open at once; half of them for root alone */
	VRMS_GATHER_LEASE_MS = 60000,  /* a question whose client stays away so long is forgotten */
};

/* Where an answer has to go. */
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
	/* To the whole group, this node included. */
	int (*send)(void *context, const char *message, struct vrms_error *error);
	/* Calls vrms_gather_reply(), now or later. */
	void (*asked)(void *context, const struct vrms_gather_request *request,
		      struct vrms_gather_ticket ticket);
};

struct vrms_gather_host {
	uint32_t node;
	const char *name;
};

struct vrms_gather; /* opaque */

/* first_id: above every id of this node's earlier daemons, whose answers may still come. */
struct vrms_gather *vrms_gather_new(const struct vrms_gather_port *port, int64_t first_id);
void vrms_gather_free(struct vrms_gather *gather); /* accepts NULL */

/* The group has changed.  nodes: of each of its processes.  Who has left will not answer. */
void vrms_gather_take_group(struct vrms_gather *gather, uint32_t self, const uint32_t *nodes,
			    size_t count);

/* A message of the group; what is not well-formed, or not for this node, is dropped. */
void vrms_gather_take_message(struct vrms_gather *gather, uint32_t sender, const char *bytes,
			      size_t size);

/* Sends `answer` (taken over), or when that is NULL the text `why_not`. */
void vrms_gather_reply(struct vrms_gather *gather, struct vrms_gather_ticket ticket, json_t *answer,
		       const char *why_not);

/* Asks one host, or all members, for the user `uid`.  Errors: -EBUSY, -E2BIG, the port's. */
VRMS_MUST_CHECK int vrms_gather_begin(struct vrms_gather *gather,
				      const struct vrms_gather_request *request, int64_t uid,
				      const struct vrms_gather_host *hosts, size_t host_count,
				      int64_t *ret_id, struct vrms_error *error);

/* Hands out, once, what has come and fits one reply: {"hosts": {NAME: BODY}, "done": BOOL}.
 * NULL: this user has no such question. */
json_t *vrms_gather_collect(struct vrms_gather *gather, int64_t id, int64_t uid);

/* Tells the time, and ends what is overdue. */
void vrms_gather_tick(struct vrms_gather *gather, int64_t now_ms);

#endif
