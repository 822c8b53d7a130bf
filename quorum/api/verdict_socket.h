/* verdict_socket.h - from fence_vrms_verdict to this node's vrmsd: what it sees and decides, for
 * the flight recorder.
 *
 * A socket of datagrams, one JSON object each.  Who sends never waits: a daemon that is not there,
 * or does not listen, goes without.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_QUORUM_API_VERDICT_SOCKET_H
#define VRMS_QUORUM_API_VERDICT_SOCKET_H

#include <jansson.h>

#include "common/cleanup.h"
#include "common/error.h"
#include "quorum/core/claim.h"

/* In a folder of root's. */
#define VRMS_VERDICT_SOCKET_PATH "/run/vrms/verdict"

enum { VRMS_VERDICT_SOCKET_BYTES_MAX = 2048 };

/* The agent's end.  -ENOENT, -ECONNREFUSED: nobody listens; -errno. */
VRMS_MUST_CHECK int vrms_verdict_socket_open(const char *path, int *ret_fd);

/* Sends at once or not at all; takes over `object`.  -EAGAIN: nobody takes them; -EMSGSIZE;
 * -ENOMEM; -errno. */
int vrms_verdict_socket_send(int fd, json_t *object);

/* The daemon's end: a new socket for root only, in place of what a dead daemon left there. */
VRMS_MUST_CHECK int vrms_verdict_socket_listen(const char *path, int *ret_fd,
					       struct vrms_error *error);

/* Takes one object.  -EAGAIN: none waits; -EBADMSG: that was none; -errno. */
VRMS_MUST_CHECK int vrms_verdict_socket_receive(int fd, json_t **ret_object);

/* A wish about the claim of this host as such an object, and back; false: it is something else. */
json_t *vrms_verdict_socket_pack_request(const struct vrms_claim_request *request);
bool vrms_verdict_socket_unpack_request(json_t *object, struct vrms_claim_request *ret_request);

#endif
