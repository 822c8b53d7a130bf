/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/planning/dry_run.h"

#include <errno.h>
#include <string.h>

#include "common/alloc.h"
#include "common/format.h"
#include "pacemaker/controller.h"
#include "placement/io/import.h"

enum { NAMES_SHOWN = 5 };

int vrms_dry_run_begin(struct vrms_dry_run *cluster, const char *cib, struct vrms_error *error)
{
	*cluster = (struct vrms_dry_run){0};
	return vrms_scheduler_prepare(cib, &cluster->cib, error);
}

/* Replaces the simulated cluster's CIB with the result of a simulation. */
static void adopt(struct vrms_dry_run *cluster, struct vrms_simulation *simulation, bool is_stable)
{
	free(cluster->cib);
	*cluster = (struct vrms_dry_run){VRMS_TAKE(simulation->cib), is_stable};
}

int vrms_dry_run_settle(struct vrms_dry_run *cluster, struct vrms_error *error)
{
	struct vrms_simulation simulation VRMS_CLEANUP(vrms_simulation_done) = {0};

	if (cluster->is_stable) {
		return 0;
	}
	int rc = vrms_scheduler_run(cluster->cib, VRMS_SCHEDULER_SETTLE, &simulation, error);

	if (rc == 0) {
		adopt(cluster, &simulation, true);
	}
	return rc;
}

void vrms_dry_run_done(struct vrms_dry_run *cluster)
{
	free(cluster->cib);
	cluster->cib = NULL;
}

int vrms_dry_run_query(const struct vrms_dry_run *cluster, char **ret_text,
		       struct vrms_error *error)
{
	if (cluster->cib != NULL) {
		*ret_text = vrms_xstrdup(cluster->cib);
		return 0;
	}
	struct vrms_error why = {""};
	int rc = cluster->follower != NULL
		     ? vrms_cib_follower_read(cluster->follower, NULL, NULL, &why)
		     : vrms_cib_fetch_joined(NULL, NULL, ret_text, &why);

	if (rc == -ENOTCONN) {
		return vrms_error_set(
		    error, -EIO,
		    "no live cluster here (%s); a state can be given with --state FILE", why.text);
	}
	if (rc < 0) {
		return vrms_error_set(error, rc, "%s", why.text);
	}
	if (cluster->follower != NULL) {
		*ret_text = vrms_xstrdup(cluster->follower->text);
	}
	return 0;
}

int vrms_dry_run_find_vm(const struct vrms_model *model, const char *id, const char *group)
{
	int vm = vrms_model_find_vm(model, id);

	return vm < 0 && group != NULL ? vrms_model_find_vm(model, group) : vm;
}

int vrms_dry_run_read_hosts(const char *cib, const struct vrms_model *model, int *where,
			    struct vrms_error *error)
{
	struct vrms_model *now VRMS_CLEANUP(vrms_model_freep) = NULL;
	int running = 0;
	int rc = vrms_import_text(cib, "CIB", NULL, &now, error);

	if (rc < 0) {
		return rc;
	}
	for (int vm = 0; vm < vrms_model_vm_count(model); vm++) {
		int there = vrms_model_find_vm(now, vrms_model_vm_name(model, vm));
		int node = there < 0 ? VRMS_NODE_NONE : vrms_model_vm_host(now, there);

		where[vm] = node < 0 ? VRMS_NODE_NONE
				     : vrms_model_find_node(model, vrms_model_node_name(now, node));
		running += where[vm] >= 0;
	}
	return running;
}

/* Names the resources that share the fate of the first. */
static int refuse(void *context, const struct vrms_effects *effects, struct vrms_error *error)
{
	const struct vrms_action *first = &effects->rows[0];
	struct vrms_format names = vrms_format("%s", first->id);

	(void)context;
	for (size_t i = 1, shown = 1; i < effects->count && shown <= NAMES_SHOWN; i++) {
		const struct vrms_action *at = &effects->rows[i];

		if (at->is_outage != first->is_outage || at->is_deferred != first->is_deferred ||
		    strcmp(at->id, effects->rows[i - 1].id) == 0) {
			continue;
		}
		if (shown++ < NAMES_SHOWN) {
			vrms_format_append(&names, ", %s", at->id);
		} else {
			vrms_format_append(&names, " ...");
		}
	}
	if (!first->is_outage && strcmp(first->verb, "restart") == 0) {
		return vrms_error_set(error, -ECANCELED,
				      "Pacemaker would restart %s%s, as it does behind ordered "
				      "clones without interleave=true",
				      names.text, vrms_effect_when(first));
	}
	return vrms_error_set(error, -ECANCELED, "Pacemaker would stop %s%s%s", names.text,
			      first->is_outage ? "" : " and start it elsewhere",
			      vrms_effect_when(first));
}

static bool interrupts_nothing(void *model, const struct vrms_action *action)
{
	return !action->is_outage && (action->kind != VRMS_ACTION_STOP || action->is_blocked ||
				      vrms_dry_run_find_vm(model, action->id, action->group) < 0);
}

int vrms_dry_run_check(const char *before, const char *after, const struct vrms_model *model,
		       struct vrms_error *error)
{
	const struct vrms_effect_policy policy = {interrupts_nothing, refuse, (void *)model,
						  VRMS_SCHEDULER_SETTLE,
						  .cancels_on_failure = true};

	return vrms_effects_check(before, after, &policy, error);
}

int vrms_dry_run_edit_moves(void *moves, const char *before, char **ret_after,
			    struct vrms_error *error)
{
	return vrms_cib_write_moves(before, moves, ret_after, error);
}

struct steering {
	const struct vrms_cib_moves *moves;
	const char *simulated; /* the CIB of a rehearsal, or NULL */
};

/* A VM that follows a promoted role is stopped and started even with allow-migrate, for which the
 * plan has announced a live migration. */
static bool may_follow_promotion(const char *text, const char *id)
{
	struct vrms_cib *cib VRMS_CLEANUP(vrms_cib_freep) = NULL;

	if (text == NULL || vrms_cib_read_lean(text, "CIB", &cib, NULL) < 0) {
		return false;
	}
	int vm = vrms_cib_find_resource(cib, id);

	for (int i = 0; vm >= 0 && i < vrms_cib_resource_count(cib); i++) {
		if (vrms_cib_is_promotable(cib, i)) {
			return !vrms_import_is_cold(cib, vm);
		}
	}
	return false;
}

/* A host takes its instances of clones into standby with it.  That is no outage while the other
 * hosts keep theirs and take over a promoted role.  When an instance returns, a clone that is
 * ordered after it without interleave restarts on all hosts, and so would its VMs
 * (Pacemaker Explained, "Clone Options"). */
static bool is_part_of_moves(void *context, const struct vrms_action *action)
{
	const struct steering *steering = context;
	const struct vrms_cib_moves *moves = steering->moves;

	if (action->is_outage) {
		return moves->close != NULL && action->keeps_role && !action->is_vm &&
		       (strcasecmp(action->host, moves->close) == 0 ||
			action->kind == VRMS_ACTION_PROMOTE);
	}
	if (action->is_vm && strcmp(action->verb, "restart") == 0) {
		return moves->reopen == NULL;
	}
	return !action->is_vm || strcmp(action->verb, "move") != 0 ||
	       !may_follow_promotion(steering->simulated, action->id);
}

int vrms_dry_run_steer(struct vrms_dry_run *cluster, const char *before,
		       const struct vrms_cib_moves *moves, struct vrms_error *error)
{
	bool is_live = cluster->cib == NULL;
	/* Move constraints end with the command.  Only the ban of a host outlasts a maintenance. */
	const struct vrms_effect_policy policy = {is_part_of_moves,
						  refuse,
						  &(struct steering){moves, cluster->cib},
						  .depth = is_live ? VRMS_SCHEDULER_SETTLE
								   : VRMS_SCHEDULER_STEP,
						  .keeps_probes = !is_live,
						  .ignores_maintenance = moves->close == NULL,
						  .cancels_on_failure = is_live,
						  .expects_moves = moves->move_count > 0};

	if (is_live) {
		const struct vrms_cib_commit commit = {vrms_dry_run_edit_moves, (void *)moves,
						       &policy, .before = before,
						       .tries = before != NULL ? 1 : 0};

		return vrms_cib_commit(&commit, error);
	}
	struct vrms_effects effects VRMS_CLEANUP(vrms_effects_done) = {0};
	char *after VRMS_CLEANUP(vrms_freep) = NULL;
	int rc = vrms_cib_write_moves(before ?: cluster->cib, moves, &after, error);

	if (rc < 0 || after == NULL) {
		return rc;
	}
	rc = vrms_effects_find(before ?: cluster->cib, after, &policy, &effects, error);
	if (rc < 0) {
		return rc;
	}
	if (effects.count > 0) {
		return refuse(NULL, &effects, error);
	}
	adopt(cluster, &effects.now, effects.now.is_stable);
	return 0;
}

int vrms_dry_run_is_idle(struct vrms_dry_run *cluster, const char *controller, bool *ret_idle,
			 struct vrms_error *error)
{
	*ret_idle = true;
	return cluster->cib != NULL
		   ? vrms_dry_run_settle(cluster, error)
		   : vrms_controller_is_idle(controller, VRMS_CONTROLLER_ASK_MS, ret_idle, error);
}
