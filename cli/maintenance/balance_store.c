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
	VRMS_EACH_MEMBER (name, value, properties) {
		struct vrms_format number = vrms_format("%lld", json_integer_value(value));
		const char *text = json_is_integer(value) ? number.text : json_string_value(value);

		vrms_cib_edit_property(&edit, VRMS_BALANCE, NULL, name, text);
	}
	return vrms_cib_edit_text(&edit, ret_after, error);
}

int vrms_balance_store(json_t *properties, struct vrms_error *error)
{
	const struct vrms_cib_commit commit = {edit_properties, properties,
					       .tries = VRMS_PLANNING_TRIES};

	return vrms_cib_commit(&commit, error);
}
