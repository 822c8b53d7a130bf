/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/base/command.h"
#include "cli/sickness/jobs.h"
#include "cli/maintenance/roll_job.h"
#include "cli/notify/commands.h"
#include "cli/vm/apply.h"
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

#define VM(verbs)   "?(vm |resource )@(" verbs ")"
#define HOST(verbs) "?(node |host |cluster )@(" verbs ")"

/* What users of virsh, qm, crm and pcs may type, as patterns of which the first that fits counts.
 * A row leads to a command that destroys something only if their word does the same. */
static const struct vrms_command_word words[] = {
    {"list|mon|quorum|cluster status", "status"},
    {HOST("drain|standby|evacuate|maintenance"), "drain"},
    {HOST("undrain|unstandby|online"), "undrain"},
    {"hosts|nodes|@(node|host) @(ls|list|status)", "node list"},
    {"nodeinfo|@(node|host) @(info|show)", "node show"},
    {"@(node|host) reboot", "drain --reboot"},
    {"host", "node"},
    {"stonith", "fence"},
    {"cluster setup", "cluster create"},
    {"history", "events"},
    {"pool-list|vol-list|storage @(ls|status)", "storage list"},
    {"vms|" VM("ls|list"), "vm list"},
    {VM("add|create|define"), "vm add"},
    {VM("start|startup"), "vm start"},
    {VM("stop|shutdown|disable"), "vm stop"},
    {VM("poweroff"), "vm stop --force"},
    {VM("restart|reboot"), "vm restart"},
    {"vm reset", "vm restart --force"},
    {"undefine|@(vm|resource) @(delete|rm|undefine)", "vm remove"},
    {VM("move|migrate"), "vm migrate"},
    {"vm @(relocate|failover)", "vm migrate --cold"},
    {VM("suspend"), "vm pause"},
    {VM("unpause"), "vm resume"},
    {VM("restore|qmrestore|snapshot-revert") "|vm rollback", "vm restore"},
    {VM("show|status|info|config|dominfo|domstate|domblklist|dumpxml"), "vm show"},
    {VM("recover|cleanup"), "vm start", "; 'vrms vm show' says why a VM is down"},
    {VM("resize|blockresize"), "vm edit", " with --disk vda=+10G, --memory or --cpus"},
    {VM("set|setmem|setvcpus|change-media|@(at|de)tach-*"), "vm edit"},
    {VM("rename|domrename"), "vm rename"},
    {VM("move_disk|blockcopy|disk move"), "vm move-disk"},
    {VM("terminal|vncdisplay|domdisplay"), "vm console"},
    {VM("importovf|importdisk"), "vm import"},
    {VM("vzdump|backup-begin"), "vm backup"},
    {VM("snapshot-create?(-as)"), "vm snapshot"},
    {VM("snapshot-list|listsnapshot"), "vm snapshots"},
    {VM("destroy"), "vm stop --force", " to switch a VM off, 'vrms vm remove' to delete it"},
    {VM("enable"), "vm start", " to run a VM, 'vrms vm import' to protect it"},
    {"resource", "vm"},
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
    vrms_sickness_rows,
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

	vrms_definitions_check_edits_with(vrms_apply_check_edit);
	vrms_gather_use_own_program();
	vrms_command_use_frame(vrms_audit_frame);
	return vrms_program_run(&program, argc, argv);
}
