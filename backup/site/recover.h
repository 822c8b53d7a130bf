/* recover.h - boots this host's VMs of a plan, copies their disks, and hands them to Pacemaker.
 *
 * First all guests boot from the repository.  Then one VM after the other gets its final disks and
 * its resource, and at last the constraints between VMs are added.  A repeated run goes on where
 * the last one has ended; resource.h and workspace.h say where the state is kept.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_BACKUP_SITE_RECOVER_H
#define VRMS_BACKUP_SITE_RECOVER_H

#include "backup/site/recovery.h"

/* Adds a problem for each VM that could run twice or would overwrite something.  Returns their
 * number.  *ret_new_count is the number of VMs whose recovery has not begun. */
size_t vrms_recover_check(struct vrms_recovery *recovery, size_t *ret_new_count);

struct vrms_recover_result {
	size_t recovered_count, failed_count;
	int64_t running_ms, protected_ms; /* since the start, for the last of the VMs */
};

/* Call this only after vrms_recover_check() has returned 0.  The failure of one VM is printed and
 * counted, and does not stop the others. */
VRMS_MUST_CHECK int vrms_recover_run(struct vrms_recovery *recovery,
				     struct vrms_recover_result *ret_result,
				     struct vrms_error *error);

#endif
