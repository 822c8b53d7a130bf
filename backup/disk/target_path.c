/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/disk/target_path.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "backup/disk/image_lock.h"
#include "backup/repository/file_io.h"
#include "common/alloc.h"
#include "common/file.h"

enum { LINKS_MAX = 40 }; /* path_resolution(7) */

char *vrms_target_partial(const char *path)
{
	return vrms_xasprintf("%s.vrms-partial", path);
}

int vrms_target_path_init(struct vrms_target_path *path, const char *final, bool is_overwriting,
			  struct vrms_error *error)
{
	struct stat status;
	bool is_there = stat(final, &status) == 0;

	if (!is_there && errno != ENOENT) {
		return vrms_error_errno(error, -errno, "'%s'", final);
	}
	if (!is_there && strncmp(final, "/dev/", 5) == 0 && strncmp(final, "/dev/shm/", 9) != 0) {
		return vrms_error_set(error, -ENODEV, "'%s': no such device", final);
	}
	if (is_there && !is_overwriting) {
		return vrms_error_set(error, -EEXIST, "'%s' exists; --overwrite replaces it",
				      final);
	}
	if (is_there && !S_ISREG(status.st_mode) && !S_ISBLK(status.st_mode)) {
		return vrms_error_set(error, -EINVAL, "'%s' is neither a file nor a block device",
				      final);
	}
	path->is_device = is_there && S_ISBLK(status.st_mode);
	path->final = vrms_xstrdup(final);
	path->partial = path->is_device ? NULL : vrms_target_partial(final);
	/* A restore that broke off has left the old image under the partial name. */
	path->has_old = is_there || (is_overwriting && lstat(path->partial, &status) == 0 &&
				     S_ISREG(status.st_mode));
	/* A group that the admin has let in stays in; an image that all could read does not stay
	 * so. */
	path->mode = path->has_old && (status.st_mode & 007) == 0 ? status.st_mode & 0660 : 0600;
	path->owner = path->has_old ? status.st_uid : 0;
	path->group = path->has_old ? status.st_gid : 0;
	return 0;
}

char *vrms_target_path_resolve(const char *path)
{
	char *at = vrms_xstrdup(path);

	for (int i = 0; i < LINKS_MAX; i++) {
		char link[PATH_MAX];
		ssize_t length = readlink(at, link, sizeof(link));
		const char *slash = strrchr(at, '/');

		if (length <= 0) {
			break;
		}
		char *before VRMS_CLEANUP(vrms_freep) = at;
		int folder_length = link[0] == '/' || slash == NULL ? 0 : (int)(slash + 1 - before);

		at = vrms_xasprintf("%.*s%.*s", folder_length, before, (int)length, link);
	}
	return at;
}

int vrms_target_create_private(const char *path, struct vrms_error *error)
{
	int fd;

	unlink(path);
	fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC, 0600);
	if (fd < 0) {
		return vrms_error_errno(error, -errno, "'%s'", path);
	}
	close(fd);
	return 0;
}

/* Whether the name still leads to the file that this restore has reserved. */
static bool is_own(const struct vrms_target_path *path, const char *name)
{
	struct stat own, named;

	return path->is_reserved && fstat(path->reservation, &own) == 0 &&
	       stat(name, &named) == 0 && own.st_dev == named.st_dev && own.st_ino == named.st_ino;
}

static int refuse_busy(const char *name, struct vrms_error *error)
{
	return vrms_error_set(error, -EBUSY, "'%s': another process is using it", name);
}

static int reserve(struct vrms_target_path *path, const char *name, int flags,
		   struct vrms_error *error)
{
	path->reservation = open(name, O_RDWR | O_NONBLOCK | O_CLOEXEC | flags, 0600);
	path->is_reserved = path->reservation >= 0;
	if (!path->is_reserved) {
		return vrms_error_errno(error, -errno, "'%s'", name);
	}
	if (!vrms_image_reserve(path->reservation) || !is_own(path, name)) {
		vrms_closep(&path->reservation);
		path->is_reserved = false;
		return refuse_busy(name, error);
	}
	return 0;
}

/* Removes the partial file of a restore that has ended, and refuses that of one that goes on. */
static int remove_abandoned(const char *partial, struct vrms_error *error)
{
	struct vrms_target_path old = {0};
	int rc = reserve(&old, partial, O_NOFOLLOW, NULL);

	if (rc == -EBUSY) {
		return refuse_busy(partial, error);
	}
	if (rc != -ENOENT) {
		unlink(partial);
	}
	vrms_target_path_done(&old);
	return 0;
}

int vrms_target_path_create(struct vrms_target_path *path, struct vrms_error *error)
{
	int rc = remove_abandoned(path->partial, error);

	if (rc == 0) {
		rc = reserve(path, path->partial, O_CREAT | O_EXCL, error);
	}
	path->is_created = rc == 0;
	/* A restore in place reserves the final name first, so one of the two sees the other. */
	return rc == 0 && vrms_image_is_reserved(path->final) ? refuse_busy(path->final, error)
							      : rc;
}

int vrms_target_path_reuse(struct vrms_target_path *path, bool is_partial, struct vrms_error *error)
{
	int rc = reserve(path, is_partial ? path->partial : path->final, 0, error);

	path->is_set_aside = is_partial;
	return rc < 0 || is_partial ? rc : remove_abandoned(path->partial, error);
}

/* Returns 0, or -1 with errno set. */
static int set_attributes(const struct vrms_target_path *path)
{
	/* Release 0.4 replaces a partial file although it is reserved. */
	if (!is_own(path, path->partial)) {
		errno = ESTALE;
		return -1;
	}
	/* Only its owner can change the mode of a file that was kept. */
	if (path->has_old &&
	    (chown(path->partial, path->owner, path->group) < 0 ||
	     chmod(path->partial, path->mode) < 0) &&
	    !(path->is_set_aside && errno == EPERM)) {
		return -1;
	}
	/* It gets a new date even if no block differed, because the agent then discards the VM's
	 * saved memory. */
	return utimensat(AT_FDCWD, path->partial, NULL, 0);
}

int vrms_target_path_set_aside(struct vrms_target_path *path, bool is_new, struct vrms_error *error)
{
	if (path->is_device) {
		return 0;
	}
	if (is_new && (set_attributes(path) < 0 || (unlink(path->final) < 0 && errno != ENOENT))) {
		return vrms_error_errno(error, -errno, "replacing '%s'", path->final);
	}
	int rc = is_new ? 0 : vrms_io_rename(AT_FDCWD, path->final, AT_FDCWD, path->partial);

	if (rc == 0) {
		path->is_set_aside = true;
		rc = vrms_file_sync_parent(path->final);
	}
	return rc < 0 ? vrms_error_errno(error, rc, "renaming '%s'", path->final) : 0;
}

int vrms_target_path_publish(struct vrms_target_path *path, struct vrms_error *error)
{
	int rc;

	if (path->is_device) {
		return 0;
	}
	if (set_attributes(path) < 0) {
		return vrms_error_errno(error, -errno, "'%s'", path->partial);
	}
	rc = vrms_io_rename(AT_FDCWD, path->partial, AT_FDCWD, path->final);
	if (rc < 0) {
		return vrms_error_errno(error, rc, "'%s'", path->final);
	}
	path->is_published = true;
	rc = vrms_file_sync_parent(path->final);
	return rc < 0 ? vrms_error_errno(error, rc, "'%s'", path->final) : 0;
}

void vrms_target_path_done(struct vrms_target_path *path)
{
	if (path->is_created && !path->is_set_aside && is_own(path, path->partial)) {
		unlink(path->partial);
	}
	if (path->is_reserved) {
		close(path->reservation);
	}
	free(path->final);
	free(path->partial);
	memset(path, 0, sizeof(*path));
}
