/* config_file.h - reads and replaces the parameter "config" in a saved cluster configuration.
 *
 * The parameter names the file from which the resource agent starts the VM.  A restore has to check
 * that path, and to change it when it writes a new file.  Source: ocf:vrms:VirtualMachine and
 * ocf:heartbeat:VirtualDomain.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_BACKUP_VM_CONFIG_FILE_H
#define VRMS_BACKUP_VM_CONFIG_FILE_H

#include "common/error.h"

/* Returns the id of the resource, or "", and the path in its parameter, or NULL.  The caller frees
 * both. */
VRMS_MUST_CHECK int vrms_config_file_find(const char *config, char **ret_resource, char **ret_path,
					  struct vrms_error *error);

/* Replaces *config by a configuration in which every such parameter has this path. */
VRMS_MUST_CHECK int vrms_config_file_move(char **config, const char *path,
					  struct vrms_error *error);

#endif
