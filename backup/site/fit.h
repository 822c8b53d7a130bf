/* fit.h - finds out what of a plan does not fit this host and this cluster.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_BACKUP_SITE_FIT_H
#define VRMS_BACKUP_SITE_FIT_H

#include "backup/site/recovery.h"

/* Adds findings about networks, devices, machine types, processors, memory and space, and asks
 * Pacemaker's scheduler whether it would keep all VMs running.  It changes nothing.  Only this
 * host's VMs are compared with this host, except in a rehearsal. */
void vrms_fit_check(struct vrms_recovery *recovery);

#endif
