/* balance.h - the balancer in the running cluster: the forms of "vrms rebalance" that set it up and
 * show it, and the decision that vrmsd asks for once a minute.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_MAINTENANCE_BALANCE_H
#define VRMS_CLI_MAINTENANCE_BALANCE_H

#include "cli/planning/context.h"
#include "cli/status/overview.h"

/* Returns whether one of the balancer's options was given. */
bool vrms_balance_is_requested(const struct vrms_planning_options *options);

vrms_task_work vrms_command_balance;

/* Makes one decision, and carries it out if the mode is "act" and this is no dry run.
 *
 * overview: has a CIB, and was asked for "jobs" and "slots".
 * decision: an empty object, which gets the members that vrms-balancer(8) lists.
 * A migration that fails is a decision with the state "failed" and not an error.
 */
VRMS_MUST_CHECK int vrms_balance_once(const struct vrms_overview *overview,
				      const struct vrms_planning_options *options, json_t *decision,
				      struct vrms_error *error);

#endif
