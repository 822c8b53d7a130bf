/* cib_repairs.h - lets vm-watch end what keeps Pacemaker from recovering a VM: a stale hold
 * (pacemaker/cib_hold.h), a migration whose target it has overlooked, a probe that does not
 * begin, or an action whose result is lost.  It also deletes a record that would make Pacemaker
 * restart a VM without need, and the expired ban of a VM that kept crashing.  For a failed start it
 * calls for the job "vrms retry".
 *
 * A hold is stale when it has expired or its host was fenced.  The command that created it may have
 * died, so the cluster has to remove it.
 *
 * Pacemaker records a probe that finds a resource running twice, as its last operation and as its
 * last failure.  Only the first gets an op-restart-digest (pcmk__create_history_xml() returns only
 * that one).  The scheduler checks both, and so restarts the resource when a reloadable parameter
 * changes (pcmk__check_action_config() in 2.1 and 3.0).  The second record is therefore deleted.
 * The controller writes it again whenever its host joins a DC.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_QUORUM_WATCH_CIB_REPAIRS_H
#define VRMS_QUORUM_WATCH_CIB_REPAIRS_H

#include <libxml/tree.h>
#include <stdbool.h>

/* Starts a program for each such VM, and does not wait for it.  It does so only if `node`, this
 * host, is the DC, whose clock also decides for Pacemaker when a hold has expired.
 *
 * root: the CIB, or NULL.  Returns whether the caller should call again in a second.
 */
bool vrms_cib_repairs_sweep(const xmlNode *root, const char *node);

#endif
