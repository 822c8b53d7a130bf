/* uplink.h - finds out from outside a host whether a guest's bridges lead anywhere.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_LAB_CHAOS_UPLINK_H
#define VRMS_LAB_CHAOS_UPLINK_H

#include <stdbool.h>
#include <sys/types.h>

/* Returns true if each bridge that the XML names has a port with a carrier which is no tap device.
 * pid is a process of the host, and xml is the domain as libvirtd prints it. */
bool vrms_lab_has_uplinks(pid_t pid, const char *xml);

#endif
