/* cluster_config.h - saves a VM's resource and constraints from the CIB, and merges them back into
 * one.
 *
 * A restore point holds them as a <vrms-cluster-config> document, so that a VM can be restored into
 * a cluster that has lost its resource.  backup/vm/cluster.h declares the function that saves it.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_BACKUP_VM_CLUSTER_CONFIG_H
#define VRMS_BACKUP_VM_CLUSTER_CONFIG_H

#include "pacemaker/cib.h"

/* Merges a saved configuration into the text of a CIB: what it names becomes as it was, and what is
 * new since stays.  Anybody may have written it, so only the resource of a VM gets in, with the
 * constraints that name it and nothing that the cluster lacks.
 *
 * The caller frees *ret_text, which is NULL when the CIB needs no change.  *ret_sets_managed tells
 * whether the configuration says if the resource is managed.  Returns -EBADMSG for another
 * document, and -EPERM if the resource runs no VM. */
VRMS_MUST_CHECK int vrms_cluster_config_merge(const char *cib, const char *config, char **ret_text,
					      bool *ret_sets_managed, struct vrms_error *error);

/* Whether the configuration has an element with this id. */
bool vrms_cluster_config_has(const struct vrms_cib *cib, const char *id);

/* Returns a resource other than `own` that the constraint names and the cluster does not have, or
 * NULL. */
const char *vrms_cluster_config_missing_resource(const struct vrms_cib *cib,
						 const xmlNode *constraint, const char *own);

/* Replaces *config by a configuration that also has those constraints of `other`, the saved
 * configuration of another VM, that name its resource.  After any failure *config is unchanged. */
void vrms_cluster_config_adopt(char **config, const char *other);

/* Makes a configuration that was saved under the VM's earlier name follow "vrms vm rename".  `id`
 * is the resource that the VM has now, or NULL. */
void vrms_cluster_config_follow_rename(char **config, const char *taken_as, const char *vm,
				       const char *id);

#endif
