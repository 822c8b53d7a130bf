/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "quorum/watch/cib_vms.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/word_list.h"
#include "common/xml.h"

static void copy(char *to, size_t bytes, const char *text)
{
	snprintf(to, bytes, "%s", text == NULL ? "" : text);
}

/* Call numbers begin again with each executor, but the key of an operation names its controller
 * and its transition.  A recurring monitor does not begin a new run. */
static void identify_run(const xmlNode *history, char ret_run[VRMS_VM_RUN_MAX])
{
	long latest = -1;

	VRMS_XML_FOR_EACH (op, history, "lrm_rsc_op") {
		long call = strtol(vrms_xml_get(op, "call-id") ?: "-1", NULL, 10);

		if (call > latest && vrms_xml_has(op, "interval", "0") &&
		    strstr(vrms_xml_get(op, "id") ?: "", "_last_failure_0") == NULL) {
			latest = call;
			snprintf(ret_run, VRMS_VM_RUN_MAX, "%ld %s", call,
				 vrms_xml_get(op, "transition-key") ?: "");
		}
	}
}

static bool is_stopping(const xmlNode *history)
{
	VRMS_XML_FOR_EACH (op, history, "lrm_rsc_op") {
		if (vrms_xml_has(op, "operation", "stop") && vrms_xml_has(op, "op-status", "-1")) {
			return true;
		}
	}
	return false;
}

/* Returns the failure that has led to a pending stop on the node, or NONE.  The guest is on the
 * source after a failed migrate_to, and on the target after a successful one. */
static enum vrms_reason find_recovery(const struct vrms_cib *cib, int resource, int node,
				      struct vrms_cib_run run)
{
	if (!run.is_busy || !is_stopping(vrms_cib_history(cib, resource, node)) ||
	    vrms_cib_is_stopped(cib, resource)) {
		return VRMS_REASON_NONE;
	}
	for (int i = 0; i < vrms_cib_node_count(cib); i++) {
		if (i == node ? run.is_stuck : vrms_cib_run(cib, resource, i).is_leaving) {
			return VRMS_REASON_VM_MIGRATION_FAILED;
		}
	}
	/* A failed monitor has the call number of its earlier success.  A failure that vrmsd has
	 * reported has a higher one, and is in the journal already. */
	if (run.is_running && vrms_cib_failed_call(cib, resource, node) == run.call) {
		return VRMS_REASON_VM_MONITOR_FAILED;
	}
	return VRMS_REASON_NONE;
}

bool vrms_cib_vms_read(const struct vrms_cib *cib, int resource, int node,
		       struct vrms_cib_vm *ret_vm)
{
	const struct vrms_cib_resource *from =
	    resource < 0 ? NULL : vrms_cib_resource(cib, resource);

	/* Only these two agents know what vrmsd tells Pacemaker. */
	if (from == NULL || from->kind != VRMS_CIB_PRIMITIVE ||
	    !(vrms_text_is(from->type, "VirtualMachine") ||
	      vrms_text_is(from->type, "VirtualDomain")) ||
	    strlen(from->id) >= sizeof(ret_vm->resource.id)) {
		return false;
	}
	const char *policy = vrms_cib_param(cib, resource, node, "on_io_error")
				 ?: vrms_text_is(from->type, "VirtualMachine") ? "wait"
									       : "fail";
	struct vrms_cib_vm vm = {.call = -1};

	copy(vm.resource.id, sizeof(vm.resource.id), from->id);
	copy(vm.resource.type, sizeof(vm.resource.type), from->type);
	copy(vm.resource.provider, sizeof(vm.resource.provider), from->provider);
	copy(vm.config, sizeof(vm.config), vrms_cib_param(cib, resource, node, "config"));
	vm.resource.io_policy = strcmp(policy, "fail") == 0 ? VRMS_VM_IO_FAIL : VRMS_VM_IO_AGENT;
	if (node >= 0) {
		struct vrms_cib_run run = vrms_cib_run(cib, resource, node);

		identify_run(vrms_cib_history(cib, resource, node), vm.resource.run);
		vm.call = run.call;
		vm.resource.is_busy = run.is_busy;
		vm.resource.is_moving = run.is_moving;
		vm.resource.recovery = find_recovery(cib, resource, node, run);
		/* What could not be stopped is Pacemaker's to deal with, and no longer meant.
		 * The run of a VM that awaits its probe begins with that probe. */
		vm.resource.is_meant = run.is_running && run.call >= 0 && !run.is_stuck &&
				       vrms_cib_is_managed(cib, resource, node) &&
				       !vrms_cib_is_stopped(cib, resource);
	}
	*ret_vm = vm;
	return true;
}

void vrms_cib_vms_each(const struct vrms_cib *cib, const char *node,
		       void (*take)(void *context, const struct vrms_cib_vm *vm), void *context)
{
	int here = vrms_cib_find_node(cib, node);
	struct vrms_cib_vm vm;

	for (int i = 0; i < vrms_cib_resource_count(cib); i++) {
		if (vrms_cib_vms_read(cib, i, here, &vm)) {
			take(context, &vm);
		}
	}
}
