/* command_cluster.h - saves a VM's resource, and makes sure that Pacemaker does not run the VM.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_BACKUP_COMMAND_COMMAND_CLUSTER_H
#define VRMS_BACKUP_COMMAND_COMMAND_CLUSTER_H

#include <stdatomic.h>
#include <stdbool.h>

#include "backup/vm/cluster.h"
#include "common/format.h"

#define VRMS_CLUSTER_FILE "cluster.xml" /* of a point */

/* The VM's configuration, to be saved.  *ret_text is NULL without a cluster, or when the VM is
 * not in it; the caller frees it.  *ret_record is that of an unfinished restore, or "".
 * *ret_lacks_uuid is the result of vrms_stopped_lacks_uuid(). */
VRMS_MUST_CHECK int vrms_cluster_save(const char *vm, char **ret_text,
				      struct vrms_format *ret_record, bool *ret_lacks_uuid,
				      struct vrms_error *error);

/* What a command has to know before it touches the disks of a VM that is off on this host. */
struct vrms_cluster_guard {
	const char *vm;     /* the VM that must run nowhere, or NULL */
	bool needs_all_vms; /* A VM that this host's CIB lacks could use the disks too. */
	bool can_force;     /* The option --force clears needs_all_vms, and the message says so. */
	bool needs_stopped_role; /* The VM's resource has to have the target role Stopped. */
	bool leads_to_start;     /* No host may run a domain of this name, whatever --force says. */
	/* Unless this is NULL or the VM has a resource, a domain with another UUID is another VM.
	 */
	const char *uuid;
	const atomic_bool *stop; /* ends the wait for Pacemaker; may be NULL */
};

/* Returns -EREMOTE if the VM's resource is active on any host, or may be because Pacemaker has no
 * quorum or does not answer here.  Returns another error if the cluster does not confirm what this
 * host knows, or if another host runs the domain behind Pacemaker's back.  It waits for outstanding
 * probes of the VM.  ret_cluster may be NULL.  It receives the CIB by which guard.vm is off, and is
 * left alone after an error or if Pacemaker does not answer. */
VRMS_MUST_CHECK int vrms_cluster_refuse_active(struct vrms_cluster_guard guard,
					       struct vrms_cluster **ret_cluster,
					       struct vrms_error *error);

#endif
