/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/vm/sync.h"

#include <unistd.h>

#include "cli/vm/commands.h"
#include "cluster/definitions_store.h"
#include "pacemaker/cib_definition.h"

bool vrms_vm_sync_keeps(const char *path)
{
	return vrms_definitions_name(path).text[0] != '\0';
}

static struct vrms_stamp recorded_for(const struct vrms_task *task, const char *path)
{
	return vrms_definitions_recorded(task->cib, vrms_definitions_name(path).text);
}

static enum vrms_definition_state state_here(const struct vrms_task *task, const char *path)
{
	return vrms_definition_state_of(vrms_record_read_copy(path), recorded_for(task, path));
}

bool vrms_vm_sync_record(struct vrms_task *task, const struct vrms_shared_definition *definition,
			 bool can_wait)
{
	json_auto_t *stamps =
	    json_pack("{ss}", definition->name, vrms_record_stamp(definition->record).text);
	struct vrms_error why;

	if (vrms_definitions_record(task->cib, stamps, can_wait, &why) < 0) {
		VRMS_SAY(task, "the CIB does not record the new version of the definition yet: %s",
			 why.text);
		return false;
	}
	return true;
}

void vrms_vm_sync_add_version(struct vrms_task *task, const struct vrms_managed_vm *vm,
			      struct vrms_deltas *deltas)
{
	struct vrms_stamp stamp = vrms_record_read_copy(vm->config).taken;

	if (vrms_vm_sync_keeps(vm->config) && vrms_stamp_is_set(stamp) && !task->options.dry_run) {
		VRMS_DELTA(deltas, VERSION, vm->id, vm->config,
			   vrms_task_text(task, "%s", stamp.text));
	}
}

const char *vrms_vm_sync_find_file(struct vrms_task *task, const char *name)
{
	char id[VRMS_DELTA_ID_BYTES];

	vrms_delta_id_of(name, id);
	const char *path = strchr(name, '/') != NULL
			       ? vrms_task_path(task, name)
			       : vrms_task_text(task, VRMS_DEFINITIONS_FOLDER "/%s.xml",
						vrms_delta_is_storable(name) ? name : id);

	return vrms_vm_sync_keeps(path) && access(path, F_OK) == 0 ? path : NULL;
}

/* Brings all hosts to the current version, and reports the conflicts.  `ret_stamp` may be NULL. */
static int settle(struct vrms_task *task, const char *path, bool gives_up_recorded,
		  struct vrms_stamp *ret_stamp)
{
	bool is_blocked VRMS_CLEANUP(vrms_interrupt_unblock) = vrms_interrupt_block();
	const struct vrms_definition_name name = vrms_definitions_name(path);
	struct vrms_shared_definition definition VRMS_CLEANUP(
	    vrms_shared_definition_done) = {.name = name.text,
					    .gives_up_recorded = gives_up_recorded};
	int rc = vrms_definitions_settle(task->cib, &definition, task->error);

	if (rc < 0) {
		return rc;
	}
	vrms_vm_sync_record(task, &definition, true);
	VRMS_EACH_MEMBER (host, files, definition.conflicts) {
		VRMS_EACH (file, files) {
			VRMS_SAY(task, "%s has a conflicting edit that is not in force: %s", host,
				 json_string_value(file) ?: "?");
		}
	}
	VRMS_FIELD_COPY(task->report, definition.record, "refused");
	if (ret_stamp != NULL) {
		*ret_stamp = vrms_record_stamp(definition.record);
	}
	return 0;
}

/* Does the same, and fails unless this host has stored that version. */
static int settle_here(struct vrms_task *task, const char *path, bool gives_up_recorded)
{
	struct vrms_stamp current;
	int rc = settle(task, path, gives_up_recorded, &current);

	if (rc == 0 && vrms_stamp_compare(vrms_record_read_copy(path).taken, current) < 0) {
		return vrms_error_set(task->error, -ESTALE,
				      "this host cannot store the current version of %s; its disk "
				      "may be full",
				      path);
	}
	return rc;
}

int vrms_vm_sync_read(struct vrms_task *task, const struct vrms_managed_vm *vm,
		      struct vrms_xml_edit *definition)
{
	if (!vrms_vm_sync_keeps(vm->config)) {
		return vrms_managed_vm_read(task, vm, definition);
	}
	int rc = task->options.dry_run ? 0 : settle_here(task, vm->config, false);

	if (rc < 0 && rc != -ECONNREFUSED) {
		return rc;
	}
	if (state_here(task, vm->config) == VRMS_DEFINITION_OUTDATED) {
		return vrms_error_set(task->error, -ESTALE,
				      "%s is outdated on this host; \"vrms vm sync\" fetches the "
				      "current version",
				      vm->config);
	}
	return vrms_managed_vm_read(task, vm, definition);
}

/* Without vrmsd the other hosts cannot get an edit that was made on this one. */
static int confirm_start(struct vrms_task *task, const char *path, const char *why)
{
	if (state_here(task, path) != VRMS_DEFINITION_EDITED) {
		return 0;
	}
	return vrms_task_confirm(
	    task, "%s was edited on this host, and the others may lack the edit (%s)", path, why);
}

int vrms_vm_sync_for_start(struct vrms_task *task, const struct vrms_managed_vm *first)
{
	const struct vrms_managed_vm *at = first;
	json_auto_t *edited = json_object();
	struct vrms_error why;

	while (at != NULL && !vrms_vm_sync_keeps(at->config)) {
		at = at->next_selected;
	}
	bool has_answer = at != NULL && vrms_definitions_find_edits(edited, &why) == 0;
	int rc = 0;

	for (; rc == 0 && at != NULL; at = at->next_selected) {
		if (!has_answer && vrms_vm_sync_keeps(at->config)) {
			rc = confirm_start(task, at->config, why.text);
		} else if (vrms_field_has(edited, vrms_definitions_name(at->config).text)) {
			rc = task->options.dry_run
				 ? vrms_task_call(task, VRMS_ARGV("vrms", "vm", "sync", at->config))
				 : settle(task, at->config, false, NULL);
		}
	}
	return rc;
}

static bool has_refused_text(const json_t *conflicts)
{
	VRMS_EACH (file, conflicts) {
		if (vrms_store_is_refused("", json_string_value(file) ?: "")) {
			return true;
		}
	}
	return false;
}

/* Returns the name of a host that keeps the text of a refused edit, or NULL.  Without vrmsd only
 * this host is known. */
static const char *find_refused_text(struct vrms_task *task, const char *name)
{
	struct vrms_replies hosts VRMS_CLEANUP(vrms_replies_done) = {0};

	if (vrms_sync_ask_about(vrms_definitions_peers(), name, &hosts, NULL) < 0) {
		json_auto_t *own = vrms_store_conflicts(VRMS_DEFINITIONS_FOLDER, name);

		return has_refused_text(own) ? "this host" : NULL;
	}
	VRMS_EACH_REPLY (reply, &hosts) {
		if (has_refused_text(json_object_get(reply->answer, "conflicts"))) {
			return vrms_task_text(task, "%s", reply->host);
		}
	}
	return NULL;
}

int vrms_vm_sync_confirm_disks(struct vrms_task *task, const struct vrms_managed_vm *vm)
{
	if (!vrms_managed_vm_is(vm, "stopped") || !vrms_vm_sync_keeps(vm->config)) {
		return 0;
	}
	const struct vrms_format why = vrms_record_read_refusal(vm->config);

	if (strstr(why.text, VRMS_VM_SYNC_HAS_DATA) == NULL) {
		return 0;
	}
	const char *host = find_refused_text(task, vrms_definitions_name(vm->config).text);

	if (host == NULL) {
		return 0;
	}
	return vrms_task_confirm(task,
				 "%s would start without the edit on %s, which was refused (%s)",
				 vm->name, host, why.text);
}

/* ---- the command "vrms vm sync" */

static int find_path(struct vrms_task *task, const char **ret_path)
{
	const char *word = task->args[0];
	struct vrms_managed_vm *vm = NULL;
	int rc = vrms_managed_vms_open(task);

	if (rc == 0 && strchr(word, '/') == NULL) {
		rc = vrms_managed_vm_find(task, word, &vm);
	}
	const char *path = rc == -ENOENT ? vrms_vm_sync_find_file(task, word)
			   : vm != NULL  ? vm->config
					 : vrms_task_path(task, word);

	if (rc < 0 && (rc != -ENOENT || path == NULL)) {
		return rc;
	}
	*ret_path = path;
	if (!vrms_vm_sync_keeps(path)) {
		return vrms_error_set(task->error, -EINVAL,
				      "%s: vrmsd keeps only the definitions in %s", word,
				      VRMS_DEFINITIONS_FOLDER);
	}
	return 0;
}

static int overrule(struct vrms_task *task, const char *path)
{
	VRMS_SAY(task, "%s", task->error->text);
	int rc = vrms_record_overrule(vrms_cib_definition_key(path).text, recorded_for(task, path),
				      task->error);

	if (rc == 0) {
		vrms_task_print(task, "results",
				"%s is outdated, and this host may start from it until the host "
				"reboots or the definition changes",
				path);
	}
	return rc;
}

int vrms_work_sync(struct vrms_task *task)
{
	const char *path = NULL;
	int rc = find_path(task, &path);

	if (rc < 0) {
		return rc;
	}
	vrms_interrupt_defer();
	rc = settle_here(task, path, vrms_vm_options(task)->force);
	if (rc < 0) {
		if (vrms_vm_options(task)->force &&
		    state_here(task, path) == VRMS_DEFINITION_OUTDATED) {
			return overrule(task, path);
		}
		return rc;
	}
	const struct vrms_definition_copy copy = vrms_record_read_copy(path);

	rc = vrms_store_refuse_unreadable(VRMS_DEFINITIONS_FOLDER, vrms_definitions_name(path).text,
					  task->error);
	if (rc < 0) {
		return rc;
	}
	if (!vrms_stamp_is_set(copy.taken) || access(path, F_OK) < 0 ||
	    !vrms_stamp_has_same_xml(copy.file, copy.taken)) {
		return vrms_error_set(
		    task->error, -EINVAL,
		    "%s is missing, or no domain's XML in UTF-8 of at most 256 KiB%s", path,
		    rc > 0 ? "; the file has its last version again, and the edit is kept beside it"
			   : "");
	}
	json_auto_t *conflicts =
	    vrms_store_conflicts(VRMS_DEFINITIONS_FOLDER, vrms_definitions_name(path).text);

	VRMS_EACH (file, conflicts) {
		if (vrms_store_is_refused(VRMS_DEFINITIONS_FOLDER, json_string_value(file))) {
			return vrms_error_set(task->error, VRMS_TASK_NOT_SO,
					      "the edit that is kept as %s was refused: %s",
					      json_string_value(file),
					      json_string_value(
						  json_object_get(task->report, "refused"))
						  ?: "\"vrms vm apply\" says why");
		}
	}
	if (json_array_size(conflicts) > 0) {
		return vrms_error_set(
		    task->error, VRMS_TASK_NOT_SO,
		    "%s is current, but lacks an edit that was made on this host: "
		    "merge %s into it, and delete that file",
		    path, json_string_value(json_array_get(conflicts, 0)));
	}
	vrms_task_print(task, "results", "%s is current (version %lld)", path,
			(long long)vrms_stamp_number(copy.taken));
	return 0;
}
