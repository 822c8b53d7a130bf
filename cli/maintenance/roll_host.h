/* roll_host.h - what a host keeps for a roll: root's order, and the run of its COMMAND.
 *
 * Pacemaker's ACLs can let a user write cluster properties who must not run programs as root, and
 * more users can read them.  So COMMAND is never in the CIB.  It travels in the request "roll",
 * which only root may send, and each host stores it in a file that only root can read.  vrmsd runs
 * the roll's job only while that file exists.
 *
 * An order is {id, takes_part, command: [WORD...]}.  A host that does not take part only watches.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_MAINTENANCE_ROLL_HOST_H
#define VRMS_CLI_MAINTENANCE_ROLL_HOST_H

#include "cli/base/command.h"
#include "cli/maintenance/roll_rule.h"
#include "cluster/gather.h"

/* This limit only catches a program or a request that hangs. */
enum { VRMS_ROLL_CALL_MS = 300000 };

/* Answers the request "roll".  If the arguments have an "id", it stores an order with their
 * "command", in which this host takes part if it is among their "hosts".  The answer is {order: the
 * id of the stored order, need: why this host needs a reboot}; each may be "".  With the
 * argument "attempt", has_run tells whether the command has ended in that attempt. */
vrms_gather_answer_fn vrms_roll_answer;

/* Returns this host's order as a new object, or NULL. */
json_t *vrms_roll_order_read(void);

/* Deletes the order, unless a newer one has replaced it. */
void vrms_roll_order_drop(const json_t *order);

/* Returns how far the order's command is in this attempt of the roll.  A command that has failed is
 * due again in the next attempt.  `failure` gets the text of VRMS_ROLL_COMMAND_FAILED. */
enum vrms_roll_command vrms_roll_command_state(const json_t *order, json_int_t attempt,
					       struct vrms_error *failure);

/* Returns whether the command of any roll runs on this host. */
bool vrms_roll_command_is_running(void);

/* Starts the command outside vrmsd's systemd unit, so that it is free of that unit's restrictions
 * and outlasts a restart of vrmsd. */
VRMS_MUST_CHECK int vrms_roll_command_start(json_int_t attempt, struct vrms_error *error);

/* "vrms roll-command ATTEMPT" runs the command if it is due, and records its result. */
vrms_command_run vrms_command_roll_command;

/* Takes an exclusive lock on a file of that name in vrmsd's runtime directory.  Returns the
 * descriptor, -EWOULDBLOCK if it does not wait and the lock is held, or another negative errno. */
VRMS_MUST_CHECK int vrms_roll_lock(const char *name, bool waits, struct vrms_error *error);

#endif
