/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/maintenance/balance_input.h"

#include <assert.h>
#include <sys/param.h>

#include "cli/domain/migration.h"
#include "cli/status/balancer_status.h"
#include "common/alloc.h"
#include "common/field.h"
#include "pacemaker/cib_vm_settings.h"
#include "quorum/watch/load.h"

static_assert((int)VRMS_LOAD_SLOTS == VRMS_BALANCER_SLOTS &&
		  (int)VRMS_LOAD_SLOT_MS == VRMS_BALANCER_SLOT_MS,
	      "the balancer counts in the slots of vm-watch");

static const json_t *series_on(const json_t *answer, const struct vrms_status_vm *vm)
{
	return vrms_field_inner(answer, "slots", vm->domain);
}

/* Returns the VM's load in a slot, or -1 if no host has measured it.  A domain outside the cluster
 * may have a namesake on another host, so only its own host counts. */
static double join_slot(const struct vrms_overview *overview, const struct vrms_status_vm *vm,
			int slot)
{
	double sum = 0;
	int count = 0;

	VRMS_EACH_MEMBER (host, answer, overview->answers) {
		const json_t *load =
		    json_array_get(json_object_get(series_on(answer, vm), "slots"), (size_t)slot);

		if (json_is_integer(load) && json_integer_value(load) >= 0 &&
		    (vm->is_protected || strcmp(vm->host, host) == 0)) {
			sum += json_number_value(load) / 1000;
			count++;
		}
	}
	return count > 0 ? sum / count : -1;
}

int vrms_balance_load_of(const struct vrms_overview *overview, const struct vrms_status_vm *vm,
			 struct vrms_balancer_load *ret_load)
{
	const json_t *series = series_on(json_object_get(overview->answers, vm->host), vm);
	int measured = 0, count = 0;
	double sum = 0;

	for (int slot = 0; slot < VRMS_BALANCER_SLOTS; slot++) {
		ret_load->slot[slot] = join_slot(overview, vm, slot);
		if (ret_load->slot[slot] >= 0) {
			sum += ret_load->slot[slot];
			measured++;
			count = slot + 1;
		}
	}
	for (int slot = 0; slot < VRMS_BALANCER_SLOTS; slot++) {
		if (ret_load->slot[slot] < 0) {
			ret_load->slot[slot] = sum / MAX(measured, 1);
		}
	}
	/* A VM that has just arrived has no sample on its new host yet. */
	ret_load->minute = vrms_field_has(series, "minute")
			       ? vrms_field_real(series, "minute") / 1000
			       : ret_load->slot[0];
	return count;
}

static const char *find_hold(const struct vrms_overview *overview, const struct vrms_status_vm *vm,
			     const struct vrms_balancer_settings *settings)
{
	const json_t *answer = json_object_get(overview->answers, vm->host);
	const json_t *jobs = json_object_get(answer, "jobs");
	const json_t *job = vrms_field_find(jobs, "vm", vm->domain ?: "");

	if (!vrms_cib_is_true(vrms_cib_vm_setting(overview->cib, vm->resource, VRMS_BALANCE),
			      true)) {
		return "it is excluded from balancing";
	}
	if (vm->state != VRMS_VM_RUNNING) {
		return "it is paused or changing its state";
	}
	if (!json_is_array(jobs)) {
		return "its host has not reported whether a backup is running";
	}
	if (job != NULL) {
		return vrms_field_is(job, "kind", "backup") ? "its backup is running"
							    : "libvirt is running a job for it";
	}
	if (settings->failed_resource != NULL && strcmp(settings->failed_resource, vm->id) == 0) {
		return "its last migration failed less than a day ago";
	}
	/* Other agents let Pacemaker restart a VM whose migration has failed. */
	if (strcmp(vrms_cib_resource(overview->cib, vm->resource)->provider ?: "", "vrms") != 0) {
		return "its resource agent is not ocf:vrms:VirtualMachine";
	}
	if (!vrms_vm_survives_abort(overview->cib, vm->resource, vm->host, vm->host) ||
	    (!vrms_field_true(answer, "agent_refreshes") &&
	     vrms_vm_has_relations(overview->cib, vm->resource))) {
		return "Pacemaker would restart it if its migration failed";
	}
	return NULL;
}

/* A VM that the model does not have under its own name is outside the cluster, in a group or being
 * stopped.  Its load stays on its host. */
static void take_vm(struct vrms_balance_input *input, const struct vrms_overview *overview,
		    const struct vrms_model *model, const struct vrms_status_vm *row,
		    const struct vrms_balancer_settings *settings, int64_t now_s)
{
	int vm = vrms_model_find_vm(model, row->id);
	int node = vrms_model_find_node(model, row->host);
	struct vrms_balancer_load load;

	if (node < 0 || row->state == VRMS_VM_STOPPED) {
		return;
	}
	int slots = vrms_balance_load_of(overview, row, &load);

	input->rule.slot_count = MAX(input->rule.slot_count, slots);
	if (vm < 0) {
		vrms_balancer_add_load(&input->hosts[node].other, &load);
		return;
	}
	input->vms[vm].load = load;
	input->vms[vm].memory_bytes = row->size.memory_bytes;
	input->vms[vm].stay_ms = 1000 * (now_s - MIN(row->since_s, now_s));
	input->vms[vm].hold = find_hold(overview, row, settings);
}

void vrms_balance_input_init(struct vrms_balance_input *input, const struct vrms_overview *overview,
			     const struct vrms_model *model,
			     const struct vrms_balancer_settings *settings, int64_t now_s)
{
	size_t vms = (size_t)vrms_model_vm_count(model),
	       nodes = (size_t)vrms_model_node_count(model);

	input->vms = vrms_xcalloc(vms, sizeof(*input->vms));
	input->hosts = vrms_xcalloc(nodes, sizeof(*input->hosts));
	input->refused = vrms_xcalloc(vms * nodes, sizeof(*input->refused));
	input->rule = (struct vrms_balancer_input){
	    .vms = input->vms,
	    .hosts = input->hosts,
	    .threshold_pct = (int)settings->threshold_pct,
	    .rest_ms = 1000 * settings->rest_s,
	};
	for (size_t vm = 0; vm < vms; vm++) {
		input->vms[vm].hold = "it is a resource group or not a VM";
		input->vms[vm].refused = &input->refused[vm * nodes];
	}
	for (size_t node = 0; node < nodes; node++) {
		const json_t *answer =
		    json_object_get(overview->answers, vrms_model_node_name(model, (int)node));

		if (vrms_balancer_is_measured(answer) && vrms_field_has(answer, "slots")) {
			input->hosts[node].processors = vrms_field_real(answer, "processors");
		}
	}
	VRMS_EACH_VM_ROW (row, overview) {
		take_vm(input, overview, model, row, settings, now_s);
	}
}

void vrms_balance_input_done(struct vrms_balance_input *input)
{
	free(input->vms);
	free(input->hosts);
	free(input->refused);
}
