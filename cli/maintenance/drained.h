/* drained.h - tells the administrator whether a host that has been drained may be switched off.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_MAINTENANCE_DRAINED_H
#define VRMS_CLI_MAINTENANCE_DRAINED_H

#include "cli/base/task.h"

/* Prints a line that names the VMs that are still there, such as those outside the cluster. */
void vrms_drained_print(struct vrms_task *task, const char *host);

/* Disconnects a remote host.  It is drained even if it has to stay connected, so that is only a
 * warning. */
VRMS_MUST_CHECK int vrms_drained_park(struct vrms_task *task, const char *host);

#endif
