/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "lab/node/mounts.h"

#include <errno.h>
#include <fcntl.h>
#include <mntent.h>
#include <stdio.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/array.h"
#include "common/file.h"
#include "common/format.h"
#include "lab/node/internal.h"
#include "lab/node/lvm.h"
#include "lab/node/node_shutdown.h"
#include "lab/node/power_client.h"
#include "lab/node/storage.h"

struct filesystem {
	const char *type;
	const char *target;
	unsigned long flags;
	const char *options;
};

static const struct filesystem filesystems[] = {
    {"proc", "/proc", MS_NOSUID | MS_NODEV | MS_NOEXEC, NULL},
    /* The node's own view of /sys/class/net, and no control groups below it. */
    {"sysfs", "/sys", MS_NOSUID | MS_NODEV | MS_NOEXEC, NULL},
    {"tmpfs", "/dev/shm", MS_NOSUID | MS_NODEV, "mode=1777,size=2g"},
    {"tmpfs", "/run", MS_NOSUID | MS_NODEV, "mode=755,size=256m"},
};

/* Mounted last: the lab's folder and the stage may be below it. */
static const struct filesystem scratch = {
    "tmpfs",
    "/tmp",
    MS_NOSUID | MS_NODEV,
    "mode=1777",
};

struct run_folder {
	const char *path;
	mode_t mode;
};

/* What systemd-tmpfiles makes on a real machine. */
static const struct run_folder run_folders[] = {
    {"/run/lock", 01777},   {"/run/resource-agents", 01755}, {"/run/fence-agents", 01755},
    {"/run/libvirt", 0755}, {"/run/vrms-lab", 0755},         {"/run/user", 0755},
    {"/run/vrms", 0755},    {"/run/corosync-qdevice", 0770},
};

/* The switches of all labs are mounts too: a copy of one in here would keep it alive after
 * its lab is gone.  Collected first, because unmounting changes what is being read. */
static int drop_namespace_mounts(struct vrms_error *error)
{
	char *targets VRMS_CLEANUP(vrms_freep) = NULL;
	size_t size = 0;
	FILE *mounts = setmntent("/proc/self/mounts", "r");

	if (mounts == NULL) {
		return vrms_error_errno(error, -errno, "/proc/self/mounts");
	}
	for (const struct mntent *entry; (entry = getmntent(mounts)) != NULL;) {
		if (strcmp(entry->mnt_type, "nsfs") == 0) {
			VRMS_RESERVE(targets, size + strlen(entry->mnt_dir) + 1);
			size = (size_t)(stpcpy(targets + size, entry->mnt_dir) - targets) + 1;
		}
	}
	endmntent(mounts);
	for (const char *at = targets; size > 0 && at < targets + size; at += strlen(at) + 1) {
		if (umount2(at, MNT_DETACH) < 0 && errno != EINVAL && errno != ENOENT) {
			return vrms_error_errno(error, -errno, "umount %s", at);
		}
	}
	return 0;
}

static int mount_filesystem(const struct filesystem *fs, struct vrms_error *error)
{
	if (mount(fs->type, fs->target, fs->type, fs->flags, fs->options) < 0) {
		return vrms_error_errno(error, -errno, "mount %s on %s", fs->type, fs->target);
	}
	return 0;
}

static int mount_filesystems(struct vrms_error *error)
{
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < VRMS_COUNT_OF(filesystems); i++) {
		rc = mount_filesystem(&filesystems[i], error);
	}
	return rc;
}

static int make_run_folders(struct vrms_error *error)
{
	for (size_t i = 0; i < VRMS_COUNT_OF(run_folders); i++) {
		const struct run_folder *folder = &run_folders[i];

		if (mkdir(folder->path, 0755) < 0 || chmod(folder->path, folder->mode) < 0) {
			return vrms_error_errno(error, -errno, "%s", folder->path);
		}
	}
	return 0;
}

static int bind(const char *source, const char *target, bool is_optional, struct vrms_error *error)
{
	if (is_optional && access(target, F_OK) < 0) {
		return 0;
	}
	if (mount(source, target, NULL, MS_BIND, NULL) < 0) {
		return vrms_error_errno(error, -errno, "mount %s on %s", source, target);
	}
	return 0;
}

/* What of a node's disk appears where in the node.
 *
 * A row's target is "/" and its path on the disk; optional: skipped where the
 * machine has no such file to mount over.
 */
struct disk_mount {
	const char *path;
	bool is_optional;
};

static const struct disk_mount disk_mounts[] = {
    {"etc/corosync", false},   {"etc/pacemaker", false},    {"etc/libvirt", true},
    {"etc/hosts", false},      {"etc/hostname", true},      {"etc/machine-id", true},
    {"root", false},           {"var/lib/corosync", false}, {"var/lib/pacemaker", false},
    {"var/lib/libvirt", true}, {"var/cache/libvirt", true}, {"var/log", false},
    {"etc/vrms", false},       {"var/lib/vrms", false},
};

static int bind_disk(const struct vrms_lab *lab, int index, struct vrms_error *error)
{
	/* Something to mount on, where VRMS is not installed. */
	int rc = vrms_file_mkdir_all("/etc/vrms", 0755, error);

	rc = rc < 0 ? rc : vrms_file_mkdir_all("/var/lib/vrms", 0755, error);
	for (size_t i = 0; rc == 0 && i < VRMS_COUNT_OF(disk_mounts); i++) {
		rc = bind(vrms_lab_path(lab, "nodes/%s/%s", vrms_lab_node_name(lab, index),
					disk_mounts[i].path)
			      .text,
			  vrms_format("/%s", disk_mounts[i].path).text, disk_mounts[i].is_optional,
			  error);
	}
	return rc;
}

static int mount_san(const struct vrms_lab *lab, int fuse_fd, struct vrms_error *error)
{
	if (fuse_fd < 0) {
		if (symlink("/srv", VRMS_LAB_DIRECT_SAN) < 0) {
			return vrms_error_errno(error, -errno, VRMS_LAB_DIRECT_SAN);
		}
		return bind(vrms_lab_san_path(lab), "/srv", false, error);
	}
	int rc = vrms_file_mkdir_all(VRMS_LAB_DIRECT_SAN, 0755, error);

	if (rc == 0) {
		rc = bind(vrms_lab_san_path(lab), VRMS_LAB_DIRECT_SAN, false, error);
	}
	return rc < 0 ? rc : vrms_lab_storage_mount(fuse_fd, error);
}

/* The stage over the installed programs: read-only, so no upper layer is needed and any
 * file system will do. */
static int lay_stage(const struct vrms_lab *lab, int index, struct vrms_error *error)
{
	const char *own = lab->setup.stage_of[index];
	const char *stage = own[0] != '\0' ? own : lab->setup.stage;
	char options[VRMS_LAB_DIR_SIZE + 32];

	if (stage[0] == '\0') {
		return 0;
	}
	snprintf(options, sizeof(options), "lowerdir=%s/usr:/usr", stage);
	if (mount("vrms-lab-stage", "/usr", "overlay", MS_RDONLY, options) < 0) {
		return vrms_error_errno(error, -errno, "overlay of %s/usr on /usr", stage);
	}
	return 0;
}

/* Root in a node is root of this machine: sbd, when it takes its pill, would reset all of it.  What
 * it does next, reboot(2), ends the node's pid 1 only. */
static int cover_sysrq(struct vrms_error *error)
{
	return bind("/dev/null", "/proc/sysrq-trigger", true, error);
}

/* Lays a new file with this text over one of the machine, if the machine has that. */
static int cover(const char *target, const char *path, const char *text, mode_t mode,
		 struct vrms_error *error)
{
	int rc = vrms_file_write_text(path, text, mode, error);

	return rc < 0 ? rc : bind(path, target, true, error);
}

/* The guests need no KVM.  Where root may use it and QEMU's user may not, libvirt asks QEMU for its
 * abilities anew at every call, and a start takes half a minute. */
static int cover_kvm(struct vrms_error *error)
{
	return cover("/dev/kvm", "/run/vrms-lab/no-kvm", "", 0600, error);
}

/* The kernel's load average counts all hosts and all labs.  Pacemaker reads this file to throttle
 * its host (throttle_load_avg() in controld_throttle.c), and a test can write to it. */
static int cover_load(struct vrms_error *error)
{
	return cover("/proc/loadavg", "/run/vrms-lab/loadavg", "0.00 0.00 0.00 1/1 1\n", 0644,
		     error);
}

static int turn_off_ipv6(struct vrms_error *error)
{
	int fd VRMS_CLEANUP(vrms_closep) =
	    open("/proc/sys/net/ipv6/conf/all/disable_ipv6", O_WRONLY | O_CLOEXEC);

	if (fd < 0 && errno == ENOENT) {
		return 0; /* a kernel without it */
	}
	if (fd < 0 || write(fd, "1", 1) != 1) {
		return vrms_error_errno(error, -errno, "disable_ipv6");
	}
	return 0;
}

int vrms_lab_furnish(const struct vrms_lab *lab, int index, int fuse_fd, struct vrms_error *error)
{
	const char *name = vrms_lab_node_name(lab, index);
	const struct rlimit no_core = {0, 0};

	if (sethostname(name, strlen(name)) < 0) {
		return vrms_error_errno(error, -errno, "sethostname");
	}
	/* From here on nothing that is mounted here is seen outside, nor the other way round. */
	if (mount(NULL, "/", NULL, MS_REC | MS_PRIVATE, NULL) < 0) {
		return vrms_error_errno(error, -errno, "private mounts");
	}
	int rc = drop_namespace_mounts(error);
	rc = rc < 0 ? rc : lay_stage(lab, index, error);
	rc = rc < 0 ? rc : mount_filesystems(error);
	rc = rc < 0 ? rc : cover_sysrq(error);
	rc = rc < 0 ? rc : make_run_folders(error);
	rc = rc < 0 ? rc : vrms_lab_shutdown_prepare(error);
	rc = rc < 0 || !lab->setup.has_qemu_user ? rc : cover_kvm(error);
	rc = rc < 0 || !lab->setup.is_stock ? rc : cover_load(error);
	rc = rc < 0 ? rc : bind_disk(lab, index, error);
	rc = rc < 0 ? rc : mount_san(lab, fuse_fd, error);
	rc = rc < 0 || !lab->setup.has_lvm ? rc : vrms_lab_lvm_set_up_mounts(error);
	rc = rc < 0 ? rc : turn_off_ipv6(error);
	rc = rc < 0 ? rc : mount_filesystem(&scratch, error);
	setrlimit(RLIMIT_CORE, &no_core);
	umask(022);
	return rc;
}
