/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/sickness/model.h"

#include "cli/doctor/fenceable.h"
#include "cli/planning/votes.h"
#include "cli/sickness/probes.h"
#include "cluster/devices.h"
#include "common/alloc.h"
#include "common/array.h"
#include "common/clock.h"
#include "common/format.h"
#include "common/word_list.h"
#include "pacemaker/cib_allowed.h"
#include "pacemaker/cib_edit.h"
#include "pacemaker/cib_migration.h"
#include "pacemaker/cib_sick.h"
#include "pacemaker/effects.h"
#include "placement/io/cib_moves.h"
#include "placement/io/import.h"

enum {
	/* A move ends after one or two of these periods, so that most runs write the same date. */
	MOVE_PERIOD_S = 300,
	RETRY_S = 120, /* after a failed migration */
};

#define ALLOCATE(model, array, count) \
	((array) =                    \
	     vrms_task_adopt((model)->task, vrms_xcalloc((size_t)(count) + 1, sizeof(*(array)))))

/* ---- bans and forecasts */

static void add_score(xmlNode *constraints, const char *vm, const char *host, const char *score)
{
	vrms_xml_add(constraints, "rsc_location", "id",
		     vrms_format(VRMS_CIB_SICK_BAN "%s-on-%s", vm, host).text, "rsc", vm, "node",
		     host, "score", score, NULL);
}

/* The agent deletes such a move if the migration fails.  An admin's move of the same VM stays until
 * it has expired. */
static void add_move(const struct vrms_sick_model *model, xmlNode *constraints,
		     const struct vrms_cib_move *move)
{
	int64_t left_s = 2 * MOVE_PERIOD_S - vrms_clock_date_s() % MOVE_PERIOD_S;
	const struct vrms_cib_moves steering = {.until =
						    vrms_task_date(model->task, 1000 * left_s)};
	xmlNode *other = vrms_xml_find(constraints, "rsc_location", "id",
				       vrms_format(VRMS_CIB_MOVE_PREFIX "%s", move->vm).text);
	const xmlNode *date = vrms_xml_child(vrms_xml_child(other, "rule"), "date_expression");

	if (strcmp(vrms_xml_get(date, "end") ?: "", vrms_task_date(model->task, 0)) < 0) {
		vrms_xml_remove(other);
		vrms_xml_set(vrms_cib_add_move(constraints, move, &steering), "id",
			     vrms_format(VRMS_CIB_SICK_MOVE "%s", move->vm).text);
	}
}

/* Returns what our constraints say as one text, which the caller frees. */
static char *summarize(const xmlNode *constraints)
{
	char *text = vrms_xstrdup("");

	VRMS_XML_FOR_EACH (at, constraints, "rsc_location") {
		const xmlNode *rule = vrms_xml_child(at, "rule");

		if (vrms_cib_sick_owns(at)) {
			vrms_xappendf(&text, "%s %s %s %s\n", vrms_xml_get(at, "id") ?: "",
				      vrms_xml_get(at, "score") ?: "",
				      vrms_xml_get(vrms_xml_child(rule, "expression"), "value")
					  ?: "",
				      vrms_xml_get(vrms_xml_child(rule, "date_expression"), "end")
					  ?: "");
		}
	}
	return text;
}

int vrms_sick_model_write(const struct vrms_sick_model *model, char **ret_text,
			  struct vrms_error *error)
{
	struct vrms_cib_edit edit VRMS_CLEANUP(vrms_cib_edit_done) = {0};
	int rc = vrms_cib_edit_open(&edit, model->text, error);

	if (rc < 0) {
		return rc;
	}
	xmlNode *constraints = vrms_cib_edit_section(&edit, "constraints", "fencing-topology");
	char *before VRMS_CLEANUP(vrms_freep) = summarize(constraints);

	VRMS_XML_FOR_EACH (at, constraints, "rsc_location") {
		if (vrms_cib_sick_owns(at)) {
			vrms_xml_remove(at);
		}
	}
	VRMS_EACH_VM (vm, model->cib) {
		const char *id = vrms_cib_resource(model->cib, vm)->id;

		VRMS_EACH_NODE (node, model->cib) {
			if (model->cluster.vms[vm].target == node_at) {
				add_move(model, constraints,
					 &(struct vrms_cib_move){id, node->name});
			} else if (model->cluster.vms[vm].bans[node_at] && node->is_online) {
				add_score(constraints, id, node->name, "-INFINITY");
			} else if (model->cluster.vms[vm].is_held &&
				   model->cluster.vms[vm].host == node_at) {
				add_score(constraints, id, node->name,
					  vrms_format("%d", VRMS_SICK_HOLD_SCORE).text);
			}
		}
	}
	char *after VRMS_CLEANUP(vrms_freep) = summarize(constraints);

	edit.changed = strcmp(before, after) != 0;
	return vrms_cib_edit_text(&edit, ret_text, error);
}

/* The rule judges the stops of VMs.  No other resource may end, because guests may use it. */
static bool take_action(void *context, const struct vrms_action *action)
{
	const struct vrms_sick_model *model = context;
	int resource = vrms_cib_find_resource(model->cib, action->id);

	if (resource < 0) {
		return true;
	}
	model->cluster.vms[resource].would_stop |= action->kind == VRMS_ACTION_STOP;
	return action->is_vm || !action->is_outage || action->keeps_role ||
	       vrms_cib_is_stopped(model->cib, resource);
}

static void read_hosts(const struct vrms_sick_model *model,
		       const struct vrms_simulation *simulation)
{
	struct vrms_instance *instances VRMS_CLEANUP(vrms_freep) = NULL;
	size_t count = vrms_simulation_instances(simulation, &instances);

	VRMS_EACH_IN (vm, model->cluster.vms, model->cluster.vm_count) {
		vm->next_host = VRMS_SICK_NO_HOST;
		vm->would_stop = false;
	}
	VRMS_EACH_IN (instance, instances, count) {
		int vm = vrms_cib_find_resource(model->cib, instance->id);

		if (vm >= 0 && instance->host != NULL) {
			model->cluster.vms[vm].next_host =
			    vrms_cib_find_node(model->cib, instance->host);
		}
	}
}

static bool forecast(struct vrms_sick_cluster *cluster, int fenced)
{
	const struct vrms_sick_model *model = cluster->context;
	const char *lost = fenced >= 0 ? vrms_cib_node(model->cib, fenced)->name : NULL;
	struct vrms_simulation simulation VRMS_CLEANUP(vrms_simulation_done) = {0};
	char *text VRMS_CLEANUP(vrms_freep) = NULL, *prepared VRMS_CLEANUP(vrms_freep) = NULL;
	struct vrms_error why;

	if (vrms_sick_model_write(model, &text, &why) < 0 ||
	    vrms_scheduler_prepare(text ?: model->text, &prepared, &why) < 0 ||
	    (lost != NULL ? vrms_scheduler_settle(prepared, &lost, 1, &simulation, &why)
			  : vrms_scheduler_run_moves(prepared, VRMS_SCHEDULER_SETTLE, &simulation,
						     &why)) < 0) {
		VRMS_SAY(model->task, "Pacemaker's scheduler gives no forecast: %s", why.text);
		return false;
	}
	/* A VM in maintenance gets neither a ban nor a move. */
	const struct vrms_effect_policy policy = {take_action, .context = cluster->context,
						  .ignores_maintenance = true};

	read_hosts(model, &simulation);
	return simulation.is_stable && vrms_effects_are_ruled_out(prepared, &simulation, &policy);
}

/* ---- VMs */

static const json_t *answer_of(const struct vrms_sick_model *model, int node)
{
	if (node < 0 || !vrms_cib_node(model->cib, node)->is_online) {
		return NULL;
	}
	return vrms_replies_find(model->replies, vrms_cib_node(model->cib, node)->name)->answer;
}

/* Returns what the running domain of a VM uses, or NULL. */
static json_t *guest_of(const json_t *answer, const char *id)
{
	const json_t *row = vrms_field_inner(answer, "vms", id);

	return vrms_field_has(row, "domain")
		   ? vrms_field_inner(answer, "guests", vrms_field_text(row, "domain"))
		   : NULL;
}

/* A VM needs what any host has found in its definition, and what its guest uses.  Only the latter
 * is vital.  `numbers` is {need: its number}. */
static void add_uses(const struct vrms_sick_model *model, struct vrms_sick_vm *vm, const char *id,
		     json_t *numbers)
{
	json_t *guest = guest_of(answer_of(model, vm->host), id);
	json_auto_t *needs = json_object();

	VRMS_EACH_REPLY (reply, model->replies) {
		json_object_update(needs,
				   json_object_get(vrms_field_inner(reply->answer, "vms", id),
						   "needs"));
	}
	VRMS_EACH_MEMBER (name, need, guest) {
		if (vrms_probe_kind(name) == VRMS_NEED_STORAGE) {
			json_object_set(needs, name, need);
		}
	}
	ALLOCATE(model, vm->uses, json_object_size(needs));
	VRMS_EACH_MEMBER (name, need, needs) {
		if (!vrms_field_has(numbers, name)) {
			vrms_field_set_int(numbers, name, (json_int_t)json_object_size(numbers));
		}
		bool is_vital = vrms_field_true(json_object_get(guest, name), "vital");

		/* LVM reads all LUNs of a group to map a volume, but none to unmap it. */
		vm->uses[vm->use_count++] =
		    (struct vrms_sick_use){(int)vrms_field_int(numbers, name),
					   vrms_probe_kind(name), is_vital,
					   !is_vital && vrms_starts_with(name, VRMS_PROBE_DEVICE)};
	}
}

static bool has_just_failed_to_migrate(const struct vrms_cib *cib, int vm)
{
	const struct vrms_cib_failed_migration last = vrms_cib_failed_migration_read(
	    vrms_cib_migration_record(cib, VRMS_CIB_FAILED_MIGRATION_PREFIX, vm));

	return last.attempts > 0 && llabs(vrms_clock_date_s() - last.time_s) < RETRY_S;
}

static void build_vm(const struct vrms_sick_model *model, int resource, json_t *numbers)
{
	const struct vrms_cib *cib = model->cib;
	const struct vrms_cib_resource *row = vrms_cib_resource(cib, resource);
	struct vrms_sick_vm *vm = &model->cluster.vms[resource];
	int host = vrms_cib_host(cib, resource);

	ALLOCATE(model, vm->bans, model->cluster.host_count);
	vm->host = VRMS_SICK_NO_HOST;
	if (!vrms_cib_is_vm(cib, resource) ||
	    vrms_cib_resource(cib, row->top)->kind > VRMS_CIB_GROUP) {
		return;
	}
	vm->host = host >= 0 && vrms_cib_node(cib, host)->is_online ? host : VRMS_SICK_NO_HOST;
	vm->should_run = !vrms_cib_is_stopped(cib, resource);
	vm->is_managed = vrms_cib_is_managed(cib, resource, vm->host) &&
			 !vrms_cib_is_true(vrms_cib_property(cib, "maintenance-mode"), false);
	/* With another agent, a failed migration restarts the guest. */
	vm->can_migrate = vrms_text_is(row->provider, "vrms") &&
			  !vrms_import_is_cold(cib, resource) &&
			  !has_just_failed_to_migrate(cib, resource) &&
			  guest_of(answer_of(model, vm->host), row->id) != NULL;
	add_uses(model, vm, row->id, numbers);
}

/* ---- hosts */

static bool has_other_guests(const struct vrms_sick_model *model, int node)
{
	const json_t *answer = answer_of(model, node);
	json_auto_t *others = json_copy(json_object_get(answer, "guests"));

	VRMS_EACH_VM (vm, model->cib) {
		const json_t *row =
		    vrms_field_inner(answer, "vms", vrms_cib_resource(model->cib, vm)->id);

		if (model->cluster.vms[vm].host == node && vrms_field_has(row, "domain")) {
			json_object_del(others, vrms_field_text(row, "domain"));
		}
	}
	return json_object_size(others) > 0;
}

/* While another host awaits its fence, Pacemaker would start no VM. */
static bool can_be_fenced(const struct vrms_cib *cib, const json_t *votes, int node)
{
	VRMS_EACH_NODE (other, cib) {
		if (other->is_unclean ||
		    (other_at != node && other->is_online &&
		     vrms_cib_is_true(vrms_cib_node_attribute(cib, other_at, "terminate"),
				      false))) {
			return false;
		}
	}
	return vrms_devices_are_on(cib) && vrms_votes_outlast(votes, cib, &node, 1) &&
	       vrms_fence_obstacle(cib, node, NULL).kind == VRMS_OBSTACLE_NONE;
}

static struct vrms_need_view read_view(const json_t *row, enum vrms_need_state fallback)
{
	json_int_t state = vrms_field_int(row, "state");

	if (!json_is_integer(json_object_get(row, "state")) || state < 0 ||
	    state > VRMS_NEED_WORKS) {
		return (struct vrms_need_view){fallback, 0};
	}
	return (struct vrms_need_view){(enum vrms_need_state)state,
				       vrms_field_amount(row, "for_ms")};
}

void vrms_sick_model_build(struct vrms_sick_model *model)
{
	struct vrms_sick_cluster *cluster = &model->cluster;
	json_auto_t *numbers = json_object();
	json_auto_t *votes = vrms_votes_count(model->cib);

	*cluster = (struct vrms_sick_cluster){.host_count = vrms_cib_node_count(model->cib),
					      .vm_count = vrms_cib_resource_count(model->cib),
					      .forecast = forecast,
					      .context = model};
	ALLOCATE(model, cluster->hosts, cluster->host_count);
	ALLOCATE(model, cluster->vms, cluster->vm_count);
	for (int resource = 0; resource < cluster->vm_count; resource++) {
		build_vm(model, resource, numbers);
	}
	VRMS_EACH_NODE (node, model->cib) {
		struct vrms_sick_host *host = &cluster->hosts[node_at];
		const json_t *views = json_object_get(answer_of(model, node_at), "views");
		/* A sick host is still avoided when it misses a request. */
		bool was_sick = views == NULL &&
				vrms_cib_node_attribute(model->cib, node_at, VRMS_CIB_SICK) != NULL;

		ALLOCATE(model, host->views, json_object_size(numbers));
		VRMS_EACH_MEMBER (name, number, numbers) {
			host->views[json_integer_value(number)] =
			    read_view(json_object_get(views, name),
				      was_sick ? VRMS_NEED_RECOVERING : VRMS_NEED_UNKNOWN);
		}
		host->takes_vms = vrms_cib_takes_resources(node);
		host->has_other_guests = has_other_guests(model, node_at);
		host->can_be_fenced = can_be_fenced(model->cib, votes, node_at);
	}
}
