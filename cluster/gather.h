/* gather.h - sends a named request, a "question", to one host or to all hosts and collects the
 * answers.  vrmsd carries the request, so the commands need no ssh between the hosts.  Where
 * Corosync does not reach, to and from remote hosts, it travels as in cluster/gather_relay.h.
 *
 * Every question has a row in quorum/daemon/daemon_gather.c.  A question that vrmsd does not
 * answer from its own memory has a second row in cli/answer.c, and vrmsd runs "vrms answer
 * QUESTION" for it as root.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLUSTER_GATHER_H
#define VRMS_CLUSTER_GATHER_H

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

#include "common/error.h"

/* The error of "vrms answer" for a question that has no row. */
#define VRMS_GATHER_UNKNOWN_QUESTION "vrms knows no such question"

/* Answers a question for this host.  `arguments` is an object that comes from another host or user,
 * so the function must check each member.
 *
 * ret_answer: a new object of at most VRMS_GATHER_BYTES_MAX (quorum/api/gather.h) as compact JSON.
 */
typedef int vrms_gather_answer_fn(const json_t *arguments, json_t **ret_answer,
				  struct vrms_error *error);

/* Returns Pacemaker's name for this host, or its host name while corosync does not answer.  The
 * text is valid until the next call. */
const char *vrms_gather_own_name(void);

/* Sends the question and waits until each host has answered or left, or until timeout_ms (a day at
 * most) is over.
 *
 * arguments: a borrowed object, or NULL.
 * host:      a name in corosync's node list or that of a remote host, or NULL for all members of
 *            the ring and all remote hosts that are online or answer.
 * ret_hosts: {HOST: {"answer": OBJECT} or {"error": TEXT}}.  The entry of this host has
 *            "self": true.  When no vrmsd carried the question, a child of this process has
 *            answered for this host only, and the entry has the reason as "alone": TEXT.  The
 *            content of an answer has not been checked.
 * Errors: -EREMOTEIO when vrmsd refuses (only root may ask this, or too many are asking), -E2BIG,
 * and those of vrms_ipc_ask() except -ECONNREFUSED.
 */
VRMS_MUST_CHECK int vrms_gather(const char *question, const json_t *arguments, const char *host,
				int64_t timeout_ms, json_t **ret_hosts, struct vrms_error *error);

/* Does the same for the members of the ring alone, which get all requests in the same order. */
VRMS_MUST_CHECK int vrms_gather_ring(const char *question, const json_t *arguments,
				     int64_t timeout_ms, json_t **ret_hosts,
				     struct vrms_error *error);

/* Hands another host's command "gather" (quorum/api/relay.h) to this host's vrmsd, and collects the
 * answers.  After an error no host has been asked. */
VRMS_MUST_CHECK int vrms_gather_for_relay(const json_t *request, json_t **ret_hosts,
					  struct vrms_error *error);

/* Returns the answer of one host.  An error on that host is -EREMOTEIO. */
VRMS_MUST_CHECK int vrms_gather_one(const char *question, const json_t *arguments, const char *host,
				    int64_t timeout_ms, json_t **ret_answer,
				    struct vrms_error *error);

/* Runs "vrms answer QUESTION" on this host without vrmsd, as this user and in this environment.
 *
 * is_attached: the child is killed when this process ends, and its standard error is passed on.
 * ret_body:    {"answer": OBJECT} or {"error": TEXT}.
 * Errors: -EPROTO when the child printed no answer, and those of vrms_child_run().
 */
VRMS_MUST_CHECK int vrms_gather_run_answer(const char *question, const json_t *arguments,
					   int64_t timeout_ms, bool is_attached, json_t **ret_body,
					   struct vrms_error *error);

#endif
