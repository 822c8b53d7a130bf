/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "quorum/watch/vm_fail_count.h"

#include <stdio.h>
#include <stdlib.h>

#include "common/xml.h"
#include "pacemaker/cib.h"
#include "quorum/api/vm_message.h"

struct vrms_fail_counts vrms_fail_counts_read(const xmlNode *root, const char *node,
					      const char *resource)
{
	struct vrms_cib *cib VRMS_CLEANUP(vrms_cib_freep) = NULL;
	struct vrms_fail_counts counts = {0};
	char reports[2 * VRMS_VM_RESOURCE_MAX], monitors[2 * VRMS_VM_RESOURCE_MAX];
	int index = vrms_cib_from_tree(root, "CIB", &cib, NULL) < 0 ? VRMS_CIB_NONE
								    : vrms_cib_find_node(cib, node);
	const xmlNode *attributes =
	    index < 0 ? NULL
		      : vrms_xml_child(vrms_cib_node(cib, index)->state, "transient_attributes");

	snprintf(reports, sizeof(reports), VRMS_FAIL_COUNT_FORMAT, resource);
	snprintf(monitors, sizeof(monitors), "fail-count-%s#monitor_", resource);
	for (const xmlNode *at = attributes; at != NULL; at = vrms_xml_walk(attributes, at)) {
		const char *name = vrms_xml_get(at, "name") ?: "";
		long count = strtol(vrms_xml_get(at, "value") ?: "0", NULL, 10);

		if (strcmp(name, reports) == 0) {
			counts.reports = count;
		} else if (strncmp(name, monitors, strlen(monitors)) == 0) {
			counts.monitors += count;
		}
	}
	return counts;
}

long vrms_fail_counts_excess(struct vrms_fail_counts before, struct vrms_fail_counts now)
{
	long due = before.reports + (now.monitors > before.monitors ? 0 : 1);

	return now.reports > due ? now.reports - due : 0;
}
