/* config_file.h - the file from which Pacemaker starts a VM, in a saved cluster configuration.
 *
 * Source: ocf:vrms:VirtualMachine and ocf:heartbeat:VirtualDomain, parameter "config".
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_BACKUP_VM_CONFIG_FILE_H
#define VRMS_BACKUP_VM_CONFIG_FILE_H

#include "common/error.h"

/* The resource of the configuration ("" none) and the path that it names (NULL none); to be freed.
 */
VRMS_MUST_CHECK int vrms_config_file_find(const char *config, char **ret_resource, char **ret_path,
					  struct vrms_error *error);

/* Replaces the configuration by one that names this path, wherever it named one. */
VRMS_MUST_CHECK int vrms_config_file_move(char **config, const char *path,
					  struct vrms_error *error);

#endif
