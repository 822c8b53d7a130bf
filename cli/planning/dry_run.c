/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/planning/dry_run.h"

#include <errno.h>

#include "common/alloc.h"
#include "pacemaker/cib_change.h"
#include "pacemaker/controller.h"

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
	int rc =
	    vrms_scheduler_settle(cluster->cib, NULL, 0, VRMS_SCHEDULER_MS, &simulation, error);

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
	int rc = vrms_cib_fetch_joined(NULL, NULL, ret_text, &why);

	if (rc == -ENOTCONN) {
		return vrms_error_set(
		    error, -EIO,
		    "no live cluster here (%s); a state can be given with --state FILE", why.text);
	}
	return rc < 0 ? vrms_error_set(error, rc, "%s", why.text) : 0;
}

/* Returns -ECANCELED if the simulation stops or restarts more resources than Pacemaker would with
 * the unchanged CIB `before`.  Restarts count only when there is a model. */
static int check_disruption(const char *before, const struct vrms_simulation *simulation,
			    const struct vrms_model *model, struct vrms_error *error)
{
	struct vrms_simulation unchanged VRMS_CLEANUP(vrms_simulation_done) = {0};
	char stopped[300], restarted[300] = "", already[300];
	int stops = vrms_simulation_stopped(simulation, stopped, sizeof(stopped)), rc;
	int restarts = model == NULL ? 0
				     : vrms_simulation_interrupted(simulation, model, restarted,
								   sizeof(restarted));

	if (stops <= 0 && restarts <= 0) {
		return 0;
	}
	rc = vrms_scheduler_simulate(before, &unchanged, error);
	if (rc < 0) {
		return rc;
	}
	if (stops > vrms_simulation_stopped(&unchanged, already, sizeof(already))) {
		return vrms_error_set(error, -ECANCELED, "Pacemaker would stop %s", stopped);
	}
	if (restarts > 0 &&
	    restarts > vrms_simulation_interrupted(&unchanged, model, already, sizeof(already))) {
		return vrms_error_set(error, -ECANCELED,
				      "Pacemaker would stop %s and start it elsewhere", restarted);
	}
	return 0;
}

int vrms_dry_run_check(const char *before, const char *after, const struct vrms_model *model,
		       struct vrms_error *error)
{
	struct vrms_simulation simulation VRMS_CLEANUP(vrms_simulation_done) = {0};
	int rc = vrms_scheduler_simulate(after, &simulation, error);

	if (rc < 0) {
		return vrms_error_wrap(error, -ECANCELED, "nothing is written");
	}
	rc = check_disruption(before, &simulation, model, error);
	return rc == 0 || rc == -ECANCELED
		   ? rc
		   : vrms_error_wrap(error, -ECANCELED, "nothing is written");
}

int vrms_dry_run_change(struct vrms_dry_run *cluster, const char *before, const char *after,
			struct vrms_error *error)
{
	struct vrms_simulation simulation VRMS_CLEANUP(vrms_simulation_done) = {0};
	int rc;

	if (cluster->cib == NULL) {
		rc = after == NULL ? 0 : vrms_dry_run_check(before, after, NULL, error);
		return rc < 0 ? rc : vrms_cib_change(before, after, error);
	}
	if (after == NULL) {
		return 0;
	}
	rc = vrms_scheduler_step(after, VRMS_SCHEDULER_MS, &simulation, error);
	if (rc < 0) {
		return rc;
	}
	rc = check_disruption(before, &simulation, NULL, error);
	if (rc == 0) {
		adopt(cluster, &simulation, simulation.is_stable);
	}
	return rc;
}

int vrms_dry_run_is_idle(struct vrms_dry_run *cluster, const char *controller, bool *ret_idle,
			 struct vrms_error *error)
{
	*ret_idle = true;
	return cluster->cib != NULL
		   ? vrms_dry_run_settle(cluster, error)
		   : vrms_controller_is_idle(controller, VRMS_CONTROLLER_ASK_MS, ret_idle, error);
}
