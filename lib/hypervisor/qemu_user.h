/* qemu_user.h - finds out whether QEMU, which runs as a user of its own, could open a file.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_HYPERVISOR_QEMU_USER_H
#define VRMS_HYPERVISOR_QEMU_USER_H

#include <stdbool.h>

#include "common/error.h"

/* Returns -EACCES if QEMU's user cannot reach the path, or cannot use the file even after libvirt
 * has tried to give it to that user.  A path that does not exist only has to be reachable.  It
 * leaves nothing changed, and returns 0 whenever it cannot tell, as for a caller that is not root.
 *
 * `xml` is the domain's definition, which may choose another user. */
VRMS_MUST_CHECK int vrms_qemu_user_check(const char *xml, const char *path, bool writes,
					 struct vrms_error *error);

#endif
