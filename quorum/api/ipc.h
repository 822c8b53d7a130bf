/* ipc.h - requests to vrmsd: one JSON object there and one back, on a connection of their own.
 *
 * The socket lies in a folder of root's, so no other user can take its name.  The client ends its
 * request with shutdown(), and the server ends its reply with close().
 *
 * Who may ask: root and members of the group haclient.  A request has "command" and
 * the command's own members; a reply has "ok", and "error" when that is false.  The server
 * sets "uid" in each request to the asker's, as the kernel tells it.  When the server turns a
 * client away, the reply also has "errno".
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_QUORUM_API_IPC_H
#define VRMS_QUORUM_API_IPC_H

#include <jansson.h>
#include <qb/qbloop.h>
#include <stdbool.h>
#include <sys/types.h>

#include "common/cleanup.h"
#include "common/error.h"

#define VRMS_IPC_FOLDER "/run/vrms"
#define VRMS_IPC_PATH   VRMS_IPC_FOLDER "/vrmsd.sock"
#define VRMS_IPC_GROUP  "haclient"

/* vrmsd and the commands set this variable for their children, whose commands are then not recorded
 * as those of an admin (cluster/audit.h). */
#define VRMS_IPC_INTERNAL "VRMS_INTERNAL"

/* An older vrmsd, which may run on during an upgrade, serves under this name through libqb. */
#define VRMS_IPC_LIBQB_NAME "vrmsd"

/* Room for the states of 1024 machines. */
enum { VRMS_IPC_BYTES_MAX = 512 * 1024 };

/* A client waits this long for its reply. */
enum { VRMS_IPC_TIMEOUT_S = 5 };

/* So many ask at once.  One more replaces the oldest, or is refused if none has timed out. */
enum { VRMS_IPC_CLIENTS_MAX = 64 };

/* Answers a request (borrowed) with a new reference; NULL: out of memory. */
typedef json_t *(*vrms_ipc_answer_fn)(void *context, const json_t *request);

struct vrms_ipc_server; /* opaque */

/* Creates VRMS_IPC_FOLDER and serves on the process's first libqb loop.
 * -EADDRINUSE: another vrmsd runs on this host. */
VRMS_MUST_CHECK int vrms_ipc_serve(vrms_ipc_answer_fn answer, void *context,
				   struct vrms_ipc_server **ret_server, struct vrms_error *error);
void vrms_ipc_server_free(struct vrms_ipc_server *server); /* accepts NULL */

/* May this user ask?  Reads the user and group data base. */
bool vrms_ipc_is_allowed(uid_t uid, gid_t gid);

/* Asks and waits for at most five seconds.  Takes over `request`.
 *
 * Errors: -ECONNREFUSED: no vrmsd of root runs, or this user may not ask; -EBUSY: too many ask;
 * -ETIMEDOUT; -EPROTO: what it answered; -EREMOTEIO: the reply's own error, with its text.
 */
VRMS_MUST_CHECK int vrms_ipc_ask(json_t *request, json_t **ret_reply, struct vrms_error *error);

/* Asks vrmsd, if it runs, to run all of the doctor's checks soon.  It does not wait for them. */
void vrms_ipc_ask_for_checkup(void);

#endif
