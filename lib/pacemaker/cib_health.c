/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Computes the health score of a node.  Sources: Pacemaker Explained, "Tracking Node Health", and
 * lib/pengine/pe_health.c. */
#include <string.h>
#include <strings.h>

#include "common/xml.h"
#include "pacemaker/cib_allowed.h"
#include "pacemaker/cib_data.h"

struct scores {
	int64_t red, yellow, green, base;
};

static int64_t property(const struct vrms_cib *cib, const char *name, int64_t fallback)
{
	return vrms_cib_score_or(vrms_cib_property(cib, name), fallback);
}

static struct scores scores_of(const struct vrms_cib *cib, const char *strategy)
{
	if (strcasecmp(strategy, "migrate-on-red") == 0) {
		return (struct scores){.red = -VRMS_CIB_INFINITY};
	}
	if (strcasecmp(strategy, "only-green") == 0) {
		return (struct scores){.red = -VRMS_CIB_INFINITY, .yellow = -VRMS_CIB_INFINITY};
	}
	return (struct scores){
	    .red = property(cib, "node-health-red", -VRMS_CIB_INFINITY),
	    .yellow = property(cib, "node-health-yellow", 0),
	    .green = property(cib, "node-health-green", 0),
	    .base =
		strcasecmp(strategy, "progressive") == 0 ? property(cib, "node-health-base", 0) : 0,
	};
}

/* Adds up the scores of the #health attributes in the element's sets. */
static int64_t sum(const xmlNode *element, const struct scores *scores)
{
	int64_t total = 0;

	VRMS_XML_FOR_EACH (set, element, "instance_attributes") {
		VRMS_XML_FOR_EACH (pair, set, "nvpair") {
			const char *name = vrms_xml_get(pair, "name");
			const char *value = vrms_xml_get(pair, "value");

			if (name == NULL || value == NULL || strncmp(name, "#health", 7) != 0) {
				continue;
			}
			if (strcasecmp(value, "red") == 0) {
				total += scores->red;
			} else if (strcasecmp(value, "yellow") == 0) {
				total += scores->yellow;
			} else if (strcasecmp(value, "green") == 0) {
				total += scores->green;
			} else {
				total += vrms_cib_score_or(value, 0);
			}
		}
	}
	return total;
}

int64_t vrms_cib_health_score(const struct vrms_cib *cib, int node)
{
	const char *strategy = vrms_cib_property(cib, "node-health-strategy");
	const struct vrms_cib_node *of = vrms_cib_node(cib, node);

	if (strategy == NULL || strcasecmp(strategy, "none") == 0) {
		return 0;
	}
	const struct scores scores = scores_of(cib, strategy);

	return scores.base + sum(of->element, &scores) +
	       sum(vrms_xml_child(of->state, "transient_attributes"), &scores);
}
