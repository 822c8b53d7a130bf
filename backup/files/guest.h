/* guest.h - finds, mounts and reads a guest's file systems in the appliance of libguestfs.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_BACKUP_FILES_GUEST_H
#define VRMS_BACKUP_FILES_GUEST_H

#include <jansson.h>
#include <stdio.h>

#include "backup/files/guestfish.h"
#include "backup/files/unpack.h"

/* Adds the NBD export of that name at vrms_guestfish_socket(), read-only. */
VRMS_MUST_CHECK int vrms_guest_add_disk(struct vrms_guestfish *fish, const char *name,
					struct vrms_error *error);

/* Boots the appliance, after all disks were added. */
VRMS_MUST_CHECK int vrms_guest_launch(struct vrms_guestfish *fish, struct vrms_error *error);

/* Prints a table of the file systems, with the places at which the guest mounts them. */
VRMS_MUST_CHECK int vrms_guest_print_filesystems(struct vrms_guestfish *fish, FILE *out,
						 struct vrms_error *error);

/* Mounts the file system `device` as the root.  With NULL, it mounts the file systems as the
 * guest's operating system does, or else the only one that there is.
 *
 * unmounted: receives {mount point: reason} for each file system below the root that cannot be
 *            mounted. */
VRMS_MUST_CHECK int vrms_guest_mount(struct vrms_guestfish *fish, const char *device,
				     json_t *unmounted, struct vrms_error *error);

/* Prints a directory or a file as "ls -la" does, with names that are safe for a terminal. */
VRMS_MUST_CHECK int vrms_guest_print_path(struct vrms_guestfish *fish, const char *path, FILE *out,
					  struct vrms_error *error);

/* Checks that the path leads to a regular file or a directory.  A path that cannot be read passes,
 * because vrms_guest_copy() reports it. */
VRMS_MUST_CHECK int vrms_guest_check_path(struct vrms_guestfish *fish, const char *path,
					  struct vrms_error *error);

/* Copies a file, or a directory with all that is below it.  Symbolic links in `path` itself are
 * followed, within the guest.  An entry that cannot be read is reported to `unpack`, and is no
 * error.  So is a file system of `unmounted` that belongs to the directory. */
VRMS_MUST_CHECK int vrms_guest_copy(struct vrms_guestfish *fish, const char *path,
				    json_t *unmounted, struct vrms_unpack *unpack,
				    struct vrms_error *error);

#endif
