/* restore_cluster.h - restore --cluster-config: what is written into the CIB, and the file from
 * which Pacemaker starts the VM.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_BACKUP_COMMAND_RESTORE_CLUSTER_H
#define VRMS_BACKUP_COMMAND_RESTORE_CLUSTER_H

#include "backup/command/restore_target.h"

/* The point's configuration as it may get into this cluster; asked before a disk is touched.
 *
 * The caller frees *ret_config.  Returns -ENOENT (the point has none), -ENOTCONN (no cluster), or
 * -EPERM: the resource runs no VM, or another one. */
VRMS_MUST_CHECK int vrms_restore_cluster_read(const struct vrms_restore_request *request,
					      struct vrms_repository *repository, char **ret_config,
					      struct vrms_error *error);

/* Sees to it that the resource's "config" names a file that describes the VM as it is defined now.
 *
 * xml: that definition.  disks: where its disks went.  config: replaced. */
VRMS_MUST_CHECK int vrms_restore_cluster_file(const struct vrms_restore_request *request,
					      const char *xml, const struct vrms_definition *disks,
					      char **config, struct vrms_error *error);

#endif
