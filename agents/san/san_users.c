/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/san/san_users.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>

#include "common/child.h"
#include "common/device_writes.h"
#include "common/file.h"
#include "common/process.h"
#include "lvm/group.h"
#include "lvm/mapping.h"
#include "lvm/host_lock.h"
#include "san/key_file.h"
#include "san/wait.h"

enum { FILE_BYTES_MAX = 16 << 20, ISCSIADM_MS = 15000, NAME_BYTES = 256, WRITES_MS = 5000 };
/* Source: iscsiadm(8), EXIT STATUS. */
enum {
	NO_CONNECTION = 4,
	CONNECTION_TIMEOUT = 8,
	PDU_TIMEOUT = 11,
	SESSION_EXISTS = 15,
	NO_RECORD = 21
};

static bool file_has(const char *folder, const char *name, const char *part, size_t part_bytes)
{
	char *text VRMS_CLEANUP(vrms_freep) = NULL;
	char path[PATH_MAX];
	size_t size;

	snprintf(path, sizeof(path), "%s/%s", folder, name);
	return vrms_file_read(path, FILE_BYTES_MAX, &text, &size, NULL) == 0 &&
	       memmem(text, size, part, part_bytes) != NULL;
}

static bool file_has_text(const char *folder, const char *name, const char *text)
{
	return file_has(folder, name, text, strlen(text));
}

static bool names_target(const struct vrms_san *san, const char *folder, const char *name)
{
	for (size_t i = 0; i < san->luns.count; i++) {
		const char *unit = vrms_san_lun_unit(&san->luns.luns[i]);

		if (!vrms_san_is_kernels(&san->luns.luns[i]) &&
		    file_has(folder, name, unit, strcspn(unit, "/"))) {
			return true;
		}
	}
	return false;
}

bool vrms_san_kernel_uses(const struct vrms_san *san)
{
	glob_t found VRMS_CLEANUP(globfree) = vrms_glob(GLOB_NOSORT, "/sys/class/iscsi_session/*");
	bool is_used = san->shares_keys;

	for (size_t i = 0; i < found.gl_pathc && !is_used; i++) {
		is_used = names_target(san, found.gl_pathv[i], "targetname");
	}
	return is_used;
}

/* Any block device counts, because multipath, LVM and partitions may lie between a LUN and a
 * guest. */
static bool holds_block_device(const char *process)
{
	glob_t found VRMS_CLEANUP(globfree) = vrms_glob(GLOB_NOSORT, "%s/fd/*", process);

	for (size_t i = 0; i < found.gl_pathc; i++) {
		struct stat status;

		if (stat(found.gl_pathv[i], &status) == 0 && S_ISBLK(status.st_mode)) {
			return true;
		}
	}
	return false;
}

/* Any user can name a process "qemu", so its owner is checked too.  libvirt runs QEMU as root or as
 * the owner of /var/lib/libvirt/qemu. */
static bool is_qemu(const char *process)
{
	struct stat own, libvirts;

	return (file_has_text(process, "comm", "qemu") || file_has_text(process, "comm", "kvm")) &&
	       stat(process, &own) == 0 &&
	       (own.st_uid == 0 || file_has_text(process, "cgroup", ":/machine") ||
		(stat("/var/lib/libvirt/qemu", &libvirts) == 0 && libvirts.st_uid == own.st_uid));
}

static bool uses_luns(const struct vrms_san *san, const char *process)
{
	for (size_t i = 0; i < san->luns.count; i++) {
		if (vrms_san_is_kernels(&san->luns.luns[i]) && holds_block_device(process)) {
			return true;
		}
	}
	if (file_has_text(process, "environ", VRMS_SAN_KEY_FILE_VARIABLE "=")) {
		return file_has_text(process, "environ", san->key_file);
	}
	return names_target(san, process, "cmdline") ||
	       file_has_text(process, "maps", "iscsi-guest.so") ||
	       (vrms_san_kernel_uses(san) && holds_block_device(process));
}

pid_t vrms_san_find_qemu(const struct vrms_san *san)
{
	struct vrms_process_walk walk VRMS_CLEANUP(vrms_process_walk_done) = {0};

	while (vrms_process_next(&walk) > 0) {
		char folder[32];

		snprintf(folder, sizeof(folder), "/proc/%d", (int)walk.pid);
		if (is_qemu(folder) && uses_luns(san, folder)) {
			return walk.pid;
		}
	}
	return 0;
}

int vrms_san_drop_mappings(const struct vrms_san *san, struct vrms_error *error)
{
	if (vrms_vg_is_any() && vrms_host_lock_has_writer()) {
		return vrms_error_set(error, -EBUSY,
				      "a command still has the storage's lock, or waits for it");
	}
	if (vrms_lv_unmap_all(error) < 0) {
		return -EBUSY;
	}
	for (const struct vrms_san_lun *lun = san->luns.luns;
	     lun < san->luns.luns + san->luns.count; lun++) {
		for (unsigned path = 0; vrms_san_is_kernels(lun) && path < lun->path_count;
		     path++) {
			char *name VRMS_CLEANUP(vrms_freep) =
			    vrms_kernel_find_volume(lun->paths[path]);

			if (name != NULL) {
				return vrms_error_set(error, -EBUSY,
						      "%s is mapped onto %s (dmsetup remove)", name,
						      lun->paths[path]);
			}
		}
	}
	return 0;
}

/* Tests a SCSI disk, or the multipath device that it belongs to. */
static int await_disk(const char *name, const struct vrms_deadline *deadline,
		      struct vrms_error *error)
{
	glob_t found VRMS_CLEANUP(globfree) = vrms_glob(0, "/sys/block/%s/holders/*", name);
	char path[PATH_MAX];
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < MAX(found.gl_pathc, 1); i++) {
		snprintf(path, sizeof(path), "/dev/%s",
			 found.gl_pathc > 0 ? basename(found.gl_pathv[i]) : name);
		rc = vrms_device_await_stack(path, deadline, error);
	}
	return rc;
}

/* Tests the disk that the kernel's initiator has for a URL, if it has one. */
static int await_sessions(const struct vrms_san_lun *lun, const struct vrms_deadline *deadline,
			  struct vrms_error *error)
{
	const char *unit = vrms_san_lun_unit(lun);
	size_t target_bytes = strcspn(unit, "/");
	glob_t disks VRMS_CLEANUP(globfree) =
	    vrms_glob(0, "/sys/class/iscsi_session/*/device/target*/*:%ld/block/*",
		      strtol(unit + target_bytes + 1, NULL, 10));
	char path[PATH_MAX];
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < disks.gl_pathc; i++) {
		const char *disk = disks.gl_pathv[i];

		snprintf(path, sizeof(path), "%.*s", (int)(strstr(disk, "/device/") - disk), disk);
		if (file_has(path, "targetname", unit, target_bytes)) {
			rc = await_disk(basename(disk), deadline, error);
		}
	}
	return rc;
}

/* A multipath device that has lost all of its paths is tested by its name. */
static int await_paths(const char *device, const struct vrms_deadline *deadline,
		       struct vrms_error *error)
{
	struct vrms_kernel_lun kernel = {0};
	int rc = vrms_kernel_add(&kernel, device, error);

	if (rc < 0) {
		return rc == -ENODEV ? 0 : rc;
	}
	rc = kernel.count == 0 ? vrms_device_await_stack(device, deadline, error) : 0;
	for (unsigned i = 0; rc == 0 && i < kernel.count; i++) {
		rc = await_disk(kernel.paths[i].name, deadline, error);
	}
	return rc;
}

static int await_lun(const struct vrms_san *san, size_t index, void *deadline,
		     struct vrms_error *error)
{
	const struct vrms_san_lun *lun = &san->luns.luns[index];
	int rc = 0;

	if (!vrms_san_is_kernels(lun)) {
		return await_sessions(lun, deadline, error);
	}
	for (unsigned path = 0; rc == 0 && path < lun->path_count; path++) {
		rc = await_paths(lun->paths[path], deadline, error);
	}
	return rc;
}

int vrms_san_await_writes(const struct vrms_san *san, struct vrms_error *error)
{
	struct vrms_deadline deadline = vrms_deadline_in(san->access.clock, WRITES_MS);

	return vrms_san_each(san, await_lun, &deadline, error);
}

/* ---- open-iscsi ---- */

/* Returns iscsiadm's exit code, or a negative errno. */
static int run_iscsiadm(const char *url, const char *action, const struct vrms_san_access *access,
			struct vrms_error *error)
{
	struct vrms_child_result result VRMS_CLEANUP(vrms_child_result_done) = {0};
	const char *address = vrms_san_url_address(url);
	const char *unit = address + strcspn(address, "/") + 1;
	char portal[NAME_BYTES], target[NAME_BYTES];
	int64_t left_ms = access->deadline_ms - vrms_clock_now_ms(access->clock);

	snprintf(portal, sizeof(portal), "%.*s", (int)strcspn(address, "/"), address);
	snprintf(target, sizeof(target), "%.*s", (int)strcspn(unit, "/"), unit);
	if (left_ms <= 0) {
		return vrms_error_set(error, -ETIMEDOUT, "no time is left to log in to %s", target);
	}
	int rc = VRMS_CHILD_RUN(MIN(left_ms, ISCSIADM_MS), &result, error, "iscsiadm", "-m", "node",
				"-T", target, "-p", portal, action);
	if (rc == -ENOENT) {
		return vrms_error_set(error, rc,
				      "iscsiadm is not installed (Debian package: open-iscsi)");
	}
	if (rc == 0 && result.exit_code != 0) {
		vrms_error_set(error, 0, "iscsiadm %s %s %s: exit code %d", action, target, portal,
			       result.exit_code);
	}
	return rc < 0 ? rc : result.exit_code;
}

/* This runs no discovery, which would overwrite, add and delete the node records of all targets of
 * the portal. */
static int log_in_path(const char *url, const struct vrms_san_access *access,
		       struct vrms_error *error)
{
	int code = run_iscsiadm(url, "--login", access, error);

	if (code == NO_RECORD) {
		code = run_iscsiadm(url, "--op=new", access, error);
		if (code == 0) {
			code = run_iscsiadm(url, "--login", access, error);
		}
	}
	if (code <= 0 || code == SESSION_EXISTS) {
		return code < 0 ? code : 0;
	}
	if (code == NO_CONNECTION || code == CONNECTION_TIMEOUT || code == PDU_TIMEOUT) {
		return -EAGAIN;
	}
	return -EIO;
}

static int log_in_lun(const struct vrms_san_lun *lun, const struct vrms_san_access *access,
		      struct vrms_error *error)
{
	int result = -EAGAIN;

	for (unsigned path = 0; path < lun->path_count; path++) {
		int rc = log_in_path(lun->paths[path], access, error);

		if (rc < 0 && !vrms_san_is_transient(rc)) {
			return rc;
		}
		result = rc == 0 ? 0 : result;
	}
	return result;
}

int vrms_san_kernel_log_in(const struct vrms_san *san, struct vrms_error *error)
{
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < san->luns.count; i++) {
		struct vrms_san_wait wait = vrms_san_wait_begin(&san->luns.luns[i], &san->access);

		if (vrms_san_is_kernels(wait.lun)) {
			continue;
		}
		do {
			rc = log_in_lun(wait.lun, &san->access, error);
		} while (vrms_san_wait_again(&wait, rc, error));
	}
	return rc;
}
