/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/vm/users.h"

#include "cli/domain/disk_guard.h"
#include "cli/domain/hosts.h"
#include "cli/domain/unfinished.h"
#include "cli/vm/fit.h"
#include "cli/vm/sync.h"
#include "cluster/vm_users.h"
#include "common/array.h"
#include "hypervisor/records/overlay.h"
#include "hypervisor/records/restore_record.h"
#include "lvm/domain.h"

/* A start waits no longer for a host, because the agent checks again. */
enum { START_ASK_MS = 10000 };

int vrms_users_list_items(struct vrms_task *task, const char *xml, json_t **ret_items)
{
	json_t *answer = NULL;
	int rc = vrms_hosts_ask(task, NULL, NULL,
				json_pack("{ss ss}", "verb", "inventory", "xml", xml), &answer);

	*ret_items = json_object_get(answer, "items");
	return rc;
}

const json_t *vrms_users_find_item(const json_t *items, enum vrms_item_kind kind,
				   const char *target)
{
	VRMS_EACH (item, items) {
		if (vrms_field_int(item, "kind") == kind &&
		    (target == NULL || vrms_field_is(item, "target", target))) {
			return item;
		}
	}
	return NULL;
}

/* ---- asking the hosts */

static json_t *list_resources(const struct vrms_task *task)
{
	json_t *rows = json_array();

	for (const struct vrms_managed_vm *at = task->vms; at != NULL; at = at->next) {
		if (at->id != NULL) {
			json_array_append_new(rows,
					      json_pack("{ss ss sb}", "name", at->name, "config",
							at->config, "active", at->host != NULL));
		}
	}
	return rows;
}

/* Takes over `subjects`, and the result belongs to the task. */
static struct vrms_conflicts ask(struct vrms_task *task, json_t *subjects, int timeout_ms)
{
	json_auto_t *resources = list_resources(task);
	const struct vrms_users_question question = {vrms_hosts_reachable(task, NULL),
						     vrms_task_own(task, subjects), resources,
						     timeout_ms};
	struct vrms_conflicts found = vrms_users_find(&question);

	vrms_task_adopt(task, found.rows);
	vrms_task_own(task, found.owned);
	return found;
}

struct vrms_users vrms_users_of_paths(struct vrms_task *task, const json_t *paths, const char *but)
{
	json_t *disks = json_object();

	VRMS_EACH (path, paths) {
		vrms_field_set_text(disks, json_string_value(path), "raw");
	}
	const struct vrms_conflicts found =
	    ask(task, json_pack("[{ss so}]", "name", but, "disks", disks), 0);
	struct vrms_users users = {vrms_task_own(task, json_object()), found.unknown, found.silent};

	for (size_t i = 0; i < found.count; i++) {
		vrms_field_set_text(users.of_path, found.rows[i].ours.name, found.rows[i].user);
	}
	for (const struct vrms_managed_vm *at = task->vms; at != NULL; at = at->next) {
		if (at->id != NULL && at->uuid == NULL && strcmp(at->name, but) != 0) {
			users.unknown = at->name;
		}
	}
	return users;
}

/* ---- deciding */

static const char *describe(struct vrms_task *task, const struct vrms_conflict *conflict)
{
	const struct vrms_item *ours = &conflict->ours, *theirs = &conflict->theirs;
	bool has_other_name = strcmp(ours->name, theirs->name) != 0;

	return vrms_task_text(task, "the %s %s is used by %s%s%s", ours->what, ours->name,
			      conflict->user,
			      has_other_name || strcmp(ours->what, theirs->what) != 0
				  ? vrms_task_text(task, " as its %s", theirs->what)
				  : "",
			      has_other_name ? vrms_task_text(task, " %s", theirs->name) : "");
}

/* A device or a port belongs to one host, so two VMs can both have it if they never meet. */
static bool can_meet(struct vrms_task *task, const struct vrms_managed_vm *vm,
		     const struct vrms_conflict *conflict)
{
	const struct vrms_managed_vm *user = task->vms;

	while (user != NULL && (user->id == NULL || strcmp(user->name, conflict->user) != 0)) {
		user = user->next;
	}
	return vrms_fit_may_run_on(task, vm, conflict->host) &&
	       (user == NULL || !vrms_fit_is_banned(task, user, conflict->host));
}

static int refuse_storage(struct vrms_task *task, const struct vrms_conflict *conflict)
{
	const char *advice = conflict->ours.use == VRMS_USE_READ ? ", which runs and writes to it"
			     : conflict->theirs.use == VRMS_USE_READ ? ", so it must not change"
			     : conflict->ours.kind == VRMS_ITEM_DISK
				 ? "; one that both may write needs <shareable/> in both"
				 : "; each VM needs its own";

	return vrms_error_set(task->error, -EBUSY, "%s%s", describe(task, conflict), advice);
}

int vrms_users_check_definition(struct vrms_task *task, const struct vrms_managed_vm *vm,
				const char *xml, const char *old)
{
	if (vrms_restore_record_refuse(vm->name, vrms_restore_record_find(xml).text, task->error) <
		0 ||
	    vrms_vg_check_domain(xml, old, task->error) < 0) {
		return -EPERM;
	}
	const struct vrms_conflicts found =
	    ask(task,
		json_pack("[{ss ss s{ss*}}]", "name", vm->name, "xml", xml, "old", "xml", old), 0);
	json_auto_t *notes = json_object();

	VRMS_EACH_IN (conflict, found.rows, found.count) {
		const char *text = describe(task, conflict);

		if (vrms_item_is_storage(&conflict->ours)) {
			if (conflict->ours.use != VRMS_USE_READ || conflict->is_active) {
				return refuse_storage(task, conflict);
			}
			text = vrms_task_text(task, "%s, which cannot be started while %s has it",
					      text, vm->name);
		} else if (conflict->ours.kind != VRMS_ITEM_MAC && !can_meet(task, vm, conflict)) {
			continue;
		} else if (!vrms_vm_options(task)->force) {
			return vrms_error_set(task->error, -EBUSY, "%s; --force gives it to both",
					      text);
		}
		vrms_field_set_bool(notes, text, true);
	}
	VRMS_EACH_MEMBER (text, unused, notes) {
		VRMS_SAY(task, "%s", text);
	}
	return 0;
}

int vrms_users_check_start(struct vrms_task *task, const struct vrms_managed_vm *first,
			   bool is_restart)
{
	json_auto_t *subjects = json_array();

	for (const struct vrms_managed_vm *at = first; at != NULL;
	     at = is_restart ? NULL : at->next_selected) {
		json_t *info = NULL;

		if (!is_restart && !vrms_managed_vm_is(at, "stopped")) {
			continue;
		}
		if (at->id != NULL ||
		    vrms_hosts_ask(task, at, at->host, VRMS_REQUEST("look"), &info) == 0) {
			json_array_append_new(subjects,
					      json_pack("{ss ss* sO*}", "name", at->name, "config",
							at->config, "xml",
							json_object_get(info, "definition")));
		}
	}
	if (json_array_size(subjects) == 0) {
		return 0;
	}
	const struct vrms_conflicts found = ask(task, json_incref(subjects), START_ASK_MS);

	VRMS_EACH_IN (conflict, found.rows, found.count) {
		if (vrms_item_is_storage(&conflict->ours) &&
		    (conflict->is_active || conflict->theirs.use == VRMS_USE_READ)) {
			return vrms_error_wrap(task->error, refuse_storage(task, conflict),
					       "%s is not started", conflict->subject);
		}
	}
	return 0;
}

/* ---- external snapshots */

struct original {
	struct vrms_task *task;
	const char *name;
};

static bool is_of_another_vm(void *context, const char *path)
{
	const struct original *vm = context;
	json_auto_t *paths = json_pack("[s]", path);

	return json_object_size(vrms_users_of_paths(vm->task, paths, vm->name).of_path) > 0;
}

int vrms_users_refuse_bases(struct vrms_task *task, const struct vrms_managed_vm *vm,
			    const json_t *items)
{
	struct original original = {task, vm->name};
	const struct vrms_overlay_clones clones = {is_of_another_vm, &original};

	if (vm->id == NULL) {
		return 0;
	}
	const char *recorded =
	    vrms_cib_meta(task->cib, vrms_managed_vm_resource(task, vm), VRMS_OVERLAY_ATTRIBUTE);

	VRMS_EACH (row, items) {
		struct vrms_item item = vrms_users_read_item(row);
		int rc =
		    vrms_overlay_refuse_base(&item, vm->config, recorded, &clones, task->error);

		if (rc < 0) {
			return rc;
		}
	}
	return 0;
}

int vrms_users_check_disks(struct vrms_task *task, struct vrms_managed_vm *vm)
{
	struct vrms_xml_edit definition VRMS_CLEANUP(vrms_xml_edit_done) = {0};
	json_t *items = NULL;
	int rc = vrms_managed_vm_check_disks(task, vm);

	if (rc == 0) {
		rc = vrms_unfinished_refuse(task, vm, NULL);
	}
	if (rc < 0 || vm->id == NULL || vm->host != NULL) {
		return rc;
	}
	rc = vrms_vm_sync_read(task, vm, &definition);
	if (rc < 0) {
		return rc;
	}
	rc = vrms_users_list_items(task, definition.text, &items);
	return rc < 0 ? rc : vrms_users_refuse_bases(task, vm, items);
}

int vrms_users_check_restart(struct vrms_task *task, struct vrms_managed_vm *vm)
{
	struct vrms_xml_edit definition VRMS_CLEANUP(vrms_xml_edit_done) = {0};
	json_t *items = NULL;

	/* The agent's stop writes the overlay into the definition. */
	if (vrms_hosts_saves_definition(task, vm)) {
		return 0;
	}
	/* A host that cannot read the definition leaves the search for snapshots to the agent. */
	if (vrms_managed_vm_read(task, vm, &definition) < 0 ||
	    vrms_users_list_items(task, definition.text, &items) < 0) {
		vrms_error_clear(task->error);
	}
	return vrms_users_refuse_bases(task, vm, items);
}
