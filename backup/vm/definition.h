/* definition.h - the definition of a VM that comes back, and that of a trial.
 *
 * What was saved comes out of a repository that others may write to: it says what the machine
 * is, never which files of this host it gets.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_BACKUP_VM_DEFINITION_H
#define VRMS_BACKUP_VM_DEFINITION_H

#include <stdbool.h>
#include <stddef.h>

#include "common/error.h"

/* Where a disk is now, in plain. */
struct vrms_definition_disk {
	const char *target, *path, *format;
};

struct vrms_definition {
	const char *name;  /* NULL: the same machine; else another: new addresses, and without disks
			      that can be written and are not listed below */
	const char *uuid;  /* NULL: as it was */
	const char *nvram; /* where its UEFI variables are now; NULL: nowhere, it gets blank ones */
	const struct vrms_definition_disk *disks; /* others stay where they were */
	size_t disk_count;
	/* A read that fails pauses the VM instead of telling the guest: it stands on a server that
	 * may be away for a while. */
	bool pauses_on_error;
};

/* Changes the saved definition.  The caller frees *ret_text. */
VRMS_MUST_CHECK int vrms_definition_edit(const char *saved, const struct vrms_definition *wanted,
					 char **ret_text, struct vrms_error *error);

/* Makes a new definition of a VM that is as much like the saved one as a boot needs, and has
 * nothing of the host: processors, memory, firmware, its disks, the agent's channel, a serial line
 * whose text goes to the file `console`.  wanted: name and disks, nvram when there is one.
 * The caller frees *ret_text. */
VRMS_MUST_CHECK int vrms_definition_for_test(const char *saved,
					     const struct vrms_definition *wanted,
					     const char *console, char **ret_text,
					     struct vrms_error *error);

#endif
