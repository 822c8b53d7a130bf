/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "lvm/host_lock.h"

#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

#include "common/file.h"
#include "common/names.h"

#define FOLDER    "/run/vrms"
#define LOCK_FILE FOLDER "/lvm-seats"

/* A volume has a byte for its users, and a byte for its gate GATE_OFFSET behind that. */
enum { AT_WRITER = 0, AT_VOLUMES = 2, GATE_OFFSET = 1 << 30 };

/* Two volumes that share a byte would only keep each other mapped for longer. */
static off_t byte_of(const char *path)
{
	return AT_VOLUMES + (off_t)(vrms_names_hash(path) >> 2);
}

static int set(int fd, int command, short type, off_t at)
{
	struct flock lock = {.l_type = type, .l_start = at, .l_len = 1};

	return fcntl(fd, command, &lock);
}

static int wait_for(int fd, short type, off_t at, struct vrms_error *error)
{
	if (set(fd, F_OFD_SETLKW, type, at) < 0) {
		return vrms_error_errno(error, -errno, LOCK_FILE);
	}
	return 0;
}

int vrms_host_lock_open(struct vrms_error *error)
{
	int rc = vrms_file_mkdir_all(FOLDER, 0755, error);

	if (rc < 0) {
		return rc;
	}
	int fd = open(LOCK_FILE, O_RDWR | O_CREAT | O_CLOEXEC, 0600);

	if (fd < 0) {
		return vrms_error_errno(error, -errno, LOCK_FILE);
	}
	return fd;
}

bool vrms_host_lock_take_writer(int fd)
{
	return set(fd, F_OFD_SETLK, F_WRLCK, AT_WRITER) == 0;
}

bool vrms_host_lock_has_writer(void)
{
	struct flock lock = {.l_type = F_WRLCK, .l_start = AT_WRITER, .l_len = 1};
	int fd VRMS_CLEANUP(vrms_closep) = open(LOCK_FILE, O_RDONLY | O_CLOEXEC);

	return fd < 0 ? errno != ENOENT
		      : fcntl(fd, F_OFD_GETLK, &lock) < 0 || lock.l_type != F_UNLCK;
}

int vrms_host_lock_share_volume(int fd, const char *path, struct vrms_error *error)
{
	return wait_for(fd, F_RDLCK, byte_of(path), error);
}

bool vrms_host_lock_own_volume(int fd, const char *path)
{
	return set(fd, F_OFD_SETLK, F_WRLCK, byte_of(path)) == 0;
}

int vrms_host_lock_enter_gate(int fd, const char *path, bool is_alone, struct vrms_error *error)
{
	return wait_for(fd, is_alone ? F_WRLCK : F_RDLCK, byte_of(path) + GATE_OFFSET, error);
}
