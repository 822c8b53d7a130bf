/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/vm/disks/volumes.h"

#include <errno.h>
#include <string.h>
#include <sys/param.h>

#include "agents/vm/vm_record.h"
#include "common/child.h"
#include "common/field.h"
#include "common/log.h"
#include "lvm/call.h"
#include "lvm/domain.h"
#include "lvm/group.h"

#define FULL_UNTIL "full-until" /* a kind of number (vm_record.h) */

enum {
	ANSWER_PERCENT = 20,
	RESERVE_MS = 4000, /* ending a child that hangs takes three seconds */
	MAP_TARGET_MS = 120000,
	UNMAP_TARGET_MS = 5000,
	ERRORS_PERCENT = 50,
	ERRORS_MS_MAX = 15000,
	FULL_MS = 5 * 60 * 1000,
	ERRORS_BYTES = 1024,
	ROOM_BYTES_MIN = 2 << 20, /* the largest cluster of qcow2 */
};

static int64_t half_of_rest_ms(const struct vrms_vm *vm)
{
	return vrms_ocf_call_left_ms(vm->call, RESERVE_MS) / 2;
}

static int run(const struct vrms_vm *vm, const char *const *argv, int64_t timeout_ms,
	       struct vrms_error *error)
{
	struct vrms_child_result result VRMS_CLEANUP(vrms_child_result_done) = {0};

	if (vrms_vm_run_program(vm, argv, timeout_ms + 1, &result, error) < 0) {
		return -EIO;
	}
	if (result.exit_code != 0) {
		return vrms_error_set(error, -EIO, "%s", vrms_child_last_line(result.errors));
	}
	return 0;
}

/* --- Mapping ---------------------------------------------------------------------------------- */

int vrms_vm_map_volumes(const struct vrms_vm *vm, struct vrms_lv_use *use, struct vrms_error *error)
{
	return vrms_lv_use_for_start(use, vm->xml_text, error) < 0 ? -EIO : 0;
}

/* Returns the definition's volumes as a new object {path: true if the VM only reads it}. */
static json_t *list_volumes(const char *xml, const struct vrms_inventory_host *host)
{
	struct vrms_inventory inventory VRMS_CLEANUP(vrms_inventory_done) = {0};
	json_t *volumes = json_object();

	if (xml == NULL || vrms_inventory_read(&inventory, xml, "the definition", host, NULL) < 0) {
		return volumes;
	}
	VRMS_EACH_ITEM (item, &inventory) {
		json_auto_t *path = vrms_lv_of_item(item);

		if (path != NULL) {
			json_object_set_new(volumes, json_string_value(path),
					    json_boolean(item->use == VRMS_USE_READ));
		}
	}
	return volumes;
}

/* Runs "vrms storage VERB" on the migration's target for the volumes of the running domain, because
 * `config` may name other disks by now. */
static int ask_target(struct vrms_vm *vm, const char *uuid, const char *verb, int64_t timeout_ms,
		      struct vrms_error *error)
{
	char *running VRMS_CLEANUP(vrms_freep) = NULL;

	if (!vrms_vg_is_any()) {
		return 0;
	}
	vm->hypervisor->deadline_ms = vrms_vm_share_ms(vm, ANSWER_PERCENT);
	bool is_known = vm->hypervisor->ops->get_xml(vm->hypervisor, uuid, &running, NULL) == 0;
	json_auto_t *volumes =
	    list_volumes(is_known ? running : vm->xml_text, &vrms_inventory_here);
	const char *const words[] = {"vrms", "storage", verb, "--on", vm->call->migrate_target};
	size_t count = VRMS_COUNT_OF(words);
	const char **argv VRMS_CLEANUP(vrms_freep) =
	    calloc(count + json_object_size(volumes) + 1, sizeof(*argv));

	if (argv == NULL) {
		return vrms_error_set(error, -EIO, "out of memory");
	}
	memcpy(argv, words, sizeof(words));
	VRMS_EACH_MEMBER (path, is_read_only, volumes) {
		argv[count++] = path;
	}
	return json_object_size(volumes) == 0 ? 0 : run(vm, argv, timeout_ms, error);
}

int vrms_vm_map_volumes_on_target(struct vrms_vm *vm, const char *uuid, struct vrms_error *error)
{
	return ask_target(vm, uuid, "activate", MIN(half_of_rest_ms(vm), MAP_TARGET_MS), error);
}

void vrms_vm_unmap_volumes_on_target(struct vrms_vm *vm, const char *uuid)
{
	int64_t timeout_ms = MIN(half_of_rest_ms(vm), UNMAP_TARGET_MS);
	struct vrms_error error;

	if (timeout_ms > 0 && ask_target(vm, uuid, "deactivate", timeout_ms, &error) < 0) {
		vrms_log(LOG_WARNING, "%s: a volume stays mapped on host %s: %s", vrms_vm_name(vm),
			 vm->call->migrate_target, error.text);
	}
}

/* A volume that is only read may be the base of another VM too. */
static bool is_open(const char *path)
{
	json_auto_t *mappings = NULL;

	return vrms_lv_mappings(&mappings, NULL) == 0 && vrms_field_true(mappings, path);
}

/* No header is read, because a stop must not wait for storage that hangs. */
void vrms_vm_unmap_volumes(const struct vrms_vm *vm)
{
	json_auto_t *volumes = vrms_vg_is_any() ? list_volumes(vm->xml_text, NULL) : NULL;

	VRMS_EACH_MEMBER (path, is_read_only, volumes) {
		if (json_is_true(is_read_only) &&
		    (half_of_rest_ms(vm) < VRMS_LV_UNMAP_MS / 2 || is_open(path))) {
			continue;
		}
		int64_t timeout_ms = MIN(half_of_rest_ms(vm), VRMS_LV_UNMAP_MS);
		struct vrms_error error = {"no time is left"};

		if (timeout_ms == 0 || vrms_lv_unmap(path, timeout_ms, &error) < 0) {
			vrms_log(LOG_WARNING, "%s stays mapped: %s", path, error.text);
		}
	}
}

/* --- No space --------------------------------------------------------------------------------- */

/* Returns the drive that an entry such as "vda: no space" is about, or NULL for another error or a
 * disk that is no volume. */
static const struct vrms_domain_drive *find_full(const struct vrms_domain_xml *xml,
						 const char *entry)
{
	for (size_t i = 0; i < xml->drive_count; i++) {
		size_t length = strlen(xml->drives[i].target);

		if (strncmp(entry, xml->drives[i].target, length) == 0 &&
		    strcmp(entry + length, ": no space") == 0 && vrms_lv_is(xml->drives[i].path)) {
			return &xml->drives[i];
		}
	}
	return NULL;
}

/* Linux also reports ENOSPC when a thin LUN's pool is full (scsi_check_sense(), "space allocation
 * failed").  A volume never shrinks, so it is extended only when the image has reached its end. */
static void make_room(struct vrms_vm *vm, const char *uuid, const struct vrms_domain_drive *drive)
{
	const char *name = vrms_vm_name(vm), *path = drive->path;
	struct vrms_error error;
	int64_t room_bytes;
	bool is_extended = false;

	if (vm->hypervisor->storage->get_disk_room(vm->hypervisor, uuid, drive->target, &room_bytes,
						   &error) < 0) {
		vrms_error_wrap(&error, 0, "%s stays paused: it is not known whether %s is full",
				name, path);
	} else if (room_bytes >= ROOM_BYTES_MIN) {
		vrms_error_set(
		    &error, 0,
		    "%s stays paused: %s has room, but the array has no space for its LUN", name,
		    path);
	} else if (run(vm, VRMS_ARGV("vrms", "storage", "extend", "--timeout=5s", path),
		       half_of_rest_ms(vm), &error) < 0) {
		vrms_error_wrap(&error, 0, "%s stays paused: %s is full, and cannot be extended",
				name, path);
	} else {
		vrms_error_set(&error, 0, "%s: %s was full, and is extended", name, path);
		is_extended = true;
	}
	vrms_log(is_extended ? LOG_NOTICE : LOG_ERR, "%s", error.text);
	vrms_lvm_note(is_extended ? "extended" : "full", error.text);
}

/* QEMU forgets the errors when somebody resumes the guest, until the write has failed again.  A
 * guest may wait for room for hours, so one question that a restart of libvirtd or another job
 * makes fail must not end it: the last answer holds for FULL_MS. */
static bool read_full_disks(const struct vrms_vm *vm, const struct vrms_domain_id *id,
			    char ret_errors[ERRORS_BYTES])
{
	struct vrms_hypervisor *hypervisor = vm->hypervisor;
	struct vrms_domain_view domain;

	hypervisor->deadline_ms = vrms_vm_share_up_to_ms(vm, ERRORS_PERCENT, ERRORS_MS_MAX);
	for (int attempt = 0; attempt < 2; attempt++) {
		if (hypervisor->storage->get_disk_errors(hypervisor, id->uuid, ret_errors,
							 ERRORS_BYTES, NULL) < 0) {
			ret_errors[0] = '\0';
			break;
		}
		if (ret_errors[0] != '\0') {
			bool is_full = strstr(ret_errors, ": error") == NULL;

			vrms_vm_number_write(vm->call->instance, FULL_UNTIL,
					     is_full ? vrms_vm_now_ms(vm) + FULL_MS
						     : VRMS_VM_NO_NUMBER);
			return is_full;
		}
		if (hypervisor->ops->find(hypervisor, id->name, &domain, NULL) == 0 &&
		    domain.state == VIR_DOMAIN_RUNNING) {
			return true;
		}
	}
	return vrms_vm_now_ms(vm) < vrms_vm_number_read(vm->call->instance, FULL_UNTIL);
}

bool vrms_vm_lacks_space(const struct vrms_vm *vm, const struct vrms_vm_look *look)
{
	char errors[ERRORS_BYTES];

	return look->health == VRMS_VM_IO_ERROR && read_full_disks(vm, &look->id, errors);
}

/* The VM is always resumed, because only a write shows whether there is space again.  QEMU repeats
 * the failed write, and pauses the VM again if it fails. */
bool vrms_vm_retry_full_disks(struct vrms_vm *vm, const struct vrms_domain_id *id)
{
	struct vrms_hypervisor *hypervisor = vm->hypervisor;
	char errors[ERRORS_BYTES];
	struct vrms_error error;

	if (!read_full_disks(vm, id, errors)) {
		return false;
	}
	vrms_log(LOG_WARNING, "%s: its storage was full (%s); trying to resume it", id->name,
		 errors);
	struct vrms_domain_xml *xml VRMS_CLEANUP(vrms_domain_xml_freep) =
	    vrms_vg_is_any() ? vrms_vm_read_domain(vm, id->uuid, NULL) : NULL;

	for (char *rest = errors, *entry; xml != NULL && (entry = strsep(&rest, ",")) != NULL;) {
		const struct vrms_domain_drive *drive = find_full(xml, entry + strspn(entry, " "));

		if (drive != NULL) {
			make_room(vm, id->uuid, drive);
		}
		hypervisor->deadline_ms = vrms_vm_share_ms(vm, ANSWER_PERCENT);
	}
	if (hypervisor->ops->resume(hypervisor, id->uuid, &error) < 0) {
		vrms_log(LOG_WARNING, "%s: %s", id->name, error.text);
	}
	return true;
}
