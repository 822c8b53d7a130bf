/* vm_reports.h - reports a failed VM to Pacemaker's controller, for this host or for a remote one.
 *
 * The controller refuses such a report from a remote host (fail_lrm_resource() in its
 * controld_execd.c), so that host sends it to any host of the ring.  It may have been under way for
 * long, so it names the run of the VM that has failed, and counts only while that run lasts.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_QUORUM_WATCH_VM_REPORTS_H
#define VRMS_QUORUM_WATCH_VM_REPORTS_H

#include <crm/common/ipc.h>
#include <glib.h>

#include "quorum/watch/cib_vms.h"

/* The recent reports.  Initialize it with zeros. */
struct vrms_vm_reports {
	GArray *rows;
};

/* Reports the failure of a resource, unless its monitor operation has to do that.
 *
 * controller: NULL if there is no connection.
 * tree:       the CIB, or NULL.
 * holder:     the member that has the connection to `node`, or NULL if that is this host.
 * Returns 0 if the controller has the report, 1 if it is left to the monitor, or a negative errno.
 * Unless it returns 0, `why` has the reason. */
VRMS_MUST_CHECK int vrms_vm_reports_send(struct vrms_vm_reports *reports,
					 pcmk_ipc_api_t *controller, const xmlNode *tree,
					 const char *node, const char *holder,
					 const struct vrms_cib_vm *vm, struct vrms_error *why);

/* Checks a message REMOTE_FAIL against the CIB, and reports the failure if it holds.  Returns as
 * above, and -ESTALE if it does not hold. */
VRMS_MUST_CHECK int vrms_vm_reports_send_remote(struct vrms_vm_reports *reports,
						pcmk_ipc_api_t *controller, const xmlNode *tree,
						const struct vrms_vm_message *message,
						struct vrms_error *why);

/* Corrects the fail counts of the recent reports (vm_fail_count.h).  Call it at each change. */
void vrms_vm_reports_follow(struct vrms_vm_reports *reports, const struct vrms_cib *cib);

#endif
