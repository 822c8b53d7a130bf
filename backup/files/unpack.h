/* unpack.h - writes a guest's files, which are not trusted, into a directory or a tar file.
 *
 * Both get the same entries: files, directories and links under their path in the guest, without
 * set-user-ID and set-group-ID programs, and without devices.  An entry that has ".." in its name
 * or lies behind a symbolic link is refused.  For a directory, libarchive's secure extraction
 * checks the same once more.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_BACKUP_FILES_UNPACK_H
#define VRMS_BACKUP_FILES_UNPACK_H

#include <stdint.h>
#include <sys/stat.h>

#include "common/error.h"

struct vrms_unpack;

/* read() returns the size of the next piece, 0 at the end, or a negative errno. */
struct vrms_unpack_source {
	ssize_t (*read)(void *context, const void **ret_data, struct vrms_error *error);
	void *context;
};

struct vrms_unpack_totals {
	uint64_t files, bytes; /* Links count as files, and directories do not. */
	uint64_t left_out;     /* devices, pipes and sockets */
};

/* Creates the directory, or takes an empty one of this user, and closes it to other users.  It
 * becomes the working directory of the process with the first entry.  The caller owns the result.
 */
VRMS_MUST_CHECK int vrms_unpack_to_folder(const char *path, struct vrms_unpack **ret_unpack,
					  struct vrms_error *error);

/* Creates the file, which must not exist; "-" is standard output.  path is borrowed. */
VRMS_MUST_CHECK int vrms_unpack_to_tar(const char *path, struct vrms_unpack **ret_unpack,
				       struct vrms_error *error);

/* Removes a tar file that was not finished.  Accepts NULL. */
void vrms_unpack_free(struct vrms_unpack *unpack);
VRMS_DEFINE_CLEANUP(struct vrms_unpack *, vrms_unpack_free);

/* Adds the entries of a tar archive of the guest's directory `path`.  Returns -EPERM for an entry
 * that is refused. */
VRMS_MUST_CHECK int vrms_unpack_add_archive(struct vrms_unpack *unpack, const char *path,
					    const struct vrms_unpack_source *source,
					    struct vrms_error *error);

/* Adds one regular file, of which the source has exactly status->st_size bytes. */
VRMS_MUST_CHECK int vrms_unpack_add_file(struct vrms_unpack *unpack, const char *path,
					 const struct stat *status,
					 const struct vrms_unpack_source *source,
					 struct vrms_error *error);

VRMS_MUST_CHECK int vrms_unpack_finish(struct vrms_unpack *unpack,
				       struct vrms_unpack_totals *ret_totals,
				       struct vrms_error *error);

#endif
