/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The table of vrms plan, drain, undrain, rebalance and place. */
#include "cli/planning/context.h"
#include "cluster/balancer.h"

enum { MOVES_MAX = 1000000 };

static const char *const modes[] = {"off", "advise", "act", NULL};

static const struct vrms_param options[] = {
    {"state", VRMS_STRING_IN(struct vrms_planning_options, state), .value = "FILE",
     .shortdesc = "work on a saved CIB or a vrms_state(5) file, not on the running cluster"},
    {"fail", VRMS_LIST_IN(struct vrms_planning_options, failing), .value = "HOST",
     .shortdesc = "show what happens when this host fails"},
    {"survive", VRMS_INTEGER_IN(struct vrms_planning_options, survive), .value = "K", .minimum = 0,
     .maximum = VRMS_SURVIVE_MAX, .absent = -1,
     .shortdesc = "check that K hosts may fail at the same time, by default 1"},
    {"max-moves", VRMS_INTEGER_IN(struct vrms_planning_options, moves), .value = "N", .minimum = 0,
     .maximum = MOVES_MAX, .absent = -1, .shortdesc = "use at most this many live migrations"},
    {"fill", VRMS_STRING_IN(struct vrms_planning_options, fill), .value = "HOST",
     .shortdesc = "move VMs only to this host, which has come back or is new"},
    {"parallel", VRMS_INTEGER_IN(struct vrms_planning_options, parallel), .value = "N",
     .minimum = 1, .maximum = MOVES_MAX, .absent = -1,
     .shortdesc = "run this many live migrations at a time, by default 2"},
    VRMS_OPTION_TIMEOUT(1000, "give up if Pacemaker takes longer than this for one step of moves"),
    {"reboot", VRMS_FLAG_IN(struct vrms_planning_options, reboot), .later = true,
     .shortdesc = "then reboot the host, wait for it, and move VMs back"},
    {"stay-connected", VRMS_FLAG_IN(struct vrms_planning_options, stay_connected), .later = true,
     .shortdesc = "keep Pacemaker connected to a remote host, which a reboot then gets fenced"},
    {"force", VRMS_FLAG_IN(struct vrms_planning_options, force), .later = true,
     .shortdesc = "neither check the hosts before a move nor wait for a running backup"},
    {"apply", VRMS_FLAG_IN(struct vrms_planning_options, apply),
     .shortdesc = "write the fail-over lists into the running cluster"},
    {"exclusive", VRMS_FLAG_IN(struct vrms_planning_options, exclusive),
     .shortdesc = "with --apply or --write, allow each VM only on the hosts of its fail-over list"},
    {"keep", VRMS_FLAG_IN(struct vrms_planning_options, keep),
     .shortdesc = "check the cluster's fail-over lists once, and fix them if they are out of date"},
    {"clear", VRMS_FLAG_IN(struct vrms_planning_options, clear),
     .shortdesc = "remove the fail-over lists and all else that this command has written"},
    {"write", VRMS_STRING_IN(struct vrms_planning_options, write), .value = "FILE",
     .shortdesc = "write the CIB of --state, with the fail-over lists in it, to this file"},
    VRMS_OPTION_YES_AS("accepted for scripts; this command asks no question"),
    {"auto", VRMS_STRING_IN(struct vrms_planning_options, mode), .value = "MODE", .choices = modes,
     .later = true, .shortdesc = "set what the balancer does about an overloaded host"},
    {"threshold", VRMS_INTEGER_IN(struct vrms_planning_options, threshold_pct), .value = "PERCENT",
     .minimum = 1, .maximum = 99, .absent = -1, .later = true,
     .shortdesc = "set the processor load above which a host is overloaded (default: 90)"},
    {"rest", VRMS_DURATION_IN(struct vrms_planning_options, rest_ms), .value = "TIME",
     .minimum = 1000, .maximum = 1000LL * VRMS_BALANCE_REST_MAX_S, .absent = -1, .later = true,
     .shortdesc = "set how long a VM stays after a move or start (default: 1h)"},
    {"pause", VRMS_DURATION_IN(struct vrms_planning_options, pause_ms), .value = "TIME",
     .absent = -1, .later = true, .shortdesc = "pause the balancer for this time; 0 ends a pause"},
    {"status", VRMS_FLAG_IN(struct vrms_planning_options, status), .later = true,
     .shortdesc = "show the balancer's settings, last decision and last moves"},
    {"once", VRMS_FLAG_IN(struct vrms_planning_options, once), .later = true,
     .shortdesc = "let the balancer make one decision now"},
    {"history", VRMS_FLAG_IN(struct vrms_planning_options, history), .later = true,
     .shortdesc = "print the VMs' load of the last four hours for vrms-sim"},
    VRMS_OPTION_DRY_RUN,
    VRMS_OPTION_VERBOSE,
    VRMS_OPTION_JSON,
};

#define OPTIONS(names) VRMS_OPTIONS(options, struct vrms_planning_options), .takes = names

static const struct vrms_command rows[] = {
    {"plan", "", "show which failures the cluster survives, and where VMs would go",
     .details = "The options --apply, --keep and --clear change the running cluster, and --write "
		"writes a copy of the CIB. Otherwise the command only shows the plan.",
     VRMS_PLAIN_TASK(vrms_command_plan), .example = "vrms plan --fail kvm2\nvrms plan --apply",
     OPTIONS("state fail survive max-moves apply exclusive keep clear write timeout dry-run "
	     "verbose json")},
    {"drain", "HOST", "move all VMs off a host, and put the host into standby",
     VRMS_PLAIN_TASK(vrms_command_drain),
     .example = "vrms drain kvm2 --dry-run\nvrms drain kvm2 --reboot",
     OPTIONS("state parallel reboot stay-connected force timeout yes dry-run verbose json")},
    {"undrain", "HOST", "let a drained host take VMs again", VRMS_PLAIN_TASK(vrms_command_undrain),
     OPTIONS("yes dry-run json"), .example = "vrms undrain kvm2"},
    {"rebalance", "", "level the hosts' load with a few live migrations",
     VRMS_PLAIN_TASK(vrms_command_rebalance),
     .example = "vrms rebalance --fill kvm2\nvrms rebalance --auto act",
     OPTIONS("state max-moves fill parallel force timeout auto threshold rest pause status once "
	     "history yes dry-run verbose json")},
    {"place", "VM...", "find hosts for VMs that run nowhere, and make room if necessary",
     VRMS_PLAIN_TASK(vrms_command_place), .example = "vrms place db1",
     OPTIONS("state force timeout yes dry-run verbose json")},
    {NULL},
};

const struct vrms_command *vrms_planning_rows(void)
{
	return rows;
}
