/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "quorum/watch/cib_vms.h"

#include <stdio.h>
#include <string.h>

static void copy(char *to, size_t bytes, const char *text)
{
	snprintf(to, bytes, "%s", text == NULL ? "" : text);
}

/* The agents that know what vrmsd tells Pacemaker. */
static bool is_ours(const char *type)
{
	return type != NULL &&
	       (strcmp(type, "VirtualMachine") == 0 || strcmp(type, "VirtualDomain") == 0);
}

static struct vrms_cib_vm read_vm(const struct vrms_cib *cib, int resource, int node)
{
	const struct vrms_cib_resource *from = vrms_cib_resource(cib, resource);
	const char *policy = vrms_cib_param(cib, resource, node, "on_io_error");
	struct vrms_cib_vm vm = {.call = -1};

	copy(vm.resource.id, sizeof(vm.resource.id), from->id);
	copy(vm.resource.type, sizeof(vm.resource.type), from->type);
	copy(vm.resource.provider, sizeof(vm.resource.provider), from->provider);
	copy(vm.config, sizeof(vm.config), vrms_cib_param(cib, resource, node, "config"));
	vm.resource.io_policy =
	    policy == NULL || strcmp(policy, "fail") == 0 ? VRMS_VM_IO_FAIL : VRMS_VM_IO_AGENT;
	if (node >= 0) {
		struct vrms_cib_run run = vrms_cib_run(cib, resource, node);

		vm.call = run.call;
		vm.resource.is_busy = run.is_busy;
		vm.resource.is_moving = run.is_moving;
		/* What could not be stopped is Pacemaker's to deal with, and no longer meant. */
		vm.resource.is_meant = run.is_running && !run.is_stuck &&
				       vrms_cib_is_managed(cib, resource, node) &&
				       !vrms_cib_is_stopped(cib, resource);
	}
	return vm;
}

void vrms_cib_vms_each(const struct vrms_cib *cib, const char *node,
		       void (*take)(void *context, const struct vrms_cib_vm *vm), void *context)
{
	int here = vrms_cib_find_node(cib, node);

	for (int i = 0; i < vrms_cib_resource_count(cib); i++) {
		const struct vrms_cib_resource *resource = vrms_cib_resource(cib, i);

		if (resource->kind == VRMS_CIB_PRIMITIVE && is_ours(resource->type) &&
		    strlen(resource->id) < sizeof(((struct vrms_cib_vm *)NULL)->resource.id)) {
			struct vrms_cib_vm vm = read_vm(cib, i, here);

			take(context, &vm);
		}
	}
}
