/* qemu_storage.h - finds out whether the storage is the reason why a QEMU of this host stands
 * still.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_HYPERVISOR_QEMU_STORAGE_H
#define VRMS_HYPERVISOR_QEMU_STORAGE_H

#include <stdbool.h>
#include <stdint.h>

enum vrms_qemu_storage_state {
	VRMS_STORAGE_HANGS,  /* A read has not ended in time. */
	VRMS_STORAGE_FAILS,  /* An image is missing, or gives errors. */
	VRMS_STORAGE_UNSEEN, /* QEMU connects to a disk itself, and the other images work. */
	VRMS_STORAGE_WORKS,
	/* The images work when they are opened anew, but one of QEMU's own descriptors does not.
	 * That follows a lock that NFS has lost, a new mount, or a LUN that has come back as
	 * another device.  Only a restart cures it. */
	VRMS_STORAGE_NEEDS_REOPENING,
};

struct vrms_qemu_storage {
	enum vrms_qemu_storage_state state;
	int64_t io_bytes; /* all that the process has read from storage and written to it */
	bool is_blocked;  /* One of its threads waits in the kernel, where no signal ends it. */
};

/* Reads the first block of each image of a running domain past the page cache, in a child that is
 * given up after the time-out.  `xml` is the domain as libvirt has it. */
struct vrms_qemu_storage vrms_qemu_storage_inspect(const char *name, const char *xml,
						   int64_t timeout_ms);

#endif
