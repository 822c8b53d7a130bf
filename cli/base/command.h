/* command.h - the commands of `vrms`: each file has a table of its own.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_BASE_COMMAND_H
#define VRMS_CLI_BASE_COMMAND_H

#include "common/command.h"

enum {
	VRMS_EXIT_OK = 0,     /* done, and what was asked for holds */
	VRMS_EXIT_ERROR = 1,  /* could not be done */
	VRMS_EXIT_NOT_SO = 2, /* done, and what was asked for does not hold */
};

vrms_command_rows vrms_planning_rows;     /* plan, drain, undrain, rebalance, place */
vrms_command_rows vrms_status_rows;       /* status, failovers, node, top */
vrms_command_rows vrms_daemon_rows;       /* tune, announce */
vrms_command_rows vrms_events_rows;       /* events, explain */
vrms_command_rows vrms_leave_rows;        /* leave */
vrms_command_rows vrms_setup_rows;        /* setup */
vrms_command_rows vrms_setup_report_rows; /* report */
vrms_command_rows vrms_san_rows;          /* san */
vrms_command_rows vrms_doctor_rows;       /* doctor */
vrms_command_rows vrms_fence_rows;        /* fence test */
vrms_command_rows vrms_firmware_rows;     /* watch-firmware and firmware-step */
vrms_command_rows vrms_relay_rows;        /* relay, which vrmsd runs */
vrms_command_rows vrms_answer_rows;       /* answer, which vrmsd runs */

vrms_command_rows vrms_cluster_rows;     /* cluster create */
vrms_command_rows vrms_node_change_rows; /* node add, node remove */
vrms_command_rows vrms_fence_add_rows;   /* fence add */

vrms_command_rows vrms_metrics_rows; /* metrics */
vrms_command_rows vrms_storage_rows; /* storage */
vrms_command_rows vrms_site_rows;    /* site */

vrms_command_rows vrms_vm_rows;   /* vm */
vrms_command_offer vrms_vm_offer; /* names of VMs and nodes */

#endif
