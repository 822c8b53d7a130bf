/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/vm/cluster.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "common/child.h"
#include "common/file.h"
#include "common/host.h"
#include "common/remote_hosts.h"
#include "common/xml.h"
#include "common/xml_read.h"
#include "pacemaker/cib.h"
#include "pacemaker/cib_change.h"
#include "pacemaker/controller.h"
#include "common/alloc.h"

enum { ASK_MS = 30000, CHANGE_MS = 90000, DOMAIN_XML_BYTES_MAX = 4 << 20 };

struct vrms_cluster {
	struct vrms_cib *cib;
	char *node;
};

/* Debian has crm_node in the package pacemaker, which a remote host cannot install. */
static int ask_name(char **ret_name, struct vrms_error *error)
{
	const struct vrms_child_spec spec = {
	    .argv = (const char *const[]){"crm_node", "--name", NULL},
	    .timeout_ms = ASK_MS,
	};
	struct vrms_child_result result VRMS_CLEANUP(vrms_child_result_done) = {0};
	int rc = vrms_remote_is_this_host() ? -ENOENT : vrms_child_run(&spec, &result, error);

	if (rc == -ENOENT) {
		vrms_error_clear(error);
		*ret_name = vrms_xstrdup(vrms_remote_own_name() ?: vrms_host_name());
		return 0;
	}
	if (rc == 0 && result.exit_code != 0) {
		return vrms_error_set(error, -ENOTCONN, "crm_node: exit code %d", result.exit_code);
	}
	if (rc == 0) {
		result.output[strcspn(result.output, "\n")] = '\0';
		*ret_name = VRMS_TAKE(result.output);
	}
	return rc;
}

int vrms_cluster_open(struct vrms_cluster **ret_cluster, struct vrms_error *error)
{
	char *cib VRMS_CLEANUP(vrms_freep) = NULL;
	char *node VRMS_CLEANUP(vrms_freep) = NULL;
	int rc = ask_name(&node, error);

	rc = rc < 0 ? rc : vrms_cib_fetch(&cib, error);
	return rc < 0 ? rc : vrms_cluster_parse(cib, node, ret_cluster, error);
}

int vrms_cluster_parse(const char *cib, const char *node, struct vrms_cluster **ret_cluster,
		       struct vrms_error *error)
{
	struct vrms_cluster *cluster VRMS_CLEANUP(vrms_cluster_closep) =
	    vrms_xcalloc(1, sizeof(*cluster));
	int rc = vrms_cib_read(cib, strlen(cib), "CIB", &cluster->cib, error);

	cluster->node = vrms_xstrdup(node);
	if (rc == 0) {
		*ret_cluster = VRMS_TAKE(cluster);
	}
	return rc;
}

int vrms_cluster_open_saved(struct vrms_cluster **ret_cluster, struct vrms_error *error)
{
	struct vrms_cluster *cluster VRMS_CLEANUP(vrms_cluster_closep) =
	    vrms_xcalloc(1, sizeof(*cluster));
	int rc = vrms_cib_read_saved(&cluster->cib, error);

	if (rc == 0) {
		*ret_cluster = VRMS_TAKE(cluster);
	}
	return rc;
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

static bool has_quorum(const struct vrms_cluster *cluster)
{
	return vrms_cib_has_quorum(cluster->cib, false);
}

bool vrms_cluster_has_quorum(const struct vrms_cluster *cluster)
{
	return vrms_cib_controller(cluster->cib) >= 0 && has_quorum(cluster);
}

bool vrms_cluster_lacks_quorum(const struct vrms_cluster *cluster)
{
	return vrms_cib_controller(cluster->cib) >= 0 && !has_quorum(cluster);
}

bool vrms_cluster_is_coordinator(const struct vrms_cluster *cluster)
{
	int controller = vrms_cib_controller(cluster->cib);

	return controller >= 0 && controller == vrms_cib_find_node(cluster->cib, cluster->node);
}

/* ---- the VM */

/* Does the file that the resource starts its domain from name this VM? */
static bool config_names(const char *path, const char *vm)
{
	char *text VRMS_CLEANUP(vrms_freep) = NULL;
	xmlDoc *document VRMS_CLEANUP(xmlFreeDocp) = NULL;
	size_t bytes;

	if (vrms_file_read(path, DOMAIN_XML_BYTES_MAX, &text, &bytes, NULL) < 0 ||
	    vrms_xml_read(text, bytes, path, &document, NULL) < 0) {
		return false;
	}
	const xmlNode *root = xmlDocGetRootElement(document);
	const char *name = vrms_xml_text(vrms_xml_child(root, "name"));

	return vrms_xml_is_named(root, "domain") && name != NULL && strcmp(name, vm) == 0;
}

static int find_resource(const struct vrms_cib *cib, const char *vm)
{
	int named = VRMS_CIB_NONE, count = vrms_cib_resource_count(cib);
	/* The search reads files, so it begins where it most likely ends. */
	int first = MAX(vrms_cib_find_resource(cib, vm), 0);

	for (int n = 0; n < count; n++) {
		int i = (first + n) % count;
		const struct vrms_cib_resource *resource = vrms_cib_resource(cib, i);
		const char *path;

		if (resource->kind != VRMS_CIB_PRIMITIVE || !vrms_cib_is_vm(cib, i)) {
			continue;
		}
		path = vrms_cib_param(cib, i, VRMS_CIB_NONE, "config");
		if (path != NULL && config_names(path, vm)) {
			return i;
		}
		/* Its name alone is second best: another one's file may say better. */
		if (named < 0 && strcmp(resource->id, vm) == 0) {
			named = i;
		}
	}
	return named;
}

const char *vrms_cluster_resource(const struct vrms_cluster *cluster, const char *vm)
{
	int found = find_resource(cluster->cib, vm);

	return found < 0 ? NULL : vrms_cib_resource(cluster->cib, found)->id;
}

const struct vrms_cib *vrms_cluster_cib(const struct vrms_cluster *cluster)
{
	return cluster->cib;
}

const char *vrms_cluster_param(const struct vrms_cluster *cluster, const char *vm, const char *name)
{
	int found = cluster != NULL ? find_resource(cluster->cib, vm) : VRMS_CIB_NONE;

	return found < 0 ? NULL : vrms_cib_param(cluster->cib, found, VRMS_CIB_NONE, name);
}

const char *vrms_cluster_active_on(const struct vrms_cluster *cluster, const char *resource)
{
	int found = vrms_cib_find_resource(cluster->cib, resource);
	int host = found < 0 ? VRMS_CIB_NONE : vrms_cib_host(cluster->cib, found);

	return host < 0 ? NULL : vrms_cib_node(cluster->cib, host)->name;
}

/* ---- telling Pacemaker */

int vrms_cluster_set_managed(const char *resource, const char *value, struct vrms_error *error)
{
	if (value == NULL) {
		return VRMS_CHILD_CHECK(CHANGE_MS, error, "crm_resource", "--resource", resource,
					"--meta", "--delete-parameter", "is-managed");
	}
	return VRMS_CHILD_CHECK(CHANGE_MS, error, "crm_resource", "--resource", resource, "--meta",
				"--set-parameter", "is-managed", "--parameter-value", value);
}

int vrms_cluster_refuse_domain(const struct vrms_cluster *cluster, const char *vm, const char *uuid,
			       struct vrms_error *error)
{
	struct vrms_child_result result VRMS_CLEANUP(vrms_child_result_done) = {0};
	const struct vrms_child_spec spec = {
	    .argv = VRMS_ARGV("vrms", "find-domain", "--", vm,
			      uuid != NULL && uuid[0] != '\0' ? uuid : "any",
			      vrms_cluster_param(cluster, vm, "hypervisor")),
	    .timeout_ms = ASK_MS,
	};

	if (vrms_child_run(&spec, &result, NULL) < 0 || result.output_size == 0) {
		return 0;
	}
	const char *host = vrms_child_last_line(result.output);

	if (vrms_cluster_resource(cluster, vm) == NULL) {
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
