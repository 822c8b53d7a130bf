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

/* Does the same without the hosts that have not joined.  It serves a command that has itself
 * stopped the resource, or has made it unmanaged after vrms_cib_check_off(). */
VRMS_MUST_CHECK int vrms_cib_check_stopped(const struct vrms_cib *cib, int resource,
					   struct vrms_error *error);
VRMS_MUST_CHECK int vrms_cib_check_stopped_on(const struct vrms_cib *cib, int resource, int number,
					      struct vrms_error *error);

/* Returns a number that changes when Pacemaker starts, stops or probes the resource on any node. It
 * is 0 for VRMS_CIB_NONE. */
uint64_t vrms_cib_sum_calls(const struct vrms_cib *cib, int resource);

#endif
