/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/status/balancer_status.h"

#include "common/field.h"

enum { MOVES_SHOWN = 10 };

bool vrms_balancer_is_measured(const json_t *answer)
{
	const json_t *daemon = json_object_get(answer, "daemon");

	return vrms_field_has(daemon, "balancer") && vrms_field_has(daemon, "machines") &&
	       vrms_field_int(answer, "processors") > 0;
}

json_t *vrms_balancer_status(const struct vrms_overview *overview, int64_t now_s)
{
	if (overview->cib == NULL) {
		return NULL;
	}
	struct vrms_balancer_settings settings = vrms_balancer_settings(overview->cib, now_s);
	json_t *status = json_pack("{s:s, s:i, s:i, s:b}", "mode", settings.mode, "threshold_pct",
				   (int)settings.threshold_pct, "rest_s", (int)settings.rest_s,
				   "demoted", settings.is_demoted);

	if (settings.paused_until_s != 0) {
		vrms_field_set_int(status, "paused_until_s", settings.paused_until_s);
	}
	if (settings.has_failed) {
		vrms_field_set_text(status, "failed_resource", settings.failed_resource);
	}
	json_t *moves = vrms_field_need(status, "moves", json_array);
	json_t *unmeasured = vrms_field_need(status, "unmeasured", json_array);

	VRMS_EACH_HOST_ROW (host, overview) {
		const json_t *answer = json_object_get(overview->answers, host->name);
		const json_t *report = vrms_field_inner(answer, "daemon", "balancer");

		if (host->is_online && !vrms_balancer_is_measured(answer)) {
			vrms_field_append(unmeasured, host->name);
		}
		if (vrms_field_true(report, "decides")) {
			vrms_field_set_text(status, "decided_by", host->name);
			VRMS_FIELD_COPY(status, report, "decision", "overloaded_s");
		}
		VRMS_EACH (move, json_object_get(report, "moves")) {
			vrms_field_insert_by(moves, json_incref(move), "at_s");
		}
	}
	while (json_array_size(moves) > MOVES_SHOWN) {
		json_array_remove(moves, 0);
	}
	return status;
}
