/* rows.h - the hosts and VMs of an overview, from its CIB and its answers.  No I/O.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_STATUS_ROWS_H
#define VRMS_CLI_STATUS_ROWS_H

#include "cli/status/overview.h"

/* Fills hosts and vms with what the CIB says, and the domains that vrmsd knows for resources. */
void vrms_rows_of_cib(struct vrms_overview *overview);

/* Adds what libvirt says: states, sizes, loads, and the VMs outside the cluster. */
void vrms_rows_add_answers(struct vrms_overview *overview);

/* Adds the planner's word: if_lost of each host, next_host of each VM; or else no_plan. */
void vrms_rows_add_plan(struct vrms_overview *overview);

/* The load of the last hour as vrms_import_look() takes it; NULL: nothing was measured. */
json_t *vrms_rows_load(const struct vrms_overview *overview);

#endif
