/* san_reregister.h - unfencing this host, and the process that looks after its keys from then on.
 *
 * Pacemaker unfences a host once, and until that has worked it starts nothing on any host, for
 * starts wait for that host's probes.  So a host that joins without its storage goes into standby
 * and reports success.  The keeper fetches its key later, and again when an array has forgotten it.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_AGENTS_SAN_SAN_REREGISTER_H
#define VRMS_AGENTS_SAN_SAN_REREGISTER_H

#include "agents/san/san_settings.h"

/* Unfences this host, san->node.  A keeper is started only where Pacemaker has the fence device.
 * Returns 0, with a text when the key comes later; or as vrms_san_admit(). */
VRMS_MUST_CHECK int vrms_san_unfence_self(const struct vrms_san *san, struct vrms_error *error);

#endif
