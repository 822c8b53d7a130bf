/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/vm/test_folder.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "common/file.h"

enum { CONSOLE_BYTES_MAX = 16 << 20 };

static const char prefix[] = "vrms-trial.";
static const char lock_name[] = ".lock";

/* Older versions created no lock, so a folder without one is removed by its age. */
enum { UNLOCKED_S_MAX = 86400 };

VRMS_DEFINE_CLEANUP(DIR *, closedir);

static void empty(int folder)
{
	DIR *stream VRMS_CLEANUP(closedirp) = fdopendir(dup(folder));

	for (const struct dirent *row; stream != NULL && (row = readdir(stream)) != NULL;) {
		/* This fails for "." and "..", which are folders. */
		unlinkat(folder, row->d_name, 0);
	}
}

/* Whether the process that created the folder is dead, which shows in nobody holding its lock. */
static bool is_abandoned(int folder)
{
	int lock VRMS_CLEANUP(vrms_closep) =
	    openat(folder, lock_name, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
	struct stat status;

	if (fstat(folder, &status) < 0 || status.st_uid != geteuid()) {
		/* The parent folder may be writable for all, so folders of other users are left
		 * alone. */
		return false;
	}
	return lock >= 0 ? flock(lock, LOCK_EX | LOCK_NB) == 0
			 : time(NULL) - status.st_mtime > UNLOCKED_S_MAX;
}

static void clear_old(const char *root)
{
	DIR *stream VRMS_CLEANUP(closedirp) = opendir(root);

	for (const struct dirent *row; stream != NULL && (row = readdir(stream)) != NULL;) {
		int folder VRMS_CLEANUP(vrms_closep) = -1;

		if (strncmp(row->d_name, prefix, strlen(prefix)) != 0) {
			continue;
		}
		folder = openat(dirfd(stream), row->d_name,
				O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
		if (folder >= 0 && is_abandoned(folder)) {
			empty(folder);
			unlinkat(dirfd(stream), row->d_name, AT_REMOVEDIR);
		}
	}
}

int vrms_test_folder_make(const char *root, struct vrms_test_folder *ret_folder,
			  struct vrms_error *error)
{
	char *absolute VRMS_CLEANUP(vrms_freep) = realpath(root, NULL);
	struct vrms_test_folder folder = {.lock = -1};
	char new_path[220], lock_path[220];

	if (absolute == NULL) {
		return vrms_error_errno(error, -errno, "%s", root);
	}
	clear_old(absolute);
	int length = snprintf(folder.path, sizeof(folder.path), "%s/%sXXXXXX", absolute, prefix);

	if (length >= (int)sizeof(folder.path)) {
		return vrms_error_set(error, -ENAMETOOLONG, "%s: the name is too long", root);
	}
	if (mkdtemp(folder.path) == NULL) {
		return vrms_error_errno(error, -errno, "%s", folder.path);
	}
	snprintf(lock_path, sizeof(lock_path), "%s/%s", folder.path, lock_name);
	/* The file gets its name only when it is locked, or clear_old() could take it first. */
	snprintf(new_path, sizeof(new_path), "%s/%s.new", folder.path, lock_name);
	folder.lock = open(new_path, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	if (folder.lock < 0 || flock(folder.lock, LOCK_EX | LOCK_NB) < 0 ||
	    rename(new_path, lock_path) < 0 || chmod(folder.path, 0711) < 0) {
		int rc = vrms_error_errno(error, -errno, "%s", folder.path);

		vrms_test_folder_remove(&folder);
		return rc;
	}
	*ret_folder = folder;
	return 0;
}

void vrms_test_folder_remove(struct vrms_test_folder *folder)
{
	if (folder->path[0] != '\0') {
		int fd VRMS_CLEANUP(vrms_closep) =
		    open(folder->path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

		if (fd >= 0) {
			empty(fd);
		}
		rmdir(folder->path);
		vrms_closep(&folder->lock);
	}
	*folder = (struct vrms_test_folder){.lock = -1};
}

bool vrms_test_console_says(const char *console, const char *wanted)
{
	char *text VRMS_CLEANUP(vrms_freep) = NULL;
	size_t size;

	return vrms_file_read(console, CONSOLE_BYTES_MAX, &text, &size, NULL) == 0 &&
	       memmem(text, size, wanted, strlen(wanted)) != NULL;
}
