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
 * -EACCES: it was fenced; -EBUSY: a QEMU from before the fence lives; -EAGAIN: the cluster does not
 * say whether it was fenced; or as vrms_san_run().
 */
VRMS_MUST_CHECK int vrms_san_admit(const struct vrms_san *san, bool is_unfencing,
				   struct vrms_error *error);

/* Registers again where the array has forgotten the keys, and nowhere else; notes a fence.
 * Errors: as vrms_san_admit(). */
VRMS_MUST_CHECK int vrms_san_renew(const struct vrms_san *san, struct vrms_error *error);

/* Removes the keys from those LUNs that answer at once.  Errors: as vrms_san_run(). */
VRMS_MUST_CHECK int vrms_san_release(const struct vrms_san *san, struct vrms_error *error);

/* Remembers until the next unfencing or reboot that the host was fenced, and tells its guests. */
VRMS_MUST_CHECK int vrms_san_note_fence(const struct vrms_san *san, struct vrms_error *error);

#endif
