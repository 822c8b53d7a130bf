/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/vm/cluster.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "cluster/vm_off.h"
#include "common/field.h"
#include "pacemaker/cib.h"
#include "pacemaker/cib_change.h"
#include "pacemaker/controller.h"
#include "common/alloc.h"

enum { CHANGE_MS = 90000 };

struct vrms_cluster {
	struct vrms_cib *cib;
	char *node;
};

int vrms_cluster_open(struct vrms_cluster **ret_cluster, struct vrms_error *error)
{
	char *cib VRMS_CLEANUP(vrms_freep) = NULL;
	int rc = vrms_cib_fetch(&cib, error);

	if (rc < 0) {
		return rc;
	}
	rc = vrms_cluster_parse(cib, NULL, ret_cluster, error);
	if (rc == 0) {
		(*ret_cluster)->node = vrms_xstrdup(vrms_own_name((*ret_cluster)->cib));
	}
	return rc;
}

struct vrms_cluster *vrms_cluster_new(struct vrms_cib *cib, const char *node)
{
	if (cib == NULL) {
		return NULL;
	}
	struct vrms_cluster *cluster = vrms_xcalloc(1, sizeof(*cluster));

	*cluster = (struct vrms_cluster){cib, vrms_xstrdup(node)};
	return cluster;
}

int vrms_cluster_parse(const char *cib, const char *node, struct vrms_cluster **ret_cluster,
		       struct vrms_error *error)
{
	struct vrms_cib *parsed = NULL;
	int rc = vrms_cib_read(cib, strlen(cib), "CIB", &parsed, error);

	if (rc == 0) {
		*ret_cluster = vrms_cluster_new(parsed, node);
	}
	return rc;
}

const char *vrms_cluster_read_saved(struct vrms_cluster **ret_saved)
{
	struct vrms_cib *cib = NULL;
	const char *why = vrms_off_read_saved(&cib);

	*ret_saved = vrms_cluster_new(cib, NULL);
	return why;
}

void vrms_cluster_close(struct vrms_cluster *cluster)
{
	if (cluster != NULL) {
		vrms_cib_free(cluster->cib);
		free(cluster->node);
		free(cluster);
	}
}

const char *vrms_cluster_node(const struct vrms_cluster *cluster)
{
	return cluster->node;
}

/* ---- the partition */

bool vrms_cluster_has_quorum(const struct vrms_cluster *cluster)
{
	return vrms_cib_controller(cluster->cib) >= 0 && vrms_cib_has_quorum(cluster->cib, false);
}

bool vrms_cluster_is_coordinator(const struct vrms_cluster *cluster)
{
	int controller = vrms_cib_controller(cluster->cib);

	return controller >= 0 && controller == vrms_cib_find_node(cluster->cib, cluster->node);
}

/* ---- the VM */

const char *vrms_cluster_resource(const struct vrms_cluster *cluster, const char *vm)
{
	if (cluster == NULL || vm == NULL) {
		return NULL;
	}
	int found = vrms_off_find_resource(cluster->cib, vm);

	return found < 0 ? NULL : vrms_cib_resource(cluster->cib, found)->id;
}

const struct vrms_cib *vrms_cluster_cib(const struct vrms_cluster *cluster)
{
	return cluster != NULL ? cluster->cib : NULL;
}

const char *vrms_cluster_param(const struct vrms_cluster *cluster, const char *vm, const char *name)
{
	int found = cluster != NULL ? vrms_off_find_resource(cluster->cib, vm) : VRMS_CIB_NONE;

	return found < 0 ? NULL : vrms_cib_param(cluster->cib, found, VRMS_CIB_NONE, name);
}

const char *vrms_cluster_active_on(const struct vrms_cluster *cluster, const char *resource)
{
	/* cppcheck-suppress ctunullpointer ; without a cluster, no caller has a resource */
	int found = vrms_cib_find_resource(cluster->cib, resource);
	int host = found < 0 ? VRMS_CIB_NONE : vrms_cib_host(cluster->cib, found);

	return host < 0 ? NULL : vrms_cib_node(cluster->cib, host)->name;
}

int vrms_cluster_refuse_domain(const struct vrms_cluster *cluster, const char *vm, const char *uuid,
			       void (*note)(const char *text), struct vrms_error *error)
{
	const struct vrms_cib *cib = cluster != NULL ? cluster->cib : NULL;
	int resource = vrms_off_find_resource(cib, vm);
	json_auto_t *params = vrms_gather_vm_params(cib, resource), *notes = json_array();
	const struct vrms_vm_hosts hosts = vrms_other_hosts(cib, params);
	json_auto_t *active = vrms_off_find_domains(&hosts, vm, uuid, NULL, notes);
	const char *host = vrms_field_text(json_object_get(active, vm), "host");

	for (size_t i = 0; note != NULL && i < json_array_size(notes); i++) {
		note(json_string_value(json_array_get(notes, i)));
	}
	if (host[0] == '\0') {
		return 0;
	}
	if (resource < 0) {
		return vrms_error_set(error, -EREMOTE, "VM '%s' runs on host '%s'", vm, host);
	}
	return vrms_error_set(error, -EBUSY,
			      "VM '%s' runs on host '%s', although Pacemaker takes it for stopped; "
			      "vrms_failures(7) says what to do",
			      vm, host);
}

int vrms_cluster_wait_idle(struct vrms_error *error)
{
	bool is_idle = false;
	int rc = vrms_controller_wait_idle(60, CHANGE_MS / 1000, error);

	/* crm_resource also waits for some actions that the DC will never start. */
	if (rc == 0 ||
	    (rc == -EIO &&
	     vrms_controller_is_idle(NULL, VRMS_CONTROLLER_ASK_MS, &is_idle, NULL) == 0 &&
	     is_idle)) {
		return 0;
	}
	return vrms_error_wrap(error, rc,
			       "Pacemaker has not finished its transition, which could still start "
			       "the VM; try again later");
}
