/* controller.h - finds out whether Pacemaker's designated controller (DC) is idle.
 *
 * The CIB does not show whether a transition is under way, so a command that has changed the CIB
 * asks the DC before it judges the result.  A caller that watches other things as well polls
 * vrms_controller_is_idle().  A caller that only has to wait uses vrms_controller_wait_idle().
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_PACEMAKER_CONTROLLER_H
#define VRMS_PACEMAKER_CONTROLLER_H

#include <stdbool.h>
#include <stdint.h>

#include "common/error.h"

/* The usual time limit.  It is short because a DC that has just been lost never answers. */
enum { VRMS_CONTROLLER_ASK_MS = 3000 };

/* Asks the DC whether it is in the state S_IDLE.  One that does not answer in time is not idle.
 *
 * node: the DC's name; "" during an election; NULL to look the name up first.
 * timeout_ms: for each call of crmadmin.
 * Returns 0, or an error when crmadmin cannot be started.  A missing crmadmin is no error, and the
 * DC then counts as not idle. */
VRMS_MUST_CHECK int vrms_controller_is_idle(const char *node, int64_t timeout_ms, bool *ret_idle,
					    struct vrms_error *error);

/* Waits until no action is pending ("crm_resource --wait").
 *
 * wait_s: after this time crm_resource gives up, and the result is -EIO.
 * limit_s: after this longer time crm_resource is ended, and the result is -ETIMEDOUT. */
VRMS_MUST_CHECK int vrms_controller_wait_idle(int wait_s, int limit_s, struct vrms_error *error);

#endif
