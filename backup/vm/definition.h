/* definition.h - derives the domain XML for a restored VM, or for a test restore, from the saved
 * XML.
 *
 * Others may be able to write to the repository.  The saved XML therefore describes only the
 * virtual hardware, and the caller says which files of this host hold the disks and the UEFI
 * variables.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_BACKUP_VM_DEFINITION_H
#define VRMS_BACKUP_VM_DEFINITION_H

#include <stdbool.h>
#include <stddef.h>

#include "backup/vm/sanitize.h"
#include "common/error.h"

/* The path and format of a restored disk. */
struct vrms_definition_disk {
	const char *target, *path, *format;
	bool is_luks; /* vrms_restore_is_luks(); no other restored image is encrypted */
};

struct vrms_definition {
	/* NULL keeps the name.  With a name the result is another VM: it gets its own
	 * identifiers, and loses the host's devices and the writable disks that `disks` does not
	 * list. */
	const char *name;
	const char *uuid; /* NULL keeps the saved UUID */
	/* The path of the UEFI variables.  With NULL the VM gets blank ones. */
	const char *nvram;
	const char *tpm_folder; /* for the TPM's state; NULL leaves the choice to libvirt */
	const struct vrms_definition_disk *disks; /* other disks keep their paths */
	size_t disk_count;
	/* An I/O error pauses the VM and is not reported to the guest.  This is for disks that are
	 * read from a server which may be away for a while.  They also lose copy_on_read. */
	bool pauses_on_error;
	bool has_links_down; /* The network cards are there, but as without cables. */
	const struct vrms_sanitizer *sanitizer; /* reports the devices that are lost; may be NULL */
};

/* Changes the saved definition, and gives it a new generation ID.  The caller frees *ret_text. */
VRMS_MUST_CHECK int vrms_definition_edit(const char *saved, const struct vrms_definition *wanted,
					 char **ret_text, struct vrms_error *error);

/* Adapts a definition that the VM keeps to its restored disks, and gives it a new generation ID.
 * Only wanted->disks is used, and a disk whose path is NULL stays where it is.  The caller frees
 * *ret_text, which is NULL when nothing had to change. */
VRMS_MUST_CHECK int vrms_definition_amend(const char *present, const struct vrms_definition *wanted,
					  char **ret_text, struct vrms_error *error);

/* Builds a new definition that resembles the saved one as far as booting needs, and gives the guest
 * nothing else of the host.  It has the processors, the memory, the firmware, the disks, the guest
 * agent's channel, and a serial port that writes to the file `console`.
 *
 * `wanted` gives the name, the disks, and nvram if there is one.  The caller frees *ret_text.
 */
VRMS_MUST_CHECK int vrms_definition_for_test(const char *saved,
					     const struct vrms_definition *wanted,
					     const char *console, char **ret_text,
					     struct vrms_error *error);

/* Gives a saved definition the name that its VM has got since, and leaves any other text as it is.
 * `taken_as` is that member of the point. */
void vrms_definition_follow_rename(char **text, const char *taken_as, const char *vm);

#endif
