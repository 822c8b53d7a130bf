/* cluster.h - what Pacemaker knows of a VM: where it runs, and how it is configured.
 *
 * pacemaker/cib.h reads the CIB; here is what of it matters for a VM's disks.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_BACKUP_VM_CLUSTER_H
#define VRMS_BACKUP_VM_CLUSTER_H

#include <stdbool.h>

#include "common/error.h"
#include "pacemaker/cib.h"

struct vrms_cluster;

/* Asks the live cluster.  The caller owns the result.
 * Returns -ENOTCONN when this host is in no cluster now. */
VRMS_MUST_CHECK int vrms_cluster_open(struct vrms_cluster **ret_cluster, struct vrms_error *error);

/* The same from a CIB and this node's name.  Returns -EINVAL when it is no CIB. */
VRMS_MUST_CHECK int vrms_cluster_parse(const char *cib, const char *node,
				       struct vrms_cluster **ret_cluster, struct vrms_error *error);
/* Takes over a CIB that has been read.  Returns NULL for NULL. */
struct vrms_cluster *vrms_cluster_new(struct vrms_cib *cib, const char *node);
/* Does what vrms_off_read_saved() does.  The result does not know this node's name. */
const char *vrms_cluster_read_saved(struct vrms_cluster **ret_saved);
void vrms_cluster_close(struct vrms_cluster *cluster); /* accepts NULL */
VRMS_DEFINE_CLEANUP(struct vrms_cluster *, vrms_cluster_close);

bool vrms_cluster_has_quorum(const struct vrms_cluster *cluster);
/* True on exactly one node of a partition: where Pacemaker's coordinator is. */
bool vrms_cluster_is_coordinator(const struct vrms_cluster *cluster);

/* The resource of a VM: one that runs VMs, by its own agent or its template's, and whose
 * configuration file names this one, or that has its name.  NULL: none.  Borrowed.
 * The result is also NULL if the cluster or the VM is NULL. */
const char *vrms_cluster_resource(const struct vrms_cluster *cluster, const char *vm);

/* This host's name in the cluster.  Borrowed. */
const char *vrms_cluster_node(const struct vrms_cluster *cluster);

/* Returns NULL when the cluster is NULL. */
const struct vrms_cib *vrms_cluster_cib(const struct vrms_cluster *cluster);

/* A parameter of a VM's resource; NULL: no cluster, no resource, or not set.  Borrowed. */
const char *vrms_cluster_param(const struct vrms_cluster *cluster, const char *vm,
			       const char *name);

/* The node where a resource is active; NULL: nowhere.  Borrowed. */
const char *vrms_cluster_active_on(const struct vrms_cluster *cluster, const char *resource);

/* The primitive (in the bare group or clone that holds it), its template, and all constraints that
 * name it, as a document <vrms-cluster-config>.  The caller frees the text. */
char *vrms_cluster_config(const struct vrms_cluster *cluster, const char *vm, const char *resource);

/* Asks the other hosts as vrms_off_find_domains() does.  If one runs the domain, it returns -EBUSY
 * for a VM with a resource and -EREMOTE for another.  `note` may be NULL. */
VRMS_MUST_CHECK int vrms_cluster_refuse_domain(const struct vrms_cluster *cluster, const char *vm,
					       const char *uuid, void (*note)(const char *text),
					       struct vrms_error *error);

/* Waits up to a minute until Pacemaker has nothing left to do. */
VRMS_MUST_CHECK int vrms_cluster_wait_idle(struct vrms_error *error);

#endif
