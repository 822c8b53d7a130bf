/* definitions.h - keeps the XML definitions of VMs in /etc/vrms/vm/NAME.xml on every host, so that
 * the cluster needs no shared folder for them.
 *
 * vrmsd carries a change to all members, and each confirms that the change is on its disk.  A host
 * that is away gets it when it joins.  To read a definition, read its file.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_STATUS_DEFINITIONS_H
#define VRMS_CLI_STATUS_DEFINITIONS_H

#include <jansson.h>

#include "common/error.h"

#define VRMS_DEFINITIONS_FOLDER VRMS_CONFDIR "/vm"

/* Stores a domain's XML (256 KiB at most) on all hosts under that name.  If xml is NULL, it removes
 * the definition, which need not exist.  The name is 1 to 200 bytes of UTF-8 without '/' and
 * control characters, and does not begin with a dot.
 *
 * Returns 0 when this host has the change, and -EIO when this host could not store it.  After the
 * other errors nothing has changed: -EINVAL (name or XML), -EFBIG, -ECONNREFUSED (no vrmsd runs
 * here) and -ENOTCONN (no quorum).
 */
VRMS_MUST_CHECK int vrms_definitions_put(const char *name, const char *xml,
					 struct vrms_error *error);

#endif
