/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/qemu_storage.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>

#include "common/device.h"
#include "common/file.h"
#include "common/fork_call.h"
#include "common/format.h"
#include "common/pidfd.h"
#include "common/process.h"
#include "hypervisor/inventory.h"
#include "hypervisor/qemu_process.h"

enum { BLOCK_BYTES = 4096 };

struct inspection {
	const char *name, *xml;
	struct vrms_qemu_storage result;
};

/* A refusal, as by root_squash, shows that the server answers.  A file system without O_DIRECT
 * gives EINVAL.  A CD counts only if it hangs, because a VM starts without it. */
static enum vrms_qemu_storage_state read_image(const struct vrms_item *item)
{
	if (item->name[0] != '/') {
		return VRMS_STORAGE_UNSEEN;
	}
	int rc = vrms_device_read(item->name);
	bool is_cd = item->kind == VRMS_ITEM_DISK && item->use == VRMS_USE_READ;

	return rc == 0 || rc == -EACCES || rc == -EINVAL || rc == -ENODATA || is_cd
		   ? VRMS_STORAGE_WORKS
		   : VRMS_STORAGE_FAILS;
}

static enum vrms_qemu_storage_state read_images(const char *xml)
{
	struct vrms_inventory inventory VRMS_CLEANUP(vrms_inventory_done) = {0};
	enum vrms_qemu_storage_state worst = VRMS_STORAGE_WORKS;

	if (vrms_inventory_read(&inventory, xml, "libvirt", &vrms_inventory_here, NULL) < 0) {
		return VRMS_STORAGE_UNSEEN;
	}
	VRMS_EACH_ITEM (item, &inventory) {
		if (item->kind <= VRMS_ITEM_DATA_FILE) {
			enum vrms_qemu_storage_state state = read_image(item);

			worst = MIN(worst, state);
		}
	}
	return worst;
}

/* The copy shares QEMU's open file, to which NFS ties the lock (pidfd_getfd(2)).  After the loss of
 * that lock each read and write gives EIO (recover_lost_locks in Linux's kernel-parameters.txt). */
static bool is_dead_descriptor(int pidfd, int number)
{
	_Alignas(BLOCK_BYTES) char block[BLOCK_BYTES];
	int fd VRMS_CLEANUP(vrms_closep) = vrms_pidfd_getfd(pidfd, number);
	struct stat status;

	if (fd < 0 ||
	    (fstat(fd, &status) == 0 && !S_ISREG(status.st_mode) && !S_ISBLK(status.st_mode))) {
		return false;
	}
	(void)posix_fadvise(fd, 0, sizeof(block), POSIX_FADV_DONTNEED);
	return pread(fd, block, sizeof(block), 0) < 0 &&
	       (errno == EIO || errno == ESTALE || errno == ENOTCONN || errno == ENXIO ||
		errno == ENODEV);
}

/* The entries of these directories of /proc are numbers, like the processes in /proc itself. */
static bool has_dead_descriptor(const struct vrms_qemu_process *process)
{
	struct vrms_format directory = vrms_format("/proc/%d/fd", (int)process->pid);
	struct vrms_process_walk walk VRMS_CLEANUP(vrms_process_walk_done) = {directory.text};

	while (vrms_process_next(&walk) > 0) {
		if (is_dead_descriptor(process->pidfd, walk.pid)) {
			return true;
		}
	}
	return false;
}

static bool has_blocked_thread(pid_t pid)
{
	struct vrms_format directory = vrms_format("/proc/%d/task", (int)pid);
	struct vrms_process_walk walk VRMS_CLEANUP(vrms_process_walk_done) = {directory.text};
	struct vrms_process_stat thread;

	while (vrms_process_next(&walk) > 0) {
		if (vrms_process_stat(directory.text, walk.pid, &thread, NULL) == 0 &&
		    thread.state == 'D') {
			return true;
		}
	}
	return false;
}

/* Source: /proc/PID/io in proc(5). */
static int64_t read_io_bytes(pid_t pid)
{
	char *text VRMS_CLEANUP(vrms_freep) = vrms_process_read(pid, "io", NULL);
	const char *at = strstr(text ?: "", "read_bytes:");
	long long read_bytes = 0, write_bytes = 0;

	(void)sscanf(at ?: "", "read_bytes: %18lld write_bytes: %18lld", &read_bytes, &write_bytes);
	return read_bytes + write_bytes;
}

static void inspect(void *data)
{
	struct inspection *inspection = data;
	struct vrms_qemu_storage *result = &inspection->result;
	struct vrms_qemu_process process VRMS_CLEANUP(vrms_qemu_process_done) =
	    VRMS_QEMU_PROCESS_NONE;

	result->state = read_images(inspection->xml);
	if (vrms_qemu_process_find(vrms_qemu_roots_system(), inspection->name, &process, NULL) <
	    0) {
		return;
	}
	result->io_bytes = read_io_bytes(process.pid);
	result->is_blocked = has_blocked_thread(process.pid);
	if (result->state == VRMS_STORAGE_WORKS && has_dead_descriptor(&process)) {
		result->state = VRMS_STORAGE_NEEDS_REOPENING;
	}
}

struct vrms_qemu_storage vrms_qemu_storage_inspect(const char *name, const char *xml,
						   int64_t timeout_ms)
{
	struct inspection inspection = {name, xml, {VRMS_STORAGE_HANGS}};

	(void)!vrms_fork_call(inspect, &inspection, sizeof(inspection), timeout_ms, NULL);
	return inspection.result;
}
