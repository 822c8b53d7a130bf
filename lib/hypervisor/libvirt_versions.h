/* libvirt_versions.h - defines numbers that newer libvirt daemons send and that the headers of
 * libvirt 9.0 lack, so that a build with those headers understands them.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_HYPERVISOR_LIBVIRT_VERSIONS_H
#define VRMS_HYPERVISOR_LIBVIRT_VERSIONS_H

#define VRMS_LIBVIRT_PAUSED_API_ERROR 14  /* VIR_DOMAIN_PAUSED_API_ERROR, since 9.2 */
#define VRMS_LIBVIRT_AGENT_TIMEOUT    112 /* VIR_ERR_AGENT_COMMAND_TIMEOUT, since 11.2 */

#endif
