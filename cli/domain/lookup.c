/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/domain/lookup.h"

#include <fnmatch.h>

#include "cli/domain/explain.h"
#include "cli/domain/delta.h"
#include "cli/domain/hosts.h"
#include "cli/domain/turn.h"
#include "common/command_parts.h"
#include "common/remote_hosts.h"
#include "common/text.h"
#include "pacemaker/cib_hold.h"
#include "placement/io/cib_write.h"
#include "placement/io/import.h"
#include "common/alloc.h"

struct vrms_managed_vm *vrms_managed_vm_add(struct vrms_task *task,
					    const struct vrms_managed_vm *vm)
{
	struct vrms_managed_vm **end = &task->vms;

	while (*end != NULL) {
		end = &(*end)->next;
	}
	*end = vrms_task_adopt(task, vrms_xcalloc(1, sizeof(**end)));
	**end = *vm;
	return *end;
}

bool vrms_managed_vm_is(const struct vrms_managed_vm *vm, const char *state)
{
	return strcmp(vm->state, state) == 0;
}

/* The abort of a migration erases the VM's history on the source.  If Pacemaker leaves that host
 * before it has probed the VM again, the VM may still run there. */
static int find_silent_source(const struct vrms_cib *cib, int resource, const char *source)
{
	int node = vrms_cib_find_node(cib, source);

	return node >= 0 && !vrms_cib_node(cib, node)->is_online &&
		       !vrms_cib_is_fenced(cib, node) && vrms_cib_run(cib, resource, node).call < 0
		   ? node
		   : VRMS_CIB_NONE;
}

void vrms_managed_vm_locate(struct vrms_task *task, struct vrms_managed_vm *vm)
{
	int resource = vrms_managed_vm_resource(task, vm);

	if (resource < 0) {
		return;
	}
	int node = vrms_cib_host(task->cib, resource);

	if (node < 0) {
		node = find_silent_source(task->cib, resource, vm->source);
	}
	vm->host = NULL;
	vm->state = "stopped";
	if (node < 0) {
		return;
	}
	const struct vrms_cib_node *host = vrms_cib_node(task->cib, node);
	struct vrms_cib_run run = vrms_cib_run(task->cib, resource, node);

	vm->host = vrms_task_text(task, "%s", host->name);
	vm->state = !host->is_online                  ? "lost"
		    : run.is_moving || run.is_leaving ? "migrating"
		    : run.is_busy                     ? "changing"
		    : run.is_stuck                    ? "failed"
						      : "running";
}

int vrms_managed_vm_refresh(struct vrms_task *task, struct vrms_managed_vm *vm)
{
	vrms_cib_follower_done(&task->follower);
	return vrms_managed_vm_follow(task, vm);
}

int vrms_managed_vm_follow(struct vrms_task *task, struct vrms_managed_vm *vm)
{
	int rc = vm->id != NULL ? vrms_task_follow(task) : vrms_hosts_act(task, vm, "state");

	vrms_managed_vm_locate(task, vm);
	return rc;
}

/* Reads the name, UUID and disks from the VM's definition.  If the file cannot be read, the name is
 * guessed from the file's name, as the agent does. */
static void identify(struct vrms_task *task, struct vrms_managed_vm *vm)
{
	char *text VRMS_CLEANUP(vrms_freep) = NULL;
	struct vrms_domain_xml *xml VRMS_CLEANUP(vrms_domain_xml_freep) = NULL;
	size_t size;

	if (vrms_text_read(vm->config, VRMS_DOMAIN_XML_BYTES_MAX, &text, &size, NULL) < 0 ||
	    vrms_domain_xml_parse(text, size, vm->config, &xml, NULL) < 0) {
		const char *file = basename(vm->config), *dot = strrchr(file, '.');

		vm->name = dot == NULL ? vm->id : vrms_task_slice(task, file, dot);
		return;
	}
	vm->name = vrms_task_text(task, "%s", xml->name);
	vm->uuid = vrms_task_text(task, "%s", xml->uuid);
	vm->disks = vrms_task_own(task, json_object());
	for (size_t i = 0; i < xml->drive_count; i++) {
		json_object_set_new(vm->disks, xml->drives[i].path,
				    json_string(xml->drives[i].format));
	}
}

static void add_resources(struct vrms_task *task, const struct vrms_cib *cib)
{
	VRMS_EACH_VM (i, cib) {
		const char *config = vrms_cib_param(cib, i, VRMS_CIB_NONE, "config") ?: "";
		struct vrms_managed_vm vm = {
		    .id = vrms_task_text(task, "%s", vrms_cib_resource(cib, i)->id),
		    .config = vrms_task_text(task, "%s", config),
		    .state = "unknown",
		};

		identify(task, &vm);
		vrms_managed_vm_locate(task, &vm);
		vrms_managed_vm_add(task, &vm);
	}
}

int vrms_managed_vms_open(struct vrms_task *task)
{
	struct vrms_cib *saved VRMS_CLEANUP(vrms_cib_freep) = NULL;
	int rc = vrms_task_refresh(task);

	task->vms = NULL;
	task->domains = (struct vrms_replies){0};
	if (rc == -ENOTCONN && vrms_remote_is_this_host()) {
		return vrms_error_set(
		    task->error, rc,
		    "Pacemaker is not connected to this remote host, so the "
		    "cluster's VMs are not known: run the command on another host");
	}
	if (rc == -ENOTCONN) {
		rc = vrms_cib_read_saved(&saved, task->error);
		if (rc == -ENOENT) {
			return 0;
		}
		if (rc < 0) {
			return vrms_error_wrap(task->error, rc,
					       "Pacemaker does not answer, and "
					       "which VMs it has cannot be read");
		}
	}
	if (rc == 0) {
		task->why_outdated = vrms_cib_why_outdated(saved == NULL ? task->cib : NULL, saved);
		add_resources(task, saved ?: task->cib);
	}
	return rc;
}

static bool is_resource(const struct vrms_task *task, const char *name)
{
	for (const struct vrms_managed_vm *at = task->vms; at != NULL; at = at->next) {
		if (at->id != NULL && (strcmp(at->name, name) == 0 ||
				       (at->uuid == NULL && strcmp(at->id, name) == 0))) {
			return true;
		}
	}
	return false;
}

void vrms_managed_vms_ask_hosts(struct vrms_task *task)
{
	if (task->domains.count > 0) {
		return;
	}
	task->domains = vrms_hosts_ask_reachable(task, VRMS_REQUEST("domains"));
	VRMS_EACH_REPLY (reply, &task->domains) {
		VRMS_EACH (row, json_object_get(reply->answer, "domains")) {
			const struct vrms_managed_vm vm = {.name = vrms_field_text(row, "name"),
							   .uuid = vrms_field_text(row, "uuid"),
							   .host = reply->host,
							   .state = vrms_field_text(row, "state"),
							   .disks = json_object_get(row, "disks")};

			if (!is_resource(task, vm.name)) {
				vrms_managed_vm_add(task, &vm);
			}
		}
	}
}

static const char *describe(struct vrms_task *task, const struct vrms_managed_vm *vm)
{
	return vrms_task_text(task, "the domain '%s' of %s '%s'", vm->name,
			      vm->id != NULL ? "resource" : "host", vm->id ?: vm->host);
}

/* When several hosts define the same domain, the name refers to the copy that runs, and otherwise
 * to this host's copy. */
static int rank(struct vrms_task *task, const struct vrms_managed_vm *vm)
{
	return vm->id != NULL || !vrms_managed_vm_is(vm, "stopped")
		   ? 2
		   : strcmp(vm->host, vrms_hosts_here(task)) == 0;
}

static int find_known(struct vrms_task *task, const char *word,
		      struct vrms_managed_vm **ret_machine)
{
	struct vrms_managed_vm *best = NULL;
	const struct vrms_managed_vm *other = NULL;

	for (struct vrms_managed_vm *at = task->vms; at != NULL; at = at->next) {
		if (strcmp(at->name, word) != 0 && strcmp(at->id ?: "", word) != 0) {
			continue;
		}
		if (best == NULL || rank(task, at) > rank(task, best)) {
			best = at;
			other = NULL;
		} else if (best->id != NULL || rank(task, at) == rank(task, best)) {
			other = at;
		}
	}
	if (other != NULL) {
		return vrms_error_set(task->error, -ENOTUNIQ, "'%s' may be %s or %s", word,
				      describe(task, best), describe(task, other));
	}
	if (best != NULL && best->id != NULL && task->cib == NULL) {
		return vrms_error_set(task->error, -ENOTCONN,
				      "%s belongs to the cluster (resource '%s') and may run "
				      "elsewhere: Pacemaker does not answer on this host",
				      best->name, best->id);
	}
	*ret_machine = best;
	return best != NULL ? 0 : -ENOENT;
}

int vrms_managed_vm_find(struct vrms_task *task, const char *word,
			 struct vrms_managed_vm **ret_machine)
{
	struct vrms_command_guess guess = {.given = word};
	int rc = find_known(task, word, ret_machine);

	/* A resource id that differs from its domain's name may also be the name of a domain
	 * outside the cluster. */
	if (rc == -ENOENT || (rc == 0 && strcmp((*ret_machine)->name, word) != 0)) {
		vrms_managed_vms_ask_hosts(task);
		rc = find_known(task, word, ret_machine);
	}
	if (rc != -ENOENT) {
		return rc;
	}
	for (const struct vrms_managed_vm *at = task->vms; at != NULL; at = at->next) {
		vrms_command_guess_add(&guess, at->name);
	}
	const char *hint = "";

	if (guess.name != NULL) {
		hint = vrms_task_text(task, "; did you mean '%s'?", guess.name);
	}
	VRMS_EACH_REPLY (reply, &task->domains) {
		if (hint[0] == '\0' && reply->failure != NULL) {
			hint = vrms_task_text(task, " (%s: %s)", reply->host, reply->failure);
		}
	}
	return vrms_error_set(task->error, rc, "unknown VM '%s'%s", word, hint);
}

/* If the command has a turn that lacks one of these VMs, it takes a wider one and looks again. */
static int extend_turn(struct vrms_task *task, struct vrms_managed_vm *first)
{
	json_auto_t *ids = json_deep_copy(vrms_turn_names(VRMS_TURN_VMS)) ?: json_array();
	bool is_covered = true;

	for (const struct vrms_managed_vm *at = first; at != NULL; at = at->next_selected) {
		is_covered &= at->id == NULL || vrms_turn_is_held(VRMS_TURN_VMS, at->id);
		vrms_field_append(ids, at->id);
	}
	if (is_covered || !vrms_turn_is_held(VRMS_TURN_VMS, NULL)) {
		return 0;
	}
	int rc = vrms_turn_take(task, &(struct vrms_turn_wish){VRMS_TURN_VMS, ids});

	rc = rc < 0 ? rc : vrms_task_refresh(task);
	for (struct vrms_managed_vm *at = first; rc == 0 && at != NULL; at = at->next_selected) {
		vrms_managed_vm_locate(task, at);
	}
	return rc;
}

/* The turn of a clone is that of the new VM, because its original may start at any time. */
int vrms_managed_vm_open(struct vrms_task *task, struct vrms_managed_vm **ret_vm)
{
	char id[VRMS_DELTA_ID_BYTES];
	int rc = vrms_managed_vms_open(task);

	if (rc == 0) {
		rc = vrms_managed_vm_find(task, task->args[0], ret_vm);
	}
	vrms_delta_id_of(task->args[0], id);
	return rc < 0 || !vrms_turn_is_held(VRMS_TURN_VMS, id) ? rc : extend_turn(task, *ret_vm);
}

static int mark_matches(struct vrms_task *task, const char *pattern)
{
	int count = 0;

	vrms_managed_vms_ask_hosts(task);
	for (struct vrms_managed_vm *at = task->vms; at != NULL; at = at->next) {
		struct vrms_managed_vm *match = at;

		if (fnmatch(pattern, at->name, 0) != 0 &&
		    (at->id == NULL || fnmatch(pattern, at->id, 0) != 0)) {
			continue;
		}
		int rc =
		    at->id != NULL && task->cib != NULL ? 0 : find_known(task, at->name, &match);

		if (rc < 0) {
			return rc;
		}
		match->is_selected = true;
		count++;
	}
	if (count == 0) {
		return vrms_error_set(task->error, -ENOENT, "no VM matches '%s'", pattern);
	}
	return 0;
}

static int mark(struct vrms_task *task, bool *ret_is_typed)
{
	int rc = 0;

	*ret_is_typed = task->arg_count > 0;
	if (*ret_is_typed ? vrms_vm_options(task)->all
			  : !vrms_vm_options(task)->all && vrms_vm_options(task)->on == NULL) {
		return vrms_error_set(task->error, -EINVAL,
				      "give either the names of VMs, --all or --on HOST");
	}
	for (int i = 0; rc == 0 && i < task->arg_count; i++) {
		struct vrms_managed_vm *vm = NULL;

		rc = vrms_managed_vm_find(task, task->args[i], &vm);
		if (rc == 0) {
			vm->is_selected = true;
		} else if (rc == -ENOENT && strpbrk(task->args[i], "*?[") != NULL) {
			rc = mark_matches(task, task->args[i]);
			*ret_is_typed = false;
		}
	}
	return task->arg_count > 0 ? rc : mark_matches(task, "*");
}

int vrms_managed_vms_select(struct vrms_task *task, const char *verb,
			    struct vrms_managed_vm **ret_first)
{
	struct vrms_managed_vm **end = ret_first;
	const char *on = vrms_vm_options(task)->on;
	bool is_typed = true;
	int count = 0;

	*end = NULL;
	if (on != NULL && vrms_hosts_find(task, on, &on) < 0) {
		return -ENOENT;
	}
	int rc = mark(task, &is_typed);

	if (rc < 0) {
		return rc;
	}
	for (struct vrms_managed_vm *at = task->vms; at != NULL; at = at->next) {
		if (at->is_selected && (on == NULL || strcmp(on, at->host ?: "") == 0)) {
			*end = at;
			end = &at->next_selected;
			count++;
		}
	}
	if (count == 0) {
		return vrms_error_set(task->error, -ENOENT, "no such VM is on %s",
				      on ?: "any host");
	}
	if (is_typed || count == 1) {
		return extend_turn(task, *ret_first);
	}
	for (const struct vrms_managed_vm *at = *ret_first; at != NULL; at = at->next_selected) {
		vrms_task_print(task, "chosen", "%s", at->name);
	}
	rc = vrms_task_confirm(task, "this would %s %d VMs", verb, count);
	return rc < 0 ? rc : extend_turn(task, *ret_first);
}

int vrms_managed_vm_check_managed(struct vrms_task *task, const struct vrms_managed_vm *vm)
{
	const struct vrms_cib *cib = task->cib;
	int resource = vrms_managed_vm_resource(task, vm);

	if (resource < 0) {
		return 0;
	}
	struct vrms_format reason = vrms_explain_sentence(vrms_explain_unmanaged(cib, resource));

	if (!vrms_cib_has_quorum(cib, true)) {
		reason = vrms_format("this partition has no quorum");
	} else if (vrms_cib_resource(cib, vrms_cib_resource(cib, resource)->top)->kind ==
		   VRMS_CIB_CLONE) {
		reason = vrms_format("the VM's resource is a clone; use crm or pcs for it");
	}
	if (reason.text[0] != '\0') {
		return vrms_error_set(task->error, -EPERM, "%s: %s", vm->name, reason.text);
	}
	return 0;
}

int vrms_managed_vm_confirm_standalone(struct vrms_task *task, const char *name)
{
	if (task->why_outdated == NULL) {
		return 0;
	}
	return vrms_task_confirm(task,
				 "%s may have become a VM of the cluster and run elsewhere: %s",
				 name, task->why_outdated);
}

int vrms_managed_vm_check_host(struct vrms_task *task, const struct vrms_managed_vm *vm)
{
	if (vm->id == NULL && strcmp(vm->host, vrms_hosts_here(task)) != 0) {
		return vrms_error_set(task->error, -EREMOTE,
				      "%s is not a VM of the cluster; run this command on %s",
				      vm->name, vm->host);
	}
	return 0;
}

int vrms_managed_vm_check_persistent(struct vrms_task *task, const struct vrms_managed_vm *vm)
{
	json_t *info = NULL;
	int rc =
	    vm->id != NULL ? 0 : vrms_hosts_ask(task, vm, vm->host, VRMS_REQUEST("look"), &info);

	if (json_is_false(json_object_get(info, "persistent"))) {
		return vrms_error_set(task->error, -ENOTSUP,
				      "%s is transient: libvirt forgets it when it stops",
				      vm->name);
	}
	return rc;
}

json_t *vrms_managed_vm_next_hosts(struct vrms_task *task, const struct vrms_managed_vm *vm)
{
	struct vrms_model *model VRMS_CLEANUP(vrms_model_freep) = NULL;
	struct vrms_failover *planned VRMS_CLEANUP(vrms_failover_freep) = NULL;
	json_t *hosts = vrms_task_own(task, json_array());
	int top = vrms_cib_resource(task->cib, vrms_managed_vm_resource(task, vm))->top;
	int count = VRMS_LIST_MAX;

	if (vrms_import_text(task->cib_text, "CIB", NULL, &model, NULL) < 0) {
		return hosts;
	}
	int model_vm = vrms_model_find_vm(model, vrms_cib_resource(task->cib, top)->id);
	int *written VRMS_CLEANUP(vrms_freep) =
	    vrms_xcalloc((size_t)vrms_model_vm_count(model), VRMS_LIST_MAX * sizeof(int));

	if (model_vm < 0) {
		return hosts;
	}
	vrms_cib_look_at_lists(vrms_cib_section(task->cib, "constraints"), model, written);
	const int *list = written + (size_t)model_vm * VRMS_LIST_MAX;

	if (list[0] == VRMS_NODE_NONE) {
		struct vrms_failover_config config;

		vrms_failover_config_default(&config, model);
		config.losses = 1;
		planned = vrms_failover_new(model, NULL, &config);
		list = planned == NULL ? list : vrms_failover_list(planned, model_vm, &count);
	}
	for (int i = 0; i < count && list[i] != VRMS_NODE_NONE; i++) {
		vrms_field_append(hosts, vrms_model_node_name(model, list[i]));
	}
	return hosts;
}

int vrms_managed_vm_read_file(struct vrms_task *task, const char *path,
			      struct vrms_xml_edit *definition)
{
	char *text VRMS_CLEANUP(vrms_freep) = NULL;
	int rc = vrms_text_read_some(path, VRMS_DOMAIN_XML_BYTES_MAX, &text, task->error);

	return rc < 0 ? rc : vrms_xml_edit_open(definition, text, path, task->error);
}

int vrms_managed_vm_read(struct vrms_task *task, const struct vrms_managed_vm *vm,
			 struct vrms_xml_edit *definition)
{
	json_t *info = NULL;

	if (vm->id != NULL) {
		return vrms_managed_vm_read_file(task, vm->config, definition);
	}
	return vrms_hosts_inspect(task, vm, vm->host, "definition", &info, definition);
}

static const char *describe_state(struct vrms_task *task, const struct vrms_managed_vm *vm)
{
	if (task->options.no_wait) {
		return "may not be in its new state yet (--no-wait)";
	}
	const char *state =
	    vrms_managed_vm_is(vm, "running") ? "runs" : vrms_task_text(task, "is %s", vm->state);

	return vm->host == NULL ? state : vrms_task_text(task, "%s on %s", state, vm->host);
}

void vrms_managed_vm_report(struct vrms_task *task, const struct vrms_managed_vm *vm,
			    const char *what)
{
	const char *through = vm->id != NULL ? "Pacemaker" : "libvirt";

	if (task->options.dry_run) {
		return;
	}
	vrms_task_report(task, "vms",
			 json_pack("{ss ss? ss? ss ss}", "name", vm->name, "resource", vm->id,
				   "host", vm->host, "state", vm->state, "through", through));
	vrms_task_print(task, "results", "%s %s.", vm->name, what ?: describe_state(task, vm));
	if (task->options.verbose) {
		VRMS_SAY(task, "that took %.1f s through %s",
			 (double)vrms_task_elapsed_ms(task) / 1000, through);
	}
}
