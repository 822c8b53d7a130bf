/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "common/device_read.h"

#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

#include "common/cleanup.h"
#include "common/file.h"

enum { BLOCK_BYTES = 4096 };

int vrms_device_read(const char *path)
{
	_Alignas(BLOCK_BYTES) char block[BLOCK_BYTES];
	int fd VRMS_CLEANUP(vrms_closep) = open(path, O_RDONLY | O_DIRECT | O_CLOEXEC);
	ssize_t bytes = fd < 0 ? -1 : pread(fd, block, sizeof(block), 0);

	if (bytes < 0) {
		return -errno;
	}
	return bytes > 0 ? 0 : -ENODATA;
}
