/* vm_off.h - finds out whether a VM is off on all hosts, before a command uses its disks.
 *
 * The answer has two parts.  Pacemaker has to report the VM as stopped, in a CIB that the cluster
 * confirms.  And no libvirt may run it, because Pacemaker knows nothing of a domain that virsh or
 * "vrms-backup boot" has started.  tests/cli/disk_guard.sh has the table of situations.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLUSTER_VM_OFF_H
#define VRMS_CLUSTER_VM_OFF_H

#include <stdatomic.h>

#include "cluster/gather_vm.h"

enum { VRMS_DOMAINS_ASK_MS = 10000 };

struct vrms_off_guard {
	const char *vm;       /* the VM that must run nowhere, or NULL */
	const char *resource; /* the id of its resource, or NULL if that has to be looked up */
	bool needs_all_vms;   /* A VM that this host's CIB lacks could use the disks too. */
	bool can_force; /* The option --force clears needs_all_vms, and the message says so. */
	const atomic_bool *stop; /* ends the wait for Pacemaker; may be NULL */
	/* This is called after each pause, and ends the wait with a negative result.  It may be
	 * NULL. */
	int (*on_wait)(void *context);
	void *context;
};

/* Returns -EREMOTE if the VM's resource is active on any host, or may be because Pacemaker has no
 * quorum or does not answer here.  Returns another error if the cluster does not confirm what this
 * host knows.  It waits for outstanding probes of the VM.
 *
 * *text and *cib are the caller's copy of the CIB, or both NULL.  Each copy that is fetched
 * replaces them, also if the function fails. */
VRMS_MUST_CHECK int vrms_off_check_cib(struct vrms_off_guard guard, char **text,
				       struct vrms_cib **cib, struct vrms_error *error);

/* Returns -EREMOTE if this CIB shows the VM's resource as active, or has no quorum. */
VRMS_MUST_CHECK int vrms_off_refuse_active(const struct vrms_cib *cib, const char *vm, int resource,
					   struct vrms_error *error);

/* Asks libvirt on the hosts, and returns a new {name: domain} of the domains that are not stopped.
 * Each has its "host".  A silent host does not count, so that one broken libvirt stops no backup.
 *
 * vm:       the only name to look for, or NULL for all domains, which then have their "disks".
 * uuid:     unless it is NULL or "", a domain with another UUID is left out.
 * inactive: an array that receives the stopped domains, or NULL.
 * notes:    an array that receives a sentence for each silent host. */
json_t *vrms_off_find_domains(const struct vrms_vm_hosts *hosts, const char *vm, const char *uuid,
			      json_t *inactive, json_t *notes);

/* Returns the resource whose definition names the VM, or else the VM resource with that id, or
 * VRMS_CIB_NONE.  Both arguments may be NULL. */
int vrms_off_find_resource(const struct vrms_cib *cib, const char *vm);

/* Reads the CIB that Pacemaker has left on this host's disk, if that is possible.  Returns NULL if
 * this host is on its own, and otherwise why it may not know the cluster's VMs, as a clause. */
const char *vrms_off_read_saved(struct vrms_cib **ret_saved);

#endif
