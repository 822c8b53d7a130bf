/* migration.h - tries the connections between the hosts that a live migration needs.
 *
 * Pacemaker does not know whether a migration can work, and restarts a VM whose migration fails.
 * Both functions also refuse two hosts with the same UUID (-EEXIST), and a host that cannot resolve
 * the name to which another one has migrations sent (-ENXIO).
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_HOSTS_MIGRATION_H
#define VRMS_CLI_HOSTS_MIGRATION_H

#include "cli/hosts/change.h"

/* Checks that a transport that "vrms vm add" can choose works between all of `others`. */
VRMS_MUST_CHECK int vrms_migration_check_cluster(struct vrms_change *change);

/* Checks the URIs of the VMs that may migrate between `host` and the hosts that run resources. */
VRMS_MUST_CHECK int vrms_migration_check_host(struct vrms_change *change);

#endif
