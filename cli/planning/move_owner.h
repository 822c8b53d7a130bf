/* move_owner.h - finds out whether the command that wrote move constraints is still running.
 *
 * Only one command at a time may move VMs, so the constraints of a command that has died would
 * block all others until they expire.  A command therefore stores its process id in a private
 * attribute of its node.  Such an attribute is not in the CIB and starts no transition, and all
 * nodes forget it when its node leaves the cluster (attrd_peer_change_cb() in Pacemaker).
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_PLANNING_MOVE_OWNER_H
#define VRMS_CLI_PLANNING_MOVE_OWNER_H

#include <stdbool.h>

/* Registers this process as the owner of the move constraints that it is about to write.  Returns
 * this node's name, which is valid as a part of an id in the CIB, or NULL when the registration has
 * failed.  The caller frees the name. */
char *vrms_move_owner_register(void);

/* Returns true only when the owner that registered on the node is certainly gone.  Either that node
 * has left the cluster since, or it is this node and the process has ended. */
bool vrms_move_owner_is_gone(const char *node);

#endif
