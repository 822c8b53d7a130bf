/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cluster/node_name.h"

#include "common/child.h"
#include "common/host.h"
#include "common/nodelist.h"
#include "common/remote_hosts.h"

enum { NAME_BYTES = 256, NAME_MS = 5000 };

const char *vrms_node_name(const struct vrms_cib *cib, const char *name)
{
	if (cib == NULL) {
		return name;
	}
	int node = vrms_cib_find_node(cib, name);

	for (int i = 0; node < 0 && i < vrms_cib_node_count(cib); i++) {
		const char *id = vrms_cib_node(cib, i)->id;

		node = id != NULL && strcmp(id, name) == 0 ? i : node;
	}
	return node >= 0 ? vrms_cib_node(cib, node)->name : name;
}

/* Corosync's node list may have the host's name without its domain: corosync.conf(5), "name". */
const char *vrms_own_name_in(const struct vrms_cib *cib, const char *own)
{
	if (cib == NULL) {
		return own;
	}
	struct vrms_child_result result VRMS_CLEANUP(vrms_child_result_done) = {0};
	char *first VRMS_CLEANUP(vrms_freep) = strndup(own, strcspn(own, "."));
	int node = vrms_cib_find_node(cib, own);

	node = node >= 0 ? node : vrms_cib_find_node(cib, first);
	if (node < 0 && VRMS_CHILD_RUN(NAME_MS, &result, NULL, "crm_node", "--name") == 0) {
		node = vrms_cib_find_node(cib, vrms_child_last_line(result.output));
	}
	return node >= 0 ? vrms_cib_node(cib, node)->name : own;
}

const char *vrms_own_name(const struct vrms_cib *cib)
{
	static _Thread_local char own[NAME_BYTES];
	char *name VRMS_CLEANUP(vrms_freep) = NULL;
	cmap_handle_t map;
	uint32_t position;

	if (!vrms_remote_is_this_host() && cmap_initialize(&map) == CS_OK) {
		if (cmap_get_uint32(map, "nodelist.local_node_pos", &position) == CS_OK) {
			name = vrms_nodelist_name(map, position);
		}
		cmap_finalize(map);
	}
	snprintf(own, sizeof(own), "%s", vrms_remote_own_name() ?: name ?: vrms_host_name());
	return vrms_own_name_in(cib, own);
}
