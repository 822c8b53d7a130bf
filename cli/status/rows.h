/* rows.h - builds the host and VM rows of an overview from its CIB and from the hosts' answers,
 * and writes them as JSON.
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

/* Returns the row of the host with exactly that name, or NULL. */
struct vrms_status_host *vrms_rows_find_host(const struct vrms_overview *overview,
					     const char *name);

/* Returns the name of the VM with that resource id, or else the id. */
const char *vrms_rows_vm_name(const struct vrms_overview *overview, const char *id);

/* These return the word for a state. */
const char *vrms_host_state_name(enum vrms_status_host_state state);
const char *vrms_vm_state_name(enum vrms_status_vm_state state);

/* Returns the word that people get for the state in a host's JSON.  There, "drained" means that the
 * host is in standby, even if it still runs VMs. */
const char *vrms_host_state_shown(const json_t *host);

/* These return a row as a new object, with the members that vrms-status(8) lists. */
json_t *vrms_rows_host_json(const struct vrms_status_host *host);
json_t *vrms_rows_vm_json(const struct vrms_overview *overview, const struct vrms_status_vm *vm);

#endif
