/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "common/device.h"

#include <endian.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <linux/fs.h>
#include <linux/loop.h>
#include <scsi/sg.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include "common/file.h"

enum { BLOCK_BYTES_MAX = 4096, COMMAND_MS = 30000, TRIES = 4 };
enum { PIECE_BYTES = 65536, END_BYTES = 8 << 20, SAMPLES = 1024, SAMPLE_BYTES = 4096 };

static int open_device(const char *path, struct stat *status)
{
	return stat(path, status) == 0 && S_ISBLK(status->st_mode)
		   ? open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC)
		   : -1;
}

bool vrms_device_forget(const char *path)
{
	struct stat status;
	int fd VRMS_CLEANUP(vrms_closep) = open_device(path, &status);

	if (fd >= 0 && ioctl(fd, BLKFLSBUF, 0) < 0) { /* BLKFLSBUF needs CAP_SYS_ADMIN. */
		fdatasync(fd);
		posix_fadvise(fd, 0, 0, POSIX_FADV_DONTNEED);
	}
	return fd >= 0;
}

int vrms_device_read(const char *path)
{
	_Alignas(BLOCK_BYTES_MAX) char block[BLOCK_BYTES_MAX];
	int fd VRMS_CLEANUP(vrms_closep) = open(path, O_RDONLY | O_DIRECT | O_CLOEXEC);
	ssize_t bytes = fd < 0 ? -1 : pread(fd, block, sizeof(block), 0);

	if (bytes < 0) {
		return -errno;
	}
	return bytes > 0 ? 0 : -ENODATA;
}

bool vrms_device_is_same(const char *path, const char *other)
{
	struct stat a, b;

	return strcmp(path, other) == 0 ||
	       (stat(path, &a) == 0 && stat(other, &b) == 0 && S_ISBLK(a.st_mode) &&
		S_ISBLK(b.st_mode) && a.st_rdev == b.st_rdev);
}

bool vrms_device_is_lasting(const char *path)
{
	return strncmp(path, "/dev/", strlen("/dev/")) == 0 &&
	       strchr(path + strlen("/dev/"), '/') != NULL;
}

char *vrms_device_attribute(dev_t device, const char *name)
{
	char *text =
	    vrms_file_load(PATH_MAX, "/sys/dev/block/%u:%u/%s", major(device), minor(device), name);

	if (text != NULL) {
		text[strcspn(text, "\n")] = '\0';
	}
	return text;
}

/* Sends READ CAPACITY (16) of SBC-3, and returns 0 when that fails.  The command is repeated
 * because a LUN that has grown first answers with a unit attention. */
static uint64_t lun_bytes(int fd)
{
	uint32_t answer[8] = {0};
	unsigned char cdb[16] = {0x9e, 0x10, [13] = sizeof(answer)};

	for (int i = 0; i < TRIES; i++) {
		struct sg_io_hdr io = {.interface_id = 'S',
				       .dxfer_direction = SG_DXFER_FROM_DEV,
				       .cmd_len = sizeof(cdb),
				       .cmdp = cdb,
				       .dxfer_len = sizeof(answer),
				       .dxferp = answer,
				       .timeout = COMMAND_MS};

		if (ioctl(fd, SG_IO, &io) == 0 && (io.info & SG_INFO_OK_MASK) == SG_INFO_OK) {
			uint64_t last = (uint64_t)be32toh(answer[0]) << 32 | be32toh(answer[1]);

			return (last + 1) * be32toh(answer[2]);
		}
	}
	return 0;
}

static uint64_t loop_bytes(int fd, const char *file)
{
	struct loop_info64 loop;
	struct stat status;

	if (ioctl(fd, LOOP_GET_STATUS64, &loop) < 0 || loop.lo_sizelimit != 0 ||
	    stat(file, &status) < 0 || status.st_ino != loop.lo_inode ||
	    (uint64_t)status.st_size < loop.lo_offset) {
		return 0;
	}
	return (uint64_t)status.st_size - loop.lo_offset;
}

int vrms_device_check_size(const char *path, struct vrms_error *error)
{
	struct stat status;
	int fd VRMS_CLEANUP(vrms_closep) = open_device(path, &status);
	uint64_t seen_bytes, bytes = 0;

	if (fd < 0 || ioctl(fd, BLKGETSIZE64, &seen_bytes) < 0) {
		return 0;
	}
	char *file VRMS_CLEANUP(vrms_freep) =
	    vrms_device_attribute(status.st_rdev, "loop/backing_file");
	char *level VRMS_CLEANUP(vrms_freep) =
	    vrms_device_attribute(status.st_rdev, "device/scsi_level");
	char *uuid VRMS_CLEANUP(vrms_freep) = vrms_device_attribute(status.st_rdev, "dm/uuid");
	/* A partition or a logical volume is not queried, because the whole LUN below it would
	 * answer. */
	if (level != NULL || (uuid != NULL && strncmp(uuid, "mpath-", strlen("mpath-")) == 0)) {
		bytes = lun_bytes(fd);
	} else if (file != NULL) {
		bytes = loop_bytes(fd, file);
	}
	if (bytes < seen_bytes + BLOCK_BYTES_MAX) {
		return 0;
	}
	return vrms_error_set(error, -ESTALE,
			      "'%s' has grown to %" PRIu64
			      " bytes, and this host has not seen the new size yet (%" PRIu64
			      "): %s",
			      path, bytes, seen_bytes,
			      file != NULL
				  ? "losetup --set-capacity"
				  : "rescan-scsi-bus.sh --resize, then multipathd resize map");
}

/* Both ends are read in full, because labels of all kinds lie there.  Between them only samples are
 * read. */
int vrms_device_check_blank(const char *path, int least_mib, struct vrms_error *error)
{
	static const char zeros[PIECE_BYTES];
	char piece[PIECE_BYTES];
	int fd VRMS_CLEANUP(vrms_closep) = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);

	if (fd < 0) {
		return vrms_error_errno(error, -errno, "%s", path);
	}
	off_t size = vrms_device_forget(path) ? lseek(fd, 0, SEEK_END) : 0;

	if (size < (off_t)least_mib << 20) {
		return vrms_error_set(error, -EINVAL, "%s is not a block device of %d MiB or more",
				      path, least_mib);
	}
	(void)posix_fadvise(fd, 0, 0, POSIX_FADV_RANDOM);
	for (off_t at = 0; at < size;) {
		bool is_at_end = at < END_BYTES || at >= size - END_BYTES;
		ssize_t got = pread(fd, piece, is_at_end ? sizeof(piece) : SAMPLE_BYTES, at);

		if (got <= 0) {
			return vrms_error_errno(error, got < 0 ? -errno : -EIO, "%s", path);
		}
		if (memcmp(piece, zeros, (size_t)got) != 0) {
			return vrms_error_set(
			    error, -EEXIST,
			    "%s holds data (from %jd KiB on), and is left alone; \"wipefs\" lists "
			    "its signatures, and \"blkdiscard --zeroout\" erases the whole LUN",
			    path, (intmax_t)at >> 10);
		}
		at = is_at_end ? at + got : MIN(at + size / SAMPLES, size - END_BYTES);
	}
	return 0;
}
