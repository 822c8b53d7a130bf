/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/repository/file_io.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/file.h"

void *vrms_io_buffer_new(void)
{
	void *buffer = aligned_alloc(VRMS_IO_BUFFER_BYTES, VRMS_IO_BUFFER_BYTES);

	if (buffer != NULL) {
		(void)madvise(buffer, VRMS_IO_BUFFER_BYTES, MADV_HUGEPAGE);
		/* The heap may already have small pages there, which would stay. */
		(void)madvise(buffer, VRMS_IO_BUFFER_BYTES, MADV_DONTNEED);
	}
	return buffer;
}

int vrms_io_read(int fd, void *buffer, size_t size, uint64_t offset)
{
	uint8_t *at = buffer;

	while (size > 0) {
		ssize_t got = pread(fd, at, size, (off_t)offset);

		if (got < 0 && errno != EINTR) {
			return -errno;
		}
		if (got == 0) {
			return -ENODATA;
		}
		if (got > 0) {
			at += got;
			offset += (uint64_t)got;
			size -= (size_t)got;
		}
	}
	return 0;
}

int vrms_io_write(int fd, const void *buffer, size_t size, uint64_t offset)
{
	const uint8_t *at = buffer;

	while (size > 0) {
		ssize_t done = pwrite(fd, at, size, (off_t)offset);

		if (done < 0 && errno != EINTR) {
			return -errno;
		}
		if (done > 0) {
			at += done;
			offset += (uint64_t)done;
			size -= (size_t)done;
		}
	}
	return 0;
}

int vrms_io_rename(int old_folder, const char *old_name, int folder, const char *name)
{
	struct stat before, after;

	if (fstatat(old_folder, old_name, &before, AT_SYMLINK_NOFOLLOW) < 0) {
		return -errno;
	}
	int rc = renameat(old_folder, old_name, folder, name) < 0 ? -errno : 0;

	if (rc == -ENOENT && fstatat(folder, name, &after, AT_SYMLINK_NOFOLLOW) == 0 &&
	    after.st_dev == before.st_dev && after.st_ino == before.st_ino) {
		return 0;
	}
	return rc;
}

int vrms_io_make_folder(int folder, const char *name)
{
	/* An existing folder is synced too, because its creator may have been killed before that.
	 */
	return (mkdirat(folder, name, 0700) < 0 && errno != EEXIST) || fsync(folder) < 0 ? -errno
											 : 0;
}

static int open_folder(int parent, const char *name, bool is_creating)
{
	int fd = openat(parent, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);

	if (fd >= 0 || errno != ENOENT || !is_creating) {
		return fd < 0 ? -errno : fd;
	}
	int rc = vrms_io_make_folder(parent, name);

	return rc < 0 ? rc : open_folder(parent, name, false);
}

int vrms_io_open_parent(int folder, const char *path, bool is_creating, const char **ret_name)
{
	const char *slash = strchr(path, '/');
	char *first VRMS_CLEANUP(vrms_freep) =
	    slash != NULL ? strndup(path, (size_t)(slash - path)) : strdup(".");
	int fd = first != NULL ? open_folder(folder, first, is_creating) : -ENOMEM;
	int parent;

	*ret_name = slash != NULL ? slash + 1 : path;
	if (fd < 0 || strchr(*ret_name, '/') == NULL) {
		return fd;
	}
	parent = vrms_io_open_parent(fd, *ret_name, is_creating, ret_name);
	close(fd);
	return parent;
}

int vrms_io_next_name(DIR *stream, const char **ret_name)
{
	const struct dirent *row;

	do {
		errno = 0;
		row = readdir(stream);
	} while (row != NULL && (strcmp(row->d_name, ".") == 0 || strcmp(row->d_name, "..") == 0));
	if (row == NULL) {
		return -errno;
	}
	*ret_name = row->d_name;
	return 1;
}

int vrms_io_open_regular(int folder, const char *path, uint64_t *ret_bytes)
{
	int fd = openat(folder, path, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_NOCTTY | O_CLOEXEC);
	struct stat status;
	int rc;

	if (fd < 0) {
		return errno == ELOOP || errno == ENXIO ? -EBADMSG : -errno;
	}
	rc = fstat(fd, &status) < 0 ? -errno : S_ISREG(status.st_mode) ? 0 : -EBADMSG;
	if (rc < 0) {
		close(fd);
		return rc;
	}
	*ret_bytes = (uint64_t)status.st_size;
	return fd;
}
