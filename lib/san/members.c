/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "san/members.h"

#include <errno.h>
#include <stdio.h>

#include "common/host.h"
#include "common/nodelist.h"
#include "common/remote_hosts.h"

static int read_all(cmap_handle_t handle, struct vrms_san_cluster *cluster,
		    struct vrms_error *error)
{
	char *name VRMS_CLEANUP(vrms_freep) = NULL;

	if (cmap_get_string(handle, "totem.cluster_name", &name) != CS_OK || name[0] == '\0') {
		return vrms_error_set(error, -ENOENT, "corosync has no totem.cluster_name");
	}
	snprintf(cluster->name, sizeof(cluster->name), "%s", name);
	cluster->node_count = 0;
	for (uint32_t place = 0; place < VRMS_SAN_NODES_MAX; place++) {
		struct vrms_san_node node = {.id = vrms_nodelist_id(handle, place), .place = place};

		/* Places may be missing after a node was removed. */
		if (node.id == 0) {
			continue;
		}
		/* Old configurations have only the address. */
		char *node_name VRMS_CLEANUP(vrms_freep) =
		    vrms_nodelist_string(handle, place, "name")
			?: vrms_nodelist_string(handle, place, "ring0_addr");

		if (node_name != NULL) {
			snprintf(node.name, sizeof(node.name), "%s", node_name);
			cluster->nodes[cluster->node_count++] = node;
		}
	}
	if (cmap_get_uint32(handle, "runtime.votequorum.this_node_id", &cluster->own_id) != CS_OK) {
		cluster->own_id = 0;
	}
	for (size_t i = 0; i < cluster->node_count; i++) {
		struct vrms_san_node *node = &cluster->nodes[i];

		if (node->id == cluster->own_id && vrms_nodelist_is_address(node->name)) {
			snprintf(node->uname, sizeof(node->uname), "%s", vrms_host_name());
		}
	}
	if (cluster->node_count == 0) {
		return vrms_error_set(error, -ENOENT, "corosync has no nodelist");
	}
	return 0;
}

void vrms_san_members_add_remote(struct vrms_san_cluster *cluster, const char *name)
{
	if (cluster->node_count < VRMS_SAN_NODES_MAX) {
		struct vrms_san_node *node = &cluster->nodes[cluster->node_count++];

		*node = (struct vrms_san_node){.id = vrms_remote_id(name), .is_remote = true};
		snprintf(node->name, sizeof(node->name), "%s", name);
	}
}

int vrms_san_members_read(struct vrms_san_cluster *cluster, struct vrms_error *error)
{
	cmap_handle_t handle;

	if (vrms_remote_is_this_host()) {
		snprintf(cluster->name, sizeof(cluster->name), "%s", vrms_remote_cluster_name());
		cluster->own_id = vrms_remote_id(vrms_remote_own_name());
		cluster->node_count = 0;
		vrms_san_members_add_remote(cluster, vrms_remote_own_name());
		return 0;
	}
	if (cmap_initialize(&handle) != CS_OK) {
		return vrms_error_set(error, -ENOTCONN,
				      "corosync does not run here: give cluster and nodes");
	}
	int rc = read_all(handle, cluster, error);
	cmap_finalize(handle);
	return rc;
}
