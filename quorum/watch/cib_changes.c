/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "quorum/watch/cib_changes.h"

#include "common/field.h"
#include "common/xml.h"

static json_t *describe_hosts(const struct vrms_cib *cib)
{
	json_t *states =
	    json_pack("[s?, s?, i]", vrms_xml_get(vrms_cib_root(cib), "epoch"),
		      vrms_xml_get(vrms_cib_root(cib), "have-quorum"), vrms_cib_controller(cib));

	for (int i = 0; i < vrms_cib_node_count(cib); i++) {
		const struct vrms_cib_node *node = vrms_cib_node(cib, i);

		json_array_append_new(states,
				      json_pack("[b, b, b, b, b]", node->is_online,
						node->is_standby, node->is_unhealthy,
						node->is_leaving,
						vrms_xml_has(node->state, "expected", "member")));
	}
	return states;
}

void vrms_cib_changes_each(const struct vrms_cib *cib, json_t *known,
			   void (*take)(void *context, const char *host, const char *resource),
			   void *context)
{
	json_t *states = describe_hosts(cib), *places = json_object();
	const json_t *before = json_object_get(known, "places");
	bool has_told = false;

	for (int i = 0; i < vrms_cib_resource_count(cib); i++) {
		int host = vrms_cib_is_vm(cib, i) ? vrms_cib_host(cib, i) : VRMS_CIB_NONE;

		if (host < 0) {
			continue;
		}
		const char *id = vrms_cib_resource(cib, i)->id,
			   *name = vrms_cib_node(cib, host)->name;
		struct vrms_cib_run run = vrms_cib_run(cib, i, host);

		json_array_append_new(states, json_pack("[i, i, b, b, I]", i, host, run.is_busy,
							run.is_stuck, (json_int_t)run.since_s));
		if (!run.is_running) {
			continue;
		}
		vrms_field_set_text(places, id, name);
		if (before != NULL && !vrms_field_is(before, id, name)) {
			take(context, name, id);
			has_told = true;
		}
	}
	if (!has_told && !json_equal(states, json_object_get(known, "states"))) {
		take(context, "", "");
	}
	json_object_set_new(known, "states", states);
	json_object_set_new(known, "places", places);
}
