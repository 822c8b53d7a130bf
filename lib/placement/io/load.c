/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Adds the measured processor load of a running cluster to the draft as one more dimension.  No VM
 * demands any of it, so it counts only for the balance and never keeps a VM from a host. */
#include "common/field.h"
#include "placement/io/draft.h"

/* The least load that a VM counts with, in thousandths of a processor.  Differences below it are
 * noise. */
enum { IDLE = 20 };

static json_int_t mean_of(json_t *numbers)
{
	json_int_t sum = 0, count = (json_int_t)json_object_size(numbers);

	VRMS_EACH_MEMBER (name, number, numbers) {
		sum += json_integer_value(number);
	}
	return count > 0 ? sum / count : 0;
}

void vrms_draft_add_load(struct vrms_draft *draft, const json_t *load)
{
	json_t *processors = json_object_get(load, "processors"),
	       *vms = json_object_get(load, "vms");
	json_int_t usual_host = mean_of(processors), usual_vm = mean_of(vms);
	int dim = vrms_draft_dim(draft, VRMS_DIM_LOAD, 0, NULL), unknown = 0;

	if (dim < 0) {
		vrms_draft_note(draft, 0, "the measured load: there are %d sizes already",
				VRMS_DIM_MAX);
		return;
	}
	VRMS_EACH_IN (node, draft->node, draft->node_count) {
		node->capacity[dim] = 1000 * (vrms_field_has(processors, node->name)
						  ? vrms_field_int(processors, node->name)
						  : usual_host);
		node->other[dim] = vrms_field_int(json_object_get(load, "other"), node->name);
	}
	VRMS_EACH_IN (vm, draft->vm, draft->vm_count) {
		bool is_known = vrms_field_has(vms, vm->name);
		json_int_t used = is_known ? vrms_field_int(vms, vm->name) : usual_vm;

		vm->spec.measured[dim] = used > IDLE ? used : IDLE;
		vm->spec.measured_bits |= 1U << dim;
		unknown += !is_known && vm->host != NULL;
	}
	if (unknown > 0) {
		vrms_draft_note(
		    draft, 0,
		    "the load of %d VMs is not measured: each counts as the mean of the others",
		    unknown);
	}
}
