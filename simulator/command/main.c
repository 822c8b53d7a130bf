/* vrms-sim - replays failures of a cluster with the product's own decisions: the command line.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <jansson.h>

#include "common/alloc.h"
#include "config.h"
#include "simulator/command/command.h"

/* Fields of struct vrms_sim_arguments. */
#define TEXT(field) VRMS_STRING_IN(struct vrms_sim_arguments, field)
#define FLAG(field) VRMS_FLAG_IN(struct vrms_sim_arguments, field)
#define LIST(field) VRMS_LIST_IN(struct vrms_sim_arguments, field)

static const char *const policies[] = {"model", "pacemaker", NULL};

static const struct vrms_param options[] = {
    {.name = "set", LIST(settings), .value = "SECTION.KEY=VALUE", .shortdesc = "change a setting"},
    {.name = "seed",
     LIST(settings),
     .value = "N",
     .key = "run.seed",
     .shortdesc = "of all random numbers"},
    {.name = "nodes",
     LIST(settings),
     .value = "N",
     .key = "cluster.nodes",
     .shortdesc = "at least so many nodes"},
    {.name = "vms",
     LIST(settings),
     .value = "N",
     .key = "vm.count",
     .shortdesc = "so many VMs, unless the scenario names them"},
    {.name = "duration",
     LIST(settings),
     .value = "TIME",
     .key = "run.duration",
     .shortdesc = "simulated time"},
    {.name = "exact", FLAG(exact), .shortdesc = "step through quiet time"},
    {.name = "skip-bad",
     FLAG(skip_bad),
     .shortdesc = "count broken lines of traces instead of stopping"},
    {.name = "json",
     TEXT(json),
     .value = "FILE",
     .value_optional = true,
     .shortdesc = "write all figures; without =FILE to standard output"},
    {.name = "html", TEXT(html), .value = "FILE", .shortdesc = "write a page"},
    {.name = "timing",
     FLAG(timing),
     .shortdesc = "write wall_s as well, which differs from run to run"},
    {.name = "assert",
     LIST(assertions),
     .value = "FIGURE<NUMBER",
     .shortdesc = "exit 3 when it does not hold"},
    {.name = "junit",
     TEXT(junit),
     .value = "FILE",
     .shortdesc = "write the assertions as a JUnit report"},
    {.name = "quiet", FLAG(quiet), .shortdesc = "no text report"},
    {.name = "rows",
     VRMS_INTEGER_IN(struct vrms_sim_arguments, rows),
     .fallback = "20000",
     .maximum = 100000000,
     .value = "N",
     .later = true,
     .shortdesc = "at most so many events, outages and stays each in the JSON output"},
    {.name = "system",
     TEXT(system),
     .value = "N",
     .later = true,
     .shortdesc = "the system to take of the failure records of Los Alamos"},
    {.name = "grid",
     LIST(grids),
     .value = "SECTION.KEY=A,B,C",
     .shortdesc = "values to go through"},
    {.name = "svg",
     TEXT(svg),
     .value = "FILE",
     .shortdesc = "draw the curve: time to notice against mistakes"},
    {.name = "seeds", TEXT(seeds), .value = "A..B", .shortdesc = "first and last seed"},
    {.name = "output",
     TEXT(output),
     .value = "PATH",
     .shortdesc = "where it goes: a folder for fuzz, without it here; a file for scenario"},
    {.name = "bug",
     TEXT(bug),
     .value = "NAME|all",
     .shortdesc = "look for a planted bug (test builds)"},
    {.name = "policy",
     TEXT(policy),
     .value = "NAME",
     .choices = policies,
     .shortdesc = "who decides: the model, or the installed crm_simulate(8)"},
    {.name = "from-cib",
     TEXT(from_cib),
     .value = "FILE",
     .shortdesc = "Pacemaker's configuration and state (cibadmin --query)"},
    {.name = "corosync-conf",
     TEXT(corosync_conf),
     .value = "FILE",
     .shortdesc = "corosync.conf(5)"},
    {.name = "lab", FLAG(lab), .shortdesc = "measure in a real cluster of vrms-lab(8); root"},
    {.name = "rounds",
     TEXT(rounds),
     .value = "N",
     .shortdesc = "how often each failure is made in the lab; without it 8"},
    {.name = "samples",
     TEXT(samples),
     .value = "FILE",
     .shortdesc = "file to write the measurements to; without --lab: to read them from"},
    {.name = "fit",
     TEXT(fit),
     .value = "FILE",
     .shortdesc = "learn the machine's times from odd rounds, write them, check the even ones"},
};

#define OPTIONS(names)                                              \
	.options = options, .option_count = VRMS_COUNT_OF(options), \
	.settings_bytes = sizeof(struct vrms_sim_arguments), .takes = names

static const struct vrms_command commands[] = {
    {"run", "FILE...", "simulate scenarios, traces or folders of the Proxmox HA simulator",
     .run = vrms_sim_command_run,
     OPTIONS("set seed nodes vms duration exact skip-bad policy json html timing assert junit "
	     "quiet bug rows system")},
    {"sweep", "FILE...", "simulate under every combination of some settings, in parallel",
     .run = vrms_sim_command_sweep,
     OPTIONS("grid set seed nodes vms duration skip-bad json svg system")},
    {"fuzz", "", "run random clusters and faults against the rules that must never break",
     .run = vrms_sim_command_fuzz, OPTIONS("seeds output bug")},
    {"calibrate", "FILE...", "make the same failures in a lab and in the simulator, and compare",
     .run = vrms_sim_command_calibrate, OPTIONS("lab rounds samples fit set json")},
    {"scenario", "", "print a real cluster as a scenario file", .run = vrms_sim_command_scenario,
     OPTIONS("from-cib corosync-conf set output")},
    {"settings", "", "print all settings and faults with their defaults, as a scenario file",
     .run = vrms_sim_command_settings, OPTIONS("")},
    {NULL},
};

static const struct vrms_command *rows(void)
{
	return commands;
}

/* With this allocator jansson cannot run out of memory, so its results need no checks. */
static void *allocate(size_t size)
{
	return VRMS_ALLOCATED(malloc(size));
}

int main(int argc, char **argv)
{
	static vrms_command_rows *const parts[] = {rows, NULL};
	static const struct vrms_command command = {
	    .name = "vrms-sim",
	    .summary = "Replay failures of a cluster with the product's own decisions",
	    .parts = parts,
	};
	static const struct vrms_program program = {
	    .command = &command,
	    .version = PACKAGE_VERSION,
	    .usage_status = VRMS_SIM_EXIT_USAGE,
	    .failed_status = VRMS_SIM_EXIT_FAILED,
	};

	json_set_alloc_funcs(allocate, free);
	return vrms_program_run(&program, argc, argv);
}
