/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/command/restore_hold.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <unistd.h>

#include "backup/vm/cluster_config.h"
#include "backup/vm/config_file.h"
#include "cluster/vm_off.h"
#include "common/alloc.h"
#include "common/parse.h"
#include "common/process.h"
#include "common/word_list.h"
#include "hypervisor/firmware_files.h"
#include "hypervisor/records/overlay_record.h"
#include "hypervisor/records/restore_record.h"
#include "pacemaker/cib_change.h"
#include "pacemaker/cib_edit.h"
#include "pacemaker/cib_off.h"

#define FIRMWARE "firmware"

static bool is_set(const struct vrms_format *value)
{
	return value->text[0] != '\0';
}

/* ---- planning */

static void add_word(struct vrms_format *list, const char *word)
{
	if (word != NULL && !vrms_text_has_word(list->text, ",", word)) {
		vrms_format_append(list, "%s%s", is_set(list) ? "," : "", word);
	}
}

/* Returns what the VM will take from the place at its next start, or NULL. */
static const char *find_changed(const struct vrms_restore_request *request,
				const struct vrms_restore_place *place)
{
	if (!place->part->is_disk) {
		return request->cli->output == NULL ? FIRMWARE : NULL;
	}
	if (vrms_restore_moves_disks(request)) {
		return place->part->name;
	}
	if (place->own_item != NULL) {
		return place->own_item->target;
	}
	return vrms_image_is_same(place->path, place->part->source) ? place->part->name : NULL;
}

static void describe_command(struct vrms_restore_hold *hold,
			     const struct vrms_restore_place *places, size_t count)
{
	const struct vrms_restore_request *request = hold->request;
	uint64_t sum = request->point->sequence ^ (uint64_t)request->point->time_s << 32;

	for (const struct vrms_restore_place *place = places; place < places + count; place++) {
		char *text VRMS_CLEANUP(vrms_freep) =
		    vrms_xasprintf("%" PRIu64 " %s=%s", sum, place->part->name,
				   place->inventory.items->name);

		sum = vrms_checksum(text, strlen(text));
		add_word(&hold->will_change, find_changed(request, place));
		if (place->own_item != NULL && place->own_item->kind == VRMS_ITEM_BACKING) {
			add_word(&hold->lowered, place->own_item->target);
		}
	}
	hold->command = vrms_format("%016" PRIx64, sum);
	VRMS_EACH_FIRMWARE_PART (part) {
		if (request->cli->define && vrms_point_find_file(request->point, *part) != NULL) {
			add_word(&hold->will_change, FIRMWARE);
		}
	}
}

/* Of two restores at once, the first to end would let the VM start while the other one writes. */
static int refuse_living(const struct vrms_restore_hold *hold, struct vrms_error *error)
{
	const struct vrms_cluster *cluster = hold->request->restored_vm->cluster;
	const char *record = hold->request->restored_vm->record.text;
	const struct vrms_format host = vrms_restore_record_get(record, "host");
	pid_t pid =
	    (pid_t)vrms_int_or(vrms_restore_record_get(record, "pid").text, 1, INT32_MAX, 0);

	if (cluster != NULL && is_set(&host) &&
	    strcmp(host.text, vrms_cluster_node(cluster)) != 0) {
		const struct vrms_cib *cib = vrms_cluster_cib(cluster);
		int node = vrms_cib_find_node(cib, host.text);

		if (node < 0 || !vrms_cib_node(cib, node)->is_online) {
			return 0;
		}
		return vrms_error_set(error, -EBUSY,
				      "a restore of this VM may still run on host '%s': repeat it "
				      "there, or use --force if you know that it has ended",
				      host.text);
	}
	if (pid > 0 && pid != getpid() && vrms_process_is_alive(pid) &&
	    vrms_process_is_named(pid, "vrms-backup")) {
		return vrms_error_set(error, -EBUSY, "process %d is restoring this VM", (int)pid);
	}
	return 0;
}

static int refuse_incomplete(const struct vrms_restore_hold *hold, struct vrms_error *error)
{
	struct vrms_format both = hold->will_change, changed = hold->changed;

	for (char *rest = changed.text, *word; (word = strtok_r(rest, ",", &rest)) != NULL;) {
		add_word(&both, word);
	}
	if (strcmp(both.text, hold->will_change.text) == 0) {
		return 0;
	}
	return vrms_error_set(
	    error, -EUCLEAN,
	    "a restore from %s has broken off in '%s', and this one would not "
	    "replace all of that: repeat that command first",
	    vrms_restore_record_get(hold->request->restored_vm->record.text, "point").text,
	    hold->changed.text);
}

int vrms_restore_hold_plan(struct vrms_restore_hold *hold,
			   const struct vrms_restore_request *request,
			   const struct vrms_restore_place *places, size_t count,
			   struct vrms_error *error)
{
	const struct vrms_restored_vm *vm = request->restored_vm;

	hold->request = request;
	hold->resource = vrms_format("%s", vrms_cluster_resource(vm->cluster, vm->vm) ?: "");
	if (is_set(&hold->resource)) {
		hold->in_cib = vm->record;
	}
	hold->managed = vrms_restore_record_get(hold->in_cib.text, "managed");
	hold->changed = vrms_restore_record_get(vm->record.text, "changed");
	describe_command(hold, places, count);
	int rc = request->cli->force ? 0 : refuse_living(hold, error);

	if (rc == 0) {
		rc = refuse_incomplete(hold, error);
	}
	if (rc < 0) {
		return rc;
	}
	return strcmp(vrms_restore_record_get(vm->record.text, "command").text,
		      hold->command.text) == 0;
}

bool vrms_restore_hold_has_changed(const struct vrms_restore_hold *hold,
				   const struct vrms_restore_place *place)
{
	return place->own_item != NULL &&
	       vrms_text_has_word(hold->changed.text, ",", place->own_item->target);
}

/* ---- writing */

enum state { RUNNING, BROKEN_OFF, GONE };

static struct vrms_format make_record(const struct vrms_restore_hold *hold, enum state state)
{
	const struct vrms_point *point = hold->request->point;
	const struct vrms_cluster *cluster = hold->request->restored_vm->cluster;
	struct vrms_format record = {0};

	if (state == GONE) {
		return record;
	}
	vrms_restore_record_add(&record, "changed", hold->changed.text);
	vrms_restore_record_add(&record, "command", hold->command.text);
	vrms_restore_record_add(&record, "managed", hold->managed.text);
	vrms_restore_record_add(&record, "in_cib", is_set(&hold->resource) ? "1" : NULL);
	if (state == RUNNING) {
		vrms_restore_record_add(&record, "host",
					cluster != NULL ? vrms_cluster_node(cluster) : NULL);
		vrms_restore_record_add(&record, "pid", vrms_format("%d", (int)getpid()).text);
	}
	vrms_restore_record_add(&record, "point",
				vrms_format("%s@%" PRIu64, point->vm, point->sequence).text);
	return record;
}

struct change {
	struct vrms_restore_hold hold; /* as the change leaves it */
	const struct vrms_restore_hold *before;
	enum state state;
	const char *config;
};

static const char *own_value(const struct vrms_cib_edit *edit, const xmlNode *primitive,
			     const char *sets, const char *name)
{
	return vrms_xml_get(vrms_cib_edit_own_pair(edit, primitive, sets, name), "value") ?: "";
}

/* The agent would take a restored device for the outdated image below these overlays. */
static void forget_overlays(const struct vrms_restore_hold *hold, struct vrms_cib_edit *edit,
			    xmlNode *primitive)
{
	char *old VRMS_CLEANUP(vrms_freep) =
	    vrms_xstrdup(own_value(edit, primitive, "meta_attributes", VRMS_OVERLAY_ATTRIBUTE));
	char *kept VRMS_CLEANUP(vrms_freep) = vrms_xcalloc(strlen(old) + 2, 1);

	for (char *rest = old, *entry; (entry = strtok_r(rest, " ", &rest)) != NULL;) {
		const struct vrms_format target =
		    vrms_format("%.*s", (int)strcspn(entry, ".="), entry);

		if (!vrms_text_has_word(hold->lowered.text, ",", target.text)) {
			strcat(strcat(kept, kept[0] != '\0' ? " " : ""), entry);
		}
	}
	vrms_cib_edit_pair(edit, primitive, "meta_attributes", VRMS_OVERLAY_ATTRIBUTE, kept);
}

/* Both attributes change at once, or Pacemaker would restart a VM that has just been started. */
static int edit_cib(void *context, const char *before, char **ret_after, struct vrms_error *error)
{
	struct change *change = context;
	struct vrms_restore_hold *hold = &change->hold;
	struct vrms_cib_edit edit VRMS_CLEANUP(vrms_cib_edit_done) = {0};
	char *merged VRMS_CLEANUP(vrms_freep) = NULL;
	bool sets_managed = false;
	int rc = change->config == NULL ? 0
					: vrms_cluster_config_merge(before, change->config, &merged,
								    &sets_managed, error);

	if (rc == 0) {
		rc = vrms_cib_edit_open(&edit, merged ?: before, error);
	}
	if (rc < 0) {
		return rc;
	}
	xmlNode *primitive =
	    vrms_xml_search(edit.configuration, "primitive", "id", hold->resource.text);
	const char *found = own_value(&edit, primitive, "instance_attributes", VRMS_RESTORE_PARAM);

	if (primitive == NULL || strcmp(found, change->before->in_cib.text) != 0) {
		return vrms_error_set(error, -ECANCELED,
				      "somebody else has changed the restore's record in resource "
				      "'%s', or has renamed or deleted that",
				      hold->resource.text);
	}
	if (found[0] == '\0' || sets_managed) {
		hold->managed =
		    vrms_format("%s", own_value(&edit, primitive, "meta_attributes", "is-managed"));
	}
	if (change->state == GONE && hold->has_begun && is_set(&hold->lowered)) {
		forget_overlays(hold, &edit, primitive);
	}
	hold->in_cib = make_record(hold, change->state);
	vrms_cib_edit_pair(&edit, primitive, "instance_attributes", VRMS_RESTORE_PARAM,
			   hold->in_cib.text);
	vrms_cib_edit_pair(&edit, primitive, "meta_attributes", "is-managed",
			   change->state == GONE ? hold->managed.text : "false");
	rc = vrms_cib_edit_text(&edit, ret_after, error);
	if (rc == 0 && *ret_after == NULL) {
		*ret_after = VRMS_TAKE(merged);
	}
	return rc;
}

static int write_cib(struct vrms_restore_hold *hold, enum state state, const char *config,
		     struct vrms_error *error)
{
	struct change change = {*hold, hold, state, config};
	int rc = is_set(&hold->resource)
		     ? vrms_cib_commit(&(struct vrms_cib_commit){edit_cib, &change}, error)
		     : 0;

	if (rc == 0) {
		*hold = change.hold;
	}
	return rc;
}

/* *ret_live stays NULL if libvirt has no such domain, or has not answered the probe either. */
static int open_domain(const struct vrms_restored_vm *vm, struct vrms_live **ret_live,
		       struct vrms_error *error)
{
	int rc = vm->lacks_libvirt ? 0 : vrms_live_open(vm->connect, vm->vm, ret_live, error);

	return rc == -ENOENT ? 0 : rc;
}

/* The record stops neither "virsh create" nor a start from a managed save image. */
static int refuse_started(const struct vrms_restored_vm *vm, struct vrms_error *error)
{
	struct vrms_live *live VRMS_CLEANUP(vrms_live_closep) = NULL;
	bool is_active = false;
	int rc = open_domain(vm, &live, error);

	if (rc == 0 && live != NULL) {
		rc = vrms_live_is_active(live, &is_active, error);
	}
	return is_active ? vrms_error_set(error, -EREMOTE, "VM '%s' has been started", vm->vm) : rc;
}

/* With a NULL definition, libvirt keeps the one that it has now. */
static int write_libvirt(struct vrms_restore_hold *hold, enum state state, const char *xml,
			 struct vrms_error *error)
{
	const struct vrms_restored_vm *vm = hold->request->restored_vm;
	struct vrms_live *live VRMS_CLEANUP(vrms_live_closep) = NULL;
	char *present VRMS_CLEANUP(vrms_freep) = NULL;
	int rc = xml == NULL && hold->is_in_libvirt ? open_domain(vm, &live, error) : 0;

	if (live != NULL) {
		rc = vrms_live_xml(live, true, &present, error);
	}
	if (rc < 0 || (xml == NULL && live == NULL)) {
		return rc;
	}
	char *text VRMS_CLEANUP(vrms_freep) =
	    VRMS_ALLOCATED(vrms_restore_record_put(xml ?: present, make_record(hold, state).text));

	rc = live != NULL ? vrms_live_redefine(live, text, error)
			  : vrms_live_define(vm->connect, text, error);
	hold->is_in_libvirt |= rc == 0;
	return rc;
}

/* What was begun before the hold may have ended in a running VM. */
static int check_held(const char *vm, const char *resource, struct vrms_error *error)
{
	struct vrms_cluster *cluster VRMS_CLEANUP(vrms_cluster_closep) = NULL;
	int rc = vrms_cluster_wait_idle(error);

	if (rc == 0) {
		rc = vrms_cluster_open(&cluster, error);
	}
	if (rc < 0) {
		return rc;
	}
	const struct vrms_cib *cib = vrms_cluster_cib(cluster);
	int index = vrms_cib_find_resource(cib, resource);

	if (index >= 0 && vrms_off_refuse_active(cib, vm, index, error) < 0) {
		return -EREMOTE;
	}
	if (index >= 0 && vrms_cib_is_managed(cib, index, VRMS_CIB_NONE)) {
		return vrms_error_set(
		    error, -EBUSY,
		    "another set of meta attributes overrides is-managed=false of resource '%s'",
		    resource);
	}
	return vrms_cib_check_stopped(cib, index, error);
}

int vrms_restore_hold_begin(struct vrms_restore_hold *hold, struct vrms_error *error)
{
	const struct vrms_restored_vm *vm = hold->request->restored_vm;
	int rc = write_cib(hold, RUNNING, NULL, error);

	if (rc == 0 && is_set(&hold->resource)) {
		rc = check_held(vm->vm, hold->resource.text, error);
	}
	if (rc < 0) {
		return rc;
	}
	hold->is_in_libvirt = vm->is_defined;
	rc = write_libvirt(hold, RUNNING, NULL, error);
	if (rc == 0) {
		return 0;
	}
	hold->is_in_libvirt = false;
	/* libvirt may no longer accept the definition that is going to be replaced. */
	return hold->request->cli->define ? 0 : rc;
}

int vrms_restore_hold_change(struct vrms_restore_hold *hold, const char *xml,
			     struct vrms_error *error)
{
	const struct vrms_format before = hold->changed;
	int rc = refuse_started(hold->request->restored_vm, error);

	hold->changed = hold->will_change;
	if (rc == 0) {
		rc = write_cib(hold, RUNNING, NULL, error);
	}
	if (rc == 0) {
		rc = write_libvirt(hold, RUNNING, xml, error);
	}
	hold->changed = rc == 0 ? hold->changed : before;
	hold->has_begun = rc == 0;
	return rc < 0 ? rc : refuse_started(hold->request->restored_vm, error);
}

int vrms_restore_hold_end(struct vrms_restore_hold *hold, const char *config,
			  struct vrms_error *error)
{
	bool was_held = is_set(&hold->resource);

	if (config != NULL) {
		char *id VRMS_CLEANUP(vrms_freep) = NULL, *path VRMS_CLEANUP(vrms_freep) = NULL;
		int rc = vrms_config_file_find(config, &id, &path, error);

		if (rc == 0) {
			hold->resource = vrms_format("%s", id);
			rc = write_cib(hold, RUNNING, config, error);
		}
		if (rc < 0) {
			return vrms_error_wrap(error, rc, "cluster configuration");
		}
		printf("cluster configuration written\n");
	}
	int rc = write_libvirt(hold, GONE, NULL, error);

	if (rc == 0) {
		rc = write_cib(hold, GONE, NULL, error);
	}
	if (rc == 0 && was_held && !vrms_cib_is_true(hold->managed.text, true)) {
		printf("resource '%s' was unmanaged before, and stays so (crm_resource "
		       "--resource %s --meta --delete-parameter is-managed)\n",
		       hold->resource.text, hold->resource.text);
	}
	return rc;
}

void vrms_restore_hold_fail(struct vrms_restore_hold *hold)
{
	enum state state = hold->has_begun || is_set(&hold->changed) ? BROKEN_OFF : GONE;
	bool has_resource = is_set(&hold->in_cib);
	bool is_gone = write_libvirt(hold, state, NULL, NULL) == 0;

	is_gone &= !has_resource || write_cib(hold, state, NULL, NULL) == 0;
	if ((state != GONE || !is_gone) && (has_resource || hold->is_in_libvirt)) {
		VRMS_CLI_SAY("note: VM '%s' %scannot start until the same command has "
			     "finished the restore\n",
			     hold->request->restored_vm->vm,
			     has_resource ? "stays unmanaged, and " : "");
	}
}
