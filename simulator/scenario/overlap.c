/* overlap.c - merges the outages of a node that overlap in a trace.
 *
 * The events "down" and "up" are paired like brackets, and an "up" inside another pair is dropped.
 * A "down" for which no "up" is left counts as a duplicate report, unless its record says that the
 * outage never ended.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <stdlib.h>

#include "common/alloc.h"
#include "simulator/scenario/scenario.h"

enum { DROPPED = VRMS_SIM_FAULT_COUNT };

struct host {
	int64_t ups_left, depth;
	struct vrms_sim_fault *last_up;
};

static bool begins(const struct vrms_sim_fault *fault)
{
	return fault->origin != VRMS_SIM_WRITTEN &&
	       (fault->kind == VRMS_SIM_FAULT_DOWN || fault->kind == VRMS_SIM_FAULT_POWER);
}

static bool ends(const struct vrms_sim_fault *fault)
{
	return fault->origin != VRMS_SIM_WRITTEN && fault->kind == VRMS_SIM_FAULT_UP;
}

/* Finds the "down" events without an "up".  It is called for the faults from the last to the first.
 */
static void pair(struct host *hosts, struct vrms_sim_fault *fault)
{
	if (ends(fault)) {
		hosts[fault->first].ups_left++;
	} else if (begins(fault) && fault->origin == VRMS_SIM_TRACED) {
		if (hosts[fault->first].ups_left > 0) {
			hosts[fault->first].ups_left--;
		} else {
			fault->origin = VRMS_SIM_WRITTEN;
		}
	}
}

/* Drops each "up" that does not end the merged outage.  It is called for the faults from the first
 * to the last. */
static void nest(struct host *hosts, struct vrms_sim_fault *fault)
{
	if (begins(fault)) {
		struct host *host = &hosts[fault->first];

		if (host->last_up != NULL && host->last_up->at_us == fault->at_us) {
			host->last_up->kind = DROPPED;
		}
		host->depth++;
	} else if (ends(fault) && hosts[fault->first].depth > 0) {
		struct host *host = &hosts[fault->first];

		host->last_up = fault;
		if (--host->depth > 0) {
			fault->kind = DROPPED;
		}
	}
}

void vrms_sim_scenario_merge_outages(struct vrms_sim_scenario *scenario)
{
	struct host *hosts = vrms_xcalloc((size_t)scenario->node_count, sizeof(*hosts));
	size_t kept = 0;

	for (size_t i = scenario->fault_count; i > 0; i--) {
		pair(hosts, &scenario->fault[i - 1]);
	}
	for (size_t i = 0; i < scenario->fault_count; i++) {
		nest(hosts, &scenario->fault[i]);
	}
	for (size_t i = 0; i < scenario->fault_count; i++) {
		if (scenario->fault[i].kind != DROPPED) {
			scenario->fault[kept++] = scenario->fault[i];
		}
	}
	scenario->fault_count = kept;
	free(hosts);
}
