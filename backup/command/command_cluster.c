/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/command/command_cluster.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/file.h"
#include "common/remote_hosts.h"
#include "pacemaker/cib_change.h"

#define CIB_PATH "/var/lib/pacemaker/cib/cib.xml"

enum { CIB_BYTES_MAX = 256 << 20 };

int vrms_cluster_save(const char *vm, char **ret_text, struct vrms_error *error)
{
	struct vrms_cluster *cluster VRMS_CLEANUP(vrms_cluster_closep) = NULL;
	struct vrms_error why = {0};
	const char *resource;
	int rc = vrms_cluster_open(&cluster, &why);

	*ret_text = NULL;
	if (rc == -ENOTCONN) {
		cluster = vrms_cluster_read_saved();
	} else if (rc < 0) {
		return vrms_error_set(error, rc, "%s", why.text);
	}
	resource = cluster == NULL ? NULL : vrms_cluster_resource(cluster, vm);
	return resource != NULL ? vrms_cluster_config(cluster, vm, resource, ret_text, error) : 0;
}

static int refuse_on(const struct vrms_cluster *cluster, const char *vm, const char *resource,
		     struct vrms_error *error)
{
	const char *node = vrms_cluster_active_on(cluster, resource);

	if (node != NULL) {
		return vrms_error_set(error, -EREMOTE, "VM '%s' runs on host '%s' (resource '%s')",
				      vm, node, resource);
	}
	return !vrms_cluster_lacks_quorum(cluster)
		   ? 0
		   : vrms_error_set(error, -EREMOTE,
				    "VM '%s' may run elsewhere (resource '%s'): this partition has "
				    "no quorum",
				    vm, resource);
}

static const char *saved_path(void)
{
	return getenv("VRMS_CIB") ?: CIB_PATH; /* Tests set the variable. */
}

struct vrms_cluster *vrms_cluster_read_saved(void)
{
	char *text VRMS_CLEANUP(vrms_freep) = NULL;
	struct vrms_cluster *saved;

	return vrms_file_read(saved_path(), CIB_BYTES_MAX, &text, NULL, NULL) == 0 &&
		       vrms_cluster_parse(text, "", &saved, NULL) == 0
		   ? saved
		   : NULL;
}

const char *vrms_cluster_why_absent(void)
{
	struct vrms_cluster *saved VRMS_CLEANUP(vrms_cluster_closep) = vrms_cluster_read_saved();

	if (vrms_remote_is_this_host()) {
		return "Pacemaker is not connected to this remote host";
	}
	if (saved != NULL) {
		return vrms_cib_why_outdated(NULL, vrms_cluster_cib(saved));
	}
	return access(saved_path(), R_OK) < 0
		   ? NULL
		   : "Pacemaker does not answer on this host, and its cib.xml is damaged";
}

int vrms_cluster_refuse_outdated(bool can_force, struct vrms_error *error)
{
	struct vrms_cluster *cluster VRMS_CLEANUP(vrms_cluster_closep) = NULL;
	struct vrms_error unconfirmed = {0};
	const char *why = vrms_cluster_open(&cluster, NULL) < 0
			      ? vrms_cluster_why_absent()
			      : vrms_cib_why_outdated(vrms_cluster_cib(cluster), NULL);

	if (why == NULL && cluster != NULL && vrms_cib_confirm(&unconfirmed) < 0) {
		why = unconfirmed.text;
	}
	return why == NULL
		   ? 0
		   : vrms_error_set(error, -ENOTCONN,
				    "another host may run this VM or use its disks: %s%s", why,
				    can_force ? "; if you know that none does, use --force" : "");
}

/* Pacemaker does not answer: there is none, or it is stopped on this host only and the VM runs on
 * another.  The CIB that it left on the disk tells whether the VM is its.  A remote host has no
 * such file, so any VM may be the cluster's. */
static int refuse_unanswered(const char *vm, struct vrms_error *error)
{
	struct vrms_cluster *saved VRMS_CLEANUP(vrms_cluster_closep) = vrms_cluster_read_saved();
	const char *resource = saved == NULL ? NULL : vrms_cluster_resource(saved, vm);

	if (vrms_remote_is_this_host()) {
		return vrms_error_set(
		    error, -ENOTCONN,
		    "VM '%s' may run elsewhere: Pacemaker is not connected to this remote host",
		    vm);
	}
	return resource == NULL
		   ? 0
		   : vrms_error_set(error, -EREMOTE,
				    "VM '%s' may run elsewhere (resource '%s'): Pacemaker does not "
				    "answer on this host",
				    vm, resource);
}

int vrms_cluster_refuse_active(const char *vm, uint64_t *ret_history, struct vrms_error *error)
{
	struct vrms_cluster *cluster VRMS_CLEANUP(vrms_cluster_closep) = NULL;
	struct vrms_error why = {0};
	const char *resource;
	int rc = vrms_cluster_open(&cluster, &why);

	if (rc < 0) {
		return rc == -ENOTCONN ? refuse_unanswered(vm, error)
				       : vrms_error_set(error, rc, "%s", why.text);
	}
	rc = vrms_cluster_check_joined(cluster, vm, error);
	if (rc < 0) {
		return rc;
	}
	resource = vrms_cluster_resource(cluster, vm);
	if (ret_history != NULL) {
		*ret_history = vrms_cluster_history(cluster, resource);
	}
	const char *silent = vrms_cluster_unprobed_host(cluster, resource);

	if (silent != NULL) {
		return vrms_error_set(error, -ENOTCONN,
				      "VM '%s' is unmanaged and may run on host '%s', which has "
				      "not joined the cluster; start Pacemaker there, or fence it",
				      vm, silent);
	}
	return resource != NULL ? refuse_on(cluster, vm, resource, error) : 0;
}

/* Asks anew: what was begun before the hold may have ended in a running VM. */
static int refuse_active(struct vrms_cluster_pause *pause, const char *vm, struct vrms_error *error)
{
	int rc;

	vrms_cluster_close(pause->cluster);
	pause->cluster = NULL;
	rc = vrms_cluster_open(&pause->cluster, error);
	if (rc == 0) {
		rc = refuse_on(pause->cluster, vm, pause->resource, error);
	}
	return rc == -EREMOTE
		   ? vrms_error_set(error, rc, "%.300s: stop it first, or restore to another name",
				    error->text)
		   : rc;
}

static int find(const char *vm, struct vrms_cluster_pause *pause, struct vrms_error *error)
{
	const char *resource, *managed;
	int rc = vrms_cluster_open(&pause->cluster, error);

	if (rc == -ENOTCONN) {
		vrms_error_clear(error);
		return refuse_unanswered(vm, error);
	}
	if (rc < 0) {
		return rc;
	}
	rc = vrms_cluster_check_joined(pause->cluster, vm, error);
	if (rc < 0) {
		return rc;
	}
	resource = vrms_cluster_resource(pause->cluster, vm);
	if (resource == NULL) {
		return 0;
	}
	managed = vrms_cluster_managed(pause->cluster, resource);
	pause->resource = strdup(resource);
	pause->managed = managed != NULL ? strdup(managed) : NULL;
	if (pause->resource == NULL || (managed != NULL && pause->managed == NULL)) {
		return vrms_error_set(error, -ENOMEM, "out of memory");
	}
	return 0;
}

int vrms_cluster_pause_begin(const char *vm, struct vrms_cluster_pause *ret_pause,
			     struct vrms_error *error)
{
	struct vrms_cluster_pause pause = {0};
	int rc = find(vm, &pause, error);

	if (rc == 0 && pause.resource != NULL) {
		rc = refuse_active(&pause, vm, error);
	}
	if (rc == 0 && pause.resource != NULL) {
		pause.is_held = true;
		rc = vrms_cluster_hold(pause.resource, error);
	}
	if (rc == 0 && pause.resource != NULL) {
		rc = refuse_active(&pause, vm, error);
	}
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
		rc = vrms_cluster_set_managed(pause->resource, pause->managed, error);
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
	if (!is_untouched || vrms_cluster_set_managed(pause->resource, pause->managed, NULL) < 0) {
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
	free(pause->resource);
	free(pause->managed);
	memset(pause, 0, sizeof(*pause));
}
