/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "quorum/watch/cib_waits.h"

#include "common/field.h"
#include "common/xml.h"

/* With record-pending, the default since Pacemaker 2.0, a running action has the op-status -1. */
static void add_pending(const xmlNode *history, const char *node, const char *lost, json_t *waits)
{
	for (const xmlNode *op = vrms_xml_child(history, "lrm_rsc_op"); op != NULL;
	     op = vrms_xml_next(op, "lrm_rsc_op")) {
		if (vrms_xml_has(op, "op-status", "-1")) {
			json_array_append_new(waits,
					      json_pack("{ss ss ss ss ss}", "lost", lost,
							"resource", vrms_xml_get(history, "id"),
							"operation", vrms_xml_get(op, "operation"),
							"node", node, "key",
							vrms_xml_get(op, "transition-key")));
		}
	}
}

void vrms_cib_waits_add(const struct vrms_cib *cib, const char *lost, json_t *waits)
{
	for (int n = 0; n < vrms_cib_node_count(cib); n++) {
		const struct vrms_cib_node *node = vrms_cib_node(cib, n);

		for (int i = 0; node->is_online && i < vrms_cib_resource_count(cib); i++) {
			add_pending(vrms_cib_history(cib, i, n), node->name, lost, waits);
		}
	}
}

void vrms_cib_waits_each_ended(const struct vrms_cib *cib, json_t *waits,
			       void (*take)(void *context, const json_t *wait), void *context)
{
	if (json_array_size(waits) == 0) {
		return;
	}
	json_auto_t *pending = json_array();

	vrms_cib_waits_add(cib, "", pending);
	for (size_t i = json_array_size(waits); i-- > 0;) {
		const json_t *wait = json_array_get(waits, i);

		if (vrms_field_find(pending, "key", vrms_field_text(wait, "key")) == NULL) {
			take(context, wait);
			json_array_remove(waits, i);
		}
	}
}
