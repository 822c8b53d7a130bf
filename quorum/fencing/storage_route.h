/* storage_route.h - finds out whether the heartbeat area is reached through the same network
 * interface as another host.
 *
 * Storage and network then share at least one switch.  Two interfaces on one switch cannot be told
 * from two on separate switches.  Only /proc and /sys are read, so storage that hangs does no harm.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_QUORUM_FENCING_STORAGE_ROUTE_H
#define VRMS_QUORUM_FENCING_STORAGE_ROUTE_H

#include <net/if.h>
#include <stdbool.h>

/* Returns true if every server of `device` is reached through the same interface as the numeric
 * `address`, and then sets ret_interface.  A VLAN or a bridge counts as the interface below it.
 *
 * The server of a file is that of its NFS mount.  The servers of a block device are taken to be all
 * iSCSI portals and NVMe/TCP controllers of this host, unless it has Fibre Channel.
 * `root` is "", except in tests. */
bool vrms_storage_route_is_shared(const char *root, const char *device, const char *address,
				  char ret_interface[IF_NAMESIZE]);

#endif
