/* definitions.h - the XML of VMs on every host, without a shared folder: /etc/vrms/vm/NAME.xml.
 *
 * A change goes through vrmsd to all members, and each confirms that it is on its disk.  Hosts that
 * are away get it when they join.  To read a definition, read its file.
 *
 * name: UTF-8 of 1 to 200 bytes, without '/' and control characters, not beginning with a dot.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_STATUS_DEFINITIONS_H
#define VRMS_CLI_STATUS_DEFINITIONS_H

#include <jansson.h>

#include "common/error.h"

#define VRMS_DEFINITIONS_FOLDER VRMS_CONFDIR "/vm"

/* Makes a domain's XML (256 KiB at most) the definition of that name.
 *
 * ret_missed: NULL, or gets an object {host: why} of the members that have not confirmed, such as
 *             those without vrmsd; empty when all have.
 * Returns 0 when this host has it; -EINVAL (name, XML), -EFBIG, -ECONNREFUSED (no vrmsd runs here),
 * -ENOTCONN (no quorum): nothing was changed then; -EIO (this host could not take it).
 */
VRMS_MUST_CHECK int vrms_definitions_put(const char *name, const char *xml,
					 struct vrms_error *error);

#endif
