/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "lab/guest/guest.h"

#include <endian.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/alloc.h"
#include "common/child.h"
#include "common/file.h"

enum { RECORD_LBA = 1, ORDER_LBA = 2, BUILD_TIMEOUT_MS = 300000 };

/* lab/guest/bootsector.S and lab/guest/files.S */
extern const char vrms_guest_bootsector[];
extern const char vrms_guest_linux_init[];
extern const char vrms_guest_linux_script[];

/* What a guest reads; bootsector.S knows the same letters. */
static const char letters[VRMS_GUEST_ORDER_COUNT] = {
    [VRMS_GUEST_OBEY] = '\0',    [VRMS_GUEST_DEAF] = 'D',   [VRMS_GUEST_PANIC] = 'P',
    [VRMS_GUEST_WATCHDOG] = 'W', [VRMS_GUEST_REBOOT] = 'R', [VRMS_GUEST_OFF] = 'O',
    [VRMS_GUEST_HANG] = 'H',
};

static uint64_t read_number(int fd, uint64_t offset)
{
	uint64_t number;

	return pread(fd, &number, sizeof(number), (off_t)offset) == sizeof(number) ? be64toh(number)
										   : 0;
}

/* Returns where a raw or qcow2 image has one of its first sectors, or -1 if it is not allocated.
 * Source: QEMU's docs/interop/qcow2.txt. */
static off_t find_sector(int fd, int lba)
{
	enum { L1_AT = 40, FEATURES_AT = 72, EXTENDED_L2 = 1 << 4 };
	const uint64_t version_3 = 0x514649fb00000003, offset_bits = 0x00fffffffffffe00;

	if (read_number(fd, 0) != version_3) {
		return lba * VRMS_GUEST_SECTOR_BYTES;
	}
	uint64_t l2 = read_number(fd, read_number(fd, L1_AT)) & offset_bits;
	uint64_t cluster = read_number(fd, l2) & offset_bits;
	bool has_subcluster =
	    (read_number(fd, FEATURES_AT) & EXTENDED_L2) == 0 || (read_number(fd, l2 + 8) & 1) != 0;

	return l2 != 0 && cluster != 0 && has_subcluster
		   ? (off_t)cluster + lba * VRMS_GUEST_SECTOR_BYTES
		   : -1;
}

int vrms_guest_record_read(const char *path, struct vrms_guest_record *ret_record,
			   struct vrms_error *error)
{
	char sector[VRMS_GUEST_SECTOR_BYTES];
	int fd VRMS_CLEANUP(vrms_closep) = open(path, O_RDONLY | O_CLOEXEC);

	if (fd < 0) {
		return vrms_error_errno(error, -errno, "%s", path);
	}
	off_t offset = find_sector(fd, RECORD_LBA);
	ssize_t got = offset < 0 ? 0 : pread(fd, sector, sizeof(sector), offset);
	if (got < 0) {
		return vrms_error_errno(error, -errno, "%s", path);
	}
	if (got < (ssize_t)sizeof(sector) || vrms_guest_record_decode(sector, ret_record) < 0) {
		return vrms_error_set(error, -ENODATA, "%s: no guest has written to it", path);
	}
	return 0;
}

static int write_sector(int fd, const char *path, const char *sector, int lba,
			struct vrms_error *error)
{
	ssize_t done = pwrite(fd, sector, VRMS_GUEST_SECTOR_BYTES, find_sector(fd, lba));

	if (done != VRMS_GUEST_SECTOR_BYTES) {
		return vrms_error_errno(error, done < 0 ? -errno : -EIO, "%s", path);
	}
	return 0;
}

/* Writes a sector that has only zeros after its first byte. */
static int store_letter(const char *path, int lba, char letter, struct vrms_error *error)
{
	const char sector[VRMS_GUEST_SECTOR_BYTES] = {letter};
	int fd VRMS_CLEANUP(vrms_closep) = open(path, O_RDWR | O_CLOEXEC);

	if (fd < 0) {
		return vrms_error_errno(error, -errno, "%s", path);
	}
	int rc = write_sector(fd, path, sector, lba, error);
	/* QEMU reads past the page cache. */
	if (rc == 0 && fdatasync(fd) < 0) {
		rc = vrms_error_errno(error, -errno, "%s", path);
	}
	return rc;
}

int vrms_guest_order_write(const char *path, enum vrms_guest_order order, struct vrms_error *error)
{
	return store_letter(path, ORDER_LBA, letters[order], error);
}

int vrms_guest_disk_reset(const char *path, struct vrms_error *error)
{
	int rc = store_letter(path, RECORD_LBA, '\0', error);

	if (rc < 0) {
		return rc;
	}
	return vrms_guest_order_write(path, VRMS_GUEST_OBEY, error);
}

int vrms_guest_disk_create(const char *path, struct vrms_error *error)
{
	int fd VRMS_CLEANUP(vrms_closep) =
	    open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);

	if (fd < 0 && errno == EEXIST) {
		return 0;
	}
	if (fd < 0) {
		return vrms_error_errno(error, -errno, "%s", path);
	}
	int rc = write_sector(fd, path, vrms_guest_bootsector, 0, error);
	/* Blocks of its own, so that only a disk that is meant to be full can be full. */
	if (rc == 0) {
		rc = -posix_fallocate(fd, 0, VRMS_GUEST_DISK_BYTES);
		rc = rc < 0 ? vrms_error_errno(error, rc, "%s", path) : 0;
	}
	if (rc < 0) {
		unlink(path);
	}
	return rc;
}

static bool is_file(const char *folder, const char *name)
{
	char path[4096];
	struct stat st;

	snprintf(path, sizeof(path), "%s/%s", folder, name);
	return stat(path, &st) == 0 && S_ISREG(st.st_mode);
}

int vrms_guest_linux_build(const char *folder, struct vrms_error *error)
{
	char *init VRMS_CLEANUP(vrms_freep) = NULL;
	const char *argv[] = {"sh", "-s", folder, NULL};
	const char *path = "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";

	if (is_file(folder, "vmlinuz") && is_file(folder, "initrd.gz")) {
		return 0;
	}
	init = vrms_xasprintf("GUEST_INIT=%s", vrms_guest_linux_init);
	const char *envp[] = {path, init, NULL};
	const struct vrms_child_spec spec = {
	    .argv = argv,
	    .envp = envp,
	    .input = vrms_guest_linux_script,
	    .timeout_ms = BUILD_TIMEOUT_MS,
	};
	int rc = vrms_child_check(&spec, error);
	return rc < 0 ? vrms_error_wrap(error, rc, "linux guest") : 0;
}
