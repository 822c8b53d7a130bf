/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/base/command.h"
#include "cli/maintenance/roll_job.h"
#include "cli/notify/commands.h"
#include "cluster/audit.h"
#include "cluster/gather.h"
#include "config.h"

static const struct vrms_command *backup_rows(void)
{
	static const struct vrms_command rows[] = {
	    {"backup", "COMMAND [ARGUMENT]...",
	     "make, check and restore backups; this runs vrms-backup", .program = "vrms-backup"},
	    {NULL},
	};

	return rows;
}

/* What users of other programs may type: virsh, crm, pcs. */
static const struct vrms_command_word words[] = {
    {"list", "status"},
    {"standby", "drain"},
    {"unstandby", "undrain"},
    {"node standby", "drain"},
    {"node unstandby", "undrain"},
    {"node online", "undrain"},
    {"history", "events"},
    {"vm ls", "vm list"},
    {"vm create", "vm add"},
    {"vm define", "vm add"},
    {"vm startup", "vm start"},
    {"vm shutdown", "vm stop"},
    {"vm poweroff", "vm stop --force"},
    {"vm reboot", "vm restart"},
    {"vm reset", "vm restart --force"},
    {"vm delete", "vm remove"},
    {"vm undefine", "vm remove"},
    {"vm move", "vm migrate"},
    {"vm relocate", "vm migrate --cold"},
    {"vm failover", "vm migrate --cold"},
    {"vm suspend", "vm pause"},
    {"vm rollback", "vm restore"},
    {"vm status", "vm show"},
    {"vm dominfo", "vm show"},
    {"vm set", "vm edit"},
    {"vm snapshot-revert", "vm restore"},
    {"vm snapshot-create", "vm snapshot"},
    {"vm snapshot-list", "vm snapshots"},
    {"vm destroy", "vm stop --force", " to switch a VM off, 'vrms vm remove' to delete it"},
    {"vm enable", "vm start", " to run a VM, 'vrms vm import' to protect it"},
    {"vm disable", "vm stop"},
    {"vm export", "backup export"},
    {NULL},
};

static vrms_command_rows *const parts[] = {
    vrms_cluster_rows,
    vrms_setup_rows,
    vrms_setup_report_rows,
    vrms_status_rows,
    vrms_vm_rows,
    vrms_storage_rows,
    vrms_doctor_rows,
    vrms_fence_rows,
    vrms_planning_rows,
    vrms_roll_rows,
    vrms_site_rows,
    vrms_daemon_rows,
    vrms_events_rows,
    vrms_metrics_rows,
    vrms_notify_rows,
    vrms_san_rows,
    backup_rows,
    vrms_leave_rows,
    vrms_answer_rows,
    vrms_relay_rows,
    vrms_firmware_rows,
    NULL,
};

int main(int argc, char **argv)
{
	static const struct vrms_command_group groups[] = {
	    {"Every day", "status vm node backup doctor top"},
	    {"Maintenance and capacity", "drain undrain roll site rebalance place plan"},
	    {"After a failure", "failovers explain events"},
	    {"Setting up", "cluster setup report fence storage notify metrics leave"},
	    {"Failure detection", "tune announce san"},
	    {NULL},
	};
	static const struct vrms_command command = {
	    .name = "vrms",
	    .summary = "Keeps virtual machines running on hosts with shared storage",
	    .parts = parts,
	    .details = "To begin, run \"vrms cluster create\", or \"vrms setup\" in a cluster.",
	    .offer = vrms_vm_offer,
	    .example = "vrms status\nvrms vm restore web1 web1@3\nvrms drain kvm2 --reboot",
	    .groups = groups,
	};
	static const struct vrms_program program = {
	    .command = &command,
	    .version = PACKAGE_VERSION,
	    .usage_status = VRMS_EXIT_ERROR,
	    .failed_status = VRMS_EXIT_ERROR,
	    .names_command = true,
	    .words = words,
	};

	vrms_gather_use_own_program();
	vrms_command_use_frame(vrms_audit_frame);
	return vrms_program_run(&program, argc, argv);
}
