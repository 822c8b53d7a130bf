/* cib_levels.h - adds the fencing levels of a new host or a new device.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_HOSTS_CIB_LEVELS_H
#define VRMS_CLI_HOSTS_CIB_LEVELS_H

#include "cli/hosts/cib_hosts.h"

/* These devices of "vrms fence add" need no controller. */
#define VRMS_SAN_RESOURCE "fence-san"
#define VRMS_SBD_RESOURCE "fence-sbd"

/* Limits the attempts with the controllers of the hosts in the ring of `cib`, unless they have
 * limits.  After a power cut, the last level has to wait until the controller's level has failed.
 * The fence must not wait behind a monitor of that controller either. */
void vrms_cib_levels_limit_controllers(struct vrms_host_edit *host, const struct vrms_cib *cib);

/* Copies each level whose devices can fence the host too, or have a counterpart for it.  The host
 * has to be in the edited CIB.  A host that has levels keeps them. */
vrms_host_editor vrms_cib_levels_add;

/* Makes the device the last level of the host `target`, if that host has levels and none of them
 * names the device.  With NULL it does so for every target in the topology, including patterns and
 * attributes.  Returns 0, or -ERANGE if the last number is taken. */
VRMS_MUST_CHECK int vrms_cib_levels_append(struct vrms_host_edit *host, const char *device,
					   const char *target, struct vrms_error *error);

#endif
