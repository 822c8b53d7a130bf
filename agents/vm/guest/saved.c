/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/vm/guest/saved.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/file.h"
#include "common/log.h"

enum { NS_PER_S = 1000000000, ASIDE_BYTES = PATH_MAX + sizeof(".restoring") };

static int make_path(const struct vrms_vm *vm, const char *name, char path[PATH_MAX],
		     struct vrms_error *error)
{
	int length = snprintf(path, PATH_MAX, "%s/%s.state", vm->config->snapshot, name);

	if (length < 0 || length >= PATH_MAX) {
		return vrms_error_set(error, -EINVAL, "snapshot: \"%s\" is too long",
				      vm->config->snapshot);
	}
	return 0;
}

/* --- Comparing the age of the memory and of the disks ------------------------------------ */

static int64_t to_ns(struct statx_timestamp time)
{
	return time.tv_sec * NS_PER_S + time.tv_nsec;
}

/* Returns the time at which a file was last written, or 0 for a block device, which has no such
 * time.  The time of creation can count too, because a copy, such as a restored backup, may carry
 * an old modification time.  A file server is asked for fresh attributes (statx(2),
 * AT_STATX_FORCE_SYNC). */
static int64_t changed_ns(const char *path, bool counts_creation)
{
	struct statx file;

	if (statx(AT_FDCWD, path, AT_STATX_FORCE_SYNC, STATX_TYPE | STATX_MTIME | STATX_BTIME,
		  &file) < 0 ||
	    !S_ISREG(file.stx_mode)) {
		return 0;
	}
	return MAX(to_ns(file.stx_mtime), counts_creation && (file.stx_mask & STATX_BTIME) != 0
					      ? to_ns(file.stx_btime)
					      : 0);
}

static int64_t disks_changed_ns(struct vrms_vm *vm)
{
	int64_t last_ns = 0;

	for (size_t i = 0; vm->xml != NULL && i < vm->xml->drive_count; i++) {
		char path[PATH_MAX];

		if (vm->xml->drives[i].device == VRMS_DRIVE_DISK &&
		    vrms_vm_find_drive(vm, &vm->xml->drives[i], path)) {
			int64_t disk_ns = changed_ns(path, true);

			last_ns = MAX(last_ns, disk_ns);
		}
	}
	return last_ns;
}

/* The disks may get their times from a file server whose clock is ahead.  The saved memory is then
 * dated forward, so that it does not look older than they are. */
static void date_after_disks(struct vrms_vm *vm, const char *path)
{
	int64_t disks_ns = disks_changed_ns(vm);
	const struct timespec times[2] = {{.tv_nsec = UTIME_OMIT},
					  {.tv_sec = disks_ns / NS_PER_S,
					   .tv_nsec = disks_ns % NS_PER_S}};

	if (disks_ns > changed_ns(path, false) && utimensat(AT_FDCWD, path, times, 0) < 0) {
		vrms_log(LOG_WARNING, "%s: seems older than the disks, and will not be used: %s",
			 path, strerror(errno));
	}
}

/* --- Saving ----------------------------------------------------------------------------------- */

/* Until it is complete, the file has a name that no start uses. */
static int save_to(struct vrms_vm *vm, const char *uuid, const char *path, struct vrms_error *error)
{
	char partial[ASIDE_BYTES];

	(void)snprintf(partial, sizeof(partial), "%s.partial", path);
	int rc = vm->hypervisor->storage->save(vm->hypervisor, uuid, partial, error);

	if (rc == 0) {
		date_after_disks(vm, partial);
		rc = vrms_file_rename(partial, path, error);
	}
	if (rc < 0) {
		(void)unlink(partial);
	}
	return rc;
}

bool vrms_vm_save_memory(struct vrms_vm *vm, const struct vrms_domain_id *id, int64_t deadline_ms)
{
	char path[PATH_MAX];
	struct vrms_error error = {.text = ""};

	if (!vrms_param_is_set(vm->config->snapshot)) {
		return false;
	}
	vrms_vm_hold_block_jobs(vm, id, true);
	vm->hypervisor->deadline_ms = deadline_ms;
	if (make_path(vm, id->name, path, &error) < 0 || save_to(vm, id->uuid, path, &error) < 0) {
		vrms_log(LOG_ERR, "%s: memory not saved: %s", id->name, error.text);
		return false;
	}
	vrms_log(LOG_INFO, "%s: memory saved to %s", id->name, path);
	return true;
}

/* --- Restoring -------------------------------------------------------------------------------- */

/* The file is renamed before it is used.  Once the guest runs, its disks are newer than this
 * memory, so no later start may find the file, not even after a power cut. */
static int restore_from(struct vrms_vm *vm, const char *path, struct vrms_error *error)
{
	char aside[ASIDE_BYTES];
	struct vrms_error other = {.text = ""};

	(void)snprintf(aside, sizeof(aside), "%s.restoring", path);
	int rc = vrms_file_rename(path, aside, error);

	if (rc < 0) {
		return rc;
	}
	rc = vm->hypervisor->storage->restore(vm->hypervisor, aside, error);
	if (rc == 0 && unlink(aside) < 0) {
		vrms_log(LOG_WARNING, "%s: cannot be removed: %s", aside, strerror(errno));
	}
	/* If libvirt has not answered, the guest may yet run, so the file does not get its name
	 * back. */
	if (rc < 0 && !vrms_vm_may_still_happen(rc) && vrms_file_rename(aside, path, &other) < 0) {
		vrms_log(LOG_ERR, "%s", other.text);
	}
	if (rc < 0) {
		return vrms_error_wrap(error, rc, "restoring %s", path);
	}
	return 1;
}

/* The VM has run elsewhere since the save, or a backup has replaced a disk.  A guest that resumed
 * with its old memory would destroy its file systems. */
static int set_aside(const char *path, struct vrms_error *error)
{
	char aside[ASIDE_BYTES];

	(void)snprintf(aside, sizeof(aside), "%s.outdated", path);
	vrms_log(LOG_WARNING,
		 "%s: a disk was written or replaced since: the VM boots, the old memory is in %s",
		 path, aside);
	return vrms_file_rename(path, aside, error);
}

int vrms_vm_restore_memory(struct vrms_vm *vm, const char *name, struct vrms_error *error)
{
	char path[PATH_MAX];

	if (!vrms_param_is_set(vm->config->snapshot)) {
		return 0;
	}
	int rc = make_path(vm, name, path, error);

	if (rc < 0) {
		return rc;
	}
	if (access(path, F_OK) < 0) {
		if (errno != ENOENT) {
			return vrms_error_errno(error, -errno, "%s", path);
		}
		return 0;
	}
	return disks_changed_ns(vm) > changed_ns(path, false) ? set_aside(path, error)
							      : restore_from(vm, path, error);
}
