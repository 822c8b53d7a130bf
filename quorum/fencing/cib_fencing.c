/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "quorum/fencing/cib_fencing.h"

#include <sys/param.h>

#include "common/xml.h"
#include "quorum/fencing/topology.h"

/* ---- fencing levels */

struct vrms_preconditions_cluster vrms_cib_fencing_read(const struct vrms_cib *cib,
							const char *node)
{
	struct vrms_topology_level level;
	const xmlNode *cursor = NULL;
	int count = 0, guarded = 0;
	int64_t grace_ms = INT64_MAX, timeout_ms = INT64_MAX;

	for (; vrms_topology_next_level(cib, node, &cursor, &level); count++) {
		int device = level.devices[0];

		if (level.asks_first && !level.begins_with_unknown) {
			guarded++;
			grace_ms = MIN(grace_ms, vrms_topology_grace_ms(cib, device));
			timeout_ms = MIN(timeout_ms,
					 vrms_topology_timeout_ms(cib, device, "pcmk_off_timeout"));
			timeout_ms =
			    MIN(timeout_ms,
				vrms_topology_timeout_ms(cib, device, "pcmk_reboot_timeout"));
		}
	}
	return (struct vrms_preconditions_cluster){
	    .is_known = true,
	    .freezes = vrms_cib_no_quorum_policy(cib) == VRMS_CIB_NO_QUORUM_FREEZE,
	    .asks_first = count > 0 && guarded == count &&
			  vrms_cib_is_true(vrms_cib_property(cib, "stonith-enabled"), true),
	    .grace_ms = guarded > 0 ? grace_ms : 0,
	    .timeout_ms = guarded > 0 ? timeout_ms : 0,
	};
}

/* ---- monitors */

/* Returns the element of that kind and id anywhere below `root`, or NULL. */
static const xmlNode *find(const xmlNode *root, const char *kind, const char *id)
{
	const xmlNode *at = id == NULL ? NULL : root;

	while (at != NULL && !(vrms_xml_is_named(at, kind) && vrms_xml_has(at, "id", id))) {
		at = vrms_xml_walk(root, at);
	}
	return at;
}

/* Returns on-fail from the element's sets of that kind, such as "meta_attributes", or NULL. */
static const char *on_fail_in(const xmlNode *element, const char *kind)
{
	VRMS_XML_FOR_EACH (set, element, kind) {
		const xmlNode *pair = vrms_xml_find(set, "nvpair", "name", "on-fail");

		if (pair != NULL) {
			return vrms_xml_get(pair, "value");
		}
	}
	return NULL;
}

static const char *on_fail_of_monitor(const xmlNode *resource)
{
	VRMS_XML_FOR_EACH (op, vrms_xml_child(resource, "operations"), "op") {
		/* The monitor of the role Stopped handles a resource that runs where it should not.
		 */
		if (vrms_xml_has(op, "name", "monitor") && !vrms_xml_has(op, "role", "Stopped")) {
			return vrms_xml_get(op, "on-fail") ?: on_fail_in(op, "meta_attributes") ?: on_fail_in(op, "instance_attributes");
		}
	}
	return NULL;
}

const char *vrms_cib_fencing_on_fail(const xmlNode *root, const char *resource)
{
	const xmlNode *configuration = vrms_xml_child(root, "configuration");
	const xmlNode *primitive = find(configuration, "primitive", resource);
	const xmlNode *template =
	    find(configuration, "template", vrms_xml_get(primitive, "template"));
	const char *value = on_fail_of_monitor(primitive) ?: on_fail_of_monitor(template);

	return value ?: on_fail_in(vrms_xml_child(configuration, "op_defaults"), "meta_attributes") ?: "restart";
}
