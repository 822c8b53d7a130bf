/* remote_watch.h - takes the place of quorum/watch/pacemaker.h on a remote host.
 *
 * It follows this host's view (remote_views.h) at any ring host that has quorum, and sends the
 * reports of failed VMs there.  Neither depends on the host that holds Pacemaker's connection.
 * Threads wait for the network, and everything else happens in GLib's main context.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_QUORUM_WATCH_REMOTE_WATCH_H
#define VRMS_QUORUM_WATCH_REMOTE_WATCH_H

#include "quorum/api/vm_message.h"

struct vrms_remote_watch; /* opaque */

/* Begins to follow the view, for as long as the process lives.  `fd` is the socket to vrmsd, and
 * `name` is this host's, which stays borrowed. */
struct vrms_remote_watch *vrms_remote_watch_start(int fd, const char *name);

/* Handles vrmsd's message FAIL.  The outcome goes back as a message REPORTED. */
void vrms_remote_watch_fail(struct vrms_remote_watch *watch, const struct vrms_vm_message *message);

#endif
