/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/vm/start_order.h"

#include "agents/vm/ready.h"
#include "cli/domain/hosts.h"
#include "cli/domain/readiness.h"
#include "cli/vm/preview.h"
#include "common/alloc.h"
#include "common/array.h"
#include "common/word_list.h"
#include "pacemaker/cib_allowed.h"
#include "pacemaker/cib_definition.h"
#include "pacemaker/cib_start_order.h"
#include "pacemaker/cib_vm_settings.h"

enum { ASK_MS = 10000 };

bool vrms_start_order_is_asked(const struct vrms_vm_options *options)
{
	return options->after.count > 0 || options->ready != NULL || options->ready_timeout_ms > 0;
}

static int find_awaited(struct vrms_task *task, const struct vrms_managed_vm *vm, const char **name)
{
	struct vrms_managed_vm *first = NULL;
	int rc = vrms_managed_vm_find(task, *name, &first);

	if (rc < 0) {
		return vrms_error_wrap(task->error, rc, "--after");
	}
	if (first->id == NULL) {
		return vrms_error_set(task->error, -EINVAL,
				      "--after: %s is not a VM of the cluster; \"vrms vm import\" "
				      "makes it one",
				      first->name);
	}
	if (strcmp(first->id, vm->id) == 0) {
		return vrms_error_set(task->error, -EINVAL, "--after: %s cannot start after itself",
				      vm->name);
	}
	*name = first->id;
	return 0;
}

static int check_options(struct vrms_task *task, const struct vrms_managed_vm *vm)
{
	struct vrms_vm_options *options = vrms_vm_options(task);
	struct vrms_ready ready;
	int resource = vrms_managed_vm_resource(task, vm);

	if (vm->id == NULL ||
	    (resource >= 0 && vrms_cib_definition_path(task->cib, resource) == NULL)) {
		return vrms_error_set(task->error, -EINVAL,
				      "--after, --ready and --ready-timeout need a resource of the "
				      "agent ocf:vrms:VirtualMachine, and %s is none",
				      vm->name);
	}
	if (vrms_ready_parse(options->ready, &ready, task->error) < 0) {
		return vrms_error_wrap(task->error, -EINVAL, "--ready");
	}
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < options->after.count; i++) {
		if (options->after.rows[i][0] != '\0') {
			rc = find_awaited(task, vm, &options->after.rows[i]);
		}
	}
	return rc;
}

/* Returns the VMs that a resource starts after, as {id: true}. */
static json_t *read_awaited(struct vrms_task *task, int resource)
{
	json_t *ids = vrms_task_own(task, json_object());

	VRMS_EACH_AWAITED (first, task->cib, resource) {
		vrms_field_set_bool(ids, vrms_cib_resource(task->cib, first)->id, true);
	}
	return ids;
}

/* Stores a setting as a parameter, or as the overriding meta attribute if Pacemaker would restart
 * the VM for the parameter.  An empty value removes the setting. */
static void store(struct vrms_task *task, const char *id, const char *setting, const char *value,
		  struct vrms_deltas *deltas)
{
	const char *name = VRMS_CIB_SETTING_PARAM(setting);
	int resource = vrms_cib_find_resource(task->cib, id);
	const char *old =
	    resource < 0 ? NULL : vrms_cib_param(task->cib, resource, VRMS_CIB_NONE, name);
	struct vrms_delta param = {value[0] != '\0' ? VRMS_DELTA_PARAM : VRMS_DELTA_UNPARAM, id,
				   name, value};

	if (strcmp(old ?: "", value) != 0) {
		if (resource >= 0 &&
		    !vrms_preview_can_reload(task, resource, &(struct vrms_deltas){&param, 1})) {
			VRMS_DELTA(deltas, META, id, setting, value);
			return;
		}
		vrms_deltas_add(deltas, param);
	}
	if (resource >= 0 && vrms_cib_has_own_meta(task->cib, resource, setting)) {
		VRMS_DELTA(deltas, UNMETA, id, setting);
	}
}

static const char *join(struct vrms_task *task, json_t *ids)
{
	const char *list = "";

	VRMS_EACH_MEMBER (first, value, ids) {
		list = vrms_task_text(task, "%s%s%s", list, list[0] != '\0' ? " " : "", first);
	}
	return list;
}

/* A host of release 0.3 reads only the list "after".  A host that does not answer may have that
 * release, so it keeps an existing list from being removed. */
static bool needs_list(struct vrms_task *task, int resource)
{
	const struct vrms_replies replies =
	    vrms_hosts_ask_reachable(task,
				     json_pack("{ss si}", "verb", "ready", "timeout_ms", ASK_MS));
	bool has_list = vrms_cib_after_list(task->cib, resource)[0] != '\0';

	VRMS_EACH_NODE (node, task->cib) {
		const struct vrms_reply *reply = vrms_replies_find(&replies, node->name);

		if (node->kind != VRMS_CIB_NODE_GUEST && !vrms_cib_only_votes(task->cib, node_at) &&
		    (reply->is_too_old || (has_list && reply->failure != NULL))) {
			return true;
		}
	}
	return false;
}

/* Each --after adds a VM, and an empty one takes away those that the VM had.  With apply, the named
 * VMs replace the earlier ones. */
static json_t *wanted_awaited(struct vrms_task *task, int resource)
{
	json_t *ids = read_awaited(task, resource), *named = vrms_task_own(task, json_object());

	for (size_t i = 0; i < vrms_vm_options(task)->after.count; i++) {
		vrms_field_set_bool(named, vrms_vm_options(task)->after.rows[i], true);
	}
	if (json_object_del(named, "") == 0 ||
	    (vrms_vm_options(task)->is_applied && json_object_size(named) > 0)) {
		return named;
	}
	json_object_update(ids, named);
	return ids;
}

/* After a rename, the usual id may belong to the constraint of other VMs. */
static const char *unused_id(struct vrms_task *task, const char *then, const char *first)
{
	const char *id = vrms_task_text(task, VRMS_CIB_AFTER_PREFIX "%s--%s", then, first);

	for (int n = 2; vrms_delta_find(task->cib, "", id) != NULL; n++) {
		id = vrms_task_text(task, VRMS_CIB_AFTER_PREFIX "%d.%s--%s", n, then, first);
	}
	return id;
}

/* Returns whether all VMs that the constraint puts first are wanted, and then takes them out of
 * `missing`. */
static bool keep_constraint(const struct vrms_cib *cib, const xmlNode *order, json_t *wanted,
			    json_t *missing)
{
	json_auto_t *covered = json_object();

	VRMS_EACH_VM (vm, cib) {
		const char *id = vrms_cib_resource(cib, vm)->id;

		if (!vrms_cib_name_covers(cib, vrms_xml_get(order, "first"), vm)) {
			continue;
		}
		if (!vrms_field_has(wanted, id)) {
			return false;
		}
		vrms_field_set_bool(covered, id, true);
	}
	VRMS_EACH_MEMBER (id, value, covered) {
		json_object_del(missing, id);
	}
	return true;
}

static void change_awaited(struct vrms_task *task, const char *id, int resource,
			   struct vrms_deltas *deltas)
{
	json_t *wanted = wanted_awaited(task, resource);
	json_t *missing = vrms_task_own(task, json_copy(wanted));

	VRMS_XML_FOR_EACH (order, vrms_cib_section(task->cib, "constraints"), "rsc_order") {
		if (vrms_cib_holds_back(task->cib, order, resource) &&
		    !keep_constraint(task->cib, order, wanted, missing)) {
			VRMS_DELTA(deltas, UNCONSTRAIN, id,
				   .value = vrms_task_text(task, "%s", vrms_xml_get(order, "id")));
		}
	}
	VRMS_EACH_MEMBER (first, value, missing) {
		VRMS_DELTA(deltas, AFTER, id, first, unused_id(task, id, first));
	}
	bool has_list = json_object_size(wanted) > 0 && needs_list(task, resource);

	store(task, id, VRMS_CIB_AFTER, has_list ? join(task, wanted) : "", deltas);
}

static int64_t priority_of(const struct vrms_cib *cib, int resource)
{
	return resource < 0 ? 0 : vrms_cib_score_or(vrms_cib_meta(cib, resource, "priority"), 0);
}

/* When room is short, Pacemaker would otherwise start a VM and leave the one that it needs down. */
static void raise_priorities(struct vrms_task *task, json_t *ids, int64_t priority, json_t *seen,
			     struct vrms_deltas *deltas)
{
	VRMS_EACH_MEMBER (id, value, ids) {
		int resource = vrms_cib_find_resource(task->cib, id);

		if (vrms_field_has(seen, id)) {
			continue;
		}
		vrms_field_set_bool(seen, id, true);
		if (priority_of(task->cib, resource) < priority) {
			VRMS_DELTA(deltas, META, id, "priority",
				   vrms_task_text(task, "%lld", (long long)priority));
		}
		raise_priorities(task, read_awaited(task, resource), priority, seen, deltas);
	}
}

int64_t vrms_start_order_priority(struct vrms_task *task, const struct vrms_managed_vm *vm)
{
	int resource = vrms_managed_vm_resource(task, vm);
	int64_t priority = vrms_vm_options(task)->priority;

	if (!vrms_vm_options(task)->is_applied) {
		return priority;
	}
	VRMS_EACH_VM (later, task->cib) {
		VRMS_EACH_AWAITED (first, task->cib, later) {
			if (first == resource && priority_of(task->cib, later) > priority) {
				priority = priority_of(task->cib, later);
			}
		}
	}
	return priority;
}

static void change_priorities(struct vrms_task *task, int resource, struct vrms_deltas *deltas)
{
	const struct vrms_vm_options *options = vrms_vm_options(task);

	if (options->priority >= 0 || options->after.count > 0) {
		raise_priorities(task, wanted_awaited(task, resource),
				 options->priority >= 0 ? options->priority
							: priority_of(task->cib, resource),
				 vrms_task_own(task, json_object()), deltas);
	}
}

void vrms_start_order_change(struct vrms_task *task, const struct vrms_managed_vm *vm,
			     struct vrms_deltas *deltas)
{
	const struct vrms_vm_options *options = vrms_vm_options(task);
	int resource = vrms_managed_vm_resource(task, vm);

	if (options->after.count > 0) {
		change_awaited(task, vm->id, resource, deltas);
	}
	if (options->ready != NULL) {
		store(task, vm->id, VRMS_CIB_READY, options->ready, deltas);
	}
	if (options->ready_timeout_ms > 0) {
		store(task, vm->id, VRMS_CIB_READY_TIMEOUT,
		      vrms_task_text(task, "%llds", (long long)options->ready_timeout_ms / 1000),
		      deltas);
	} else if (options->ready != NULL && options->ready[0] == '\0') {
		store(task, vm->id, VRMS_CIB_READY_TIMEOUT, "", deltas);
	}
	change_priorities(task, resource, deltas);
}

static void try_on_hosts(struct vrms_task *task, const struct vrms_managed_vm *vm, const char *test)
{
	int resource = vrms_managed_vm_resource(task, vm);
	const struct vrms_replies replies =
	    vrms_hosts_ask_all(task, vm,
			       json_pack("{ss ss sb si}", "verb", "ready", "test", test, "runs",
					 vm->host != NULL, "timeout_ms", ASK_MS));

	VRMS_EACH_REPLY (reply, &replies) {
		const char *failure =
		    vrms_readiness_failure(task->cib, resource, reply->host, reply->answer);

		if (failure != NULL) {
			VRMS_SAY(task, "%s: its test of readiness %s fails on %s, because %s",
				 vm->name, test, reply->host, failure);
		}
	}
}

/* The test is stored in any case, because its service may be installed later. */
static void warn_of_test(struct vrms_task *task, const struct vrms_managed_vm *vm)
{
	const struct vrms_vm_options *options = vrms_vm_options(task);
	int resource = vrms_managed_vm_resource(task, vm);
	const char *test =
	    options->ready ?: vrms_cib_vm_setting(task->cib, resource, VRMS_CIB_READY);
	const char *timeout = vrms_cib_vm_setting(task->cib, resource, VRMS_CIB_READY_TIMEOUT);
	const char *flaw =
	    vrms_readiness_flaw(test, options->ready_timeout_ms ?: vrms_ready_timeout_ms(timeout),
				options->no_agent || vrms_readiness_lacks_channel(vm->config));

	if (flaw != NULL) {
		VRMS_SAY(task, "%s: its test of readiness %s can never pass, because %s", vm->name,
			 test, flaw);
	} else if (vrms_starts_with(options->ready, "tcp:")) {
		try_on_hosts(task, vm, test);
	}
}

int vrms_start_order_check(struct vrms_task *task, const struct vrms_managed_vm *vm)
{
	const struct vrms_vm_options *options = vrms_vm_options(task);
	struct vrms_deltas deltas VRMS_CLEANUP(vrms_deltas_done) = {0};
	int rc = vrms_start_order_is_asked(options) ? check_options(task, vm) : 0;

	if (rc < 0 || vm->id == NULL) {
		return rc;
	}
	change_priorities(task, vrms_managed_vm_resource(task, vm), &deltas);
	VRMS_EACH_IN (row, deltas.rows, deltas.count) {
		VRMS_SAY(task, "%s will get the priority %s too, because %s starts after it",
			 row->resource, row->value, vm->name);
	}
	if (options->ready != NULL || options->ready_timeout_ms > 0 || options->no_agent) {
		warn_of_test(task, vm);
	}
	return 0;
}

void vrms_start_order_forget(struct vrms_task *task, const char *id, struct vrms_deltas *deltas)
{
	VRMS_EACH_RESOURCE (later, task->cib) {
		json_t *ids = vrms_cib_after_list(task->cib, later_at)[0] != '\0'
				  ? read_awaited(task, later_at)
				  : NULL;

		if (json_object_del(ids, id) == 0) {
			store(task, vrms_task_text(task, "%s", later->id), VRMS_CIB_AFTER,
			      join(task, ids), deltas);
		}
	}
}

struct vrms_managed_vm **vrms_start_order_sort(struct vrms_task *task,
					       struct vrms_managed_vm *first, size_t *ret_count)
{
	int *order VRMS_CLEANUP(vrms_freep) = NULL;
	int known = task->cib == NULL ? 0 : vrms_cib_start_order(task->cib, &order);
	struct vrms_managed_vm **vms = NULL;
	size_t count = 0;

	if (task->cib != NULL) {
		order = VRMS_ALLOCATED(order);
	}
	for (int i = 0; i <= known; i++) {
		for (struct vrms_managed_vm *at = first; at != NULL; at = at->next_selected) {
			if (vrms_managed_vm_resource(task, at) ==
			    (i < known ? order[i] : VRMS_CIB_NONE)) {
				*VRMS_APPEND(vms, count) = at;
			}
		}
	}
	*ret_count = count;
	return vrms_task_adopt(task, vms);
}

/* Marks vms[at] and the VMs that start before or after it, and goes on from each of them. */
static void mark_tied(const struct vrms_task *task, struct vrms_managed_vm *const *vms,
		      size_t count, bool *const *earlier, size_t at, bool *is_tied)
{
	is_tied[at] = true;
	for (size_t i = 0; earlier[at] != NULL && i < count; i++) {
		if (!is_tied[i] && earlier[i] != NULL &&
		    (earlier[at][vrms_managed_vm_resource(task, vms[i])] ||
		     earlier[i][vrms_managed_vm_resource(task, vms[at])])) {
			mark_tied(task, vms, count, earlier, i, is_tied);
		}
	}
}

size_t vrms_start_order_take_tied(const struct vrms_task *task, struct vrms_managed_vm **vms,
				  size_t count)
{
	bool **earlier VRMS_CLEANUP(vrms_freep) = vrms_xcalloc(count, sizeof(*earlier));
	bool *is_tied VRMS_CLEANUP(vrms_freep) = vrms_xcalloc(count, sizeof(*is_tied));
	size_t taken = 0;

	for (size_t i = 0; i < count; i++) {
		int resource = vrms_managed_vm_resource(task, vms[i]);

		if (resource >= 0 && vrms_cib_host(task->cib, resource) >= 0) {
			earlier[i] = VRMS_ALLOCATED(vrms_cib_earlier(task->cib, resource));
		}
	}
	mark_tied(task, vms, count, earlier, 0, is_tied);
	for (size_t i = 0; i < count; i++) {
		struct vrms_managed_vm *vm = vms[i];

		free(earlier[i]);
		if (is_tied[i]) {
			memmove(vms + taken + 1, vms + taken, (i - taken) * sizeof(*vms));
			vms[taken++] = vm;
		}
	}
	return taken;
}

#define LINE(task, ...) vrms_task_report(task, "start_order", vrms_json_message(__VA_ARGS__))

void vrms_start_order_show(struct vrms_task *task, int resource)
{
	const struct vrms_cib *cib = task->cib;
	const char *ready = vrms_cib_vm_setting(cib, resource, VRMS_CIB_READY);
	const char *timeout = vrms_cib_vm_setting(cib, resource, VRMS_CIB_READY_TIMEOUT);
	json_t *awaited = read_awaited(task, resource);

	VRMS_EACH_MEMBER (first, value, awaited) {
		LINE(task, "starts after %s", first);
	}
	for (int later = 0; later < vrms_cib_resource_count(cib); later++) {
		if (vrms_field_has(read_awaited(task, later),
				   vrms_cib_resource(cib, resource)->id)) {
			LINE(task, "starts before %s", vrms_cib_resource(cib, later)->id);
		}
	}
	if (vrms_param_is_set(ready)) {
		LINE(task, "ready: %s", ready);
	}
	if (vrms_param_is_set(timeout)) {
		LINE(task, "ready time-out: %s", timeout);
	}
}
