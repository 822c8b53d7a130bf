/* rows.h - builds the host and VM rows of an overview from its CIB and from the hosts' answers.
 *
 * cli/status/overview.c does the queries and calls the first three functions in this order.  They
 * do no I/O.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_STATUS_ROWS_H
#define VRMS_CLI_STATUS_ROWS_H

#include "cli/status/overview.h"

/* Creates the hosts and VMs of the CIB, with the domain names that vrmsd has reported. */
void vrms_rows_of_cib(struct vrms_overview *overview);

/* Adds libvirt's states and sizes, the loads, and the VMs outside the cluster. */
void vrms_rows_add_answers(struct vrms_overview *overview);

/* Runs the planner and adds each host's if_lost and each VM's next_host, or else sets no_plan. */
void vrms_rows_add_plan(struct vrms_overview *overview);

/* Returns the load of the last hour in the form that placement/io/import.h takes, or NULL if
 * nothing was measured. */
json_t *vrms_rows_load(const struct vrms_overview *overview);

#endif
