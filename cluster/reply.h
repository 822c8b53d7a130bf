/* reply.h - the replies of hosts to a request, and their form between the hosts.
 *
 * A reply travels as a body: {"answer": OBJECT} or {"error": TEXT}.  Three questions report a
 * failure inside the answer, so that it can be told from a host that is silent:
 *
 *   vm      "failure": TEXT
 *   reboot  "refused": TEXT
 *   volume  "errno": NUMBER and "text": TEXT, which are 0 and empty after a success
 *
 * Released hosts rely on these forms.  vrmsd and the relay pass bodies on, and only this module
 * interprets them.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLUSTER_REPLY_H
#define VRMS_CLUSTER_REPLY_H

#include <jansson.h>
#include <stdbool.h>

#include "common/error.h"

/* The error of "vrms answer" for a question that has no handler. */
#define VRMS_GATHER_UNKNOWN_QUESTION "vrms knows no such question"

/* Answers a question for this host.  `arguments` is an object that comes from another host or user,
 * so the function must check each member.
 *
 * ret_answer: a new object of at most VRMS_GATHER_BYTES_MAX (quorum/api/gather.h) as compact JSON.
 *             The handlers of the three questions above may also set it when they fail.
 */
typedef int vrms_gather_answer_fn(const json_t *arguments, json_t **ret_answer,
				  struct vrms_error *error);

struct vrms_reply {
	const char *host;
	/* An object whose members have not been checked, or NULL after a failure.  Only the three
	 * questions above can have both an answer and a failure. */
	json_t *answer;
	const char *failure; /* NULL after a success */
	int rc;              /* 0 after a success; -EREMOTEIO if the host has sent no errno */
	bool is_self;
	bool is_direct;  /* This process or its child has answered, and no vrmsd. */
	bool is_too_old; /* The host's release does not know the question or its verb. */
	bool is_late;    /* The time limit of the question has ended the wait for this reply. */
	bool is_busy;    /* A vrmsd has had no room for the question, which may be asked again. */
	bool is_offline; /* See wants_offline in cluster/gather_vm.h. */
};

/* Has at most one reply for each host.  It begins zeroed. */
struct vrms_replies {
	struct vrms_reply *rows;
	size_t count;
	const char *alone; /* why no other host has been asked, or NULL */
	bool is_busy;      /* That reason is that this host's vrmsd has had no room. */
	bool is_late;      /* That reason is that this host's vrmsd has not answered in time. */
	json_t *owned;     /* holds the texts and the answers */
};

#define VRMS_EACH_REPLY(reply, replies)                        \
	for (const struct vrms_reply *reply = (replies)->rows; \
	     reply != NULL && reply < (replies)->rows + (replies)->count; reply++)

/* Frees the replies and leaves the struct zeroed. */
void vrms_replies_done(struct vrms_replies *replies);

/* Returns the reply of a host, or with NULL that of this host.  If there is none, the result is a
 * failure whose `host` is NULL. */
const struct vrms_reply *vrms_replies_find(const struct vrms_replies *replies, const char *host);

/* Returns the reply's rc, and for a failure sets the error to "HOST: FAILURE". */
VRMS_MUST_CHECK int vrms_reply_check(const struct vrms_reply *reply, struct vrms_error *error);

/* ---- for the transports */

/* Runs the handler, which is NULL for an unknown question, and returns a new body. */
json_t *vrms_reply_make(const char *question, vrms_gather_answer_fn *handler,
			const json_t *arguments);

/* Adds a body that another host has sent to {host: body}.  It takes only the answer or the error,
 * and never "self".  `why` is the error if the body has neither. */
void vrms_reply_add_body(json_t *bodies, const char *host, const json_t *body, const char *why);

/* These set a host's reply from a borrowed body, which may be malformed, or to a failure.  The
 * result is valid until the next reply is set. */
struct vrms_reply *vrms_replies_unpack(struct vrms_replies *replies, const char *host,
				       const char *question, json_t *body);
struct vrms_reply *vrms_replies_fail(struct vrms_replies *replies, const char *host, int rc,
				     const char *why);

/* Returns a copy of the text in valid UTF-8, which lives as long as the replies. */
const char *vrms_replies_text(struct vrms_replies *replies, const char *text);

#endif
