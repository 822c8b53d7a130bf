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

/* Returns -EBUSY if the change, which starts the selected VMs, could start a second copy of any VM.
 * A start on the host of the domain is harmless, because the agent takes the domain over. */
VRMS_MUST_CHECK int vrms_stray_check_start(struct vrms_task *task,
					   const struct vrms_deltas *deltas);

/* Returns VRMS_TASK_NOT_SO if a selected VM still runs after the stop of its resource. */
VRMS_MUST_CHECK int vrms_stray_check_stop(struct vrms_task *task);

/* "vrms find-domain NAME [URI]" prints another host on which the domain runs, if vrmsd reaches one.
 * vrms-backup calls it. */
vrms_command_run vrms_command_find_domain;

#endif
