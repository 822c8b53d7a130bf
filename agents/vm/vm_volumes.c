/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/vm/vm_volumes.h"

#include <errno.h>
#include <string.h>
#include <sys/param.h>

#include "common/child.h"
#include "common/log.h"
#include "lvm/call.h"
#include "lvm/group.h"

enum {
	ANSWER_PERCENT = 20,
	RESERVE_MS = 4000, /* ending a child that hangs takes three seconds */
	ERRORS_BYTES = 1024
};

static int64_t half_of_rest_ms(const struct vrms_vm *vm)
{
	return vrms_ocf_call_left_ms(vm->call, RESERVE_MS) / 2;
}

int vrms_vm_map_volumes(const struct vrms_vm *vm, struct vrms_lv_use *use, struct vrms_error *error)
{
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < vm->xml->drive_count; i++) {
		rc = vrms_lv_use_add(use, vm->xml->drives[i].path, error);
	}
	return rc < 0 || vrms_lv_use_map(use, VRMS_LV_READY, error) < 0 ? -EIO : 0;
}

/* Reads the running definition, because `config` may name other disks by now.  Returns NULL when
 * this host has no volume groups or libvirt does not answer. */
static struct vrms_domain_xml *read_running(struct vrms_vm *vm, const char *uuid)
{
	if (!vrms_vg_is_any()) {
		return NULL;
	}
	vm->hypervisor->deadline_ms = vrms_vm_share_ms(vm, ANSWER_PERCENT);
	return vrms_vm_read_domain(vm, uuid);
}

static int run(const struct vrms_vm *vm, const char *const *argv, struct vrms_error *error)
{
	return vrms_child_check(&(struct vrms_child_spec){.argv = argv,
							  .timeout_ms = half_of_rest_ms(vm) + 1},
				error) < 0
		   ? -EIO
		   : 0;
}

int vrms_vm_map_volumes_on_target(struct vrms_vm *vm, const char *uuid, struct vrms_error *error)
{
	struct vrms_domain_xml *running VRMS_CLEANUP(vrms_domain_xml_freep) =
	    read_running(vm, uuid);
	const struct vrms_domain_xml *xml = running ?: vm->xml;
	int rc = 0;

	for (size_t i = 0; rc == 0 && xml != NULL && i < xml->drive_count; i++) {
		if (vrms_lv_is(xml->drives[i].path)) {
			rc = run(vm,
				 VRMS_ARGV("vrms", "storage", "activate", "--on",
					   vm->call->migrate_target, xml->drives[i].path),
				 error);
		}
	}
	return rc;
}

void vrms_vm_unmap_volumes(const struct vrms_vm *vm)
{
	for (size_t i = 0; vm->xml != NULL && i < vm->xml->drive_count; i++) {
		const char *path = vm->xml->drives[i].path;
		int64_t timeout_ms = MIN(half_of_rest_ms(vm), VRMS_LV_UNMAP_MS);
		struct vrms_error error = {"no time is left"};

		if (vrms_lv_is(path) &&
		    (timeout_ms == 0 || vrms_lv_unmap(path, timeout_ms, &error) < 0)) {
			vrms_log(LOG_WARNING, "%s stays mapped: %s", path, error.text);
		}
	}
}

/* Returns the path of the volume that an entry such as "vda: no space" is about, or NULL for
 * another error or another kind of disk. */
static const char *find_full(const struct vrms_domain_xml *xml, const char *entry)
{
	for (size_t i = 0; i < xml->drive_count; i++) {
		size_t length = strlen(xml->drives[i].target);

		if (strncmp(entry, xml->drives[i].target, length) == 0 &&
		    strcmp(entry + length, ": no space") == 0 && vrms_lv_is(xml->drives[i].path)) {
			return xml->drives[i].path;
		}
	}
	return NULL;
}

static bool extend(const struct vrms_vm *vm, const char *path)
{
	struct vrms_error error;
	bool is_done =
	    run(vm, VRMS_ARGV("vrms", "storage", "extend", "--timeout=5s", path), &error) == 0;

	if (is_done) {
		vrms_error_set(&error, 0, "%s: %s was full, and is extended", vrms_vm_name(vm),
			       path);
	} else {
		vrms_error_wrap(&error, 0, "%s stays paused: %s is full, and cannot be extended",
				vrms_vm_name(vm), path);
	}
	vrms_log(is_done ? LOG_NOTICE : LOG_ERR, "%s", error.text);
	vrms_lvm_note(is_done ? "extended" : "full", error.text);
	return is_done;
}

bool vrms_vm_extend_full_volumes(struct vrms_vm *vm, const struct vrms_domain_id *id)
{
	struct vrms_domain_xml *xml VRMS_CLEANUP(vrms_domain_xml_freep) =
	    read_running(vm, id->uuid);
	struct vrms_hypervisor *hypervisor = vm->hypervisor;
	char errors[ERRORS_BYTES] = "";
	struct vrms_error error;
	bool is_extended = true;

	if (xml == NULL || hypervisor->storage->get_disk_errors(hypervisor, id->uuid, errors,
								sizeof(errors), NULL) < 0) {
		return false;
	}
	for (char *rest = errors, *entry; (entry = strsep(&rest, ",")) != NULL;) {
		const char *path = find_full(xml, entry + strspn(entry, " "));

		if (path == NULL) {
			return false;
		}
		is_extended = is_extended && extend(vm, path);
		hypervisor->deadline_ms = vrms_vm_share_ms(vm, ANSWER_PERCENT);
	}
	if (is_extended && hypervisor->ops->resume(hypervisor, id->uuid, &error) < 0) {
		vrms_log(LOG_WARNING, "%s: %s", id->name, error.text);
	}
	return true;
}
