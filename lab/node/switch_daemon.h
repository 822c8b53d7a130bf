/* switch_daemon.h - runs the daemons that belong to no node, in the switch's network namespace.
 *
 * These are the storage array (lab/node/iscsi.h) and corosync-qnetd.  A partition only keeps the
 * switch from forwarding, so it cuts no node off from them.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_LAB_NODE_SWITCH_DAEMON_H
#define VRMS_LAB_NODE_SWITCH_DAEMON_H

#include "common/fork.h"
#include "lab/node/lab.h"

#define VRMS_LAB_QNETD_ADDRESS "10.77.0.250"

/* Daemons keep no terminal and no standard stream of the process that starts them. */
enum { VRMS_LAB_DAEMON_FLAGS = VRMS_FORK_DETACH | VRMS_FORK_NEW_SESSION | VRMS_FORK_NULL_INPUT };

/* Records the calling process under this name, moves it to the switch, and sends its output to
 * log/NAME.log.  It ends the process if that fails. */
void vrms_lab_daemon_become(const struct vrms_lab *lab, const char *daemon);

bool vrms_lab_daemon_is_running(const struct vrms_lab *lab, const char *daemon);

/* Kills the daemon, if it runs. */
VRMS_MUST_CHECK int vrms_lab_daemon_kill(const struct vrms_lab *lab, const char *daemon,
					 struct vrms_error *error);

/* Starts the daemon "qnetd" unless it runs, and waits until it listens.  A crash restarts it. */
VRMS_MUST_CHECK int vrms_lab_qnetd_start(const struct vrms_lab *lab, struct vrms_error *error);

#endif
