/* commands.h - declares the commands of "vrms vm" for the table in table.c.
 *
 * It also declares the functions of power.c that start and stop VMs, because add, migrate, remove
 * and restore use them as steps.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_VM_COMMANDS_H
#define VRMS_CLI_VM_COMMANDS_H

#include "cli/vm/preview.h"

/* power.c */
vrms_task_work vrms_work_start, vrms_work_stop, vrms_work_pause, vrms_work_resume;

/* These start or stop `first` and the selected VMs after it, and wait for that.  They print no
 * result. */
VRMS_MUST_CHECK int vrms_power_on(struct vrms_task *task, struct vrms_managed_vm *first);
VRMS_MUST_CHECK int vrms_power_off(struct vrms_task *task, struct vrms_managed_vm *first,
				   bool force);

/* Waits until the resource runs, and prints the reasons if it does not. */
VRMS_MUST_CHECK int vrms_power_await(struct vrms_task *task, struct vrms_managed_vm *vm);

/* Asks a VM outside the cluster to shut down, or switches it off. */
VRMS_MUST_CHECK int vrms_power_stop_standalone(struct vrms_task *task, struct vrms_managed_vm *vm,
					       bool force);

/* Waits until `first` and the selected VMs after it are off.  With `force` it destroys the domain
 * of each resource when Pacemaker's stop has begun. */
VRMS_MUST_CHECK int vrms_power_await_off(struct vrms_task *task, struct vrms_managed_vm *first,
					 bool force);

/* restart.c */
vrms_task_work vrms_work_restart;

/* Stops a resource and starts it on that host. */
VRMS_MUST_CHECK int vrms_power_cycle(struct vrms_task *task, struct vrms_managed_vm *vm,
				     const char *host, bool force);

vrms_task_work vrms_work_list, vrms_work_migrate, vrms_work_console, vrms_work_edit,
    vrms_work_remove, vrms_work_sync, vrms_work_firmware_state;
vrms_task_work vrms_work_show, vrms_work_log;  /* show.c */
vrms_task_work vrms_work_add, vrms_work_clone; /* add.c */
vrms_task_work vrms_work_choices, vrms_work_apply, vrms_work_rename;
vrms_task_work vrms_command_compare_definitions, vrms_command_take_up_edits;
vrms_task_work vrms_work_backup, vrms_work_export, vrms_work_move_disk;
vrms_task_work vrms_work_import; /* cli/import/import.c */
vrms_task_work vrms_work_snapshot, vrms_work_snapshots, vrms_work_points, vrms_work_remove_snapshot;
vrms_task_work vrms_work_restore;

/* console_relay.c.  The first connects standard input and output to the screen of a running VM. For
 * a VM on another host it replaces this process by ssh, which runs the second there. */
VRMS_MUST_CHECK int vrms_console_relay(struct vrms_task *task, const struct vrms_managed_vm *vm);
vrms_command_run vrms_command_relay_screen;

/* Returns a new array with the paths that --disk names, for a command's turn. */
json_t *vrms_add_named_disks(struct vrms_task *task);

/* Takes the turn of the resource with that id and of the definition's writable disks, and then
 * reads the VMs.  Of two commands that give one disk to different VMs, the second thus sees the
 * first. */
VRMS_MUST_CHECK int vrms_add_take_turn(struct vrms_task *task, const char *id,
				       const struct vrms_xml_edit *definition);

/* Does "vrms vm add" for the file that the first argument names.  It takes its definition over. */
VRMS_MUST_CHECK int vrms_add_file(struct vrms_task *task, struct vrms_xml_edit *definition);

#endif
