/* The commands "vrms storage list" and "vrms storage show".
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */

#include "cli/storage/commands.h"
#include "cli/volume/peers.h"
#include "lvm/call.h"
#include "lvm/group.h"
#include "cli/domain/lookup.h"
#include "common/units.h"

static struct vrms_quantity size_of(const json_t *row, const char *key)
{
	return vrms_units_capacity(vrms_field_int(row, key) >> 20 << 20);
}

static int describe_group(struct vrms_task *task, const char *name, struct vrms_columns *table)
{
	json_auto_t *devices = json_array();
	json_auto_t *rows = NULL;
	int rc = vrms_vg_devices(name, devices, task->error);

	if (rc < 0) {
		return rc;
	}
	rc = vrms_lvm_report(devices, "vgs", "vg_size,vg_free,lv_count,vg_missing_pv_count", name,
			     &rows, task->error);

	if (rc < 0) {
		return rc;
	}
	const json_t *row = json_array_get(rows, 0);
	char *luns VRMS_CLEANUP(vrms_freep) = vrms_lvm_join(devices, "", " ");
	json_t *group = json_pack("{ss sO}", "name", name, "devices", devices);

	vrms_field_set_int(group, "bytes", vrms_lvm_number(row, "vg_size"));
	vrms_field_set_int(group, "free_bytes", vrms_lvm_number(row, "vg_free"));
	vrms_field_set_int(group, "volume_count", vrms_lvm_number(row, "lv_count"));
	vrms_columns_add(table, name, size_of(group, "bytes").text,
			 size_of(group, "free_bytes").text, vrms_field_text(row, "lv_count"), luns);
	vrms_task_report(task, "groups", group);
	if (vrms_lvm_number(row, "vg_missing_pv_count") != 0) {
		return vrms_error_set(task->error, VRMS_TASK_NOT_SO,
				      "this host does not see all LUNs of %s", name);
	}
	return 0;
}

static int list_groups(struct vrms_task *task, const json_t *names)
{
	struct vrms_columns table VRMS_CLEANUP(vrms_columns_done) = {0};
	int rc = 0;

	vrms_columns_add(&table, "group", "size", "free", "volumes", "LUNs");

	vrms_field_need(task->report, "groups", json_array);
	VRMS_EACH (name, names) {
		int one = describe_group(task, json_string_value(name), &table);

		rc = one < 0 ? one : rc;
	}
	if (table.row_count > 1) {
		vrms_task_print_table(task, &table);
	}
	return rc;
}

int vrms_storage_work_list(struct vrms_task *task)
{
	json_auto_t *names = vrms_vg_names();

	if (json_array_size(names) == 0) {
		vrms_task_print(task, "notes",
				"no volume group yet: vrms storage add GROUP DEVICE...");
	}
	return list_groups(task, names);
}

static json_t *describe_volume(struct vrms_task *task, const char *path, const json_t *volume,
			       json_t *mappings)
{
	json_auto_t *states =
	    json_pack("{ss ss ss ss ss}", VRMS_LV_READY, "ready", VRMS_LV_NEW, "unfinished",
		      VRMS_LV_DIRTY, "to be wiped", VRMS_LV_GONE, "removed", "", "foreign");
	json_t *row =
	    json_pack("{ss sI ss sn s[]}", "path", path, "bytes", vrms_field_int(volume, "bytes"),
		      "state", vrms_field_text(states, vrms_field_text(volume, "tag")), "vm",
		      "hosts");

	for (const struct vrms_managed_vm *at = task->vms; at != NULL; at = at->next) {
		if (vrms_field_has(at->disks, path)) {
			vrms_field_set_text(row, "vm", at->name);
		}
	}
	VRMS_EACH_MEMBER (host, mapped, mappings) {
		if (vrms_field_has(mapped, path)) {
			vrms_field_append(json_object_get(row, "hosts"), host);
		}
	}
	return row;
}

int vrms_storage_work_show(struct vrms_task *task)
{
	struct vrms_columns table VRMS_CLEANUP(vrms_columns_done) = {0};
	json_auto_t *volumes = NULL;
	json_t *mappings = NULL;
	int rc = vrms_lvm_volumes(task->args[0], &volumes, task->error);

	if (rc < 0) {
		return rc;
	}
	rc = vrms_managed_vms_open(task);

	if (rc < 0) {
		return rc;
	}
	if (vrms_peers_ask(task, json_pack("{ss}", "verb", "mappings"), true, &mappings) < 0) {
		vrms_task_print(task, "notes", "no volume can be freed now: %s", task->error->text);
	}
	vrms_field_need(task->report, "volumes", json_array);
	vrms_columns_add_row(&table, NULL, 0);
	vrms_columns_add(&table, "volume", "size", "state", "VM", "mapped on");
	VRMS_EACH_MEMBER (path, volume, volumes) {
		json_t *row = describe_volume(task, path, volume, mappings);
		char *hosts VRMS_CLEANUP(vrms_freep) =
		    vrms_lvm_join(json_object_get(row, "hosts"), "", " ");

		vrms_columns_add(&table, path, size_of(row, "bytes").text,
				 vrms_field_text(row, "state"),
				 json_string_value(json_object_get(row, "vm")) ?: "-", hosts);
		vrms_task_report(task, "volumes", row);
	}
	rc = list_groups(task, vrms_task_own(task, json_pack("[s]", task->args[0])));
	vrms_task_print_table(task, &table);
	return rc;
}
