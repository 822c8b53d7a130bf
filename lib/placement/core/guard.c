/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "placement/core/guard.h"

#include "placement/core/planner_data.h"

struct vrms_failover *vrms_guard_new(const struct vrms_planner *planner)
{
	struct vrms_failover_config config;

	vrms_failover_config_default(&config, planner->model);
	return vrms_planner_lists(planner, &config);
}

bool vrms_guard_holds(const struct vrms_planner *planner, const struct vrms_failover *before)
{
	struct vrms_failover *after VRMS_CLEANUP(vrms_failover_freep) = vrms_guard_new(planner);

	for (int i = 0; i < vrms_failover_case_count(after); i++) {
		const struct vrms_case *is = vrms_failover_case(after, i);
		const struct vrms_case *was = vrms_failover_find(before, is->node[0], is->node[1]);

		if (was != NULL && was->down == 0 &&
		    (is->down > 0 || (was->shifts == 0 && is->shifts > 0))) {
			return false;
		}
	}
	return true;
}
