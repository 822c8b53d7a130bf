/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/vm/start_order.h"

#include "agents/vm/vm_ready.h"
#include "common/array.h"
#include "pacemaker/cib_definition.h"
#include "pacemaker/cib_start_order.h"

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
	const char *rest = vrms_cib_after(task->cib, resource);

	for (int first; (first = vrms_cib_next_awaited(task->cib, &rest)) >= 0;) {
		vrms_field_set_bool(ids, vrms_cib_resource(task->cib, first)->id, true);
	}
	return ids;
}

/* An empty value removes the parameter. */
static void set_param(struct vrms_task *task, const char *id, const char *name, const char *value,
		      struct vrms_deltas *deltas)
{
	int resource = vrms_cib_find_resource(task->cib, id);

	if (value[0] != '\0') {
		VRMS_DELTA(deltas, PARAM, id, name, value);
	} else if (resource >= 0 &&
		   vrms_cib_param(task->cib, resource, VRMS_CIB_NONE, name) != NULL) {
		VRMS_DELTA(deltas, UNPARAM, id, name);
	}
}

static void write_awaited(struct vrms_task *task, const char *id, json_t *ids,
			  struct vrms_deltas *deltas)
{
	const char *list = "";

	VRMS_EACH_MEMBER (first, value, ids) {
		list = vrms_task_text(task, "%s%s%s", list, list[0] != '\0' ? " " : "", first);
	}
	set_param(task, id, "after", list, deltas);
}

static bool has_constraint(struct vrms_task *task, const char *id, const char *first)
{
	return vrms_delta_find(task->cib, VRMS_DELTA_AFTER_PREFIX,
			       vrms_task_text(task, "%s--%s", id, first)) != NULL;
}

/* Each --after adds a VM, and an empty one takes away those that the VM had.  Returns the result.
 */
static json_t *change_awaited(struct vrms_task *task, const char *id, int resource,
			      struct vrms_deltas *deltas)
{
	json_t *old = read_awaited(task, resource), *new = vrms_task_own(task, json_object());
	bool keeps_old = true;

	for (size_t i = 0; i < vrms_vm_options(task)->after.count; i++) {
		const char *first = vrms_vm_options(task)->after.rows[i];

		keeps_old = keeps_old && first[0] != '\0';
		vrms_field_set_bool(new, first, true);
	}
	json_object_del(new, "");
	VRMS_EACH_MEMBER (first, value, old) {
		if (!keeps_old && !vrms_field_has(new, first) && has_constraint(task, id, first)) {
			VRMS_DELTA(deltas, UNAFTER, id, first);
		}
	}
	VRMS_EACH_MEMBER (first, value, new) {
		if (!has_constraint(task, id, first)) {
			VRMS_DELTA(deltas, AFTER, id, first);
		}
	}
	json_t *all = vrms_task_own(task, keeps_old ? json_copy(old) : json_object());

	json_object_update(all, new);
	if (vrms_vm_options(task)->after.count > 0) {
		write_awaited(task, id, all, deltas);
	}
	return all;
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

void vrms_start_order_change(struct vrms_task *task, const struct vrms_managed_vm *vm,
			     struct vrms_deltas *deltas)
{
	const struct vrms_vm_options *options = vrms_vm_options(task);
	int resource = vrms_managed_vm_resource(task, vm);
	json_t *awaited = change_awaited(task, vm->id, resource, deltas);

	if (options->ready != NULL) {
		set_param(task, vm->id, "ready", options->ready, deltas);
	}
	if (options->ready_timeout_ms > 0) {
		set_param(task, vm->id, "ready_timeout",
			  vrms_task_text(task, "%llds",
					 (long long)options->ready_timeout_ms / 1000),
			  deltas);
	} else if (options->ready != NULL && options->ready[0] == '\0') {
		set_param(task, vm->id, "ready_timeout", "", deltas);
	}
	if (options->priority >= 0 || options->after.count > 0) {
		raise_priorities(task, awaited,
				 options->priority >= 0 ? options->priority
							: priority_of(task->cib, resource),
				 vrms_task_own(task, json_object()), deltas);
	}
}

int vrms_start_order_check(struct vrms_task *task, const struct vrms_managed_vm *vm)
{
	struct vrms_deltas deltas VRMS_CLEANUP(vrms_deltas_done) = {0};
	int rc = vrms_start_order_is_asked(vrms_vm_options(task)) ? check_options(task, vm) : 0;

	if (rc < 0 || vm->id == NULL) {
		return rc;
	}
	vrms_start_order_change(task, vm, &deltas);
	VRMS_EACH_IN (row, deltas.rows, deltas.count) {
		if (row->kind == VRMS_DELTA_META) {
			VRMS_SAY(task,
				 "%s will get the priority %s too, because %s starts after it",
				 row->resource, row->value, vm->name);
		}
	}
	return 0;
}

void vrms_start_order_forget(struct vrms_task *task, const char *id, struct vrms_deltas *deltas)
{
	VRMS_EACH_RESOURCE (later, task->cib) {
		json_t *ids = read_awaited(task, later_at);

		if (json_object_del(ids, id) == 0) {
			write_awaited(task, vrms_task_text(task, "%s", later->id), ids, deltas);
		}
	}
}

#define LINE(task, ...) vrms_task_report(task, "start_order", vrms_json_message(__VA_ARGS__))

void vrms_start_order_show(struct vrms_task *task, int resource)
{
	const struct vrms_cib *cib = task->cib;
	const char *ready = vrms_cib_param(cib, resource, VRMS_CIB_NONE, "ready");
	const char *timeout = vrms_cib_param(cib, resource, VRMS_CIB_NONE, "ready_timeout");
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
	if (timeout != NULL) {
		LINE(task, "ready time-out: %s", timeout);
	}
}
