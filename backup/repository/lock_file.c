/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/repository/lock_file.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "backup/repository/file_io.h"
#include "common/file.h"

/* The text is padded with blanks to this length, so that renewing a lock never changes the file's
 * size. */
enum { TEXT_BYTES = 2048 };

static char *path_of(const char *folder, const char *prefix, const char *name)
{
	char *path;

	return asprintf(&path, "%s/%s%s", folder, prefix, name) < 0 ? NULL : path;
}

static int fill(const struct vrms_lock_holder *holder, char *ret_text)
{
	char *text VRMS_CLEANUP(vrms_freep) = vrms_lock_holder_print(holder);

	if (text == NULL || strlen(text) >= TEXT_BYTES) {
		return text == NULL ? -ENOMEM : -EOVERFLOW;
	}
	snprintf(ret_text, TEXT_BYTES + 1, "%-*s", TEXT_BYTES, text);
	return 0;
}

static bool is_held_by(const char *path, const struct vrms_lock_holder *holder)
{
	struct vrms_lock_holder now;

	return vrms_lock_holder_read(path, &now) == 0 && strcmp(now.id, holder->id) == 0;
}

/* Creates and fills the file.  Where there are no hard links (exFAT, SMB and others), this is done
 * under the lock's own name.  The file is then empty for a moment, and other programs treat it as a
 * lock that they cannot read yet. */
static int create_in_place(const char *path, const char *text)
{
	int fd VRMS_CLEANUP(vrms_closep) =
	    open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);

	if (fd < 0) {
		return -errno;
	}
	int rc = vrms_io_write(fd, text, TEXT_BYTES, 0);

	if (rc == 0 && fsync(fd) < 0) {
		rc = -errno;
	}
	if (rc < 0) {
		unlink(path);
	}
	return rc;
}

int vrms_lock_folder_open(const char *folder, struct vrms_error *error)
{
	int fd = open(folder, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);

	if (fd < 0 && errno == ENOTDIR) {
		return vrms_error_set(error, -ENOTDIR,
				      "%s: a symbolic link or a file, not a directory", folder);
	}
	if (fd < 0) {
		return vrms_error_errno(error, -errno, "%s", folder);
	}
	return fd;
}

int vrms_lock_file_make(const char *folder, const char *name, const struct vrms_lock_holder *holder,
			struct vrms_error *error)
{
	char *temporary VRMS_CLEANUP(vrms_freep) = path_of(folder, ".", holder->id);
	char *path VRMS_CLEANUP(vrms_freep) = path_of(folder, "", name);
	char text[TEXT_BYTES + 1];
	int rc = temporary == NULL || path == NULL ? -ENOMEM : fill(holder, text);
	int fd VRMS_CLEANUP(vrms_closep) = vrms_lock_folder_open(folder, error);

	if (fd < 0) {
		return fd;
	}
	if (rc < 0) {
		return vrms_error_errno(error, rc, "lock");
	}
	/* The file is filled before it gets its name, so other programs never see half of it. */
	rc = create_in_place(temporary, text);
	if (rc < 0) {
		return vrms_error_errno(error, rc, "%s", temporary);
	}
	rc = link(temporary, path) < 0 ? -errno : 0;
	unlink(temporary);
	/* Over NFS the reply may have been lost, and the repeated request then fails on our own
	 * link.  Source: link(2), BUGS. */
	if (rc < 0 && is_held_by(path, holder)) {
		return 0;
	}
	if (rc < 0 && rc != -EEXIST) {
		rc = create_in_place(path, text);
	}
	if (rc < 0 && rc != -EEXIST) {
		return vrms_error_errno(error, rc, "%s", path);
	}
	return rc;
}

int vrms_lock_file_beat(int fd, const struct vrms_lock_holder *holder)
{
	char text[TEXT_BYTES + 1];
	int rc = fill(holder, text);

	if (rc < 0) {
		return rc;
	}
	rc = vrms_io_write(fd, text, TEXT_BYTES, 0);
	return rc == 0 && fdatasync(fd) < 0 ? -errno : rc;
}

void vrms_lock_file_remove_stale(const char *folder, const char *name,
				 const struct vrms_lock_holder *dead)
{
	char *path VRMS_CLEANUP(vrms_freep) = path_of(folder, ".stale-", name);
	const char *aside = path != NULL ? strrchr(path, '/') + 1 : NULL;
	int fd VRMS_CLEANUP(vrms_closep) = vrms_lock_folder_open(folder, NULL);
	struct vrms_lock_holder moved;

	if (aside == NULL || fd < 0 || vrms_io_rename(fd, name, fd, aside) < 0) {
		return;
	}
	if (vrms_lock_holder_read(path, &moved) == 0 &&
	    (strcmp(moved.id, dead->id) != 0 || moved.beat != dead->beat)) {
		/* The holder is alive, so its lock is put back.  link(2) never replaces a lock that
		 * was taken meanwhile.  Without hard links, the file is renamed back if its name is
		 * still free. */
		if (linkat(fd, aside, fd, name, 0) < 0 && errno != EEXIST &&
		    faccessat(fd, name, F_OK, 0) < 0) {
			(void)!renameat(fd, aside, fd, name);
			return;
		}
	}
	unlinkat(fd, aside, 0);
}
