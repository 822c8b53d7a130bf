/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "quorum/watch/cib_losses.h"

#include "common/field.h"

void vrms_cib_losses_each(const struct vrms_cib *cib, json_t *online,
			  void (*take)(void *context, const char *host, const char *resource),
			  void *context)
{
	for (int n = 0; n < vrms_cib_node_count(cib); n++) {
		const struct vrms_cib_node *node = vrms_cib_node(cib, n);
		bool is_lost = vrms_field_true(online, node->name) && !node->is_online;

		json_object_set_new(online, node->name,
				    json_boolean(node->is_online && node->state != NULL));
		if (!is_lost || node->kind == VRMS_CIB_NODE_GUEST) {
			continue;
		}
		take(context, node->name, "");
		for (int i = 0; i < vrms_cib_resource_count(cib); i++) {
			struct vrms_cib_run run = vrms_cib_run(cib, i, n);

			if ((run.is_running || run.is_busy) && vrms_cib_is_vm(cib, i) &&
			    !vrms_cib_is_stopped(cib, i) && vrms_cib_host(cib, i) == n) {
				take(context, node->name, vrms_cib_resource(cib, i)->id);
			}
		}
	}
}
