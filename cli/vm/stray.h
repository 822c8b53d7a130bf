/* stray.h - finds a domain that runs although its resource is stopped, as it does after
 * "virsh create" or "vrms-backup boot".  Pacemaker would start a second copy beside it.
 *
 * Hosts that do not answer do not count, because one broken libvirt must not keep all VMs down.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_VM_STRAY_H
#define VRMS_CLI_VM_STRAY_H

#include "cli/domain/commit.h"

/* Returns whether a selected VM has a stopped resource.  Otherwise the hosts need not be asked. */
bool vrms_stray_is_possible(struct vrms_task *task, struct vrms_managed_vm *first);

/* Returns -EBUSY if the change, which starts the selected VMs, could start a second copy of any VM.
 * On the host of the domain the agent takes it over, which is allowed if it has no other disks than
 * the definition. */
VRMS_MUST_CHECK int vrms_stray_check_start(struct vrms_task *task, struct vrms_managed_vm *first,
					   const struct vrms_deltas *deltas);

/* Returns VRMS_TASK_NOT_SO if a selected VM runs although its resource is stopped. */
VRMS_MUST_CHECK int vrms_stray_check_stop(struct vrms_task *task);

/* "vrms find-domain NAME UUID|any [URI]" prints another host on which the domain runs, if vrmsd
 * reaches one.  The vrms-backup of older releases calls it. */
vrms_command_run vrms_command_find_domain;

#endif
