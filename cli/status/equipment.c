/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/status/equipment.h"

#include <sys/stat.h>
#include <sys/statvfs.h>

#include "cli/doctor/fenceable.h"
#include "cli/status/answers.h"
#include "cluster/devices.h"
#include "common/field.h"
#include "hypervisor/domain_xml.h"
#include "lvm/call.h"
#include "lvm/group.h"

enum { STORAGE_MS = 10000 };

static json_t *describe_device(const struct vrms_cib *cib, int device)
{
	const struct vrms_cib_resource *resource = vrms_cib_resource(cib, device);
	json_t *hosts = json_array(), *unable = json_array();

	VRMS_EACH_NODE (host, cib) {
		if (host->kind == VRMS_CIB_NODE_GUEST ||
		    !vrms_devices_can_fence(cib, device, host_at, VRMS_CIB_NONE)) {
			continue;
		}
		vrms_field_append(hosts, host->name);
		if (vrms_fence_device_obstacle(cib, host_at, NULL, device) != VRMS_OBSTACLE_NONE) {
			vrms_field_append(unable, host->name);
		}
	}
	return json_pack("{s:s, s:s?, s:b, s:b, s:o, s:o}", "name", resource->id, "agent",
			 resource->type, "enabled",
			 vrms_devices_are_on(cib) && vrms_devices_is_enabled(cib, device),
			 "second_opinion", vrms_devices_is_verdict(cib, device), "hosts", hosts,
			 "cannot_fence", unable);
}

json_t *vrms_equipment_fence_devices(const struct vrms_cib *cib)
{
	json_t *rows = json_array();

	VRMS_EACH_RESOURCE (resource, cib) {
		if (strcmp(resource->class ?: "", "stonith") == 0) {
			json_array_append_new(rows, describe_device(cib, resource_at));
		}
	}
	return rows;
}

/* Returns the length of the longest directory that both paths lie in, with its last slash. */
static size_t common_directory(const char *one, const char *other)
{
	size_t length = 0;

	for (size_t i = 0; one[i] != '\0' && one[i] == other[i]; i++) {
		length = one[i] == '/' ? i + 1 : length;
	}
	return length;
}

/* Notes the file system of a disk image.  Its name is the directory that holds all of its images.
 * `systems` maps a device number to a row. */
static void add_image(json_t *systems, const char *path)
{
	struct statvfs space;
	struct stat file;
	char device[32];

	if (path[0] != '/' || stat(path, &file) < 0 || !S_ISREG(file.st_mode) ||
	    statvfs(path, &space) < 0) {
		return;
	}
	snprintf(device, sizeof(device), "%ju", (uintmax_t)file.st_dev);
	json_t *row = vrms_field_need(systems, device, json_object);
	const char *known = vrms_field_has(row, "name") ? vrms_field_text(row, "name") : path;

	json_object_set_new(row, "name", json_stringn(path, common_directory(path, known)));
	vrms_field_set_text(row, "kind", "directory");
	vrms_field_set_int(row, "bytes", (json_int_t)(space.f_blocks * space.f_frsize));
	vrms_field_set_int(row, "free_bytes", (json_int_t)(space.f_bavail * space.f_frsize));
	vrms_field_add(row, "disks", 1);
}

/* Returns {vms, systems}: the VMs with their disks, and the file systems of those. */
static json_t *find_disks(json_t *vms)
{
	json_t *systems = json_object();

	VRMS_EACH (vm, vms) {
		struct vrms_domain_xml *xml VRMS_CLEANUP(vrms_domain_xml_freep) =
		    vrms_domain_xml_load(vrms_field_text(vm, "config"), NULL);

		for (size_t i = 0; xml != NULL && i < xml->drive_count; i++) {
			const struct vrms_domain_drive *drive = &xml->drives[i];
			const char *source = drive->path[0] != '\0' ? drive->path : drive->type;

			if (drive->has_source) {
				vrms_field_push(vm, "disks",
						json_sprintf("%s %s", drive->target, source));
				add_image(systems, drive->path);
			}
		}
	}
	return json_pack("{s:O, s:o}", "vms", vms, "systems", systems);
}

/* Returns the size of a volume group, or the reason why it is not known. */
static json_t *measure_group(json_t *name)
{
	json_auto_t *devices = json_array(), *rows = NULL;
	const char *group = json_string_value(name);
	struct vrms_error error;

	if (vrms_vg_devices(group, devices, &error) < 0 ||
	    vrms_lvm_report(devices, "vgs", "vg_size,vg_free,lv_count", group, &rows, &error) < 0) {
		return json_pack("{s:s}", "error", error.text);
	}
	const json_t *row = json_array_get(rows, 0);

	return json_pack("{s:I, s:I, s:I}", "bytes", (json_int_t)vrms_lvm_number(row, "vg_size"),
			 "free_bytes", (json_int_t)vrms_lvm_number(row, "vg_free"), "disks",
			 (json_int_t)vrms_lvm_number(row, "lv_count"));
}

void vrms_equipment_add_storage(json_t *status)
{
	json_auto_t *found =
	    vrms_run_within(find_disks, json_object_get(status, "vms"), STORAGE_MS);
	json_auto_t *groups = vrms_vg_names();
	json_t *storage = vrms_field_need(status, "storage", json_array);

	if (found == NULL) {
		json_array_append_new(storage,
				      json_pack("{s:s}", "error", "the VMs' files do not answer"));
	} else {
		vrms_field_copy(status, found, "vms");
	}
	VRMS_EACH_MEMBER (device, row, json_object_get(found, "systems")) {
		json_array_append(storage, row);
	}
	VRMS_EACH (name, groups) {
		json_t *row = vrms_run_within(measure_group, name, STORAGE_MS)
				  ?: json_pack("{s:s}", "error", "LVM does not answer");

		json_object_set(row, "name", name);
		vrms_field_set_text(row, "kind", "group");
		json_array_append_new(storage, row);
	}
}
