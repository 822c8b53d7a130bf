/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/maintenance/balance_store.h"

#include "cli/planning/context.h"
#include "cluster/balancer.h"
#include "common/field.h"
#include "common/format.h"
#include "pacemaker/cib_change.h"
#include "pacemaker/cib_edit.h"

static int edit_properties(void *properties, const char *before, char **ret_after,
			   struct vrms_error *error)
{
	struct vrms_cib_edit edit VRMS_CLEANUP(vrms_cib_edit_done) = {0};
	int rc = vrms_cib_edit_open(&edit, before, error);

	if (rc < 0) {
		return rc;
	}
	xmlNode *config = vrms_cib_edit_section(&edit, "crm_config", "nodes");
	xmlNode *set =
	    vrms_xml_find(config, "cluster_property_set", "id", VRMS_BALANCE)
		?: vrms_xml_add(config, "cluster_property_set", "id", VRMS_BALANCE, NULL);

	VRMS_EACH_MEMBER (name, value, properties) {
		/* crm and pcs may have written the property into another set. */
		xmlNode *pair = vrms_cib_edit_find_pair(config, "cluster_property_set", name);
		struct vrms_format number = vrms_format("%lld", json_integer_value(value));

		if (!json_is_null(value)) {
			edit.changed |=
			    vrms_cib_set_nvpair(pair != NULL ? pair->parent : set, NULL, name,
						json_string_value(value) ?: number.text);
		} else if (pair != NULL) {
			vrms_xml_remove(pair);
			edit.changed = true;
		}
	}
	return vrms_cib_edit_text(&edit, ret_after, error);
}

int vrms_balance_store(json_t *properties, struct vrms_error *error)
{
	const struct vrms_cib_commit commit = {edit_properties, properties,
					       .tries = VRMS_PLANNING_TRIES};

	return vrms_cib_commit(&commit, error);
}
