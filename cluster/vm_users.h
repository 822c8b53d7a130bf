/* vm_users.h - asks all hosts which other VMs use a disk, a file, a device or an address.
 *
 * Each host compares by its own inventory (hypervisor/inventory.h), because only that host knows
 * its pools, its links and the headers of its images.  It compares with the domains of its libvirt
 * and with the definitions of all resources.  The same path on two hosts counts as one disk even on
 * local file systems, since a host may export its own directory.  tests/cli/disk_guard.sh has the
 * table of situations.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLUSTER_VM_USERS_H
#define VRMS_CLUSTER_VM_USERS_H

#include "cluster/gather_vm.h"
#include "cluster/vm_users_here.h"

/* "vrms vm restore" sets this variable for vrms-backup, because it has asked the administrator
 * about a doubt before it stopped the VM.  An older vrms-backup would refuse an option. */
#define VRMS_USERS_CONFIRMED "VRMS_USERS_CONFIRMED"

struct vrms_users_question {
	struct vrms_vm_hosts hosts;
	/* These are the "subjects" and the "others" of vrms_users_answer(). */
	json_t *subjects, *resources;
	int timeout_ms; /* 0 for the usual limit */
	/* With vrms_other_hosts(), this process answers for this host, which this describes. */
	struct vrms_inventory_host here;
};

/* The items have only their kind, use, noun, name and target. */
struct vrms_conflict {
	const char *subject, *user;
	const char *host; /* the host that has found it */
	bool is_active;   /* The other VM runs. */
	struct vrms_item ours, theirs;
};

struct vrms_conflicts {
	struct vrms_conflict *rows; /* Those that this host has found come first. */
	size_t count;
	const char *unknown; /* a VM that may use more than could be read, or NULL */
	const char *silent;  /* an online host whose libvirt has not answered, or NULL */
	const char *alone;   /* why vrms_other_hosts() has left out an online host, or NULL */
	json_t *owned;       /* holds the texts */
};

/* Asks the hosts.  One that Pacemaker shows as offline counts only if its vrmsd answers. */
struct vrms_conflicts vrms_users_find(const struct vrms_users_question *question);
void vrms_conflicts_done(struct vrms_conflicts *conflicts);

/* Reads an item of a host's answer, from which it borrows the texts. */
struct vrms_item vrms_users_read_item(const json_t *row);

#endif
