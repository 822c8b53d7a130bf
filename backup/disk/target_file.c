/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <errno.h>
#include <fcntl.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include <linux/falloc.h>

#include "backup/repository/file_io.h"
#include "backup/disk/image_lock.h"
#include "backup/disk/restore.h"
#include "backup/disk/target_path.h"
#include "common/device.h"
#include "common/file.h"
#include "common/alloc.h"

enum { LANES = 8, ALIGN = 4096 };

struct file_target {
	int direct; /* -1 when the file system cannot */
	int buffered;
	struct vrms_target_path path;
};

static int file_write(void *context, unsigned int lane, const void *data, size_t size,
		      uint64_t offset)
{
	const struct file_target *target = context;
	size_t aligned = target->direct >= 0 && offset % ALIGN == 0 ? size - size % ALIGN : 0;
	int rc = aligned > 0 ? vrms_io_write(target->direct, data, aligned, offset) : 0;

	(void)lane;
	if (rc == -EINVAL) { /* found out only now */
		aligned = 0;
		rc = 0;
	}
	return rc < 0 ? rc
		      : vrms_io_write(target->buffered, (const uint8_t *)data + aligned,
				      size - aligned, offset + aligned);
}

static int file_zero(void *context, unsigned int lane, uint64_t size, uint64_t offset)
{
	static const uint8_t zeros[1 << 16];
	const struct file_target *target = context;
	int rc = 0;

	(void)lane;
	if (fallocate(target->buffered, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, (off_t)offset,
		      (off_t)size) == 0 ||
	    fallocate(target->buffered, FALLOC_FL_ZERO_RANGE | FALLOC_FL_KEEP_SIZE, (off_t)offset,
		      (off_t)size) == 0) {
		return 0;
	}
	while (size > 0 && rc == 0) {
		size_t part = size < sizeof(zeros) ? size : sizeof(zeros);

		rc = vrms_io_write(target->buffered, zeros, part, offset);
		offset += part;
		size -= part;
	}
	return rc;
}

static int file_flush(void *context, struct vrms_error *error)
{
	struct file_target *target = context;

	vrms_image_lock(target->buffered, false);
	return fsync(target->buffered) < 0
		   ? vrms_error_errno(error, -errno, "'%s'", target->path.final)
		   : 0;
}

static void file_close(void *context)
{
	struct file_target *target = context;

	vrms_closep(&target->direct);
	vrms_closep(&target->buffered);
	vrms_target_path_done(&target->path);
	free(target);
}

static int open_device(struct file_target *target, uint64_t *ret_bytes, struct vrms_error *error)
{
	const char *path = target->path.final;
	off_t bytes;

	vrms_device_forget(path);
	target->buffered = open(path, O_RDWR | O_EXCL | O_CLOEXEC);
	if (target->buffered < 0) {
		return vrms_error_errno(error, -errno, "'%s'", path);
	}
	bytes = lseek(target->buffered, 0, SEEK_END);
	if (bytes < 0) {
		return vrms_error_errno(error, -errno, "'%s'", path);
	}
	if ((uint64_t)bytes < *ret_bytes && vrms_device_check_size(path, error) < 0) {
		return -ENOSPC;
	}
	*ret_bytes = (uint64_t)bytes;
	target->direct = open(path, O_RDWR | O_DIRECT | O_CLOEXEC);
	return 0;
}

static int open_file(struct file_target *target, uint64_t bytes, struct vrms_error *error)
{
	const char *path = target->path.partial;
	int rc = vrms_target_path_create(&target->path, error);

	if (rc < 0) {
		return rc;
	}
	target->buffered = open(path, O_RDWR | O_CLOEXEC);
	if (target->buffered < 0 || ftruncate(target->buffered, (off_t)bytes) < 0) {
		return vrms_error_errno(error, -errno, "'%s'", path);
	}
	vrms_image_lock(target->buffered, true);
	target->direct = open(path, O_RDWR | O_DIRECT | O_CLOEXEC);
	return 0;
}

int vrms_target_file_open(const char *path, uint64_t bytes, bool is_overwriting,
			  struct vrms_target *ret_target, struct vrms_error *error)
{
	struct file_target *target = vrms_xcalloc(1, sizeof(*target));
	int rc;

	target->direct = -1;
	target->buffered = -1;
	rc = vrms_target_path_init(&target->path, path, is_overwriting, error);
	if (rc == 0) {
		rc = target->path.is_device ? open_device(target, &bytes, error)
					    : open_file(target, bytes, error);
	}
	if (rc < 0) {
		file_close(target);
		return rc;
	}
	*ret_target = (struct vrms_target){
	    .context = target,
	    .bytes = bytes,
	    .is_zeroed = !target->path.is_device,
	    .lane_max = LANES,
	    .write = file_write,
	    .zero = file_zero,
	    .flush = file_flush,
	    .close = file_close,
	    .path = &target->path,
	};
	return 0;
}
