/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "lab/node/storage_fuse.h"

#define FUSE_USE_VERSION 31

#include <dirent.h>
#include <errno.h>
#include <fuse.h>
#include <fuse_lowlevel.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "common/alloc.h"
#include "common/format.h"

struct vrms_lab_fuse {
	struct fuse_session *session;
	struct fuse_buf request;
	bool fails;
};

static bool is_failing(void)
{
	return ((const struct vrms_lab_fuse *)fuse_get_context()->private_data)->fails;
}

static const char *relative(const char *path)
{
	return path[1] != '\0' ? path + 1 : ".";
}

static int outcome(ssize_t result)
{
	return result < 0 ? -errno : (int)result;
}

/* The server is root, so it gives a new file to the user who has asked for it. */
static int give_to_caller(int result, const char *path)
{
	const struct fuse_context *caller = fuse_get_context();

	return outcome(result < 0 ? result : lchown(relative(path), caller->uid, caller->gid));
}

/* Other hosts change the directory, so the kernel must cache nothing.  A process that waits for
 * asynchronous direct I/O could not be killed. */
static void *do_init(struct fuse_conn_info *connection, struct fuse_config *config)
{
	connection->want &= ~(unsigned)FUSE_CAP_ASYNC_DIO;
	config->entry_timeout = config->attr_timeout = 0;
	config->direct_io = config->use_ino = 1;
	return fuse_get_context()->private_data;
}

static int do_getattr(const char *path, struct stat *status, struct fuse_file_info *file)
{
	return outcome(file != NULL ? fstat((int)file->fh, status) : lstat(relative(path), status));
}

static int do_statfs(const char *path, struct statvfs *status)
{
	return outcome(statvfs(relative(path), status));
}

static int do_readlink(const char *path, char *target, size_t size)
{
	memset(target, 0, size);
	return readlink(relative(path), target, size - 1) < 0 ? -errno : 0;
}

static int do_readdir(const char *path, void *entries, fuse_fill_dir_t add, off_t offset,
		      struct fuse_file_info *file, enum fuse_readdir_flags flags)
{
	DIR *directory = opendir(relative(path));

	(void)offset, (void)file, (void)flags;
	if (directory == NULL) {
		return -errno;
	}
	for (const struct dirent *at; (at = readdir(directory)) != NULL;) {
		const struct stat status = {.st_ino = at->d_ino, .st_mode = DTTOIF(at->d_type)};

		add(entries, at->d_name, &status, 0, 0);
	}
	return outcome(closedir(directory));
}

static int do_mkdir(const char *path, mode_t mode)
{
	return give_to_caller(mkdir(relative(path), mode), path);
}

static int do_symlink(const char *target, const char *path)
{
	return give_to_caller(symlink(target, relative(path)), path);
}

static int do_link(const char *from, const char *to)
{
	return outcome(link(relative(from), relative(to)));
}

static int do_rename(const char *from, const char *to, unsigned flags)
{
	return outcome(renameat2(AT_FDCWD, relative(from), AT_FDCWD, relative(to), flags));
}

static int do_remove(const char *path)
{
	return outcome(remove(relative(path)));
}

static int do_chmod(const char *path, mode_t mode, struct fuse_file_info *file)
{
	(void)file;
	return outcome(chmod(relative(path), mode));
}

static int do_chown(const char *path, uid_t user, gid_t group, struct fuse_file_info *file)
{
	(void)file;
	return outcome(lchown(relative(path), user, group));
}

static int do_utimens(const char *path, const struct timespec times[2], struct fuse_file_info *file)
{
	(void)file;
	return outcome(utimensat(AT_FDCWD, relative(path), times, AT_SYMLINK_NOFOLLOW));
}

static int do_truncate(const char *path, off_t size, struct fuse_file_info *file)
{
	return outcome(file != NULL ? ftruncate((int)file->fh, size)
				    : truncate(relative(path), size));
}

/* The buffers of libfuse are not aligned for O_DIRECT.  With O_SYNC, a slow disk of the machine
 * would hold all other calls of the host up. */
static int do_create(const char *path, mode_t mode, struct fuse_file_info *file)
{
	int fd = open(relative(path), file->flags & ~(O_DIRECT | O_SYNC), mode);

	if (fd < 0) {
		return -errno;
	}
	file->fh = (uint64_t)fd;
	return (file->flags & O_CREAT) != 0 ? give_to_caller(0, path) : 0;
}

static int do_open(const char *path, struct fuse_file_info *file)
{
	return do_create(path, 0, file);
}

static int do_read(const char *path, char *data, size_t size, off_t at, struct fuse_file_info *file)
{
	(void)path;
	return is_failing() ? -EIO : outcome(pread((int)file->fh, data, size, at));
}

static int do_write(const char *path, const char *data, size_t size, off_t at,
		    struct fuse_file_info *file)
{
	(void)path;
	return is_failing() ? -EIO : outcome(pwrite((int)file->fh, data, size, at));
}

/* What has been written is outside the host already, and so survives its power cut. */
static int do_fsync(const char *path, int only_data, struct fuse_file_info *file)
{
	(void)path, (void)only_data, (void)file;
	return is_failing() ? -EIO : 0;
}

static int do_release(const char *path, struct fuse_file_info *file)
{
	(void)path;
	return outcome(close((int)file->fh));
}

static const struct fuse_operations operations = {
    .init = do_init,
    .getattr = do_getattr,
    .statfs = do_statfs,
    .readlink = do_readlink,
    .readdir = do_readdir,
    .mkdir = do_mkdir,
    .symlink = do_symlink,
    .link = do_link,
    .rename = do_rename,
    .unlink = do_remove,
    .rmdir = do_remove,
    .chmod = do_chmod,
    .chown = do_chown,
    .utimens = do_utimens,
    .truncate = do_truncate,
    .create = do_create,
    .open = do_open,
    .read = do_read,
    .write = do_write,
    .fsync = do_fsync,
    .release = do_release,
};

/* libfuse takes the mount point /dev/fd/N for a mount that exists (fuse_session_mount()). */
struct vrms_lab_fuse *vrms_lab_fuse_open(const char *directory, int fuse_fd)
{
	struct vrms_lab_fuse *fuse VRMS_CLEANUP(vrms_freep) = vrms_xcalloc(1, sizeof(*fuse));
	struct fuse_args arguments = FUSE_ARGS_INIT(1, (char **)(const char *[]){"vrms-lab"});
	struct fuse *library = fuse_new(&arguments, &operations, sizeof(operations), fuse);

	if (library == NULL || chdir(directory) < 0 || fcntl(fuse_fd, F_SETFL, O_NONBLOCK) < 0 ||
	    fuse_mount(library, vrms_format("/dev/fd/%d", fuse_fd).text) < 0) {
		return NULL;
	}
	umask(0);
	fuse->session = fuse_get_session(library);
	return VRMS_TAKE(fuse);
}

void vrms_lab_fuse_answer(struct vrms_lab_fuse *fuse, bool fails)
{
	fuse->fails = fails;
	if (fuse_session_receive_buf(fuse->session, &fuse->request) > 0) {
		fuse_session_process_buf(fuse->session, &fuse->request);
	}
}
