/* Checks of what no longer fits a VM's definition: the running domain, and the utilization.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include "cli/doctor/check.h"

static void drift(struct vrms_check_ctx *ctx, const json_t *facts, const char *host)
{
	VRMS_EACH_MEMBER (id, definition, json_object_get(facts, "definitions")) {
		VRMS_EACH (row, json_object_get(definition, "drift")) {
			if (vrms_level_of(row) == VRMS_NOTE) {
				continue;
			}
			vrms_check_report(ctx,
					  vrms_check_text(ctx, "%s/%s", id,
							  vrms_field_text(row, "part")),
					  "%s on %s: %s", id, host, vrms_field_text(row, "text"));
			vrms_check_set_level(ctx, vrms_level_of(row));
			vrms_check_advise(ctx,
					  vrms_field_true(row, "takes")
					      ? "vrms vm edit --from-running %s"
					      : "vrms vm edit %s",
					  id);
		}
	}
}

struct sized_vm {
	struct vrms_check_ctx *ctx;
	int vm;
	const char *id;
	const json_t *definition;
};

static bool runs_with_other_size(const struct sized_vm *sized, const char *part)
{
	VRMS_EACH (host, sized->ctx->hosts) {
		const json_t *definition = vrms_field_inner(host, "definitions", sized->id);

		if (vrms_field_find(json_object_get(definition, "drift"), "part", part) != NULL) {
			return true;
		}
	}
	return false;
}

static int check_size(void *context, const char *name, const char *value, int line)
{
	const struct sized_vm *sized = context;
	struct vrms_check_ctx *ctx = sized->ctx;
	bool is_cpu = strcmp(name, "cpu") == 0;
	long long declared = strtoll(value, NULL, 10);
	long long defined = vrms_value_int(sized->definition, is_cpu ? "cpus" : "memory_mib");
	const char *autoset =
	    vrms_check_param(ctx->cib, sized->vm,
			     vrms_check_text(ctx, "autoset_utilization_%s", name));

	(void)line;
	/* By default the agents keep all of these but "memory" at the running domain's size. */
	if (!vrms_text_has_word("cpu hv_memory host_memory memory", " ", name) ||
	    declared == defined || vrms_cib_is_true(autoset, strcmp(name, "memory") != 0)) {
		return 0;
	}
	/* A VM that shrinks at its next start needs its room until then. */
	if (declared > defined && runs_with_other_size(sized, is_cpu ? "processors" : "memory")) {
		return 0;
	}
	vrms_check_report(ctx, vrms_check_text(ctx, "%s/%s", sized->id, name),
			  "%s has the utilization %s=%s, but its definition has %lld", sized->id,
			  name, value, defined);
	vrms_check_set_level(ctx, !is_cpu && declared < defined ? VRMS_WARNING : VRMS_NOTE);
	/* This is no fix, because Pacemaker may move or stop a VM that has grown. */
	vrms_check_advise(ctx, "crm_resource -r %s --utilization -p %s -v %s", sized->id, name,
			  vrms_check_text(ctx, "%lld", defined));
	return 0;
}

static void utilization(struct vrms_check_ctx *ctx, int vm, const char *id)
{
	VRMS_EACH (host, ctx->hosts) {
		struct sized_vm sized = {ctx, vm, id, vrms_field_inner(host, "definitions", id)};

		if (vrms_field_has(sized.definition, "cpus")) {
			(void)!vrms_cib_resource_sizes(ctx->cib, vm, check_size, &sized);
			return;
		}
	}
}

const struct vrms_check vrms_checks_drift[] = {
    {"vm.drift", VRMS_ERROR, "definitions",
     "The running domain was changed outside VRMS, for example with virsh, and its next start or a "
     "fail-over would undo that. A disk that only the running domain writes to is an error, and "
     "any other change is a warning. A definition that virsh edit has left in libvirt is a warning "
     "too, because no start uses it.",
     .host = drift},
    {"vm.utilization", VRMS_WARNING, "cib definitions",
     "The resource's utilization differs from the memory or the processors in the VM's definition, "
     "as it does after the file was edited by hand. With too little memory declared, Pacemaker and "
     "the plan may overfill a host. Any other difference is a note, because it may be intended. "
     "Pacemaker may move VMs when you raise the value.",
     .vm = utilization},
    {0},
};
