/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "config.h"
#include "lab/node/command_rows.h"

static const struct vrms_param options[] = {
    {.name = "lab",
     VRMS_STRING_IN(struct vrms_lab_context, place.name),
     .value = "NAME",
     .shortdesc = "the lab's name; several labs can run side by side (default: lab)"},
    {.name = "dir",
     VRMS_STRING_IN(struct vrms_lab_context, place.dir),
     .value = "DIR",
     .shortdesc = "the lab's directory (default: /var/lib/vrms-lab/NAME)"},
    {.name = "stage",
     VRMS_STRING_IN(struct vrms_lab_context, place.stage),
     .value = "DIR",
     .environment = "VRMS_LAB_STAGE",
     .shortdesc = "lay this result of \"make install\" over the hosts' /usr"},
};

int main(int argc, char **argv)
{
	/* In the order of --help. */
	static vrms_command_rows *const parts[] = {
	    vrms_lab_lab_rows,   vrms_lab_status_rows,   vrms_lab_node_rows,
	    vrms_lab_blank_rows, vrms_lab_network_rows,  vrms_lab_logs_rows,
	    vrms_lab_vm_rows,    vrms_lab_demo_rows,     vrms_lab_san_rows,
	    vrms_lab_array_rows, vrms_lab_demo_san_rows, vrms_lab_demo_outages_rows,
	    vrms_lab_chaos_rows, vrms_lab_observe_rows,  vrms_lab_powerd_rows,
	    vrms_lab_init_rows,  vrms_lab_lvm_rows,      NULL,
	};
	static const struct vrms_command command = {
	    .name = "vrms-lab",
	    .summary = "Run a real cluster on one machine",
	    .details =
		"Each host has its own Corosync, Pacemaker, libvirtd and disks in namespaces.",
	    VRMS_LAB_OPTIONS(options, struct vrms_lab_context),
	    .parts = parts,
	    .example = "vrms-lab up --vrmsd\nvrms-lab vm add web1\nvrms-lab power off node1",
	};
	static const struct vrms_program program = {
	    .command = &command,
	    .version = PACKAGE_VERSION,
	    .usage_status = VRMS_LAB_EXIT_USAGE,
	    .failed_status = VRMS_LAB_EXIT_FAILED,
	};

	vrms_lab_watch_signals();
	return vrms_program_run(&program, argc, argv);
}
