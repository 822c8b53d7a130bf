/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The part of disks.h that copies an image with qemu-img. */
#include <sys/stat.h>
#include <unistd.h>

#include "backup/disk/image_lock.h"
#include "cli/vm/disks.h"
#include "common/clock.h"
#include "lvm/group.h"

enum { ARGS_MAX = 20 };

const char *vrms_disks_cache_mode(const char *path)
{
	struct stat status;

	return stat(path, &status) == 0 && S_ISBLK(status.st_mode) ? "none" : "writeback";
}

/* A CIB that cannot be read for a moment is left to the caller's check after the copy. */
static int check_stopped(struct vrms_task *task, void *context)
{
	struct vrms_managed_vm *vm = context;

	if (vrms_managed_vm_follow(task, vm) == 0 && !vrms_managed_vm_is(vm, "stopped")) {
		return vrms_error_set(task->error, -EBUSY,
				      "%s was started while its disks were copied", vm->name);
	}
	return 0;
}

static int check_unwritten(struct vrms_task *task, const char *path, const struct stat *before)
{
	struct stat now;

	if (!task->options.dry_run && S_ISREG(before->st_mode) &&
	    (vrms_image_is_written(path) || stat(path, &now) < 0 ||
	     vrms_clock_is_later(&now.st_mtim, &before->st_mtim))) {
		return vrms_error_set(task->error, -EBUSY,
				      "%s cannot be copied, because a process writes to it", path);
	}
	return 0;
}

/* "qemu-img convert" flushes its output only if it is given a cache mode.  The flush is needed,
 * because another host may start the VM.  Without -U its lock would make a start of the original
 * wait, and that start would hold up Pacemaker's other work. */
int vrms_disks_convert(struct vrms_task *task, const char *path, const json_t *entry,
		       struct vrms_managed_vm *original)
{
	const char *format = vrms_field_text(entry, "format"),
		   *from = vrms_field_text(entry, "from"), *rate = vrms_field_text(entry, "rate");
	const char *new_format = json_string_value(json_object_get(entry, "new_format")) ?: format;
	bool is_volume = vrms_lv_is(path);
	const char *argv[ARGS_MAX] = {"qemu-img",
				      "convert",
				      isatty(STDOUT_FILENO) ? "-p" : "-q",
				      "-T",
				      vrms_disks_cache_mode(from),
				      "-t",
				      is_volume ? "none" : "writeback",
				      "-f",
				      format,
				      "-O",
				      is_volume ? "qcow2" : new_format,
				      from,
				      path};
	const char **end = argv;
	struct stat before = {0};

	while (*end != NULL) {
		end++;
	}
	if (is_volume) {
		*end++ = "-n";
		*end++ = "--target-is-zero";
	}
	if (original != NULL || vrms_field_true(entry, "in_use")) {
		*end++ = "-U";
	}
	*end = rate[0] == '\0' ? NULL : vrms_task_text(task, "-r%s", rate);
	if (original == NULL) {
		return vrms_task_spawn(task, argv);
	}
	(void)stat(from, &before);
	int rc = check_unwritten(task, from, &before);

	if (rc == 0) {
		rc = vrms_task_spawn_while(task, argv, check_stopped, original);
	}
	return rc < 0 ? rc : check_unwritten(task, from, &before);
}
