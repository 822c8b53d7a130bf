/* node_name.h - the names that Pacemaker has for this host and for the others.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLUSTER_NODE_NAME_H
#define VRMS_CLUSTER_NODE_NAME_H

#include "pacemaker/cib.h"

/* Returns a host's name as the CIB spells it, or `name` itself if `cib` is NULL or lacks the host.
 * The name may be a node id, which vrmsd uses where corosync.conf gives a node no name. */
const char *vrms_node_name(const struct vrms_cib *cib, const char *name);

/* Returns this host's name as a remote host, or else in Corosync, or else its host name.  If a CIB
 * is given, the result is spelled as there, and crm_node is asked if it has no such node.  The text
 * is valid until the thread's next call, and no longer than the CIB. */
const char *vrms_own_name(const struct vrms_cib *cib);

/* Does the same with an earlier result of vrms_own_name(NULL), so that Corosync is not asked. */
const char *vrms_own_name_in(const struct vrms_cib *cib, const char *own);

#endif
