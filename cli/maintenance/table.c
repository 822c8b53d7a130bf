/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The table of vrms plan, drain, undrain, rebalance and place. */
#include "cli/planning/context.h"

enum { MOVES_MAX = 1000000 };

static const struct vrms_param options[] = {
    {.name = "state",
     VRMS_STRING_IN(struct vrms_planning_options, state),
     .value = "FILE",
     .shortdesc = "not the running cluster, but one in a file: a CIB or vrms_state(5)"},
    {.name = "fail",
     VRMS_LIST_IN(struct vrms_planning_options, failing),
     .value = "NODE",
     .shortdesc = "show what happens when this node fails"},
    {.name = "survive",
     VRMS_INTEGER_IN(struct vrms_planning_options, survive),
     .value = "K",
     .minimum = 0,
     .maximum = VRMS_SURVIVE_MAX,
     .absent = -1,
     .shortdesc = "how many nodes may fail; without it 1"},
    {.name = "max-moves",
     VRMS_INTEGER_IN(struct vrms_planning_options, moves),
     .value = "N",
     .minimum = 0,
     .maximum = MOVES_MAX,
     .absent = -1,
     .shortdesc = "at most so many live migrations"},
    {.name = "fill",
     VRMS_STRING_IN(struct vrms_planning_options, fill),
     .value = "NODE",
     .shortdesc = "move VMs only to this node, which came back or is new"},
    {.name = "parallel",
     VRMS_INTEGER_IN(struct vrms_planning_options, parallel),
     .value = "N",
     .minimum = 1,
     .maximum = MOVES_MAX,
     .absent = -1,
     .shortdesc = "so many live migrations at a time; without it 2"},
    {.name = "timeout",
     VRMS_DURATION_IN(struct vrms_planning_options, timeout_ms),
     .value = "TIME",
     .fallback = "10min",
     .minimum = 1000,
     .maximum = 86400000,
     .shortdesc = "give up when Pacemaker has not moved a batch of VMs after this"},
    {.name = "reboot",
     VRMS_FLAG_IN(struct vrms_planning_options, reboot),
     .later = true,
     .shortdesc = "then reboot the node, wait for it, and move VMs back"},
    {.name = "force",
     VRMS_FLAG_IN(struct vrms_planning_options, force),
     .later = true,
     .shortdesc = "neither check the hosts before a move nor wait for a running backup"},
    {.name = "apply",
     VRMS_FLAG_IN(struct vrms_planning_options, apply),
     .shortdesc = "write the plan into the running cluster"},
    {.name = "exclusive",
     VRMS_FLAG_IN(struct vrms_planning_options, exclusive),
     .shortdesc = "with --apply or --write: VMs run on no host that is not in their list"},
    {.name = "keep",
     VRMS_FLAG_IN(struct vrms_planning_options, keep),
     .shortdesc = "look once whether the plan in the cluster is still good, and mend it"},
    {.name = "clear",
     VRMS_FLAG_IN(struct vrms_planning_options, clear),
     .shortdesc = "take everything out of the cluster that vrms wrote"},
    {.name = "write",
     VRMS_STRING_IN(struct vrms_planning_options, write),
     .value = "FILE",
     .shortdesc = "write the CIB of --state with the plan in it to this file"},
    {.name = "dry-run",
     VRMS_FLAG_IN(struct vrms_planning_options, dry_run),
     .shortdesc = "show what would be done, and change nothing"},
    {.name = "json", VRMS_FLAG_IN(struct vrms_planning_options, json), .shortdesc = "print JSON"},
};

#define OPTIONS(names)                                              \
	.options = options, .option_count = VRMS_COUNT_OF(options), \
	.settings_bytes = sizeof(struct vrms_planning_options), .takes = names

static const struct vrms_command rows[] = {
    {"plan", "", "where VMs go when hosts fail, and which failures the cluster survives",
     .details = "With --apply, --keep or --clear it changes the running cluster, with --write\n"
		"a copy of the CIB in a file; otherwise it only shows the plan.",
     .run = vrms_command_plan,
     OPTIONS("state fail survive max-moves apply exclusive keep clear write timeout dry-run json")},
    {"drain", "NODE", "VMs leave a node in the right order, and it goes into standby",
     .run = vrms_command_drain, OPTIONS("state parallel reboot force timeout dry-run json")},
    {"undrain", "NODE", "a drained node takes VMs again", .run = vrms_command_undrain,
     OPTIONS("dry-run")},
    {"rebalance", "", "the few live migrations that level the load", .run = vrms_command_rebalance,
     OPTIONS("state max-moves fill parallel force timeout dry-run json")},
    {"place", "VM...", "hosts for VMs that run nowhere, making room where needed",
     .run = vrms_command_place, OPTIONS("state force timeout dry-run json")},
    {NULL},
};

const struct vrms_command *vrms_planning_rows(void)
{
	return rows;
}
