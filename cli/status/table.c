/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The command table of vrms status, failovers, node and top. */
#include "cli/status/commands.h"

static const struct vrms_param options[] = {
    {.name = "follow",
     VRMS_FLAG_IN(struct vrms_status_options, follow),
     .shortdesc =
	 "keep the screen up to date, with the busiest VMs and each change, until q is pressed"},
    {.name = "nagios",
     VRMS_FLAG_IN(struct vrms_status_options, nagios),
     .shortdesc = "print one line for a monitoring system, and exit as a Nagios plugin does"},
    {.name = "html",
     VRMS_STRING_IN(struct vrms_status_options, html),
     .value = "FILE",
     .shortdesc = "write the status as a web page into this file"},
    {.name = "storage",
     VRMS_FLAG_IN(struct vrms_status_options, storage),
     .later = true,
     .shortdesc = "with --json: also report the VMs' disks and the free space of their storage"},
    {.name = "since",
     VRMS_DURATION_IN(struct vrms_status_options, since_ms),
     .value = "TIME",
     .absent = -1,
     .shortdesc = "show only the losses of this last span of time, such as 2h or 7d"},
    {.name = "file",
     VRMS_LIST_IN(struct vrms_status_options, files),
     .value = "JOURNAL",
     .shortdesc = "read this journal instead of asking the hosts"},
    {.name = "read-only",
     VRMS_FLAG_IN(struct vrms_status_options, read_only),
     .shortdesc = "disable the keys that migrate or stop a VM"},
    {.name = "state",
     VRMS_STRING_IN(struct vrms_status_options, state),
     .value = "FILE",
     .later = true,
     .shortdesc = "show a saved CIB, not that of the running cluster"},
    VRMS_OPTION_JSON,
};

#define OPTIONS(names) VRMS_OPTIONS(options, struct vrms_status_options), .takes = names

static const struct vrms_command *node_rows(void)
{
	static const struct vrms_command rows[] = {
	    {"list", "",
	     "list the hosts with their state, their load, and what their loss would cost",
	     VRMS_PLAIN_TASK(vrms_command_node_list), OPTIONS("json"), .example = "vrms node list"},
	    {"show", "HOST", "show a host's load, its links, the token that it needs, and its VMs",
	     VRMS_PLAIN_TASK(vrms_command_node_show), OPTIONS("json"),
	     .example = "vrms node show kvm2"},
	    {NULL},
	};

	return rows;
}

const struct vrms_command *vrms_status_rows(void)
{
	static vrms_command_rows *const node_parts[] = {node_rows, vrms_node_change_rows, NULL};
	static const struct vrms_command rows[] = {
	    {"status", "", "show the cluster's health, its hosts and its VMs on one screen",
	     VRMS_PLAIN_TASK(vrms_command_status), OPTIONS("follow nagios html storage state json"),
	     .example = "vrms status --follow"},
	    {"top", "", "watch the VMs by their load, with keys to act on them",
	     VRMS_PLAIN_TASK(vrms_command_top), OPTIONS("read-only"),
	     .example = "vrms top --read-only"},
	    {.name = "node",
	     .summary = "list, show, add and remove hosts",
	     .parts = node_parts,
	     .example = "vrms node show kvm2"},
	    {"failovers", "", "show each loss of a host, and how long its fail-over took",
	     VRMS_PLAIN_TASK(vrms_command_failovers), OPTIONS("since file json"),
	     .example = "vrms failovers --since 7d"},
	    {"checkup", "", VRMS_PLAIN_TASK(vrms_command_checkup)},
	    {NULL},
	};

	return rows;
}
