/* vm_record.h - which domain a resource is on this node, and what became of it last.
 *
 * Config may vanish, break or change while the machine runs; a stop must still
 * find it.  Lives in HA_RSCTMP, which is gone after a reboot, as the machine is.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_AGENTS_VM_VM_RECORD_H
#define VRMS_AGENTS_VM_VM_RECORD_H

#include "hypervisor/libvirt/hypervisor.h"

struct vrms_vm_memory {
	struct vrms_domain_id id;
	bool is_running;  /* false: config said so, but it was last seen off */
	bool is_starting; /* libvirt was told to start it, and has not said what came of it */
};

/* Writes only when it differs from what is there.  A missing folder is made. */
VRMS_MUST_CHECK int vrms_vm_memory_write(const char *instance, const struct vrms_vm_memory *memory,
					 struct vrms_error *error);

/* Returns 0, -ENOENT (nothing remembered), -EBADMSG (not such a file) or -errno of reading. */
VRMS_MUST_CHECK int vrms_vm_memory_read(const char *instance, struct vrms_vm_memory *ret_memory,
					struct vrms_error *error);

enum { VRMS_VM_NO_NUMBER = -1 };

/* These keep a number from one action to the next, in the resource's file of that kind.  A missing
 * file stands for VRMS_VM_NO_NUMBER, and no other number may be negative.  A failure is logged. */
int64_t vrms_vm_number_read(const char *instance, const char *kind);
void vrms_vm_number_write(const char *instance, const char *kind, int64_t number);

/* The numbers of these kinds end with each run of the VM.  The first four are those of
 * guest/hang.c.
 */
#define VRMS_VM_UNASKED  "unasked"
#define VRMS_VM_SILENT   "silent"
#define VRMS_VM_WRITTEN  "written-bytes"
#define VRMS_VM_WROTE_AT "wrote-at"
/* These two are those of guest/frozen.c. */
#define VRMS_VM_STILL_SINCE "still-since"
#define VRMS_VM_IO_BYTES    "io-bytes"
/* This kind holds the time from which only a restart could have cured the guest's I/O errors. */
#define VRMS_VM_IO_SINCE "io-errors-since"

#endif
