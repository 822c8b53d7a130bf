/* qemu_guest.h - the QEMUs that read a served point: their user, and going on after a pause.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_BACKUP_VM_QEMU_GUEST_H
#define VRMS_BACKUP_VM_QEMU_GUEST_H

#include <stdbool.h>

#include "common/error.h"

/* libvirt's AppArmor profile of a VM, in Debian 12 and 13, allows what lies in a folder below
 * /run/libvirt and ends in this and the VM's name (virt-aa-helper.c). */
#define VRMS_QEMU_SOCKET_MARK ".tunnelmigrate.dest."

/* Returns -EACCES, with the line that helps, when AppArmor would keep the VM's QEMU from the
 * socket. uri: libvirt's; NULL: its default. */
VRMS_MUST_CHECK int vrms_qemu_check_socket(const char *uri, const char *vm, const char *socket,
					   struct vrms_error *error);

/* Whether a VM, by its definition as it runs, has a disk over the server at that socket. */
bool vrms_qemu_uses_socket(const char *xml, const char *socket);

/* Gives a socket to the user as whom libvirt runs QEMU, and to nobody else.
 * uri: libvirt's; NULL: its default. */
void vrms_qemu_own_socket(const char *uri, const char *socket);

/* Waits until a server listens at the socket, gives it to QEMU's user, and resumes the VMs that
 * stand on it and were paused while it was away. */
void vrms_qemu_resume_guests(const char *uri, const char *socket);

#endif
