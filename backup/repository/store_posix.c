/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "backup/repository/file_io.h"
#include "backup/repository/store.h"
#include "common/file.h"
#include "common/word_list.h"

struct vrms_store_posix {
	struct vrms_store port;
	char *root;
	int folder;
	int removals; /* the directory REMOVALS, or a negative number */
	bool forgets; /* what the page cache has of a file that is opened */
};

#define REMOVALS     "locks/.removals"
#define REMOVED_PACK "pack"

enum { AROUND_BYTES_MIN = 128 << 10, NOT_OPEN = -1, REFUSED = -2, REVOKE_ATTEMPTS = 3 };

struct file {
	int fd;
	bool is_direct;
	atomic_int around; /* for reads around the page cache */
};

/* A soft NFS mount reports a time-out as EIO (nfs(5), "soft" and "softerr"), which is also what a
 * damaged medium gives.  The client asks its server at every statvfs(3) (Linux, fs/nfs/super.c,
 * nfs_statfs), so that call fails too while the server is away. */
static int detect_timeout(int fd, int rc)
{
	struct statvfs space;

	return rc == -EIO && fstatvfs(fd, &space) < 0 ? -ETIMEDOUT : rc;
}

static int failed(const struct vrms_store_posix *posix, const char *path, int rc,
		  struct vrms_error *error)
{
	return vrms_error_errno(error, detect_timeout(posix->folder, rc), "%s/%s", posix->root,
				path);
}

/* Where something is to be made, renamed or removed.  Others may write to the share: a link in
 * place of tmp/ would have root empty a folder of this host.
 *
 * Missing folders are created for a new file, because a copy through object storage or a tool that
 * copies only files drops the empty ones. */
static int open_parent(const struct vrms_store_posix *posix, const char *path, bool is_creating,
		       const char **ret_name, struct vrms_error *error)
{
	int fd = vrms_io_open_parent(posix->folder, path, is_creating, ret_name);

	if (fd == -ENOTDIR) {
		return vrms_error_set(
		    error, fd, "%s/%s: a symbolic link or a file stands in place of its directory",
		    posix->root, path);
	}
	return fd < 0 ? failed(posix, path, fd, error) : fd;
}

/* fd: becomes the file's; a negative one is handed back. */
static int wrap_file(int fd, void **ret_file)
{
	struct file *file;

	if (fd < 0) {
		return fd;
	}
	file = calloc(1, sizeof(*file));
	if (file == NULL) {
		close(fd);
		return -ENOMEM;
	}
	atomic_init(&file->around, NOT_OPEN);
	file->fd = fd;
	*ret_file = file;
	return 0;
}

static int create_file(void *context, const char *path, void **ret_file, struct vrms_error *error)
{
	const char *name;
	int parent VRMS_CLEANUP(vrms_closep) = open_parent(context, path, true, &name, error);
	int fd, rc;

	if (parent < 0) {
		return parent;
	}
	fd = openat(parent, name, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	rc = wrap_file(fd < 0 ? -errno : fd, ret_file);
	return rc < 0 ? failed(context, path, rc, error) : 0;
}

static int open_file(void *context, const char *path, void **ret_file, uint64_t *ret_bytes,
		     struct vrms_error *error)
{
	struct vrms_store_posix *posix = context;
	int fd = vrms_io_open_regular(posix->folder, path, ret_bytes);

	if (fd == -EIO) { /* See read_file(). */
		fd = vrms_io_open_regular(posix->folder, path, ret_bytes);
	}
	int rc = wrap_file(fd, ret_file);

	if (rc < 0) {
		return failed(posix, path, rc, error);
	}
	if (posix->forgets) {
		posix_fadvise(fd, 0, 0, POSIX_FADV_DONTNEED);
	}
	return 0;
}

/* The file once more, for reads around the page cache, or REFUSED. */
static int open_around(struct file *file)
{
	int around = atomic_load(&file->around), none = NOT_OPEN;
	char path[40];

	if (around != NOT_OPEN) {
		return around;
	}
	snprintf(path, sizeof(path), "/proc/self/fd/%d", file->fd);
	around = open(path, O_RDONLY | O_DIRECT | O_CLOEXEC);
	around = around < 0 ? REFUSED : around;
	if (!atomic_compare_exchange_strong(&file->around, &none, around)) {
		vrms_closep(&around); /* another thread was first */
		around = none;
	}
	return around;
}

/* Large reads are those of a whole restore or verification: each byte is wanted once, and must not
 * push out of memory what others have there. */
static int read_around(struct file *file, void *buffer, size_t size, uint64_t offset)
{
	bool is_aligned = (((uintptr_t)buffer | size | offset) & (VRMS_STORE_ALIGN - 1)) == 0;
	int around = is_aligned && size >= AROUND_BYTES_MIN ? open_around(file) : REFUSED;

	return around >= 0 ? vrms_io_read(around, buffer, size, offset) : -EINVAL;
}

static int read_once(struct file *file, void *buffer, size_t size, uint64_t offset)
{
	int rc = read_around(file, buffer, size, offset);

	/* Some file systems refuse only at the first read; the end of a file is no whole sector. An
	 * I/O error stays one: the page cache may still have what the disk does not. */
	if (rc == -EINVAL || rc == -EOPNOTSUPP || rc == -ENODATA) {
		rc = vrms_io_read(file->fd, buffer, size, offset);
	}
	return rc == -ENODATA ? -EBADMSG : rc;
}

/* A read that fails with EIO is repeated, because the server may have been away only for a while.
 */
static int read_file(void *context, void *buffer, size_t size, uint64_t offset)
{
	struct file *file = context;
	int rc = read_once(file, buffer, size, offset);

	return rc == -EIO ? detect_timeout(file->fd, read_once(file, buffer, size, offset)) : rc;
}

/* Direct when it can be; some file systems (tmpfs, some NFS) refuse it, at the
 * change of the flag or at the first write. */
static void choose_direct(struct file *file, const void *buffer, size_t size, uint64_t offset)
{
	bool want = (((uintptr_t)buffer | size | offset) & (VRMS_STORE_ALIGN - 1)) == 0;

	if (want != file->is_direct && fcntl(file->fd, F_SETFL, want ? O_DIRECT : 0) == 0) {
		file->is_direct = want;
	}
}

static int write_file(void *context, const void *buffer, size_t size, uint64_t offset)
{
	struct file *file = context;
	int rc;

	choose_direct(file, buffer, size, offset);
	rc = vrms_io_write(file->fd, buffer, size, offset);
	if (rc == -EINVAL && file->is_direct) {
		if (fcntl(file->fd, F_SETFL, 0) < 0) {
			return -errno;
		}
		file->is_direct = false;
		rc = vrms_io_write(file->fd, buffer, size, offset);
	}
	return rc;
}

static int sync_file(void *context, uint64_t bytes)
{
	struct file *file = context;

	if (ftruncate(file->fd, (off_t)bytes) < 0 || fsync(file->fd) < 0) {
		return -errno;
	}
	return 0;
}

static void close_file(void *context)
{
	struct file *file = context;
	int around = atomic_load(&file->around);

	vrms_closep(&around);
	close(file->fd);
	free(file);
}

static int publish_file(void *context, const char *from, const char *to, struct vrms_error *error)
{
	const char *old_name, *name;
	int old_parent VRMS_CLEANUP(vrms_closep) =
	    open_parent(context, from, false, &old_name, error);
	int parent VRMS_CLEANUP(vrms_closep) = open_parent(context, to, true, &name, error);

	if (old_parent < 0 || parent < 0) {
		return parent < 0 ? parent : old_parent;
	}
	int rc = vrms_io_rename(old_parent, old_name, parent, name);

	if (rc < 0) {
		return failed(context, to, rc, error);
	}
	return fsync(parent) < 0 ? failed(context, to, -errno, error) : 0;
}

static int unlink_name(int parent, const char *name)
{
	return unlinkat(parent, name, 0) == 0 ||
		       (errno == EISDIR && unlinkat(parent, name, AT_REMOVEDIR) == 0)
		   ? 0
		   : -errno;
}

/* A rename into a directory that has been removed fails with ENOENT, or on NFS with ESTALE, because
 * the request names the directory by its file handle (RFC 1813, 3.3.14). */
static int unlink_through(int removals, int parent, const char *name)
{
	int rc = vrms_io_rename(parent, name, removals, REMOVED_PACK);

	if (rc == -ENOSPC || rc == -EDQUOT || rc == -EXDEV) {
		return unlink_name(parent, name);
	}
	if (rc == -ENOENT && faccessat(parent, name, F_OK, 0) == 0) {
		return -ESTALE;
	}
	return rc < 0 ? rc : unlink_name(removals, REMOVED_PACK);
}

static int remove_file(void *context, const char *path, struct vrms_error *error)
{
	const struct vrms_store_posix *posix = context;
	const char *name;
	int parent VRMS_CLEANUP(vrms_closep) = open_parent(posix, path, false, &name, error);

	if (parent < 0) {
		return parent == -ENOENT ? 0 : parent;
	}
	int rc = posix->removals >= 0 && vrms_starts_with(path, "packs/")
		     ? unlink_through(posix->removals, parent, name)
		     : unlink_name(parent, name);

	if (rc < 0) {
		return rc == -ENOENT ? 0 : failed(posix, path, rc, error);
	}
	return fsync(parent) < 0 ? failed(posix, path, -errno, error) : 0;
}

static int list_into(DIR *stream, struct vrms_store_list *list)
{
	const char *name;
	int rc;

	while ((rc = vrms_io_next_name(stream, &name)) > 0) {
		struct stat status;

		if (fstatat(dirfd(stream), name, &status, AT_SYMLINK_NOFOLLOW) < 0) {
			if (errno == ENOENT) { /* removed since */
				continue;
			}
			return -errno;
		}
		rc = vrms_store_list_add(list, name, (uint64_t)status.st_size);
		if (rc < 0) {
			return rc;
		}
	}
	return rc;
}

static int list_folder(void *context, const char *folder, struct vrms_store_list *ret_list,
		       struct vrms_error *error)
{
	struct vrms_store_posix *posix = context;
	int fd = openat(posix->folder, folder, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	DIR *stream;
	int rc;

	memset(ret_list, 0, sizeof(*ret_list));
	/* File managers leave their own files between the folders of VMs and of packs. */
	if (fd < 0 && (errno == ENOENT || (errno == ENOTDIR && strchr(folder, '/') != NULL))) {
		return 0;
	}
	stream = fd < 0 ? NULL : fdopendir(fd);
	if (stream == NULL) {
		rc = -errno;
		vrms_closep(&fd);
		return failed(posix, folder, rc, error);
	}
	rc = list_into(stream, ret_list);
	closedir(stream);
	if (rc < 0) {
		vrms_store_list_done(ret_list);
		return failed(posix, folder, rc, error);
	}
	vrms_store_list_sort(ret_list);
	return 0;
}

static int make_folder(void *context, const char *path, struct vrms_error *error)
{
	const char *name;
	int parent VRMS_CLEANUP(vrms_closep) = open_parent(context, path, true, &name, error);

	if (parent < 0) {
		return parent;
	}
	int rc = vrms_io_make_folder(parent, name);

	return rc < 0 ? failed(context, path, rc, error) : 0;
}

/* Only the removal of the directory itself counts, because other writers may empty it too, and a
 * late request may still put a pack into it. */
static int remove_removals(struct vrms_store_posix *posix, struct vrms_error *error)
{
	int rc = remove_file(posix, REMOVALS, error);

	for (int attempt = 0; rc == -ENOTEMPTY && attempt < REVOKE_ATTEMPTS; attempt++) {
		struct vrms_store_list list VRMS_CLEANUP(vrms_store_list_done) = {0};
		char path[sizeof(REMOVALS) + NAME_MAX + 1];

		(void)!list_folder(posix, REMOVALS, &list, NULL);
		for (size_t i = 0; i < list.count; i++) {
			snprintf(path, sizeof(path), REMOVALS "/%s", list.rows[i].name);
			(void)!remove_file(posix, path, NULL);
		}
		vrms_error_clear(error);
		rc = remove_file(posix, REMOVALS, error);
	}
	return rc;
}

int vrms_store_posix_revoke_removals(struct vrms_store_posix *posix, bool is_remover,
				     struct vrms_error *error)
{
	const char *name;
	int rc = remove_removals(posix, error);

	if (rc < 0 || !is_remover) {
		return rc;
	}
	rc = vrms_io_open_parent(posix->folder, REMOVALS "/" REMOVED_PACK, true, &name);
	posix->removals = rc;
	/* A full repository is pruned without the directory. */
	return rc >= 0 || rc == -ENOSPC || rc == -EDQUOT ? 0 : failed(posix, REMOVALS, rc, error);
}

int vrms_store_posix_open(const char *root, struct vrms_store_posix **ret_posix,
			  struct vrms_error *error)
{
	struct vrms_store_posix *posix VRMS_CLEANUP(vrms_store_posix_closep) =
	    calloc(1, sizeof(*posix));

	if (posix == NULL) {
		return vrms_error_set(error, -ENOMEM, "out of memory");
	}
	posix->removals = NOT_OPEN;
	posix->folder = open(root, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (posix->folder < 0) {
		return vrms_error_errno(error, -errno, "repository '%s'", root);
	}
	posix->root = strdup(root);
	if (posix->root == NULL) {
		return vrms_error_set(error, -ENOMEM, "out of memory");
	}
	posix->port = (struct vrms_store){
	    .context = posix,
	    .create = create_file,
	    .open = open_file,
	    .read = read_file,
	    .write = write_file,
	    .sync = sync_file,
	    .close = close_file,
	    .publish = publish_file,
	    .remove = remove_file,
	    .list = list_folder,
	    .folder = make_folder,
	};
	*ret_posix = VRMS_TAKE(posix);
	return 0;
}

void vrms_store_posix_close(struct vrms_store_posix *posix)
{
	if (posix == NULL) {
		return;
	}
	struct stat status;

	/* If the directory is gone, one with its name is that of the next prune. */
	if (posix->removals >= 0 && fstat(posix->removals, &status) == 0 && status.st_nlink > 0) {
		(void)!remove_removals(posix, NULL); /* The next writer tries again. */
	}
	vrms_closep(&posix->removals);
	vrms_closep(&posix->folder);
	free(posix->root);
	free(posix);
}

void vrms_store_posix_forget(struct vrms_store_posix *posix)
{
	posix->forgets = true;
}

void vrms_store_posix_set_owner(struct vrms_store_posix *posix, const char *owner)
{
	posix->port.owner = owner;
}

const struct vrms_store *vrms_store_posix_port(struct vrms_store_posix *posix)
{
	return &posix->port;
}
