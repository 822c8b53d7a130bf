/* options.h - the options of "vrms vm".  cli/vm/table.c says which command takes which.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_DOMAIN_OPTIONS_H
#define VRMS_CLI_DOMAIN_OPTIONS_H

#include "cli/base/task.h"

/* A size that may be written as "+10G", to add it to the present one. */
struct vrms_vm_size {
	uint64_t bytes; /* 0 if it is not given */
	bool is_added;
};

struct vrms_vm_options {
	struct vrms_task_options common; /* The steps read the task's copy. */

	/* Many commands take these. */
	const char *connect, *on, *repository, *key_file;
	bool all, force;

	/* add, import, clone and edit take these for the definition. */
	const char *os, *firmware, *virt_type, *config_folder;
	struct vrms_texts disks, nets, isos, removals;
	struct vrms_vm_size memory;
	int64_t cpu_count;
	bool tpm, no_watchdog, no_agent, no_start, running, virtio, no_virtio, from_running;
	bool replace_disks;
	bool is_applied; /* The command is apply, whose --apart and --together name all partners. */

	/* They take these for the resource.  `priority` is -1 when it is not given. */
	const char *only, *prefer, *backup, *balance, *ready;
	struct vrms_texts params, apart, together, after;
	int64_t priority, ready_timeout_ms, stop_timeout_ms;
	int64_t hang_timeout_ms; /* -1: not given */

	/* add, import and clone take these for the seed of cloud-init. */
	const char *user_data;
	struct vrms_texts ssh_keys, addresses;

	/* import takes these. */
	const char *to, *name, *bus, *state_dir;
	struct vrms_texts source_dirs;
	struct vrms_vm_size disk_size;
	bool base;

	/* move-disk takes these, and `to`. */
	const char *from, *rate;
	bool delete_old, back, pause;

	/* Each of these belongs to one of the other commands. */
	const char *trash, *ova;
	int64_t for_ms;
	bool failed, with_addresses, cold, serial, vnc, stdio, show_cmd;
	bool no_save, links_up, keep_disks, delete_disks, wipe;
};

/* Returns the task's options for VMs.  Other commands, such as "vrms drain", use some steps of
 * "vrms vm".  Their tasks share options in which nothing is set, and must not change them. */
struct vrms_vm_options *vrms_vm_options(const struct vrms_task *task);

/* Returns the MiB that --memory gives a VM that has `present_mib`, or 0 without the option.  The
 * option then holds that size, so that later steps do not add it again. */
uint64_t vrms_vm_options_resolve_memory(struct vrms_task *task, uint64_t present_mib);

#endif
