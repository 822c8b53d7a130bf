/* unpack.h - writes a guest's files, which are not trusted, into a directory or a tar file.
 *
 * Both get the same entries: files, directories and links under their path in the guest, without
 * set-user-ID and set-group-ID programs, and without devices.  An entry that has ".." in its name
 * or lies behind a symbolic link is refused.  For a directory, libarchive's secure extraction
 * checks the same once more.
 *
 * An entry that is refused or cannot be copied is reported and counted, and the others go on.  Only
 * a source that breaks off, or an output that takes no more entries, is an error.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_BACKUP_FILES_UNPACK_H
#define VRMS_BACKUP_FILES_UNPACK_H

#include <stdint.h>
#include <sys/stat.h>

#include "common/error.h"

struct vrms_unpack;

/* read() returns the size of the next piece, 0 at the end, or a negative errno.  -ENODATA means
 * that only this file cannot be read. */
struct vrms_unpack_source {
	ssize_t (*read)(void *context, const void **ret_data, struct vrms_error *error);
	void *context;
};

struct vrms_unpack_totals {
	uint64_t files, bytes; /* Links count as files, and directories do not. */
	uint64_t left_out;     /* devices, pipes and sockets */
	uint64_t missed;       /* entries that are missing or incomplete */
};

/* Gets "PATH: REASON" for each missed entry.  The text is not safe for a terminal. */
typedef void vrms_unpack_report(const char *text);

/* Creates the directory, or takes an empty one of this user, and closes it to other users.  It
 * becomes the working directory of the process with the first entry.  The caller owns the result.
 */
VRMS_MUST_CHECK int vrms_unpack_to_folder(const char *path, vrms_unpack_report *report,
					  struct vrms_unpack **ret_unpack,
					  struct vrms_error *error);

/* Creates the file, which must not exist; "-" is standard output.  path is borrowed. */
VRMS_MUST_CHECK int vrms_unpack_to_tar(const char *path, vrms_unpack_report *report,
				       struct vrms_unpack **ret_unpack, struct vrms_error *error);

/* Removes a tar file that was not finished.  Accepts NULL. */
void vrms_unpack_free(struct vrms_unpack *unpack);
VRMS_DEFINE_CLEANUP(struct vrms_unpack *, vrms_unpack_free);

/* Adds the entries of a tar archive of the guest's directory `path`. */
VRMS_MUST_CHECK int vrms_unpack_add_archive(struct vrms_unpack *unpack, const char *path,
					    const struct vrms_unpack_source *source,
					    struct vrms_error *error);

/* Adds one regular file, of which the source has exactly status->st_size bytes. */
VRMS_MUST_CHECK int vrms_unpack_add_file(struct vrms_unpack *unpack, const char *path,
					 const struct stat *status,
					 const struct vrms_unpack_source *source,
					 struct vrms_error *error);

/* Reports and counts the entry `below` of the guest's directory `path`, or with "" that path. */
void vrms_unpack_miss(struct vrms_unpack *unpack, const char *path, const char *below,
		      const char *reason);

/* Returns -ENODATA if a symbolic link with this target stands for something that ntfs-3g cannot
 * show, such as a deduplicated file. */
VRMS_MUST_CHECK int vrms_unpack_check_link(const char *target, struct vrms_error *error);

VRMS_MUST_CHECK int vrms_unpack_finish(struct vrms_unpack *unpack,
				       struct vrms_unpack_totals *ret_totals,
				       struct vrms_error *error);

#endif
