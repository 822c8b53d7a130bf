/* libvirt_connect.h - connects to libvirt for programs that run unattended and so cannot ask
 * anybody for a password.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_HYPERVISOR_LIBVIRT_LIBVIRT_CONNECT_H
#define VRMS_HYPERVISOR_LIBVIRT_LIBVIRT_CONNECT_H

#include <libvirt/libvirt.h>

/* Connects, and logs in with the credentials that libvirt's auth.conf has for the host.
 *
 * uri: NULL for libvirt's default.
 * flags: virConnectFlags.
 * Returns the connection, or NULL with libvirt's error set. */
virConnectPtr vrms_libvirt_connect_to(const char *uri, unsigned int flags);

/* Connects read-only.  If that fails, as it does where libvirt has no read-only socket, it opens an
 * ordinary connection. */
virConnectPtr vrms_libvirt_connect_reader(const char *uri);

/* Keeps libvirt from printing each of its errors on standard error. */
void vrms_libvirt_silence(void);

#endif
