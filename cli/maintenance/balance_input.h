/* balance_input.h - turns the hosts' answers into the input of placement/core/balancer.h.
 *
 * Each host keeps the load of the VMs that have run on it, so the history of a VM that has moved is
 * joined from several answers.  The module does no I/O.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_MAINTENANCE_BALANCE_INPUT_H
#define VRMS_CLI_MAINTENANCE_BALANCE_INPUT_H

#include "cli/status/overview.h"
#include "cluster/balancer.h"
#include "placement/core/balancer.h"

struct vrms_balance_input {
	struct vrms_balancer_input rule; /* points to the arrays below */
	struct vrms_balancer_vm *vms;
	struct vrms_balancer_host *hosts;
	bool *refused; /* [vm][node], all false at first */
};

/* Fills in the load of one of the overview's VMs.  A slot without a measurement gets the mean of
 * the others.  Returns the number of slots up to the oldest one that was measured. */
int vrms_balance_load_of(const struct vrms_overview *overview, const struct vrms_status_vm *vm,
			 struct vrms_balancer_load *ret_load);

/* overview: was asked for "jobs" and "slots".
 * model:    is made of the overview's CIB. */
void vrms_balance_input_init(struct vrms_balance_input *input, const struct vrms_overview *overview,
			     const struct vrms_model *model,
			     const struct vrms_balancer_settings *settings, int64_t now_s);
void vrms_balance_input_done(struct vrms_balance_input *input); /* accepts a zeroed one */

#endif
