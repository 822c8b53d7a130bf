/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cluster/balancer.h"

#include <string.h>

#include "common/field.h"
#include "common/format.h"
#include "common/parse.h"
#include "pacemaker/cib_change.h"
#include "pacemaker/cib_edit.h"
#include "placement/core/balancer.h"

enum { DAY_S = 86400, TRIES = 10 };

static int64_t read_number(const struct vrms_cib *cib, const char *name, int64_t maximum,
			   int64_t fallback)
{
	return vrms_int_or(vrms_cib_property(cib, name), 1, maximum, fallback);
}

struct vrms_balancer_settings vrms_balancer_settings(const struct vrms_cib *cib, int64_t now_s)
{
	const char *mode = vrms_cib_property(cib, VRMS_BALANCE) ?: "";
	int64_t pause_s = read_number(cib, VRMS_BALANCE_PAUSE, INT64_MAX, 0);
	struct vrms_balancer_settings settings = {
	    .is_off = strcmp(mode, "off") == 0,
	    .acts = strcmp(mode, "act") == 0,
	    .is_demoted = vrms_cib_is_true(vrms_cib_property(cib, VRMS_BALANCE_DEMOTED), false),
	    .threshold_pct =
		read_number(cib, VRMS_BALANCE_THRESHOLD, 99, VRMS_BALANCER_THRESHOLD_PCT),
	    .rest_s = read_number(cib, VRMS_BALANCE_REST, VRMS_BALANCE_REST_MAX_S,
				  VRMS_BALANCER_REST_MS / 1000),
	    .paused_until_s = pause_s > now_s ? pause_s : 0,
	    .has_failed = read_number(cib, VRMS_BALANCE_FAILED_AT, INT64_MAX, 0) > now_s - DAY_S,
	};

	settings.mode = settings.is_off || settings.acts ? mode : "advise";
	settings.failed_resource =
	    settings.has_failed ? vrms_cib_property(cib, VRMS_BALANCE_FAILED) : NULL;
	return settings;
}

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
	const struct vrms_cib_commit commit = {edit_properties, properties, .tries = TRIES};

	return vrms_cib_commit(&commit, error);
}
