/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/disk/image_lock.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>

#include "common/file.h"

/* QEMU locks the byte 100 + N of an image for each permission N that it holds, and 200 + N for each
 * that it denies to others.  Source: QEMU, block/file-posix.c, RAW_LOCK_PERM_BASE and
 * RAW_LOCK_SHARED_BASE; include/block/block-common.h, where BLK_PERM_WRITE is bit 1. */
enum { FIRST_BYTE = 100, WRITE_BYTE = FIRST_BYTE + 1, ALL_BYTES = 200 };

/* This byte lies beyond the end of any image, because SMB refuses writes to a locked range
 * (flock(2), "CIFS details"). */
#define RESERVED_BYTE (INT64_C(1) << 62)

static bool is_locked(const char *path, off_t start, off_t length)
{
	struct flock lock = {.l_type = F_WRLCK,
			     .l_whence = SEEK_SET,
			     .l_start = start,
			     .l_len = length};
	int fd VRMS_CLEANUP(vrms_closep) = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);

	return fd >= 0 && fcntl(fd, F_OFD_GETLK, &lock) == 0 && lock.l_type != F_UNLCK;
}

bool vrms_image_is_written(const char *path)
{
	return is_locked(path, WRITE_BYTE, 1);
}

bool vrms_image_is_open(const char *path)
{
	return is_locked(path, FIRST_BYTE, ALL_BYTES);
}

void vrms_image_lock(int fd, bool is_held)
{
	(void)fcntl(fd, F_OFD_SETLK,
		    &(struct flock){.l_type = is_held ? F_RDLCK : F_UNLCK,
				    .l_start = WRITE_BYTE,
				    .l_len = 1});
}

bool vrms_image_reserve(int fd)
{
	struct flock lock = {.l_type = F_WRLCK, .l_start = RESERVED_BYTE, .l_len = 1};

	return fcntl(fd, F_OFD_SETLK, &lock) == 0 || (errno != EAGAIN && errno != EACCES);
}

bool vrms_image_is_reserved(const char *path)
{
	return is_locked(path, RESERVED_BYTE, 1);
}

/* The file is opened anew, because that makes a network file system ask its server for the
 * attributes (nfs(5), close-to-open). */
void vrms_image_mark(const char *path, struct vrms_image_mark *ret_mark)
{
	int fd VRMS_CLEANUP(vrms_closep) = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
	struct stat status;

	memset(ret_mark, 0, sizeof(*ret_mark));
	if (fd >= 0 && fstat(fd, &status) == 0 && S_ISREG(status.st_mode)) {
		*ret_mark = (struct vrms_image_mark){
		    .inode = status.st_ino,
		    .size = status.st_size,
		    .changed_s = status.st_mtim.tv_sec,
		    .changed_ns = status.st_mtim.tv_nsec,
		};
	}
}

bool vrms_image_is_marked(const char *path, const struct vrms_image_mark *mark)
{
	struct vrms_image_mark now;

	vrms_image_mark(path, &now);
	return memcmp(&now, mark, sizeof(now)) == 0;
}
