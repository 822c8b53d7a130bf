/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "common/device_writes.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <limits.h>
#include <linux/dm-ioctl.h>
#include <linux/kcmp.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include "common/device.h"
#include "common/file.h"
#include "common/fork_call.h"
#include "common/process.h"

enum {
	/* Device-mapper tries a queued request again after 100 ms (dm_requeue_original_request()),
	 * so a read can overtake it for that long. */
	PAUSE_MS = 200,
	DRAIN_MS_MIN = 400,
	BLOCK_BYTES = 4096,
	READERS_MAX = 32,
};

/* ---- processes */

/* Only links into /dev are followed, because stat() of a file on a dead NFS server would hang.  The
 * link's own mode shows how the descriptor was opened (proc(5), /proc/pid/fd).  It is empty for
 * O_PATH, which does not open the device. */
static void take_descriptor(pid_t pid, int folder, const char *name, vrms_device_take *take,
			    void *context)
{
	char path[PATH_MAX] = "";
	struct stat link, status;

	if (readlinkat(folder, name, path, sizeof(path) - 1) > 0 &&
	    strncmp(path, "/dev/", strlen("/dev/")) == 0 &&
	    fstatat(folder, name, &link, AT_SYMLINK_NOFOLLOW) == 0 &&
	    (link.st_mode & (S_IRUSR | S_IWUSR)) != 0 && fstatat(folder, name, &status, 0) == 0 &&
	    S_ISBLK(status.st_mode)) {
		take(context, &(struct vrms_device_descriptor){pid, (int)strtol(name, NULL, 10),
							       path, status.st_rdev,
							       (link.st_mode & S_IWUSR) != 0});
	}
}

bool vrms_device_each_open(pid_t pid, vrms_device_take *take, void *context)
{
	char path[32];
	bool has_descriptors = false;

	snprintf(path, sizeof(path), "/proc/%d/fd", (int)pid);
	DIR *folder = opendir(path);

	if (folder == NULL) {
		return false;
	}
	for (const struct dirent *entry; (entry = readdir(folder)) != NULL;) {
		take_descriptor(pid, dirfd(folder), entry->d_name, take, context);
	}
	/* A process that ends loses all of its descriptors in one step (exit_files()). */
	rewinddir(folder);
	for (const struct dirent *entry; !has_descriptors && (entry = readdir(folder)) != NULL;) {
		has_descriptors = entry->d_name[0] != '.';
	}
	closedir(folder);
	return has_descriptors;
}

/* The processes that have one device open. */
struct users {
	dev_t device;
	vrms_device_may_share *may_share;
	pid_t writer;   /* one that may not share the device; 0: none */
	bool is_shared; /* a permitted writer has it */
	size_t reader_count;
	struct reader {
		pid_t pid;
		int fd;
	} readers[READERS_MAX]; /* one descriptor of each open file */
};

/* Descriptors that come from dup() or fork() share one open file, which the kernel counts once. */
static bool is_another_file(const struct users *users, const struct vrms_device_descriptor *new)
{
	for (size_t i = 0; i < users->reader_count; i++) {
		if (syscall(SYS_kcmp, users->readers[i].pid, new->pid, KCMP_FILE,
			    users->readers[i].fd, new->fd) <= 0) {
			return false;
		}
	}
	return true;
}

/* qemu-nbd, rbd-nbd and nbd-client keep the device that they serve open for writing.  The attribute
 * "pid" names the thread that has started it (nbd_start_device() of Linux). */
static bool is_server(const struct vrms_device_descriptor *descriptor)
{
	char *thread VRMS_CLEANUP(vrms_freep) = vrms_device_attribute(descriptor->device, "pid");
	char path[64];

	snprintf(path, sizeof(path), "/proc/%d/task/%s", (int)descriptor->pid, thread ?: "0");
	return access(path, F_OK) == 0;
}

static void take_user(void *context, const struct vrms_device_descriptor *descriptor)
{
	struct users *users = context;

	if (descriptor->device != users->device || is_server(descriptor)) {
		return;
	}
	if (!descriptor->can_write) {
		if (users->reader_count < READERS_MAX && is_another_file(users, descriptor)) {
			users->readers[users->reader_count++] =
			    (struct reader){descriptor->pid, descriptor->fd};
		}
	} else if (users->may_share != NULL && users->may_share(descriptor->pid)) {
		users->is_shared = true;
	} else {
		users->writer = descriptor->pid;
	}
}

static int find_users(struct users *users)
{
	struct vrms_process_walk walk VRMS_CLEANUP(vrms_process_walk_done) = {0};
	int rc;

	while ((rc = vrms_process_next(&walk)) > 0) {
		(void)vrms_device_each_open(walk.pid, take_user, users);
	}
	return rc;
}

/* ---- the kernel's counters */

static bool attribute_is(dev_t device, const char *name, const char *value)
{
	char *text VRMS_CLEANUP(vrms_freep) = vrms_device_attribute(device, name);

	return text != NULL && strcmp(text, value) == 0;
}

static size_t count_entries(dev_t device, const char *folder)
{
	glob_t found VRMS_CLEANUP(globfree) = vrms_glob(GLOB_NOSORT, "/sys/dev/block/%u:%u/%s/*",
							major(device), minor(device), folder);

	return found.gl_pathc;
}

/* A request of io_uring keeps its file open.  So none is left when readers and other mappings, such
 * as those of kpartx, account for the whole open count of a device of device-mapper.  The readers
 * are listed again, because one that has left before the count was read must not be subtracted. */
static bool has_only_readers(const struct users *before)
{
	int control VRMS_CLEANUP(vrms_closep) = open("/dev/mapper/control", O_RDWR | O_CLOEXEC);
	struct dm_ioctl status = {.version = {DM_VERSION_MAJOR},
				  .data_size = sizeof(status),
				  .dev = before->device};
	struct users after = {.device = before->device};

	if (control < 0 || ioctl(control, DM_DEV_STATUS, &status) < 0 || find_users(&after) < 0) {
		return false;
	}
	bool are_same = memcmp(before->readers, after.readers, sizeof(after.readers)) == 0;

	return (size_t)status.open_count <=
	       count_entries(before->device, "holders") + (are_same ? after.reader_count : 0);
}

/* A logical volume counts each write from its submission on (dm_io_acct()).  A multipath device or
 * a disk counts only the requests that its driver has started (blk_mq_in_flight_rw()), and not
 * those that wait for a path. */
static bool may_hide_writes(const struct users *users)
{
	dev_t device = users->device;

	if (!attribute_is(device, "dm/suspended", "0")) {
		return true;
	}
	return (count_entries(device, "mq") > 0 || !attribute_is(device, "queue/iostats", "1")) &&
	       !has_only_readers(users);
}

/* The file has the numbers of reads and of writes (Documentation/ABI/stable/sysfs-block). */
static int check_in_flight(dev_t device, struct vrms_error *error)
{
	char *text VRMS_CLEANUP(vrms_freep) = vrms_device_attribute(device, "inflight");
	const char *writes = text != NULL ? strrchr(text, ' ') : NULL;

	if (writes == NULL) {
		return vrms_error_set(error, -EIO, "sysfs does not show its writes in flight");
	}
	if (strcmp(writes, " 0") != 0) {
		return vrms_error_set(error, -EBUSY, "writes in flight:%s", writes);
	}
	return 0;
}

/* ---- the test */

struct drain {
	const char *path;
	bool reads;
};

/* Only the return of the calls counts, because a request that has failed is not queued any more.
 * Unlike fsync(), sync_file_range() sends nothing to a device that has no dirty pages.  A
 * device that refuses to be opened, such as an offline disk (sd_open()) or DRBD in the role
 * Secondary (drbd_open()), refuses writes too. */
static void drain(void *context)
{
	const struct drain *request = context;
	_Alignas(BLOCK_BYTES) char block[BLOCK_BYTES];
	int fd VRMS_CLEANUP(vrms_closep) = open(request->path, O_RDONLY | O_DIRECT | O_CLOEXEC);

	if (fd < 0) {
		return;
	}
	(void)sync_file_range(fd, 0, 0,
			      SYNC_FILE_RANGE_WAIT_BEFORE | SYNC_FILE_RANGE_WRITE |
				  SYNC_FILE_RANGE_WAIT_AFTER);
	if (request->reads) {
		(void)!pread(fd, block, sizeof(block), 0);
	}
}

/* Returns 1 when the counters prove that no write is left, 0 when a read had to show it, or a
 * negative errno. */
static int test_once(const char *path, dev_t device, vrms_device_may_share *may_share,
		     int64_t timeout_ms, struct vrms_error *error)
{
	struct users users = {.device = device, .may_share = may_share};
	int rc = find_users(&users);

	if (rc < 0) {
		return vrms_error_errno(error, rc, "/proc");
	}
	if (users.writer != 0) {
		return vrms_error_set(error, -EBUSY, "process %d has it open for writing",
				      (int)users.writer);
	}
	struct drain request = {.path = path, .reads = users.is_shared || may_hide_writes(&users)};

	rc = vrms_fork_call(drain, &request, sizeof(request), timeout_ms, error);
	if (rc < 0) {
		return vrms_error_wrap(error, rc, "its queue may hold a write");
	}
	rc = users.is_shared ? 0 : check_in_flight(device, error);
	return rc < 0 ? rc : !request.reads;
}

int vrms_device_await_writes(const char *path, vrms_device_may_share *may_share,
			     const struct vrms_deadline *deadline, struct vrms_error *error)
{
	struct vrms_error why = {""};
	struct stat status;
	bool was_quiet = false;

	while (stat(path, &status) == 0 && S_ISBLK(status.st_mode)) {
		int rc = test_once(path, status.st_rdev, may_share,
				   MAX(vrms_deadline_left_ms(deadline), DRAIN_MS_MIN), &why);

		if (rc > 0 || (rc == 0 && was_quiet)) {
			break;
		}
		if (rc < 0 && vrms_deadline_has_passed(deadline)) {
			return vrms_error_set(error, -EBUSY, "%s: %s", path, why.text);
		}
		was_quiet = rc == 0;
		vrms_clock_sleep_ms(deadline->clock, PAUSE_MS);
	}
	return 0;
}

int vrms_device_await_stack(const char *path, const struct vrms_deadline *deadline,
			    struct vrms_error *error)
{
	char name[PATH_MAX];
	struct stat status;

	if (stat(path, &status) < 0 || !S_ISBLK(status.st_mode)) {
		return 0;
	}
	glob_t found VRMS_CLEANUP(globfree) =
	    vrms_glob(GLOB_BRACE, "/sys/dev/block/%u:%u/{holders/*/dev,*/partition}",
		      major(status.st_rdev), minor(status.st_rdev));

	for (size_t i = 0; i < found.gl_pathc; i++) {
		snprintf(name, sizeof(name), "/dev/%s", basename(dirname(found.gl_pathv[i])));
		int rc = vrms_device_await_stack(name, deadline, error);

		if (rc < 0) {
			return rc;
		}
	}
	return vrms_device_await_writes(path, NULL, deadline, error);
}
