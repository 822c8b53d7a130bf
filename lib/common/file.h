/* file.h - whole files, read with a limit and written so that readers see the old or the new one.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_COMMON_FILE_H
#define VRMS_COMMON_FILE_H

#include <glob.h>
#include <stdbool.h>
#include <stddef.h>
#include <sys/types.h>

#include "common/error.h"

/* Reads a whole file into a NUL-terminated heap buffer.
 *
 * size_max:  -EFBIG when the file is larger, in bytes.
 * ret_size:  bytes without the NUL; may be NULL.
 * Works on /proc files, whose size is reported as 0.
 * Errors: -errno of open(2) and read(2); the text names the path.
 */
VRMS_MUST_CHECK int vrms_file_read(const char *path, size_t size_max, char **ret_text,
				   size_t *ret_size, struct vrms_error *error);

/* Reads the file at the formatted path for a caller that needs no reason.  Returns the text, which
 * the caller frees, or NULL. */
char *vrms_file_load(size_t size_max, const char *format, ...) VRMS_PRINTF(2, 3);

/* Reads a descriptor to its end as vrms_file_read() does, and goes on after a signal.  `ret_size`
 * must not be NULL.  Returns 0 or a negative errno. */
VRMS_MUST_CHECK int vrms_file_read_all(int fd, size_t size_max, char **ret_text, size_t *ret_size);

/* Writes all bytes to a descriptor that blocks.  Returns 0 or a negative errno. */
VRMS_MUST_CHECK int vrms_file_write_all(int fd, const char *data, size_t size);

/* Lists the paths that match the formatted pattern, with the flags of glob(3).  A failure is not
 * told from a lack of matches.  The caller releases the list with globfree(). */
glob_t vrms_glob(int flags, const char *format, ...) VRMS_PRINTF(2, 3);

/* Replaces a file: temporary file beside it, fsync, rename, fsync of the folder.
 *
 * After a crash at any moment `path` holds the old or the new content.  The
 * temporary file is removed on failure.  A device or pipe is written to instead.
 */
VRMS_MUST_CHECK int vrms_file_write(const char *path, const void *data, size_t size, mode_t mode,
				    struct vrms_error *error);

/* Does the same with a string. */
VRMS_MUST_CHECK int vrms_file_write_text(const char *path, const char *text, mode_t mode,
					 struct vrms_error *error);

/* Deletes a file, and succeeds also if there is none.  The error text is "PATH: reason". */
VRMS_MUST_CHECK int vrms_file_remove(const char *path, struct vrms_error *error);

/* rename() that outlives a power cut: the folder of `to` is synced too.  When only that fails the
 * file has its new name all the same.  Both are of one folder. */
VRMS_MUST_CHECK int vrms_file_rename(const char *from, const char *to, struct vrms_error *error);

/* Syncs the folder that holds `path`, so that a new name survives a power cut.  Returns 0 or a
 * negative errno. */
VRMS_MUST_CHECK int vrms_file_sync_parent(const char *path);

/* Takes an exclusive flock(2) on a file, which is created if necessary.  Returns the descriptor,
 * -EWOULDBLOCK if the lock is held and `waits` is false, or another negative errno. */
VRMS_MUST_CHECK int vrms_file_lock(const char *path, bool waits, struct vrms_error *error);

/* mkdir -p; an existing folder is success. */
VRMS_MUST_CHECK int vrms_file_mkdir_all(const char *path, mode_t mode, struct vrms_error *error);

/* Closes the descriptor when >= 0; for VRMS_CLEANUP. */
void vrms_closep(int *fd);

#endif
