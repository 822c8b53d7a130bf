/* gather.h - ask every host, or one, a named question: through vrmsd, without ssh.
 *
 * A question is a row in quorum/daemon/gather_questions.c.  One that vrmsd does not answer from its
 * own memory has a second row, in cli/base/gather.c: vrmsd runs "vrms answer QUESTION" for it, as
 * root.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_BASE_GATHER_H
#define VRMS_CLI_BASE_GATHER_H

#include <jansson.h>
#include <stdint.h>

#include "common/error.h"

/* Answers for this host.  `arguments` is an object from another host or user: check each member.
 * ret_answer: a new object of at most VRMS_GATHER_BYTES_MAX (quorum/api/gather.h) as compact JSON.
 */
typedef int vrms_gather_answer_fn(const json_t *arguments, json_t **ret_answer,
				  struct vrms_error *error);

/* Asks, and waits until each host has answered, has left, or timeout_ms (a day at most) is over.
 *
 * arguments: an object, borrowed; NULL: none.
 * host:      its name in corosync's node list; NULL: all members of the ring.
 * ret_hosts: {HOST: {"answer": OBJECT} or {"error": TEXT}}.  This host's has "self": true, and
 *            "alone": TEXT, the reason, when no vrmsd carried the question: this process has then
 *            answered, for this host only and without a time limit.  An answer is known to be an
 *            object, no more.
 * Errors: -EREMOTEIO: vrmsd refuses (only root may ask this, too many ask); -E2BIG; those of
 * vrms_ipc_ask() but -ECONNREFUSED.
 */
VRMS_MUST_CHECK int vrms_gather(const char *question, const json_t *arguments, const char *host,
				int64_t timeout_ms, json_t **ret_hosts, struct vrms_error *error);

/* The answer of one host; that host's error is -EREMOTEIO. */
VRMS_MUST_CHECK int vrms_gather_one(const char *question, const json_t *arguments, const char *host,
				    int64_t timeout_ms, json_t **ret_answer,
				    struct vrms_error *error);

#endif
