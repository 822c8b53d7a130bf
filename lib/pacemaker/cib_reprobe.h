/* cib_reprobe.h - makes Pacemaker probe the target of an unfinished migration.
 *
 * Until migrate_from has run, only the source's history says that a VM may run on the target.  The
 * scheduler overlooks that for a remote target whose history it reads later, because it takes that
 * host for offline until then (unpack_node_history(), unpack_migrate_to_success() and
 * unpack_migrate_to_failure()).  It trusts the target's old record, and starts the VM on any host.
 * For any target, Pacemaker 2.1.5 also takes the migrate_from of an earlier migration between the
 * same hosts for the end of the new one.  Without the target's record, it probes the target before
 * any start.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_PACEMAKER_CIB_REPROBE_H
#define VRMS_PACEMAKER_CIB_REPROBE_H

/* The format of an XPath for "vm-cib-status --delete", with the names of a node and a resource.  It
 * selects the history only if nothing is pending and the latest operation has left it stopped.  A
 * recurring monitor does not count, because it stays pending for ever if its first run fails. */
#define VRMS_CIB_STOPPED_HISTORY                                                       \
	"/cib/status/node_state[@uname='%s']/lrm/lrm_resources/lrm_resource[@id='%s']" \
	"[not(lrm_rsc_op[@op-status='-1'][@interval='0'])]"                            \
	"[lrm_rsc_op[not(../lrm_rsc_op/@call-id>@call-id)]"                            \
	"[@rc-code='7' or (@operation='stop' and @rc-code='0')]]"

#endif
