/* node_shutdown.h - the orderly reboot and power-off of a node, which has no systemd.
 *
 * A stand-in for systemctl comes first in the node's PATH.  For "systemctl reboot" and "systemctl
 * poweroff" it signals the node's pid 1 and returns at once, as the real one does.  It also tells
 * whether Pacemaker is active, which crmsh 5 asks before it waits (wait_for_dc() in utils.py).  It
 * starts and stops corosync-qdevice, and hands every other command line to the real systemctl.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_LAB_NODE_NODE_SHUTDOWN_H
#define VRMS_LAB_NODE_NODE_SHUTDOWN_H

#include <signal.h>
#include <stdbool.h>

#include "common/error.h"

#define VRMS_LAB_STAND_INS "/run/vrms-lab/bin"

/* This shell command stands in for corosync-qdevice.service, which has Restart=on-failure and
 * systemd's limit of five starts.  A daemon that a signal has ended stays dead, so that tests can
 * see what follows from that. */
#define VRMS_LAB_QDEVICE_UNIT                                                              \
	"for try in 1 2 3 4 5; do corosync-qdevice -f && break; [ $? -lt 128 ] || break; " \
	"sleep 0.1; done </dev/null >>/var/log/corosync/qdevice.log 2>&1"

enum { VRMS_LAB_SIGNAL_REBOOT = SIGUSR1, VRMS_LAB_SIGNAL_POWEROFF = SIGUSR2 };

/* Writes the stand-in into the node's own /run. */
VRMS_MUST_CHECK int vrms_lab_shutdown_prepare(struct vrms_error *error);

/* Stops the daemons in systemd's order, and has the power switch end the node.  Only a child of the
 * node's pid 1 may call this, because it finds the daemons by their names. */
void vrms_lab_shutdown(const char *node, bool reboots);

#endif
