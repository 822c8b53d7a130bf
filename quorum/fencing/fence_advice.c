/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "quorum/fencing/fence_advice.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/xml.h"
#include "quorum/fencing/topology.h"

struct adviser {
	const struct vrms_cib *cib;
	bool is_pair; /* two_node is in force, and fence_vrms_verdict decides the race */
	vrms_fence_take_advice *take;
	void *context;
	/* This has one flag for each resource, because most devices appear in the levels of every
	 * host. */
	bool *is_seen;
};

/* Reports a finding.  `format` has the description, a newline, and the fix. */
VRMS_PRINTF(4, 5)
static void report(const struct adviser *adviser, const char *id, bool is_error, const char *format,
		   ...)
{
	char both[2048], *fix = both;
	va_list arguments;

	va_start(arguments, format);
	vsnprintf(both, sizeof(both), format, arguments);
	va_end(arguments);
	strsep(&fix, "\n");
	adviser->take(adviser->context,
		      &(struct vrms_fence_advice){id, is_error, both, fix == NULL ? "" : fix});
}

static const char *id_of(const struct adviser *adviser, int resource)
{
	return vrms_cib_resource(adviser->cib, resource)->id;
}

/* Returns true if the second opinion is started only on the host where the real device runs. */
static bool is_tied(const struct adviser *adviser, int verdict, int device)
{
	const struct vrms_cib *cib = adviser->cib;

	VRMS_XML_FOR_EACH (at, vrms_cib_section(cib, "constraints"), "rsc_colocation") {
		if (vrms_xml_has(at, "rsc", id_of(adviser, verdict)) &&
		    vrms_xml_has(at, "with-rsc", id_of(adviser, device)) &&
		    vrms_cib_score_or(vrms_xml_get(at, "score"), 0) == VRMS_CIB_INFINITY) {
			return true;
		}
	}
	return vrms_cib_resource(cib, verdict)->top == vrms_cib_resource(cib, device)->top;
}

static void check_device(const struct adviser *adviser, const struct vrms_topology_level *level,
			 int place)
{
	const struct vrms_cib *cib = adviser->cib;
	int device = level->devices[place], top = vrms_cib_resource(cib, device)->top;
	const char *id = id_of(adviser, device), *first = id_of(adviser, level->devices[0]);

	if (vrms_cib_resource(cib, top)->kind == VRMS_CIB_CLONE) {
		report(adviser, "fence.cloned", true,
		       "fence device %s is cloned: after a start of the whole cluster no fencing "
		       "level "
		       "finds it, and with a host missing no VM starts\n"
		       "take it out of its clone: crm --force configure delete %s (pcs: resource "
		       "unclone)",
		       id, id_of(adviser, top));
	} else if (level->asks_first && place == 1 && !adviser->is_pair &&
		   !is_tied(adviser, level->devices[0], device)) {
		report(adviser, "fence.untied", false,
		       "%s may run on another host than %s: a fence can hang between the two\n"
		       "crm configure colocation %s-with-%s inf: %s %s; crm configure order "
		       "%s-after-%s Mandatory: %s %s",
		       first, id, first, id, first, id, first, id, id, first);
	}
	if (adviser->is_pair && vrms_topology_delay_ms(cib, device) > 0) {
		report(
		    adviser, "fence.pair.delay", false,
		    "pcmk_delay_base or pcmk_delay_max holds %s back, though the claim on the SAN "
		    "decides which host fences\n"
		    "crm_resource -r %s -d pcmk_delay_base; crm_resource -r %s -d pcmk_delay_max",
		    id, id, id);
	}
}

static void check_beginning(const struct adviser *adviser, const char *host,
			    const struct vrms_topology_level *levels, int at)
{
	const struct vrms_topology_level *level = &levels[at];

	if (!level->asks_first && adviser->is_pair) {
		report(adviser, "fence.pair.level", true,
		       "fencing level %s of %s fences without a claim: both hosts can go off\n"
		       "begin the level with a device of type fence_vrms_verdict",
		       level->index, host);
	}
	for (int i = 0; level->asks_first && i < at; i++) {
		if (levels[i].asks_first && levels[i].devices[0] == level->devices[0]) {
			report(
			    adviser, "fence.shared", adviser->is_pair,
			    "fencing levels %s and %s of %s both begin with %s, which a host runs "
			    "once in a fence: a lone survivor cannot use the later level\n"
			    "give each level a device of type fence_vrms_verdict of its own",
			    levels[i].index, level->index, host, id_of(adviser, level->devices[0]));
			return;
		}
	}
}

static void check_host(const struct adviser *adviser, const char *host)
{
	struct vrms_topology_level levels[VRMS_TOPOLOGY_LEVELS_MAX];
	int count = vrms_topology_levels(adviser->cib, host, levels);

	for (int at = 0; at < count; at++) {
		check_beginning(adviser, host, levels, at);
		for (int place = 0; place < levels[at].device_count; place++) {
			if (!adviser->is_seen[levels[at].devices[place]]) {
				adviser->is_seen[levels[at].devices[place]] = true;
				check_device(adviser, &levels[at], place);
			}
		}
	}
}

static void check_pair(const struct adviser *adviser)
{
	struct vrms_topology_times times = vrms_topology_times(adviser->cib);

	if (vrms_topology_ms(vrms_cib_property(adviser->cib, "priority-fencing-delay"), 0) > 0) {
		report(
		    adviser, "fence.pair.priority", false,
		    "priority-fencing-delay holds the claim on the SAN back: a host whose guests' "
		    "network is broken can win\n"
		    "crm_attribute --name priority-fencing-delay --delete");
	}
	if (times.wait_ms < times.order_ms) {
		report(
		    adviser, "fence.pair.timeout", false,
		    "a fence may take %lld s, but a host without vrmsd or SAN can leave the other "
		    "only %lld s for it: both can go off\n"
		    "set pcmk_off_timeout of each device of type fence_vrms_verdict to %llds, or "
		    "shorten that of the real devices",
		    (long long)times.order_ms / 1000, (long long)times.wait_ms / 1000,
		    (long long)(times.timeout_ms + 999) / 1000);
	}
}

static bool has_opinion(const struct vrms_cib *cib)
{
	VRMS_EACH_RESOURCE (resource, cib) {
		if (strcmp(resource->type ?: "", "fence_vrms_verdict") == 0) {
			return true;
		}
	}
	return false;
}

void vrms_fence_advise(const struct vrms_cib *cib, const struct vrms_fence_ring *ring,
		       vrms_fence_take_advice *take, void *context)
{
	bool *is_seen VRMS_CLEANUP(vrms_freep) =
	    calloc((size_t)vrms_cib_resource_count(cib) + 1, sizeof(*is_seen));
	const struct adviser adviser = {.cib = cib,
					.is_pair = ring->is_pair && has_opinion(cib),
					.take = take,
					.context = context,
					.is_seen = is_seen};

	for (int node = 0; is_seen != NULL && node < vrms_cib_node_count(cib); node++) {
		if (vrms_cib_node(cib, node)->kind == VRMS_CIB_NODE_MEMBER) {
			check_host(&adviser, vrms_cib_node(cib, node)->name);
		}
	}
	if (adviser.is_pair) {
		check_pair(&adviser);
	}
	if (ring->is_pair && !ring->waits_for_all) {
		report(
		    &adviser, "fence.pair.wait", false,
		    "wait_for_all is 0: a host that was fenced fences the other as soon as it has "
		    "booted\ntake wait_for_all out of corosync.conf on both hosts");
	}
}
