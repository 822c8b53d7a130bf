/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "lab/node/lvm.h"

#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <limits.h>
#include <linux/loop.h>
#include <stdio.h>
#include <sys/ioctl.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include "common/file.h"
#include "common/fork.h"
#include "common/parse.h"
#include "lab/node/command_rows.h"
#include "lab/node/internal.h"

#define LUN       "/dev/disk/by-id/lab-lun"
#define NEW_DEV   "/run/vrms-lab/dev"
#define LUN_BYTES ((off_t)256 << 30) /* sparse */

enum { LUNS = 3, LOOP_TRIES = 100, GROUP_MS = 180000 };

extern const char vrms_lab_mapper_script[];

int vrms_lab_lvm_create_images(const struct vrms_lab *lab, struct vrms_error *error)
{
	if (access("/dev/loop-control", F_OK) < 0) {
		return vrms_error_errno(error, -errno, "--san lvm needs /dev/loop-control");
	}
	for (int i = 1; i <= LUNS; i++) {
		struct vrms_lab_path path = vrms_lab_path(lab, "san/lab-lun%d", i);
		int fd VRMS_CLEANUP(vrms_closep) =
		    open(path.text, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);

		if (fd < 0 || ftruncate(fd, LUN_BYTES) < 0) {
			return vrms_error_errno(error, -errno, "%s", path.text);
		}
	}
	return 0;
}

/* Replaces /dev by one that has none of this machine's disks. */
static bool make_dev(void)
{
	static const char *const names[] = {"null", "zero", "full",    "random",      "urandom",
					    "tty",  "ptmx", "net/tun", "loop-control"};
	static const char *const links[][2] = {{"/proc/self/fd", "fd"},
					       {"fd/0", "stdin"},
					       {"fd/1", "stdout"},
					       {"fd/2", "stderr"}};
	int old VRMS_CLEANUP(vrms_closep) = open("/dev", O_PATH | O_CLOEXEC);
	bool succeeded = mkdir(NEW_DEV, 0755) == 0 &&
			 mount("tmpfs", NEW_DEV, "tmpfs", MS_NOSUID, "mode=755") == 0 &&
			 chdir(NEW_DEV) == 0 && mkdir("net", 0755) == 0 &&
			 mkdir("pts", 0755) == 0 && mkdir("shm", 0755) == 0 &&
			 mount("/dev/pts", "pts", NULL, MS_BIND, NULL) == 0 &&
			 mount("/dev/shm", "shm", NULL, MS_BIND, NULL) == 0;

	for (size_t i = 0; succeeded && i < VRMS_COUNT_OF(names); i++) {
		struct stat status;

		succeeded = fstatat(old, names[i], &status, 0) < 0 ||
			    mknod(names[i], status.st_mode, status.st_rdev) == 0;
	}
	for (size_t i = 0; succeeded && i < VRMS_COUNT_OF(links); i++) {
		succeeded = symlink(links[i][0], links[i][1]) == 0;
	}
	return succeeded && chdir("/") == 0 && mount(NEW_DEV, "/dev", NULL, MS_MOVE, NULL) == 0;
}

int vrms_lab_lvm_set_up_mounts(struct vrms_error *error)
{
	static const char settings[] =
	    "global { activation = 0 use_aio = 0 }\n"
	    "devices { obtain_device_list_from_udev = 0 preferred_names = [\"lab-lun\"] }\n"
	    "backup { archive = 0 }\n";
	mode_t before = umask(0);
	bool succeeded = make_dev() && mount("tmpfs", "/etc/lvm", "tmpfs", 0, "mode=755") == 0 &&
			 mount("tmpfs", "/usr/local/sbin", "tmpfs", 0, "mode=755") == 0 &&
			 symlink("lvm", "/usr/local/sbin/dmsetup") == 0;

	umask(before);
	if (!succeeded) {
		return vrms_error_errno(error, -errno,
					"the node's own /dev, /etc/lvm and /usr/local/sbin");
	}
	int rc = vrms_file_write_text("/etc/lvm/lvm.conf", settings, 0644, error);

	if (rc < 0) {
		return rc;
	}
	return vrms_file_write_text("/usr/local/sbin/lvm", vrms_lab_mapper_script, 0755, error);
}

/* Makes a device node for a free loop device in /dev, and opens it.  Returns the descriptor or -1.
 */
static int open_free_loop(char name[PATH_MAX])
{
	int control VRMS_CLEANUP(vrms_closep) = open("/dev/loop-control", O_RDWR | O_CLOEXEC);
	int number = ioctl(control, LOOP_CTL_GET_FREE);
	char *text VRMS_CLEANUP(vrms_freep) = NULL;
	unsigned high, low;

	snprintf(name, PATH_MAX, "/sys/block/loop%d/dev", number);
	if (number < 0 || vrms_file_read(name, PATH_MAX, &text, NULL, NULL) < 0 ||
	    sscanf(text, "%u:%u", &high, &low) != 2) {
		return -1;
	}
	snprintf(name, PATH_MAX, "/dev/.loop-%d", (int)getpid());
	return mknod(name, S_IFBLK | 0600, makedev(high, low)) < 0 ? -1
								   : open(name, O_RDWR | O_CLOEXEC);
}

/* Runs in a forked child.  The loop device exists as long as a process has it open, so this one
 * keeps it open until the last name of its device node has been removed. */
static void hold(int loop)
{
	struct stat status;

	prctl(PR_SET_NAME, "vrms-lab-loop");
	dup2(loop, STDIN_FILENO);
	closefrom(STDOUT_FILENO);
	while (fstat(STDIN_FILENO, &status) == 0 && status.st_nlink > 0) {
		sleep(1);
	}
	_exit(EXIT_SUCCESS);
}

/* Configures the loop device, whose node has the temporary `name`, and links it to `path`. */
static int attach(int loop, const struct loop_config *config, const char *name, const char *path)
{
	if (loop < 0 || ioctl(loop, LOOP_CONFIGURE, config) < 0) {
		return -errno;
	}
	/* The holder only reads, because a VM's stop fails beside a writer of its disk. */
	int reader VRMS_CLEANUP(vrms_closep) = open(name, O_RDONLY | O_CLOEXEC);
	pid_t holder = reader < 0 ? -errno : vrms_fork(VRMS_FORK_NEW_SESSION, NULL, NULL);

	if (holder == 0) {
		hold(reader);
	}
	/* The link comes last, because a device that nobody holds is soon given to someone else. */
	return holder < 0 ? holder : link(name, path) < 0 ? -errno : 0;
}

static int map(const char *path, const char *image, const struct loop_info64 *range,
	       struct vrms_error *error)
{
	int file VRMS_CLEANUP(vrms_closep) = open(image, O_RDWR | O_CLOEXEC);
	struct loop_config config = {.fd = (uint32_t)file, .info = *range};
	int rc = file < 0 ? -errno : -EBUSY;

	/* Another process may take the free device first. */
	for (int i = 0; i < LOOP_TRIES && (rc == -EBUSY || rc == -ENXIO); i++) {
		char name[PATH_MAX];
		int loop VRMS_CLEANUP(vrms_closep) = open_free_loop(name);

		rc = attach(loop, &config, name, path);
		unlink(name);
	}
	if (rc < 0 && rc != -EEXIST) {
		return vrms_error_errno(error, rc, "%s on %s", path, image);
	}
	return 0;
}

int vrms_lab_lvm_attach(struct vrms_error *error)
{
	int rc = vrms_file_mkdir_all("/dev/disk/by-id", 0755, error);

	for (int i = 1; rc == 0 && i <= LUNS; i++) {
		char path[64], image[64];

		snprintf(path, sizeof(path), LUN "%d", i);
		snprintf(image, sizeof(image), "/srv/lab-lun%d", i);
		rc = map(path, image, &(struct loop_info64){.lo_flags = LO_FLAGS_AUTOCLEAR}, error);
	}
	return rc;
}

int vrms_lab_lvm_make_group(const struct vrms_lab *lab, struct vrms_error *error)
{
	const struct vrms_child_spec *spec =
	    VRMS_CHILD_SPEC(GROUP_MS, "vrms", "storage", "add", "san", (LUN "1"), (LUN "2"));
	struct vrms_child_result result VRMS_CLEANUP(vrms_child_result_done) = {0};
	int rc = vrms_lab_node_run(lab, 0, spec, &result, error);

	if (rc < 0 || result.exit_code == 0) {
		return rc;
	}
	return vrms_error_set(error, -EIO, "%s", result.errors);
}

/* The internal command "node-map", which mapper.sh calls.  It creates a loop device, or gives an
 * existing one the new range. */
static int run_map(const struct vrms_call *call, struct vrms_error *error)
{
	int64_t offset = 0, bytes = 0;

	if (vrms_int_parse(call->argv[2], 0, INT64_MAX, &offset, error) < 0 ||
	    vrms_int_parse(call->argv[3], 1, INT64_MAX, &bytes, error) < 0) {
		return -EINVAL;
	}
	const struct loop_info64 range = {.lo_offset = (uint64_t)offset,
					  .lo_sizelimit = (uint64_t)bytes,
					  .lo_flags = LO_FLAGS_AUTOCLEAR};
	int loop VRMS_CLEANUP(vrms_closep) = open(call->argv[0], O_RDWR | O_CLOEXEC);

	if (loop < 0) {
		return map(call->argv[0], call->argv[1], &range, error);
	}
	if (ioctl(loop, LOOP_SET_STATUS64, &range) < 0) {
		return vrms_error_errno(error, -errno, "%s", call->argv[0]);
	}
	return 0;
}

const struct vrms_command *vrms_lab_lvm_rows(void)
{
	static const struct vrms_command rows[] = {
	    {"node-map", "DEVICE IMAGE OFFSET BYTES", .run = run_map},
	    {NULL},
	};

	return rows;
}
