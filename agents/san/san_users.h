/* san_users.h - who on this host uses the LUNs: the kernel's initiator, and QEMU processes.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_AGENTS_SAN_SAN_USERS_H
#define VRMS_AGENTS_SAN_SAN_USERS_H

#include <sys/types.h>

#include "agents/san/san_settings.h"

/* True when the kernel is logged in to a target of the LUNs, or the keys are another agent's. */
bool vrms_san_kernel_uses(const struct vrms_san *san);

/* A QEMU that may write to one of the LUNs; 0: there is none. */
pid_t vrms_san_find_qemu(const struct vrms_san *san);

/* Removes the mappings of volumes that nobody uses.  -EBUSY: one is left, whose extents may be
 * another volume's by now, or a command lives that believes to have the storage's lock. */
VRMS_MUST_CHECK int vrms_san_drop_mappings(const struct vrms_san *san, struct vrms_error *error);

/* Logs the kernel in to every portal that answers, at least one for each LUN.  A record of
 * open-iscsi is made where there is none, and never changed.
 * -ENOENT: no iscsiadm; -EAGAIN: no portal until the deadline; -EIO: refused. */
VRMS_MUST_CHECK int vrms_san_kernel_log_in(const struct vrms_san *san, struct vrms_error *error);

#endif
