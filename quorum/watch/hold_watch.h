/* hold_watch.h - lets vm-watch delete the stale holds of VMs (pacemaker/cib_hold.h).
 *
 * A hold is stale when it has expired or its host was fenced.  The command that created it may have
 * died, so the cluster has to remove it.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_QUORUM_WATCH_HOLD_WATCH_H
#define VRMS_QUORUM_WATCH_HOLD_WATCH_H

#include <libxml/tree.h>
#include <stdbool.h>

/* Starts a cibadmin for each stale hold, and does not wait for it.  It does so only if `node`, this
 * host, is the DC, whose clock also decides for Pacemaker when a hold has expired.
 *
 * root: the CIB, or NULL.  Returns whether there are holds, so that the caller should call again.
 */
bool vrms_hold_watch_sweep(const xmlNode *root, const char *node);

#endif
