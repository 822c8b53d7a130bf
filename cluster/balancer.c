/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cluster/balancer.h"

#include "common/field.h"
#include "common/parse.h"
#include "placement/core/balancer.h"

enum { DAY_S = 86400 };

static json_int_t read_number(const struct vrms_cib *cib, const char *name, int64_t maximum,
			      int64_t fallback)
{
	const char *text = vrms_cib_property(cib, name);
	struct vrms_error error;
	int64_t number;

	return text != NULL && vrms_int_parse(text, 1, maximum, &number, &error) == 0 ? number
										      : fallback;
}

json_t *vrms_balancer_settings(const struct vrms_cib *cib, int64_t now_s)
{
	const char *mode = vrms_cib_property(cib, VRMS_BALANCE) ?: "";
	json_int_t pause_s = read_number(cib, VRMS_BALANCE_PAUSE, INT64_MAX, 0);
	json_t *settings = json_pack(
	    "{s:s, s:I, s:I, s:b}", "mode",
	    strcmp(mode, "off") == 0 || strcmp(mode, "act") == 0 ? mode : "advise", "threshold_pct",
	    read_number(cib, VRMS_BALANCE_THRESHOLD, 99, VRMS_BALANCER_THRESHOLD_PCT), "rest_s",
	    read_number(cib, VRMS_BALANCE_REST, VRMS_BALANCE_REST_MAX_S,
			VRMS_BALANCER_REST_MS / 1000),
	    "demoted", vrms_cib_is_true(vrms_cib_property(cib, VRMS_BALANCE_DEMOTED), false));

	if (pause_s > now_s) {
		vrms_field_set_int(settings, "paused_until_s", pause_s);
	}
	if (read_number(cib, VRMS_BALANCE_FAILED_AT, INT64_MAX, 0) > now_s - DAY_S) {
		vrms_field_set_text(settings, "failed_resource",
				    vrms_cib_property(cib, VRMS_BALANCE_FAILED));
	}
	return settings;
}
