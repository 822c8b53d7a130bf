/* cib_off.h - finds out whether a VM that the status shows on no node is really off.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_PACEMAKER_CIB_OFF_H
#define VRMS_PACEMAKER_CIB_OFF_H

#include "pacemaker/cib.h"

/* After -EAGAIN, a command reads the CIB again at this interval and for this long. */
enum { VRMS_CIB_OFF_POLL_MS = 500, VRMS_CIB_OFF_WAIT_MS = 60000 };

/* Checks a primitive for which vrms_cib_host() finds no node, before a command uses its disks.  The
 * CIB must not come from vrms_cib_read_lean(), which leaves out the probes.
 *
 * Returns 0, -EAGAIN if Pacemaker is about to probe or stop the resource on a node, or -ENOTCONN if
 * the doubt will last.  The message names the node. */
VRMS_MUST_CHECK int vrms_cib_check_off(const struct vrms_cib *cib, int resource,
				       struct vrms_error *error);

#endif
