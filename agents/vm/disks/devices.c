/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/vm/disks/devices.h"

#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/device.h"
#include "common/device_writes.h"
#include "common/file.h"
#include "common/log.h"
#include "common/process.h"
#include "common/word_list.h"

enum { RECORD_BYTES_MAX = 1 << 20 };

/* The record has a line "DISKSEQ PATH" for each device.  The kernel gives a name such as /dev/dm-3
 * to the next volume, but never the same diskseq (Documentation/ABI/stable/sysfs-block). */
static int name_record(const struct vrms_vm *vm, char path[PATH_MAX])
{
	return vrms_vm_cache_path(vm->call->instance, "devices", path, PATH_MAX);
}

/* A partition has the number of its disk. */
static unsigned long long read_diskseq(dev_t device)
{
	char *text VRMS_CLEANUP(vrms_freep) =
	    vrms_device_attribute(device, "diskseq") ?: vrms_device_attribute(device, "../diskseq");

	return strtoull(text ?: "0", NULL, 10);
}

static void print_device(void *out, const struct vrms_device_descriptor *descriptor)
{
	if (descriptor->can_write) {
		fprintf(out, "%llu %s\n", read_diskseq(descriptor->device), descriptor->path);
	}
}

/* Returns the text of the record, which the caller frees, or NULL when the process has ended. */
static char *list_devices(pid_t pid)
{
	char *text VRMS_CLEANUP(vrms_freep) = NULL;
	size_t bytes;
	FILE *out = open_memstream(&text, &bytes);

	if (out == NULL) {
		return NULL;
	}
	bool is_complete = vrms_device_each_open(pid, print_device, out);

	return fclose(out) == 0 && is_complete ? VRMS_TAKE(text) : NULL;
}

void vrms_vm_note_devices(const struct vrms_vm *vm)
{
	char *text VRMS_CLEANUP(vrms_freep) = NULL;
	struct vrms_error error = {.text = ""};
	char path[PATH_MAX];

	for (size_t i = 0; text == NULL && i < vm->id_count; i++) {
		enum vrms_qemu_process_state state;
		pid_t pid;

		if (vm->host->find_process(vm->host->context, vm->ids[i].name, &pid, &state,
					   &error) == 0) {
			text = list_devices(pid);
		}
	}
	if (text != NULL && name_record(vm, path) == 0 &&
	    vrms_vm_file_write(path, text, &error) < 0) {
		vrms_log(LOG_WARNING, "%s", error.text);
	}
}

static bool is_any_process(pid_t pid)
{
	(void)pid;
	return true;
}

/* A disk that was attached as shareable at run time is not in `config`, so another VM may always
 * share a device.  A fence of this host would only end that VM too.  With set_process_name in
 * qemu.conf, libvirt names the process "qemu:DOMAIN" (qemuBuildNameCommandLine()). */
static bool is_vm(pid_t pid)
{
	char *name VRMS_CLEANUP(vrms_freep) = vrms_process_read(pid, "comm", NULL);

	return name != NULL &&
	       (vrms_starts_with(name, "qemu-system-") || vrms_starts_with(name, "qemu:") ||
		strcmp(name, "qemu-kvm\n") == 0 || strcmp(name, "kvm\n") == 0);
}

static int await_device(const struct vrms_vm *vm, const char *path, int64_t deadline_ms,
			struct vrms_error *error)
{
	const struct vrms_deadline deadline = vrms_deadline_at(vm->call->clock, deadline_ms);
	bool is_shareable = false;

	for (size_t i = 0; vm->xml != NULL && i < vm->xml->drive_count; i++) {
		const struct vrms_domain_drive *drive = &vm->xml->drives[i];

		is_shareable =
		    is_shareable || (drive->is_shareable && vrms_device_is_same(drive->path, path));
	}
	return vrms_device_await_writes(path, is_shareable ? is_any_process : is_vm, &deadline,
					error);
}

static int await_recorded(const struct vrms_vm *vm, char *record, int64_t deadline_ms,
			  struct vrms_error *error)
{
	int rc = 0;

	for (char *line; rc == 0 && (line = strsep(&record, "\n")) != NULL;) {
		unsigned long long diskseq = strtoull(line, &line, 10);
		struct stat status;

		if (*line++ == ' ' && stat(line, &status) == 0 &&
		    read_diskseq(status.st_rdev) == diskseq) {
			rc = await_device(vm, line, deadline_ms, error);
		}
	}
	return rc;
}

static int await_configured(const struct vrms_vm *vm, int64_t deadline_ms, struct vrms_error *error)
{
	int rc = 0;

	for (size_t i = 0; rc == 0 && vm->xml != NULL && i < vm->xml->drive_count; i++) {
		const struct vrms_domain_drive *drive = &vm->xml->drives[i];

		if (!drive->is_readonly && vrms_starts_with(drive->path, "/dev/")) {
			rc = await_device(vm, drive->path, deadline_ms, error);
		}
	}
	return rc;
}

int vrms_vm_await_writes(const struct vrms_vm *vm, int64_t deadline_ms, struct vrms_error *error)
{
	char *record VRMS_CLEANUP(vrms_freep) = NULL;
	char path[PATH_MAX] = "";
	int rc = 0;

	if (name_record(vm, path) == 0 &&
	    vrms_file_read(path, RECORD_BYTES_MAX, &record, NULL, NULL) == 0) {
		rc = await_recorded(vm, record, deadline_ms, error);
	} else if (vm->has_run_here) {
		rc = await_configured(vm, deadline_ms, error);
	}
	if (rc < 0) {
		return vrms_error_wrap(error, rc,
				       "QEMU of \"%s\" has ended, but this host may still write to "
				       "its disk",
				       vrms_vm_name(vm));
	}
	(void)unlink(path);
	return 0;
}
