/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/vm/users.h"

#include "cli/domain/disk_guard.h"
#include "cli/domain/hosts.h"
#include "cli/vm/fit.h"
#include "cli/vm/sync.h"
#include "hypervisor/overlay.h"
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

/* A host with an older VRMS does not know the request.  It lists the paths of its domains' disks,
 * and this host compares those.  The list does not tell a disk from a CD-ROM or a shareable disk,
 * so all count as read.  What a resource writes is known from its definition. */
static json_t *ask_for_old_host(struct vrms_task *task, const char *host, json_t *subjects)
{
	json_t *others = json_array(), *answer = NULL;

	vrms_managed_vms_ask_hosts(task);
	const struct vrms_reply *listed = vrms_replies_find(&task->domains, host);

	VRMS_EACH (row, json_object_get(listed->answer, "domains")) {
		json_array_append_new(others,
				      json_pack("{ss sO* sb}", "name", vrms_field_text(row, "name"),
						"disks", json_object_get(row, "disks"), "read_only",
						true));
	}
	json_t *request =
	    json_pack("{ss sO so}", "verb", "users", "subjects", subjects, "others", others);

	return vrms_hosts_ask(task, NULL, NULL, request, &answer) < 0 || listed->failure != NULL
		   ? NULL
		   : answer;
}

/* Returns {"conflicts": [...], "unknown": VM, "silent": host}, and takes over `subjects`.  Each
 * conflict also has the "host" that has found it.  timeout_ms is 0 for the usual limit. */
static json_t *ask(struct vrms_task *task, json_t *subjects, int timeout_ms)
{
	json_t *result = vrms_task_own(task, json_pack("{s[]}", "conflicts"));
	json_t *request = json_pack("{ss sO so}", "verb", "users", "subjects",
				    vrms_task_own(task, subjects), "others", list_resources(task));

	if (timeout_ms > 0) {
		vrms_field_set_int(request, "timeout_ms", timeout_ms);
	}
	const struct vrms_replies replies = vrms_hosts_ask_reachable(task, request);

	VRMS_EACH_REPLY (reply, &replies) {
		const char *host = reply->host;
		const json_t *answer =
		    reply->is_too_old ? ask_for_old_host(task, host, subjects) : reply->answer;

		VRMS_EACH (conflict, json_object_get(answer, "conflicts")) {
			vrms_field_set_text(conflict, "host", host);
			json_array_append(json_object_get(result, "conflicts"), conflict);
		}
		json_object_set(result, "unknown", json_object_get(answer, "unknown"));
		/* A host that only votes needs no libvirt.  One that hangs may still have domains.
		 */
		if (!vrms_field_true(answer, "listed") && !reply->is_offline &&
		    (reply->failure != NULL || !vrms_host_only_votes(task->cib, host))) {
			vrms_field_set_text(result, "silent", host);
		}
	}
	return result;
}

struct vrms_users vrms_users_of_paths(struct vrms_task *task, const json_t *paths, const char *but)
{
	json_t *disks = json_object();

	VRMS_EACH (path, paths) {
		vrms_field_set_text(disks, json_string_value(path), "raw");
	}
	const json_t *result = ask(task, json_pack("[{ss so}]", "name", but, "disks", disks), 0);
	struct vrms_users users = {vrms_task_own(task, json_object()),
				   json_string_value(json_object_get(result, "unknown")),
				   json_string_value(json_object_get(result, "silent"))};

	VRMS_EACH (conflict, json_object_get(result, "conflicts")) {
		json_object_set(users.of_path,
				vrms_field_text(json_object_get(conflict, "ours"), "name"),
				json_object_get(conflict, "user"));
	}
	for (const struct vrms_managed_vm *at = task->vms; at != NULL; at = at->next) {
		if (at->id != NULL && at->uuid == NULL && strcmp(at->name, but) != 0) {
			users.unknown = at->name;
		}
	}
	return users;
}

/* ---- deciding */

struct conflict {
	const char *subject, *user, *host;
	bool is_active; /* The other VM runs. */
	struct vrms_item ours, theirs;
};

static struct vrms_item read_item(const json_t *row)
{
	return (struct vrms_item){(enum vrms_item_kind)vrms_field_int(row, "kind"),
				  (enum vrms_item_use)vrms_field_int(row, "use"),
				  vrms_field_text(row, "what"), vrms_field_text(row, "name")};
}

static struct conflict read_conflict(const json_t *row)
{
	return (struct conflict){vrms_field_text(row, "subject"),
				 vrms_field_text(row, "user"),
				 vrms_field_text(row, "host"),
				 vrms_field_true(row, "active"),
				 read_item(json_object_get(row, "ours")),
				 read_item(json_object_get(row, "theirs"))};
}

static const char *describe(struct vrms_task *task, const struct conflict *conflict)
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
		     const struct conflict *conflict)
{
	const struct vrms_managed_vm *user = task->vms;

	while (user != NULL && (user->id == NULL || strcmp(user->name, conflict->user) != 0)) {
		user = user->next;
	}
	return vrms_fit_may_run_on(task, vm, conflict->host) &&
	       (user == NULL || !vrms_fit_is_banned(task, user, conflict->host));
}

static int refuse_storage(struct vrms_task *task, const struct conflict *conflict)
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
	if (vrms_vg_check_domain(xml, old, task->error) < 0) {
		return -EPERM;
	}
	const json_t *result =
	    ask(task,
		json_pack("[{ss ss s{ss*}}]", "name", vm->name, "xml", xml, "old", "xml", old), 0);
	json_auto_t *notes = json_object();

	VRMS_EACH (row, json_object_get(result, "conflicts")) {
		const struct conflict conflict = read_conflict(row);
		const char *text = describe(task, &conflict);

		if (vrms_item_is_storage(&conflict.ours)) {
			if (conflict.ours.use != VRMS_USE_READ || conflict.is_active) {
				return refuse_storage(task, &conflict);
			}
			text = vrms_task_text(task, "%s, which cannot be started while %s has it",
					      text, vm->name);
		} else if (conflict.ours.kind != VRMS_ITEM_MAC && !can_meet(task, vm, &conflict)) {
			continue;
		} else if (!task->options.force) {
			return vrms_error_set(task->error, -EBUSY, "%s; --force gives it to both",
					      text);
		}
		json_object_set_new(notes, text, json_true());
	}
	VRMS_EACH_MEMBER (text, unused, notes) {
		vrms_task_print(task, "notes", "%s", text);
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
	const json_t *result =
	    json_array_size(subjects) == 0 ? NULL : ask(task, json_incref(subjects), START_ASK_MS);

	VRMS_EACH (row, json_object_get(result, "conflicts")) {
		const struct conflict conflict = read_conflict(row);

		if (vrms_item_is_storage(&conflict.ours) &&
		    (conflict.is_active || conflict.theirs.use == VRMS_USE_READ)) {
			return vrms_error_wrap(task->error, refuse_storage(task, &conflict),
					       "%s is not started", conflict.subject);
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
		struct vrms_item item = read_item(row);

		item.target = vrms_field_text(row, "target");
		int rc =
		    vrms_overlay_refuse_base(&item, vm->config, recorded, &clones, task->error);

		if (rc < 0) {
			return rc;
		}
	}
	return 0;
}

static int read_items(struct vrms_task *task, struct vrms_managed_vm *vm, json_t **ret_items)
{
	struct vrms_xml_edit definition VRMS_CLEANUP(vrms_xml_edit_done) = {0};
	int rc = vrms_managed_vm_read(task, vm, &definition);

	return rc < 0 ? rc : vrms_users_list_items(task, definition.text, ret_items);
}

int vrms_users_check_disks(struct vrms_task *task, struct vrms_managed_vm *vm)
{
	json_t *items = NULL;
	int rc = vrms_managed_vm_check_disks(task, vm);

	if (rc < 0 || vm->id == NULL || vm->host != NULL) {
		return rc;
	}
	rc = vrms_vm_sync_for_reading(task, vm);
	if (rc < 0) {
		return rc;
	}
	rc = read_items(task, vm, &items);
	return rc < 0 ? rc : vrms_users_refuse_bases(task, vm, items);
}

int vrms_users_check_restart(struct vrms_task *task, struct vrms_managed_vm *vm)
{
	json_t *items = NULL;

	/* The agent's stop writes the overlay into the definition. */
	if (vrms_cib_is_true(vrms_hosts_param(task, vm, "save_config_on_stop"), false) ||
	    vrms_cib_is_true(vrms_hosts_param(task, vm, "sync_config_on_stop"), false)) {
		return 0;
	}
	/* A host that cannot read the definition leaves the search for snapshots to the agent. */
	if (read_items(task, vm, &items) < 0) {
		vrms_error_clear(task->error);
	}
	return vrms_users_refuse_bases(task, vm, items);
}
