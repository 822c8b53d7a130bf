/* config_file.h - a VM's definition on the hosts: whether they can run it, and putting it there.
 *
 * That of a resource is a file which vrmsd spreads (cli/status/definitions.h), or one in a shared
 * folder; that of any other VM is libvirt's.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_VM_CONFIG_FILE_H
#define VRMS_CLI_VM_CONFIG_FILE_H

#include "cli/domain/lookup.h"

/* Asks each host that may get the machine whether it can run it, and tells what they lack.
 * planned: a plan of cli/vm/disks.h that is not carried out yet, or NULL.
 * -ENODEV: some cannot, and there is no --force. */
VRMS_MUST_CHECK int vrms_config_check_hosts(struct vrms_task *task,
					    const struct vrms_managed_vm *vm, const char *xml,
					    json_t *planned);

/* Writes it, with an undo for a resource's.  old: what is there now; NULL: nothing may be. */
VRMS_MUST_CHECK int vrms_config_put(struct vrms_task *task, const struct vrms_managed_vm *vm,
				    const char *xml, const char *old);

/* Takes a file that vrmsd spreads off all hosts; any other is the admin's, and stays. */
VRMS_MUST_CHECK int vrms_config_remove(struct vrms_task *task, const char *path);

#endif
