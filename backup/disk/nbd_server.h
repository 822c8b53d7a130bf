/* nbd_server.h - a qemu-nbd of our own on a private socket, gone when we are gone.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_BACKUP_DISK_NBD_SERVER_H
#define VRMS_BACKUP_DISK_NBD_SERVER_H

#include <stddef.h>

#include "common/error.h"

struct vrms_nbd_server;

/* Starts argv (NULL-terminated) with "--socket=PATH" added at the end and waits until it
 * listens.  The program must stay in the foreground and serve several clients.  It is
 * killed when this process dies.  The caller owns the result.
 *
 * Returns -ENOENT (no such program), -EIO (it ended; its last words are the text), -ETIMEDOUT.
 */
VRMS_MUST_CHECK int vrms_nbd_server_start(const char *const *argv,
					  struct vrms_nbd_server **ret_server,
					  struct vrms_error *error);

/* Replaces the text by the first line that the program has said, if there is one: qemu-nbd listens
 * before it opens its disk. */
void vrms_nbd_server_explain(struct vrms_nbd_server *server, struct vrms_error *error);

/* Ends it, waits for it, removes the socket.  Accepts NULL. */
void vrms_nbd_server_stop(struct vrms_nbd_server *server);
VRMS_DEFINE_CLEANUP(struct vrms_nbd_server *, vrms_nbd_server_stop);

/* Creates a private folder for a socket, and writes its path to folder, or "" if there is none.
 * The caller removes it and then closes the lock.  Other backups remove a folder without a lock. */
VRMS_MUST_CHECK int vrms_nbd_folder_make(char *folder, size_t size, int *ret_lock,
					 struct vrms_error *error);

/* Tries a unix socket: 0 when somebody listens there, -ECONNREFUSED, -ENOENT, another -errno. */
VRMS_MUST_CHECK int vrms_nbd_server_probe(const char *path);

/* "nbd+unix:///?socket=..."; borrowed. */
const char *vrms_nbd_server_uri(const struct vrms_nbd_server *server);

#endif
