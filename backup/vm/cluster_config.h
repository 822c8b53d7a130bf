/* cluster_config.h - a VM's part of the CIB, saved with its disks and written back.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_BACKUP_VM_CLUSTER_CONFIG_H
#define VRMS_BACKUP_VM_CLUSTER_CONFIG_H

#include "pacemaker/cib.h"

/* The is-managed that stands in the resource's own element; NULL: none does. */
const char *vrms_cluster_own_managed(const xmlNode *primitive);

/* See vrms_cluster_put_config(); from a CIB's text to the text that it becomes, to be freed, or
 * NULL when it says so already. */
VRMS_MUST_CHECK int vrms_cluster_config_merge(const char *cib, const char *config, char **ret_text,
					      bool *ret_sets_managed, struct vrms_error *error);

/* Whether the configuration has an element with this id. */
bool vrms_cluster_config_has(const struct vrms_cib *cib, const char *id);

/* What a constraint names, other than `own`, that the cluster does not have; NULL: nothing. */
const char *vrms_cluster_config_missing_resource(const struct vrms_cib *cib,
						 const xmlNode *constraint, const char *own);

/* Adds to a saved configuration those constraints of another VM's that name its resource.
 * config: replaced.  Returns 0, -EINVAL (no XML) or -ENOMEM. */
void vrms_cluster_config_adopt(char **config, const char *other);

#endif
