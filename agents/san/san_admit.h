/* san_admit.h - this host's own keys: getting them, getting them back, giving them up.
 *
 * san->node is this host in all of these.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_AGENTS_SAN_SAN_ADMIT_H
#define VRMS_AGENTS_SAN_SAN_ADMIT_H

#include "agents/san/san_settings.h"

/* Registers the keys on every LUN and writes the guests' key file.
 *
 * is_unfencing: an admin or Pacemaker says so, and a host that was fenced may come in.
 * -EACCES: it was fenced; -EBUSY: a QEMU or a mapping from before the fence lives; -EAGAIN: the
 * cluster does not say whether it was fenced; or as vrms_san_run().
 */
VRMS_MUST_CHECK int vrms_san_admit(const struct vrms_san *san, bool is_unfencing,
				   struct vrms_error *error);

/* Registers again where the array has forgotten the keys, and nowhere else; notes a fence.
 * Errors: as vrms_san_admit(). */
VRMS_MUST_CHECK int vrms_san_renew(const struct vrms_san *san, struct vrms_error *error);

/* For a LUN of the kernel's whose view has this host's key: registers paths that have come back.
 * One that is not reserved gets so when every node has its key, or is_overdue; sooner, the other
 * hosts would take the reservation for their fence.  Errors: as vrms_san_run(). */
VRMS_MUST_CHECK int vrms_san_repair_paths(const struct vrms_san *san, size_t index,
					  const struct vrms_pr_view *view, bool is_overdue,
					  struct vrms_error *error);

/* Removes the keys from those LUNs that answer at once; not from the kernel's, where that would
 * look like a fence.  Errors: as vrms_san_run(). */
VRMS_MUST_CHECK int vrms_san_release(const struct vrms_san *san, struct vrms_error *error);

/* Remembers until the next unfencing or reboot that the host was fenced, and tells its guests. */
VRMS_MUST_CHECK int vrms_san_note_fence(const struct vrms_san *san, struct vrms_error *error);

#endif
