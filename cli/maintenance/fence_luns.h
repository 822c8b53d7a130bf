/* fence_luns.h - adds LUNs to the fence devices and removes them, while the VMs go on running.
 *
 * When a parameter of a fence device changes, Pacemaker unfences every node again.  That gives each
 * admitted host its key on a new LUN, but it also restarts every resource that requires unfencing,
 * which all do by default (Pacemaker Explained, "Unfencing").  So the change is written together
 * with the resource default requires=fencing, and that default is deleted when the scheduler shows
 * that nothing would be restarted without it.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_MAINTENANCE_FENCE_LUNS_H
#define VRMS_CLI_MAINTENANCE_FENCE_LUNS_H

#include "cli/base/task.h"
#include "pacemaker/cib_edit.h"

/* These change "luns" of every fence_vrms_scsi device, and of the SanLun resources that watch the
 * same LUNs, and return when all hosts are unfenced.  They do nothing where there is no such
 * device. If the task fails, now or later, the old values are restored in the same way.
 *
 * luns: an array of LUNs as fence_vrms_scsi takes them.
 * Errors: -ENOTSUP when this host cannot fence on a new LUN, -EBUSY when a resource would be
 * restarted, -EINVAL when a list would become empty, -ETIMEDOUT when a host is not unfenced. */
VRMS_MUST_CHECK int vrms_fence_luns_add(struct vrms_task *task, const json_t *luns);
VRMS_MUST_CHECK int vrms_fence_luns_remove(struct vrms_task *task, const json_t *luns);

/* These serve a command that changes another parameter of such a device.  The first one adds the
 * default to its edit.  The second one has the hosts unfenced and deletes the default, if the
 * cluster has it. */
void vrms_fence_luns_hold(struct vrms_cib_edit *edit);
VRMS_MUST_CHECK int vrms_fence_luns_release(struct vrms_task *task);

vrms_command_rows vrms_fence_luns_rows; /* add-lun, remove-lun */

#endif
