/* restore_cluster.h - prepares the Pacemaker resource for "restore --cluster-config".
 *
 * The saved resource cannot be written into the CIB as it is.  The point is not trusted, the
 * cluster may have changed since, and the file from which Pacemaker starts the VM has to name the
 * restored disks.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_BACKUP_COMMAND_RESTORE_CLUSTER_H
#define VRMS_BACKUP_COMMAND_RESTORE_CLUSTER_H

#include "backup/command/restore_target.h"

/* Reads the point's cluster configuration, checks it and adapts it to this cluster.  Call this
 * before any disk is written.  The caller frees *ret_config.
 *
 * Returns -ENOENT when the point has no such configuration, -ENOTCONN without a cluster, or -EPERM
 * when the resource runs no VM or another VM.
 */
VRMS_MUST_CHECK int vrms_restore_cluster_read(const struct vrms_restore_request *request,
					      char **ret_config, struct vrms_error *error);

/* Makes sure that the resource's parameter "config" names a file that describes the VM as it is
 * defined now.  If necessary, it writes such a file and replaces *config.  `xml` is the new
 * definition, and `disks` says where the disks were restored to. */
VRMS_MUST_CHECK int vrms_restore_cluster_file(const struct vrms_restore_request *request,
					      const char *xml, const struct vrms_definition *disks,
					      char **config, struct vrms_error *error);

/* Brings a definition that was written into vrmsd's folder to the other hosts.  That does nothing
 * for another path or without vrmsd, so the caller also says that each host needs the file. */
void vrms_restore_share_file(const char *path);

/* Refuses the restore if the VM, which may be NULL, or an unknown user of the places may run on
 * another host.  The errors are those of vrms_cluster_refuse_active(). */
VRMS_MUST_CHECK int vrms_restore_cluster_check(const struct vrms_restore_request *request,
					       const char *vm,
					       const struct vrms_restore_place *places,
					       size_t count, struct vrms_error *error);

/* Removes the memory that an agent has saved in the directory of its parameter "snapshot". */
VRMS_MUST_CHECK int vrms_restore_forget_agents_memory(const struct vrms_restored_vm *restored_vm,
						      struct vrms_error *error);

#endif
