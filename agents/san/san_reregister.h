/* san_reregister.h - unfences this host and starts the re-registration process (vrms-san-keeper),
 * which from then on keeps the host's keys on the LUNs.
 *
 * Pacemaker unfences a host only once.  Until that has succeeded it starts nothing on any host,
 * because starts wait for that host's probes.  So a host that joins without its storage goes into
 * standby and reports success.  The process registers the host's key when the storage answers, and
 * again whenever an array has lost the key.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_AGENTS_SAN_SAN_REREGISTER_H
#define VRMS_AGENTS_SAN_SAN_REREGISTER_H

#include "agents/san/san_settings.h"

/* Unfences this host, which is san->node.  The process is started only if Pacemaker has the fence
 * device.
 * Returns 0, with a text in `error` when the key will be registered later, or an error of
 * vrms_san_admit(). */
VRMS_MUST_CHECK int vrms_san_unfence_self(const struct vrms_san *san, struct vrms_error *error);

#endif
