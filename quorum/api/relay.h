/* relay.h - carries one JSON request to another host and one JSON reply back, where Corosync does
 * not reach: to and from hosts under pacemaker_remote.
 *
 * In a cluster with such hosts, every vrmsd runs "vrms relay" (cli/relay.c), which listens on a TCP
 * port.  Each request has a connection of its own, with TLS 1.3 and a pre-shared key.  Root has a
 * key that nobody else can read.  Other users have the key of pacemaker_remote, which the group
 * haclient and guest nodes can read, and which therefore gives only the rights of that group.
 * All hosts have the same keys, so a request names the remote host for which it is meant in "to",
 * which is "" for any ring host.  A reply with "error" is a refusal.
 *
 *   {command: "gather", question, arguments, host?, timeout_ms}        -> {hosts}
 *       asks the ring, or the remote host itself, as in cluster/gather.h.
 *   {command: "view", host, have?}                                     -> {view, hosts}
 *       waits until the view of a remote host (quorum/watch/remote_views.h) differs from "have",
 *       for VRMS_RELAY_VIEW_MS at most.  "hosts" is the list of common/remote_hosts.h.
 *   {command: "vm-failed", host, resource, run}                        -> {}
 *       hands the report of a dead VM to a ring host (quorum/watch/vm_reports.h).
 *
 * The functions block, and several threads may use them at once.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_QUORUM_API_RELAY_H
#define VRMS_QUORUM_API_RELAY_H

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

#include "common/error.h"

/* The paths of the two keys. */
struct vrms_relay_keys {
	const char *of_root, *of_others;
};

extern const struct vrms_relay_keys vrms_relay_keys;

/* Each ring host with quorum has a file NAME in this directory with the view of that remote host.
 */
#define VRMS_RELAY_VIEWS_FOLDER "/run/vrms/views"

enum { VRMS_RELAY_PORT = 3122, VRMS_RELAY_CONNECT_MS = 2500, VRMS_RELAY_VIEW_MS = 20000 };

/* Connects to a host's relay.  Returns the socket, -ECONNREFUSED if the host has no relay, or
 * another negative errno if it cannot be reached. */
VRMS_MUST_CHECK int vrms_relay_connect(const char *address, int64_t timeout_ms,
				       struct vrms_error *error);

/* Sends a request over a connected socket, and waits for the reply.  `is_root` chooses the key.
 *
 * Errors: -ENOTCONN if the request has not been sent, because the key cannot be read or the
 * handshake has failed; -ETIMEDOUT or -ECONNRESET if it may have been carried out; -EREMOTEIO with
 * the text of a refusal. */
VRMS_MUST_CHECK int vrms_relay_ask(int fd, const struct vrms_relay_keys *keys, bool is_root,
				   const json_t *request, int64_t timeout_ms, json_t **ret_reply,
				   struct vrms_error *error);

/* Sends a request to the first ring host of `hosts` (common/remote_hosts.h) that takes it.  The
 * errors are those of the last host that was tried, or -ENOENT if there is no ring host. */
VRMS_MUST_CHECK int vrms_relay_ask_ring(const json_t *hosts, const json_t *request,
					int64_t timeout_ms, json_t **ret_reply,
					struct vrms_error *error);

/* Returns the reply to a request as a new object, or NULL with the reason in `error`.  The
 * request's member "root" says whether the client has root's key, whatever it has sent there. */
typedef json_t *vrms_relay_answer_fn(const json_t *request, struct vrms_error *error);

/* Answers the one request of an accepted connection.  `own_name` is "" on a ring host. */
VRMS_MUST_CHECK int vrms_relay_answer(int fd, const struct vrms_relay_keys *keys,
				      const char *own_name, vrms_relay_answer_fn *answer,
				      struct vrms_error *error);

#endif
