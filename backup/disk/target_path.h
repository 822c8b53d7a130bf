/* target_path.h - a restored image appears whole: written beside its name, then renamed.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_BACKUP_DISK_TARGET_PATH_H
#define VRMS_BACKUP_DISK_TARGET_PATH_H

#include <stdbool.h>
#include <sys/types.h>

#include "common/error.h"

/* Returns the name that an image has while it is not complete.  The caller frees it. */
char *vrms_target_partial(const char *path);

struct vrms_target_path {
	char *final;
	char *partial; /* NULL for a device */
	bool is_device;
	bool has_old; /* whose owner and mode the new file gets */
	mode_t mode;
	uid_t owner;
	gid_t group;
	bool is_set_aside; /* The partial file stays after a failure, for the next attempt. */
	bool is_published;
	bool is_created; /* by this restore, so it is nobody's only copy */
	bool is_reserved;
	int reservation; /* an open file whose lock keeps other restores from the image */
};

/* Returns -EEXIST when something is there and is_overwriting is false. */
VRMS_MUST_CHECK int vrms_target_path_init(struct vrms_target_path *path, const char *final,
					  bool is_overwriting, struct vrms_error *error);

/* Creates an empty partial file that only its owner can read, and reserves it until
 * vrms_target_path_done().  Returns -EBUSY if another restore has reserved the image. */
VRMS_MUST_CHECK int vrms_target_path_create(struct vrms_target_path *path,
					    struct vrms_error *error);

/* Reserves the file that has the final name or the partial one, for changes in place.  Returns
 * -EBUSY if another restore has reserved it. */
VRMS_MUST_CHECK int vrms_target_path_reuse(struct vrms_target_path *path, bool is_partial,
					   struct vrms_error *error);

/* Returns the path at the end of a chain of symbolic links, where no file need exist.  The caller
 * frees it. */
char *vrms_target_path_resolve(const char *path);

/* Makes an empty file that only its owner can read, for a program that keeps the mode of what it
 * overwrites: an image holds all that the VM holds.  One that is there goes. */
VRMS_MUST_CHECK int vrms_target_create_private(const char *path, struct vrms_error *error);

/* Durably leaves an image with only its partial name.  That protects the files for which no record
 * of the restore speaks, because their VM is unknown or is started from a file by hand.  The old
 * file is renamed, or removed if a new one (is_new) is complete.  A device keeps its name. */
VRMS_MUST_CHECK int vrms_target_path_set_aside(struct vrms_target_path *path, bool is_new,
					       struct vrms_error *error);

/* Gives a synced file its name, durably. */
VRMS_MUST_CHECK int vrms_target_path_publish(struct vrms_target_path *path,
					     struct vrms_error *error);

/* Removes the partial file that this restore has created and has not published. */
void vrms_target_path_done(struct vrms_target_path *path);

#endif
