/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "quorum/watch/lost_source.h"

#include "common/child.h"
#include "common/format.h"
#include "common/log.h"
#include "common/xml.h"

/* The controller takes a result from anywhere in the status section (te_update_diff_v2()), but the
 * scheduler reads only the hosts' histories, so this result says nothing about where the VM runs.
 * The status PCMK_EXEC_INVALID raises no fail count (process_graph_event()). */
static void report(const xmlNode *op)
{
	xmlDoc *document VRMS_CLEANUP(xmlFreeDocp) = vrms_xml_new("status");
	const char *id = vrms_xml_get(op->parent, "id");
	const xmlNode *result = vrms_xml_add(xmlDocGetRootElement(document), "lrm_rsc_op", "id",
					     vrms_format("vrms-lost-source-%s", id).text,
					     "operation_key", vrms_xml_get(op, "operation_key"),
					     "transition-key", vrms_xml_get(op, "transition-key"),
					     "op-status", "9", "rc-code", "1", NULL);
	char *text VRMS_CLEANUP(vrms_freep) = vrms_xml_print(result, 0);
	const char *const *argv = VRMS_ARGV(VRMS_LIBEXECDIR "/vm-cib-status", "--modify", text);

	if (text == NULL || VRMS_CHILD_DETACH(argv) < 0) {
		vrms_log(LOG_WARNING, "%s: the end of its migration cannot be reported", id);
	}
}

void vrms_lost_source_report(const struct vrms_cib *cib, int node)
{
	for (int i = 0; i < vrms_cib_resource_count(cib); i++) {
		VRMS_XML_FOR_EACH (op, vrms_cib_history(cib, i, node), "lrm_rsc_op") {
			if (vrms_xml_has(op, "operation", "migrate_to") &&
			    vrms_xml_has(op, "op-status", "-1")) {
				report(op);
			}
		}
	}
}
