/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/vm/exit_status.h"

#include <errno.h>
#include <stdbool.h>
#include <string.h>

/* When an action fails for a VM that may be running, Pacemaker is told only that the action has
 * failed.  It then stops the VM here and starts it where it can.
 *
 * A start may also declare the host unfit, so that another host is tried at once even where
 * start-failure-is-fatal is off.  It does so when config or a program that the VM needs is missing
 * (-ENOENT), and when the host has no such hypervisor (-ENOSYS).
 *
 * No error of libvirt (hypervisor/libvirt/libvirt_error.c) proves that the VM can run nowhere, not
 * even a definition that it rejects: another host may have another version, processor or disk. */
enum vrms_ocf_exit vrms_vm_exit_for(const char *action, int rc)
{
	/* An administrator runs validate-all, and an unknown action is not an error of libvirt. */
	if (strcmp(action, "validate-all") == 0 || rc == -EOPNOTSUPP) {
		return vrms_ocf_exit_from_errno(rc);
	}
	bool is_unfit = strcmp(action, "start") == 0 && (rc == -ENOENT || rc == -ENOSYS);

	return is_unfit ? VRMS_OCF_ERR_INSTALLED : VRMS_OCF_ERR_GENERIC;
}
