/* hold_watch.h - lets vm-watch end what keeps Pacemaker from recovering a VM: a stale hold
 * (pacemaker/cib_hold.h), or a migration to a remote host whose source is fenced.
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

/* Starts a program for each such VM, and does not wait for it.  It does so only if `node`, this
 * host, is the DC, whose clock also decides for Pacemaker when a hold has expired.
 *
 * root: the CIB, or NULL.  Returns whether there are holds, so that the caller should call again.
 */
bool vrms_hold_watch_sweep(const xmlNode *root, const char *node);

#endif
