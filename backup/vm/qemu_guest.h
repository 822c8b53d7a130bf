/* qemu_guest.h - gives a VM's QEMU access to the NBD socket on which a restore point is served.
 *
 * QEMU runs as another user and under AppArmor, and either can keep it from the socket.  A VM that
 * reads from the socket is paused while the server is away, and has to be resumed afterwards.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_BACKUP_VM_QEMU_GUEST_H
#define VRMS_BACKUP_VM_QEMU_GUEST_H

#include <stdbool.h>

#include "common/error.h"

/* In Debian 12 and 13, libvirt's AppArmor profile for a VM allows any path in a folder below
 * /run/libvirt that ends in this text and the VM's name (virt-aa-helper.c). */
#define VRMS_QEMU_SOCKET_MARK ".tunnelmigrate.dest."

/* Returns -EACCES when AppArmor would keep the VM's QEMU from the socket.  The message gives the
 * rule that is missing.  Here and below, `uri` is that of libvirt, or NULL for its default. */
VRMS_MUST_CHECK int vrms_qemu_check_socket(const char *uri, const char *vm, const char *socket,
					   struct vrms_error *error);

/* Whether the live XML of a VM has a disk whose backing file is served at that socket. */
bool vrms_qemu_uses_socket(const char *xml, const char *socket);

/* Makes the socket accessible only to the user as whom libvirt runs QEMU. */
void vrms_qemu_own_socket(const char *uri, const char *socket);

/* Waits until a server listens at the socket, and gives the socket to QEMU's user.  Then it resumes
 * the VMs that use the socket and were paused while the server was away. */
void vrms_qemu_resume_guests(const char *uri, const char *socket);

#endif
