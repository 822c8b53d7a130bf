/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/command/command_cluster.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "backup/command/cli.h"
#include "cluster/vm_off.h"
#include "pacemaker/cib_change.h"
#include "pacemaker/cib_off.h"

int vrms_cluster_save(const char *vm, char **ret_text, struct vrms_error *error)
{
	struct vrms_cluster *cluster VRMS_CLEANUP(vrms_cluster_closep) = NULL;
	struct vrms_error why = {0};
	int rc = vrms_cluster_open(&cluster, &why);

	*ret_text = NULL;
	if (rc == -ENOTCONN) {
		vrms_cluster_read_saved(&cluster);
	} else if (rc < 0) {
		return vrms_error_set(error, rc, "%s", why.text);
	}
	const char *resource = vrms_cluster_resource(cluster, vm);

	*ret_text = resource != NULL ? vrms_cluster_config(cluster, vm, resource) : NULL;
	return 0;
}

/* *ret_cluster stays NULL after an error, and if Pacemaker does not answer. */
static int check(struct vrms_cluster_guard guard, struct vrms_cluster **ret_cluster,
		 struct vrms_error *error)
{
	const struct vrms_off_guard off = {guard.vm, NULL, guard.needs_all_vms, guard.can_force,
					   guard.stop};
	struct vrms_cib *cib VRMS_CLEANUP(vrms_cib_freep) = NULL;
	char *text VRMS_CLEANUP(vrms_freep) = NULL;
	int rc = vrms_off_check_cib(off, &text, &cib, error);

	if (rc == 0) {
		*ret_cluster = vrms_cluster_new(VRMS_TAKE(cib), "");
	}
	return rc;
}

int vrms_cluster_refuse_active(struct vrms_cluster_guard guard, struct vrms_cluster **ret_cluster,
			       struct vrms_error *error)
{
	struct vrms_cluster *cluster VRMS_CLEANUP(vrms_cluster_closep) = NULL;
	int rc = guard.vm != NULL || guard.needs_all_vms ? check(guard, &cluster, error) : 0;

	if (cluster == NULL) {
		return rc;
	}
	const struct vrms_cib *cib = vrms_cluster_cib(cluster);
	int resource = vrms_cib_find_resource(cib, vrms_cluster_resource(cluster, guard.vm));

	if (guard.needs_stopped_role && resource >= 0 && !vrms_cib_is_stopped(cib, resource)) {
		return vrms_error_set(
		    error, -EBUSY,
		    "Pacemaker is meant to run VM '%s', and could start a second copy: "
		    "use \"vrms vm stop\" first, or --name",
		    guard.vm);
	}
	if (guard.vm != NULL && (resource >= 0 || guard.needs_all_vms || guard.leads_to_start)) {
		rc =
		    vrms_cluster_refuse_domain(cluster, guard.vm, resource >= 0 ? NULL : guard.uuid,
					       vrms_cli_note, error);
	}
	if (rc == 0 && ret_cluster != NULL) {
		*ret_cluster = VRMS_TAKE(cluster);
	}
	return rc;
}

/* What was begun before the hold may have ended in a running VM. */
static int check_held(const char *vm, const char *resource, struct vrms_error *error)
{
	struct vrms_cluster *cluster VRMS_CLEANUP(vrms_cluster_closep) = NULL;
	int rc = vrms_cluster_open(&cluster, error);

	if (rc < 0) {
		return rc;
	}
	const struct vrms_cib *cib = vrms_cluster_cib(cluster);
	int index = vrms_cib_find_resource(cib, resource);

	if (index >= 0 && vrms_off_refuse_active(cib, vm, index, error) < 0) {
		return -EREMOTE;
	}
	if (index >= 0 && vrms_cib_is_managed(cib, index, VRMS_CIB_NONE) &&
	    vrms_cib_meta(cib, index, "is-managed") != NULL) {
		return vrms_error_set(
		    error, -EBUSY,
		    "another set of meta attributes overrides is-managed=false of resource '%s'",
		    resource);
	}
	return vrms_cib_check_stopped(cib, index, error);
}

static int hold(const char *vm, const atomic_bool *stop, struct vrms_cluster_pause *pause,
		struct vrms_error *error)
{
	int rc = check((struct vrms_cluster_guard){.vm = vm, .stop = stop}, &pause->cluster, error);

	pause->resource = vrms_cluster_resource(pause->cluster, vm);
	if (pause->resource == NULL) {
		return rc;
	}
	pause->managed = vrms_cluster_managed(pause->cluster, pause->resource);
	pause->is_held = true;
	rc = vrms_cluster_set_managed(pause->resource, "false", error);
	if (rc < 0) {
		return rc;
	}
	rc = vrms_cluster_wait_idle(error);
	if (rc < 0) {
		return rc;
	}
	return check_held(vm, pause->resource, error);
}

static int end_hold(const struct vrms_cluster_pause *pause, struct vrms_error *error)
{
	int rc = vrms_cib_confirm(error);

	return rc < 0 ? rc : vrms_cluster_set_managed(pause->resource, pause->managed, error);
}

int vrms_cluster_pause_begin(const char *vm, const atomic_bool *stop,
			     struct vrms_cluster_pause *ret_pause, struct vrms_error *error)
{
	struct vrms_cluster_pause pause = {0};
	int rc = hold(vm, stop, &pause, error);

	if (rc < 0) {
		vrms_cluster_pause_fail(&pause, true);
		vrms_cluster_pause_done(&pause);
		return rc;
	}
	if (pause.is_held) {
		printf("Pacemaker leaves resource '%s' alone meanwhile\n", pause.resource);
	}
	*ret_pause = pause;
	return 0;
}

int vrms_cluster_pause_end(struct vrms_cluster_pause *pause, const char *config,
			   struct vrms_error *error)
{
	bool sets_managed = false;
	int rc = config != NULL ? vrms_cluster_put_config(config, &sets_managed, error) : 0;

	if (rc == 0 && config != NULL) {
		printf("cluster configuration written\n");
	}
	if (rc == 0 && pause->is_held && !sets_managed) {
		rc = end_hold(pause, error);
	}
	if (rc == 0 && pause->is_held) {
		pause->is_held = false;
		/* A restore that broke off may have left it so. */
		if (!sets_managed && strcmp(pause->managed ?: "", "false") == 0) {
			printf("resource '%s' was unmanaged before, and stays so (crm_resource "
			       "--resource %s --meta --delete-parameter is-managed)\n",
			       pause->resource, pause->resource);
		} else {
			printf("Pacemaker manages the resource '%s' again\n", pause->resource);
		}
	}
	return rc;
}

void vrms_cluster_pause_fail(struct vrms_cluster_pause *pause, bool is_untouched)
{
	if (!pause->is_held) {
		return;
	}
	if (!is_untouched || end_hold(pause, NULL) < 0) {
		fprintf(stderr,
			"vrms-backup: note: resource '%s' stays unmanaged, so that Pacemaker does "
			"not start a half-restored VM (crm_resource --resource %s --meta "
			"--delete-parameter is-managed)\n",
			pause->resource, pause->resource);
	}
	pause->is_held = false;
}

void vrms_cluster_pause_done(struct vrms_cluster_pause *pause)
{
	vrms_cluster_close(pause->cluster);
	memset(pause, 0, sizeof(*pause));
}
