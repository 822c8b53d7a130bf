/* move_owner.h - does the command that wrote moves into the CIB still live?
 *
 * It vouches for them by a private attribute of its node, its process id.  Such an attribute is in
 * no CIB and starts no transition, and every node forgets it when its node leaves the cluster
 * (attrd_peer_change_cb() of Pacemaker).
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_PLANNING_MOVE_OWNER_H
#define VRMS_CLI_PLANNING_MOVE_OWNER_H

#include <stdbool.h>

/* Vouches for the moves to come.  Returns this node's name, fit to be part of an id in the
 * CIB, which the caller frees; NULL: Pacemaker did not take it. */
char *vrms_move_owner_register(void);

/* True when it is certain that who vouched on that node is gone: its host has left the cluster
 * since, or it ran on this host and has ended. */
bool vrms_move_owner_is_gone(const char *node);

#endif
