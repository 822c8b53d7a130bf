/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "pacemaker/cib_sick.h"

#include "pacemaker/cib_edit.h"

bool vrms_cib_sick_owns(const xmlNode *constraint)
{
	const xmlNode *rule = vrms_xml_child(constraint, "rule");

	return rule != NULL ? vrms_cib_edit_begins(rule, VRMS_CIB_SICK_MOVE)
			    : vrms_cib_edit_begins(constraint, VRMS_CIB_SICK_BAN);
}

bool vrms_cib_sick_has_any(const struct vrms_cib *cib)
{
	VRMS_EACH_NODE (node, cib) {
		if (node->is_online &&
		    (vrms_cib_node_attribute(cib, node_at, VRMS_CIB_SICK) != NULL ||
		     vrms_cib_node_attribute(cib, node_at, VRMS_CIB_SICK_CURE) != NULL)) {
			return true;
		}
	}
	VRMS_XML_FOR_EACH (at, vrms_cib_section(cib, "constraints"), "rsc_location") {
		if (vrms_cib_sick_owns(at)) {
			return true;
		}
	}
	return false;
}
