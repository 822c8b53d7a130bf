/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/repository/reserve.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <time.h>
#include <unistd.h>

#include "backup/repository/file_io.h"
#include "common/file.h"
#include "common/random.h"

enum {
	STEP_BYTES = 1 << 20, /* That is enough for locks and marks. */
	FREE_SHARE = 4, /* With fewer than so many reserves free, it would itself fill the disk. */
};

static char *reserve_path(const char *root)
{
	char *path;

	return asprintf(&path, "%s/reserve", root) < 0 ? NULL : path;
}

/* Random, for a file system that compresses. */
static int fill(int fd, uint64_t from_bytes, uint64_t to_bytes)
{
	uint64_t words[512];
	struct vrms_random random;
	int rc = 0;

	vrms_random_init(&random, (uint64_t)time(NULL));
	for (uint64_t at = from_bytes; at < to_bytes && rc == 0; at += sizeof(words)) {
		for (size_t i = 0; i < sizeof(words) / sizeof(words[0]); i++) {
			words[i] = vrms_random_next(&random);
		}
		rc = vrms_io_write(fd, words, sizeof(words), at);
	}
	return rc;
}

uint64_t vrms_reserve_free_bytes(const char *root)
{
	struct statvfs space;

	if (root == NULL || statvfs(root, &space) < 0 || space.f_blocks == 0) {
		return UINT64_MAX;
	}
	return (uint64_t)space.f_bavail * space.f_frsize;
}

/* A prune writes a new index before it deletes anything, and as much again is left for packs. */
static uint64_t find_wanted_bytes(const char *root)
{
	char path[PATH_MAX];
	uint64_t index_bytes = 0;
	struct stat status;

	snprintf(path, sizeof(path), "%s/index", root);
	DIR *folder = opendir(path);

	for (const struct dirent *entry; folder != NULL && (entry = readdir(folder)) != NULL;) {
		if (fstatat(dirfd(folder), entry->d_name, &status, 0) == 0 &&
		    S_ISREG(status.st_mode)) {
			index_bytes += (uint64_t)status.st_size;
		}
	}
	if (folder != NULL) {
		closedir(folder);
	}
	return (2 * index_bytes / STEP_BYTES + 1) * STEP_BYTES;
}

void vrms_reserve_make(const char *root, bool is_given_back)
{
	char *path VRMS_CLEANUP(vrms_freep) = reserve_path(root);
	uint64_t wanted_bytes = find_wanted_bytes(root);
	struct stat status;
	uint64_t bytes = path != NULL && lstat(path, &status) == 0 ? (uint64_t)status.st_size : 0;

	if (path == NULL || bytes >= wanted_bytes ||
	    vrms_reserve_free_bytes(root) / (is_given_back ? 1 : FREE_SHARE) < wanted_bytes) {
		return;
	}
	int fd VRMS_CLEANUP(vrms_closep) =
	    open(path, O_WRONLY | O_CREAT | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC, 0600);

	/* Whoever can write to the repository must not have root write to another file. */
	if (fd >= 0 && fstat(fd, &status) == 0 && S_ISREG(status.st_mode) && status.st_nlink == 1 &&
	    fill(fd, bytes, wanted_bytes) < 0) {
		unlink(path);
	}
}

bool vrms_reserve_give(const char *root)
{
	char *path VRMS_CLEANUP(vrms_freep) = reserve_path(root);

	return path != NULL && access(path, F_OK) == 0 && (unlink(path) == 0 || errno == ENOENT);
}
