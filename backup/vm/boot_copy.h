/* boot_copy.h - gives a VM that runs from a served point its own images.
 *
 * A block copy (hypervisor/libvirt/block_copy.h) moves one disk after the other from its overlay
 * into a new file.  A process of its own does that, because each copy needs a pivot, also after the
 * command has ended.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_BACKUP_VM_BOOT_COPY_H
#define VRMS_BACKUP_VM_BOOT_COPY_H

#include "backup/vm/overlay.h"

struct vrms_boot_copy {
	const char *connect, *vm;
	const struct vrms_overlays *overlays;
	const char *folder; /* The images are FOLDER/VM-DISK.qcow2, and do not exist yet. */
	uint64_t rate_bytes;
};

/* Starts the process, and returns its pid.  The caller must have no other thread.  For each disk
 * that is done, the process writes an empty line to *ret_fd.  After a failure it writes the reason
 * and ends, and the VM goes on with the overlay. */
VRMS_MUST_CHECK pid_t vrms_boot_copy_start(const struct vrms_boot_copy *copy, int *ret_fd,
					   struct vrms_error *error);

#endif
