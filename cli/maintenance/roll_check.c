/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/maintenance/roll_check.h"

#include <errno.h>
#include <sys/param.h>

#include "cli/domain/migration.h"
#include "cli/planning/votes.h"
#include "cluster/roll_record.h"
#include "common/field.h"
#include "placement/io/cib_unfit.h"

int vrms_roll_check_health(struct vrms_snapshot *snapshot, struct vrms_error *error)
{
	int rc = vrms_snapshot_read(snapshot, NULL, error);

	if (rc == 0 && snapshot->blocker != NULL) {
		return vrms_error_set(error, -EAGAIN, "the cluster is not healthy (%s)",
				      snapshot->blocker);
	}
	return rc;
}

/* ---- VMs that cannot migrate */

/* Returns the first problem of the last host that was tried, or NULL if a host can take the VM. */
static const char *find_target(struct vrms_task *task, struct vrms_vm_move *move)
{
	const char *why = "no other host is in service";

	for (int i = 0; why != NULL && i < vrms_cib_node_count(task->cib); i++) {
		const struct vrms_cib_node *node = vrms_cib_node(task->cib, i);

		if (node->kind != VRMS_CIB_NODE_GUEST && node->is_online &&
		    strcasecmp(node->name, move->from) != 0) {
			move->to = node->name;
			move->problems = vrms_task_own(task, json_array());
			vrms_vm_move_check_target(task, move);
			why = json_string_value(json_array_get(move->problems, 0));
		}
	}
	return why;
}

/* Returns why the running VM cannot migrate, or NULL. */
static const char *find_hindrance(struct vrms_task *task, struct vrms_managed_vm *vm)
{
	int resource = vrms_managed_vm_resource(task, vm);
	struct vrms_vm_move move = {.vm = vm,
				    .from = vm->host,
				    .problems = vrms_task_own(task, json_array())};

	if (!vrms_cib_is_managed(task->cib, resource, VRMS_CIB_NONE)) {
		return "Pacemaker does not manage it";
	}
	if (!vrms_cib_is_true(vrms_cib_meta(task->cib, resource, "allow-migrate"), false)) {
		return "its resource does not have allow-migrate=true";
	}
	if (vrms_cib_resource(task->cib, resource)->top != resource) {
		return "it is in a group or a clone";
	}
	if (vm->uuid == NULL) { /* This host cannot read its definition. */
		return NULL;
	}
	if (vrms_vm_move_check_source(task, &move) < 0) {
		return task->error->text;
	}
	return json_string_value(json_array_get(move.problems, 0)) ?: find_target(task, &move);
}

static void add_hindrance(json_t *problems, const char *vm, const char *host, const char *why)
{
	json_array_append_new(problems,
			      json_string(
				  vrms_format("%s on %s cannot migrate: %s", vm, host, why).text));
}

int vrms_roll_check_vms(const json_t *record, const struct vrms_snapshot *snapshot,
			json_t *problems, struct vrms_error *error)
{
	struct vrms_task task VRMS_CLEANUP(vrms_task_done) = {0};

	vrms_task_init(&task, &(struct vrms_task_options){.json = true}, stderr, error);
	int rc = vrms_managed_vms_open(&task);

	if (rc < 0) {
		return rc;
	}
	if (task.cib == NULL) {
		return vrms_error_set(error, -ENOTCONN, "Pacemaker does not answer");
	}
	for (struct vrms_managed_vm *vm = task.vms; vm != NULL; vm = vm->next) {
		bool leaves = vm->id != NULL && vm->host != NULL &&
			      vrms_roll_find(record, "hosts", vm->host) >= 0;
		const char *why = leaves ? find_hindrance(&task, vm) : NULL;

		if (why != NULL) {
			add_hindrance(problems, vm->name, vm->host, why);
		}
	}
	VRMS_EACH_VM_ROW (vm, &snapshot->overview) {
		if (!vm->is_protected && vm->state != VRMS_VM_STOPPED &&
		    vrms_roll_find(record, "hosts", vm->host) >= 0) {
			add_hindrance(problems, vm->name, vm->host, "it runs outside the cluster");
		}
	}
	vrms_error_clear(error);
	return 0;
}

/* ---- the turn of one host */

void vrms_roll_turn_init(struct vrms_roll_turn *turn, const json_t *record,
			 struct vrms_dry_run *cluster)
{
	int64_t timeout_s = MIN(vrms_field_int(record, "timeout"), INT32_MAX);

	turn->host = vrms_xstrdup(vrms_roll_host(record));
	turn->options =
	    (struct vrms_planning_options){.cluster = cluster ?: &turn->options.live,
					   .survive = -1,
					   .moves = -1,
					   .common.timeout_ms = timeout_s == VRMS_ROLL_TIMEOUT_S
								    ? 0
								    : 1000 * timeout_s,
					   .fixed = json_object(),
					   .denied = json_object(),
					   .names = &turn->host,
					   .name_count = 1};
}

void vrms_roll_turn_done(struct vrms_roll_turn *turn)
{
	vrms_drain_forecast_done(&turn->drain);
	json_decref(turn->options.fixed);
	json_decref(turn->options.denied);
	free(turn->host);
}

static int deny_later_hosts(struct vrms_roll_turn *turn, const json_t *record,
			    struct vrms_error *error)
{
	struct vrms_planning now VRMS_CLEANUP(vrms_planning_close) = {0};
	int rc = vrms_planning_open(&now, &turn->options, error);

	for (int vm = 0; rc == 0 && vm < vrms_model_vm_count(now.model); vm++) {
		json_t *hosts = vrms_field_need(turn->options.denied,
						vrms_model_vm_name(now.model, vm), json_object);

		for (int node = 0; node < vrms_model_node_count(now.model); node++) {
			const char *name = vrms_model_node_name(now.model, node);

			if (vrms_roll_find(record, "hosts", name) >
				vrms_field_int(record, "done") &&
			    vrms_model_vm_host(now.model, vm) != node) {
				json_object_set_new(hosts, name, json_true());
			}
		}
	}
	return rc;
}

/* Allows all hosts to the VMs that find none.  Returns 1 if that has changed anything. */
static int allow_homeless(struct vrms_roll_turn *turn, struct vrms_error *error)
{
	struct vrms_planning now VRMS_CLEANUP(vrms_planning_close) = {0};
	int rc = vrms_planning_open(&now, &turn->options, error);

	if (rc < 0) {
		return rc;
	}
	rc =
	    vrms_planning_find(&now, "host", VRMS_ARGV(turn->host), 1, vrms_model_find_node, error);
	if (rc < 0 || !vrms_planner_is_alive(now.planner, now.indices[0])) {
		return rc;
	}
	vrms_planner_drain(now.planner, now.indices[0], 1, now.outcome);
	for (int i = 0; i < now.outcome->stopped_count; i++) {
		rc |= json_object_del(turn->options.denied,
				      vrms_model_vm_name(now.model, now.outcome->stopped[i])) == 0;
	}
	return rc;
}

/* A host that a simulated turn has emptied may have free huge pages again, and nobody can be asked.
 * So this takes those hosts out of the simulated record of unfit hosts, and plans once more. */
static int trust_done_hosts(struct vrms_roll_turn *turn, const json_t *record,
			    struct vrms_error *error)
{
	struct vrms_cib_edit edit VRMS_CLEANUP(vrms_cib_edit_done) = {0};
	json_auto_t *unfit = vrms_cib_unfit_read(turn->drain.planning.live);
	size_t count = json_object_size(unfit);
	char **text = &turn->options.cluster->cib;

	VRMS_EACH (host, json_object_get(record, "hosts")) {
		if ((json_int_t)host_at < vrms_field_int(record, "done")) {
			json_object_del(unfit, json_string_value(host));
		}
	}
	if (json_object_size(unfit) == count || vrms_cib_edit_open(&edit, *text, error) < 0) {
		return -ECANCELED;
	}
	vrms_drain_forecast_done(&turn->drain);
	vrms_cib_unfit_write(&edit, unfit, false);
	free(VRMS_TAKE(*text));
	int rc = vrms_cib_edit_text(&edit, text, error);

	return rc < 0 ? rc : vrms_drain_foresee(&turn->options, &turn->drain, error);
}

/* A host that reboots has no vote, which the plan for a drained host does not consider. */
static int weigh_risk(struct vrms_roll_turn *turn, const struct vrms_snapshot *snapshot,
		      struct vrms_error *error)
{
	const struct vrms_cib *cib = turn->drain.planning.live;
	int lost[2] = {vrms_cib_find_node(cib, turn->host)};

	if (!vrms_votes_outlast(snapshot->overview.votes, cib, lost, 1)) {
		return vrms_error_set(error, -EPERM, "the other hosts have no quorum without %s",
				      turn->host);
	}
	if (!turn->drain.survives) {
		turn->risk = vrms_format("the loss of another host would leave VMs down");
	}
	VRMS_EACH_HOST_ROW (host, &snapshot->overview) {
		lost[1] = vrms_cib_find_node(cib, host->name);
		if (lost[1] < 0 || lost[1] == lost[0]) {
			continue;
		}
		if (!vrms_votes_outlast(snapshot->overview.votes, cib, lost, 2)) {
			turn->risk = vrms_format("the loss of another host would end the quorum");
			return 0;
		}
		if (host->if_lost.lacks_fence) {
			turn->risk =
			    vrms_format("nothing could fence %s if it were lost", host->name);
		}
	}
	return 0;
}

int vrms_roll_turn_plan(struct vrms_roll_turn *turn, const json_t *record,
			const struct vrms_snapshot *snapshot, struct vrms_error *error)
{
	int rc = deny_later_hosts(turn, record, error);

	while (rc >= 0 && (rc = allow_homeless(turn, error)) == 1) {
	}
	if (rc < 0) {
		return rc;
	}
	rc = vrms_drain_foresee(&turn->options, &turn->drain, error);
	if (rc == -ECANCELED) { /* VMs may have to make room on hosts that are not done. */
		vrms_drain_forecast_done(&turn->drain);
		json_object_clear(turn->options.denied);
		rc = vrms_drain_foresee(&turn->options, &turn->drain, error);
	}
	if (rc == -ECANCELED && turn->options.cluster->cib != NULL) {
		rc = trust_done_hosts(turn, record, error);
	}
	if (rc < 0) {
		return vrms_error_wrap(error, rc, "%s cannot be drained", turn->host);
	}
	return weigh_risk(turn, snapshot, error);
}
