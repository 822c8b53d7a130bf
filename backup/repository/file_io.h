/* file_io.h - reads and writes of files that end or fail, but are never short.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_BACKUP_REPOSITORY_FILE_IO_H
#define VRMS_BACKUP_REPOSITORY_FILE_IO_H

#include <dirent.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/error.h"

enum { VRMS_IO_BUFFER_BYTES = 2 << 20 };

/* Allocates VRMS_IO_BUFFER_BYTES for reads and writes around the page cache, as one huge page if
 * the kernel has one (madvise(2), MADV_HUGEPAGE).  A request then reaches the disk as one segment,
 * and not as one for every 4 KiB.  Returns NULL, or a buffer that the caller frees. */
void *vrms_io_buffer_new(void);

/* All of it; -ENODATA when the file ends before, or another -errno. */
VRMS_MUST_CHECK int vrms_io_read(int fd, void *buffer, size_t size, uint64_t offset);

/* All of it, or -errno. */
VRMS_MUST_CHECK int vrms_io_write(int fd, const void *buffer, size_t size, uint64_t offset);

/* As renameat(2), but returns 0 or -errno.  When an NFS server's answer is lost, the repeated
 * request fails with ENOENT although the file was renamed (rename(2), BUGS).  That is a success. */
VRMS_MUST_CHECK int vrms_io_rename(int old_folder, const char *old_name, int folder,
				   const char *name);

/* Creates a private folder in an open one, durably.  An existing folder is a success. */
VRMS_MUST_CHECK int vrms_io_make_folder(int folder, const char *name);

/* Opens the folder that holds `path`, which is relative to `folder`, without following a symbolic
 * link on the way.  With is_creating, missing folders on the way are created.  ret_name: the last
 * part of path.  Returns the descriptor or -errno; -ENOTDIR for a link. */
VRMS_MUST_CHECK int vrms_io_open_parent(int folder, const char *path, bool is_creating,
					const char **ret_name);

/* Reads the next name in a folder other than "." and "..".  Returns 1, 0 at the end, or -errno, so
 * that a listing which broke off is not taken for a complete one. */
VRMS_MUST_CHECK int vrms_io_next_name(DIR *stream, const char **ret_name);

/* Opens a regular file to read.  Returns the descriptor or -errno; -EBADMSG for all else that may
 * stand under the name: a link may lead to a device, and a pipe never answers. */
VRMS_MUST_CHECK int vrms_io_open_regular(int folder, const char *path, uint64_t *ret_bytes);

#endif
