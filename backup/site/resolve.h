/* resolve.h - applies a plan to a saved site, and so finds each VM's disks, networks and resource.
 *
 * Whatever the plan leaves open is guessed and added to it, so a new plan is what results from an
 * empty one.  Nothing is changed on the host.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_BACKUP_SITE_RESOLVE_H
#define VRMS_BACKUP_SITE_RESOLVE_H

#include "backup/site/recovery.h"

/* Reads the site, completes the plan and fills recovery->vms.  A plan without VMs gets all those of
 * the site.  Trouble with one VM is a finding, and no error. */
VRMS_MUST_CHECK int vrms_recovery_resolve(struct vrms_recovery *recovery, struct vrms_error *error);

#endif
