/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Runs the planner to find out what the loss of each host would mean for its VMs. */
#include <assert.h>
#include <math.h>

#include "cli/status/rows.h"
#include "common/alloc.h"
#include "common/field.h"
#include "placement/io/cib_write.h"
#include "placement/io/import.h"

/* The planner knows a VM in a group by the group's name. */
static const char *planned_as(const struct vrms_cib *cib, const struct vrms_status_vm *vm)
{
	return vm->is_protected
		   ? vrms_cib_resource(cib, vrms_cib_resource(cib, vm->resource)->top)->id
		   : "";
}

/* What becomes of a VM when its host is lost. */
struct fate {
	int to; /* its new host, or a negative value */
	enum vrms_planner_lack lack;
};

/* Simulates the loss of the node, and sets fates[vm] for each of its VMs. */
static void simulate_loss(struct vrms_planner *planner, const struct vrms_model *model,
			  const struct vrms_failover *lists, int node, struct fate *fates)
{
	struct vrms_outcome *outcome VRMS_CLEANUP(vrms_outcome_freep) =
	    VRMS_ALLOCATED(vrms_outcome_new(model));

	vrms_planner_reset(planner);
	vrms_planner_decide(planner, lists, &node, 1, outcome);
	for (int vm = 0; vm < vrms_model_vm_count(model); vm++) {
		if (vrms_model_vm_host(model, vm) == node) {
			fates[vm].to = vrms_planner_where(planner, vm);
			fates[vm].lack = fates[vm].to < 0 ? vrms_planner_lack_of(planner, vm)
							  : VRMS_PLANNER_LACKS_NOTHING;
		}
	}
}

/* Returns the first usable host of the VM's fail-over list in the CIB.  Pacemaker follows that
 * list, even if the planner would now choose another host. */
static int first_listed(const struct vrms_model *model, const int *written, int vm)
{
	const int *list = &written[(size_t)vm * VRMS_LIST_MAX];

	for (int i = 0; i < VRMS_LIST_MAX && list[i] >= 0; i++) {
		if (vrms_model_node_state(model, list[i]) == VRMS_NODE_ONLINE) {
			return list[i];
		}
	}
	return VRMS_NODE_NONE;
}

/* Records that the VM would stay down.  The loss has a reason only if all its VMs have the same. */
static void add_down(struct vrms_host_loss *loss, struct vrms_status_vm *vm,
		     enum vrms_planner_lack lack)
{
	enum { UNMANAGED, NO_ROOM, NO_HOST, OTHER, SEVERAL };
	static const struct vrms_down_reason reasons[] = {
	    [UNMANAGED] = {"not managed", "is not managed", "are not managed"},
	    [NO_ROOM] = {"no room", "finds no room", "find no room"},
	    [NO_HOST] = {"no other host", "has no other host", "have no other host"},
	    [OTHER] = {"stays down", "stays down", "stay down"},
	    [SEVERAL] = {NULL, "stays down", "stay down"},
	};
	int why = !vm->is_managed                   ? UNMANAGED
		  : lack == VRMS_PLANNER_LACKS_ROOM ? NO_ROOM
		  : lack == VRMS_PLANNER_LACKS_NODE ? NO_HOST
						    : OTHER;

	vm->stays_down = reasons[why].name;
	loss->why = &reasons[loss->why == NULL || loss->why == &reasons[why] ? why : SEVERAL];
	vrms_field_append(loss->down, vm->name);
}

static void add_next_hosts(struct vrms_overview *overview, const struct vrms_model *model,
			   const struct fate *fates, const int *written)
{
	VRMS_EACH_VM_ROW (row, overview) {
		int vm = vrms_model_find_vm(model, planned_as(overview->cib, row));

		if (vm < 0 || row->host_row == NULL || !row->host_row->is_planned) {
			continue;
		}
		if (fates[vm].to < 0 || !row->is_managed) {
			add_down(&row->host_row->if_lost, row, fates[vm].lack);
			continue;
		}
		int listed = first_listed(model, written, vm);
		/* A preference for the planner's choice outweighs the list. */
		bool follows =
		    listed >= 0 && vrms_model_vm_like(model, vm, fates[vm].to) <=
				       vrms_model_vm_like(model, vm, listed) + VRMS_CIB_TOP_SCORE;

		row->next_host = vrms_model_node_name(model, follows ? listed : fates[vm].to);
		row->is_listed = listed >= 0;
		row->host_row->if_lost.restart_count++;
	}
}

static void plan(struct vrms_overview *overview, const struct vrms_model *model)
{
	size_t count = (size_t)vrms_model_vm_count(model) + 1;
	struct vrms_planner *planner VRMS_CLEANUP(vrms_planner_freep) =
	    VRMS_ALLOCATED(vrms_planner_new(model));
	struct vrms_failover *lists VRMS_CLEANUP(vrms_failover_freep) = NULL;
	struct fate *fates VRMS_CLEANUP(vrms_freep) = vrms_xcalloc(count, sizeof(*fates));
	int *written VRMS_CLEANUP(vrms_freep) = vrms_xcalloc(count * VRMS_LIST_MAX, sizeof(int));
	struct vrms_failover_config config;

	vrms_failover_config_default(&config, model);
	config.losses = 1;
	lists = VRMS_ALLOCATED(vrms_planner_lists(planner, &config));
	for (size_t vm = 0; vm < count; vm++) {
		fates[vm].to = VRMS_NODE_NONE;
	}
	VRMS_EACH_HOST_ROW (host, overview) {
		int node = vrms_model_find_node(model, host->name);

		if (node >= 0 && host->is_online) {
			const struct vrms_case *found =
			    vrms_failover_find(lists, node, VRMS_NODE_NONE);

			simulate_loss(planner, model, lists, node, fates);
			host->is_planned = true;
			host->if_lost.down = json_array();
			host->if_lost.migration_count = found != NULL ? found->shifts : 0;
		}
	}
	vrms_cib_look_at_lists(vrms_cib_section(overview->cib, "constraints"), model, written);
	add_next_hosts(overview, model, fates, written);
}

void vrms_rows_add_plan(struct vrms_overview *overview)
{
	struct vrms_error error;

	assert(overview->cib != NULL);
	if (overview->no_plan.text[0] != '\0') {
		return;
	}
	if (vrms_import_look(overview->cib, NULL, NULL, NULL, &overview->model, &error) < 0) {
		overview->no_plan = error;
		return;
	}
	plan(overview, overview->model);
}

json_t *vrms_rows_load(const struct vrms_overview *overview)
{
	json_auto_t *processors = json_object(), *other = json_object(), *vms = json_object();

	VRMS_EACH_MEMBER (host, answer, overview->answers) {
		json_object_set(processors, host, json_object_get(answer, "processors"));
	}
	VRMS_EACH_VM_ROW (vm, overview) {
		json_int_t load = isnan(vm->load_hour) ? 0 : (json_int_t)(1000 * vm->load_hour);

		if (vm->is_protected && !isnan(vm->load_hour)) {
			vrms_field_add(vms, planned_as(overview->cib, vm), load);
		} else if (vm->state == VRMS_VM_RUNNING) {
			vrms_field_add(other, vm->host, load);
		}
	}
	if (json_object_size(vms) == 0 || json_object_size(processors) == 0) {
		return NULL;
	}
	return json_pack("{s:O, s:O, s:O}", "processors", processors, "other", other, "vms", vms);
}
