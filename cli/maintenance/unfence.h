/* unfence.h - gives a host the reservation keys that Pacemaker's unfencing has left out.
 *
 * The DC orders an unfencing without waiting until all fencers know the change that has caused it.
 * A host whose fencer was late then counts as unfenced, but has no key on the new LUNs.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_MAINTENANCE_UNFENCE_H
#define VRMS_CLI_MAINTENANCE_UNFENCE_H

#include "cli/base/task.h"

/* Unfences each member again that is online, counts as unfenced, and lacks a key of its first
 * device of the type fence_vrms_scsi. The agent refuses that on a host which was fenced and still
 * has a VM from before. */
VRMS_MUST_CHECK int vrms_unfence_late_hosts(struct vrms_task *task);

#endif
