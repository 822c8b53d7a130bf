/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "common/file.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/array.h"

void vrms_closep(int *fd)
{
	if (*fd >= 0) {
		close(*fd);
		*fd = -1;
	}
}

/* Reads to the end, because fstat() gives a file in /proc the size 0. */
int vrms_file_read_all(int fd, size_t size_max, char **ret_text, size_t *ret_size)
{
	char *text VRMS_CLEANUP(vrms_freep) = NULL;
	size_t size = 0;
	struct stat status;

	/* A file that is too large is refused unread.  One in sysfs claims the size of a page,
	 * whatever it holds. */
	if (fstat(fd, &status) == 0 && S_ISREG(status.st_mode) && status.st_size > getpagesize() &&
	    (size_t)status.st_size > size_max) {
		return -EFBIG;
	}
	for (;;) {
		/* The reads get longer with the file.  One byte stays free for the NUL. */
		size_t capacity = 4096;

		while (capacity < size + 2) {
			capacity *= 2;
		}
		int rc = VRMS_TRY_RESERVE(text, capacity);
		if (rc < 0) {
			return rc;
		}
		ssize_t got = TEMP_FAILURE_RETRY(read(fd, text + size, capacity - size - 1));
		if (got < 0) {
			return -errno;
		}
		if (got == 0) {
			break;
		}
		size += (size_t)got;
		if (size > size_max) {
			return -EFBIG;
		}
	}
	text[size] = '\0';
	*ret_text = VRMS_TAKE(text);
	*ret_size = size;
	return 0;
}

int vrms_file_read(const char *path, size_t size_max, char **ret_text, size_t *ret_size,
		   struct vrms_error *error)
{
	size_t size = 0;
	int fd VRMS_CLEANUP(vrms_closep) = open(path, O_RDONLY | O_CLOEXEC);

	if (fd < 0) {
		return vrms_error_errno(error, -errno, "%s", path);
	}
	int rc = vrms_file_read_all(fd, size_max, ret_text, &size);
	if (rc == -EFBIG) {
		return vrms_error_set(error, rc, "%s: larger than %zu bytes", path, size_max);
	}
	if (rc < 0) {
		return vrms_error_errno(error, rc, "%s", path);
	}
	if (ret_size != NULL) {
		*ret_size = size;
	}
	return 0;
}

int vrms_file_write_all(int fd, const char *data, size_t size)
{
	while (size > 0) {
		ssize_t put = TEMP_FAILURE_RETRY(write(fd, data, size));

		if (put < 0) {
			return -errno;
		}
		data += put;
		size -= (size_t)put;
	}
	return 0;
}

/* Fills the temporary file and makes sure that it is on the disk. */
static int fill(int fd, const void *data, size_t size, mode_t mode)
{
	int rc = vrms_file_write_all(fd, data, size);

	if (rc < 0) {
		return rc;
	}
	if (fchmod(fd, mode) < 0 || fsync(fd) < 0) {
		return -errno;
	}
	return 0;
}

int vrms_file_sync_parent(const char *path)
{
	char *folder VRMS_CLEANUP(vrms_freep) = strdup(path);

	if (folder == NULL) {
		return -ENOMEM;
	}
	int fd VRMS_CLEANUP(vrms_closep) =
	    open(dirname(folder), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (fd < 0 || fsync(fd) < 0) {
		return -errno;
	}
	return 0;
}

/* A device or pipe is written to, never replaced: as root, "--json /dev/null" would else leave a
 * regular file there. */
static bool is_special(const char *path)
{
	struct stat status;

	return stat(path, &status) == 0 && !S_ISREG(status.st_mode) && !S_ISDIR(status.st_mode);
}

static int write_special(const char *path, const void *data, size_t size, struct vrms_error *error)
{
	int fd VRMS_CLEANUP(vrms_closep) = open(path, O_WRONLY | O_NOCTTY | O_CLOEXEC);
	int rc = fd < 0 ? -errno : vrms_file_write_all(fd, data, size);

	return rc < 0 ? vrms_error_errno(error, rc, "%s", path) : 0;
}

int vrms_file_write(const char *path, const void *data, size_t size, mode_t mode,
		    struct vrms_error *error)
{
	bool is_output = strcmp(path, "/dev/stdout") == 0;

	/* These are links, which must not be replaced when they lead to a regular file. */
	if (is_output || strcmp(path, "/dev/stderr") == 0) {
		FILE *stream = is_output ? stdout : stderr;
		int rc =
		    fflush(stream) != 0 ? -errno : vrms_file_write_all(fileno(stream), data, size);

		return rc < 0
			   ? vrms_error_errno(error, rc, "%s", is_output ? "standard output" : path)
			   : 0;
	}
	if (is_special(path)) {
		return write_special(path, data, size, error);
	}
	char *temporary VRMS_CLEANUP(vrms_freep) = NULL;

	if (asprintf(&temporary, "%s.XXXXXX", path) < 0) {
		temporary = NULL; /* asprintf() leaves it undefined */
		return vrms_error_errno(error, -ENOMEM, "%s", path);
	}
	int fd VRMS_CLEANUP(vrms_closep) = mkostemp(temporary, O_CLOEXEC);
	if (fd < 0) {
		return vrms_error_errno(error, -errno, "%s", path);
	}
	int rc = fill(fd, data, size, mode);
	if (rc == 0 && rename(temporary, path) < 0) {
		rc = -errno;
	}
	if (rc < 0) {
		unlink(temporary);
		return vrms_error_errno(error, rc, "%s", path);
	}
	rc = vrms_file_sync_parent(path);
	if (rc < 0) {
		return vrms_error_errno(error, rc, "directory of %s", path);
	}
	return 0;
}

int vrms_file_rename(const char *from, const char *to, struct vrms_error *error)
{
	if (rename(from, to) < 0) {
		return vrms_error_errno(error, -errno, "%s", to);
	}
	int rc = vrms_file_sync_parent(to);

	return rc < 0 ? vrms_error_errno(error, rc, "directory of %s", to) : 0;
}

static int make_folder(const char *path, mode_t mode)
{
	struct stat status;

	if (mkdir(path, mode) == 0) {
		return 0;
	}
	if (errno != EEXIST || stat(path, &status) < 0) {
		return -errno;
	}
	return S_ISDIR(status.st_mode) ? 0 : -ENOTDIR;
}

int vrms_file_mkdir_all(const char *path, mode_t mode, struct vrms_error *error)
{
	char *copy VRMS_CLEANUP(vrms_freep) = strdup(path);
	int rc;

	if (copy == NULL) {
		return vrms_error_errno(error, -ENOMEM, "%s", path);
	}
	for (char *at = copy + strspn(copy, "/"); (at = strchr(at, '/')) != NULL; at++) {
		*at = '\0';
		rc = make_folder(copy, mode);
		if (rc < 0) {
			return vrms_error_errno(error, rc, "%s", copy);
		}
		*at = '/';
	}
	rc = make_folder(path, mode);
	if (rc < 0) {
		return vrms_error_errno(error, rc, "%s", path);
	}
	return 0;
}

int vrms_file_write_text(const char *path, const char *text, mode_t mode, struct vrms_error *error)
{
	return vrms_file_write(path, text, strlen(text), mode, error);
}

int vrms_file_remove(const char *path, struct vrms_error *error)
{
	if (unlink(path) < 0 && errno != ENOENT) {
		return vrms_error_errno(error, -errno, "%s", path);
	}
	return 0;
}

int vrms_file_lock(const char *path, bool waits, struct vrms_error *error)
{
	int fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);

	if (fd < 0 || flock(fd, waits ? LOCK_EX : LOCK_EX | LOCK_NB) < 0) {
		int rc = vrms_error_errno(error, -errno, "%s", path);

		vrms_closep(&fd);
		return rc;
	}
	return fd;
}
