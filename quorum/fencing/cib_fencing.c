/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "quorum/fencing/cib_fencing.h"

#include <strings.h>
#include <sys/param.h>

#include "common/xml.h"
#include "quorum/fencing/topology.h"

/* Returns the element of that kind and id anywhere below `root`, or NULL. */
static const xmlNode *find(const xmlNode *root, const char *kind, const char *id)
{
	const xmlNode *at = id == NULL ? NULL : root;

	while (at != NULL && !(vrms_xml_is_named(at, kind) && vrms_xml_has(at, "id", id))) {
		at = vrms_xml_walk(root, at);
	}
	return at;
}

/* ---- settings that depend on rules
 *
 * Each host's fencer evaluates the rules of a device's parameters for its own host, and a rule with
 * a date changes its result while the CIB stays the same.  A short token must be safe in all these
 * cases, so the worst value counts, whether or not its rule holds here and now. */

static const xmlNode *resolve(const struct vrms_cib *cib, const xmlNode *element)
{
	const char *id = vrms_xml_get(element, "id-ref");

	return id == NULL ? element
			  : find(vrms_xml_child(vrms_cib_root(cib), "configuration"),
				 (const char *)element->name, id);
}

/* Returns the value of that name in the set, or NULL.  With `needs_rule`, a set without a rule has
 * no values. */
static const char *value_in(const struct vrms_cib *cib, const xmlNode *set, const char *name,
			    bool needs_rule)
{
	set = resolve(cib, set);
	if (needs_rule && vrms_xml_child(set, "rule") == NULL) {
		return NULL;
	}
	VRMS_XML_FOR_EACH (at, set, "nvpair") {
		const xmlNode *pair = resolve(cib, at);

		/* A reference may rename the pair. */
		if (vrms_xml_has(vrms_xml_get(at, "name") != NULL ? at : pair, "name", name)) {
			return vrms_xml_get(pair, "value");
		}
	}
	return NULL;
}

/* Returns the shortest duration that a parameter of the device can have. */
static int64_t shortest_ms(const struct vrms_cib *cib, int device, const char *name,
			   int64_t default_ms)
{
	const struct vrms_cib_resource *resource = vrms_cib_resource(cib, device);
	int64_t ms = vrms_topology_ms(vrms_cib_param(cib, device, VRMS_CIB_NONE, name), default_ms);

	VRMS_XML_FOR_EACH (set, resource->element, "instance_attributes") {
		const char *text = value_in(cib, set, name, false);

		ms = text == NULL ? ms : MIN(ms, vrms_topology_ms(text, default_ms));
	}
	VRMS_XML_FOR_EACH (set, resource->template, "instance_attributes") {
		const char *text = value_in(cib, set, name, true);

		ms = text == NULL ? ms : MIN(ms, vrms_topology_ms(text, default_ms));
	}
	return ms;
}

struct properties {
	bool freezes, is_fencing_on;
	int64_t timeout_ms;
};

static struct properties worst_properties(const struct vrms_cib *cib)
{
	struct properties worst = {
	    .freezes = vrms_cib_no_quorum_policy(cib) == VRMS_CIB_NO_QUORUM_FREEZE,
	    .is_fencing_on = vrms_cib_is_true(vrms_cib_property(cib, "stonith-enabled"), true),
	    .timeout_ms = vrms_topology_ms(vrms_cib_property(cib, "stonith-timeout"),
					   VRMS_TOPOLOGY_TIMEOUT_MS),
	};

	VRMS_XML_FOR_EACH (set, vrms_cib_section(cib, "crm_config"), "cluster_property_set") {
		const char *policy = value_in(cib, set, "no-quorum-policy", true);
		const char *timeout = value_in(cib, set, "stonith-timeout", true);

		worst.freezes &= policy == NULL || strcasecmp(policy, "freeze") == 0;
		worst.is_fencing_on &=
		    vrms_cib_is_true(value_in(cib, set, "stonith-enabled", true), true);
		worst.timeout_ms = MIN(worst.timeout_ms, vrms_topology_ms(timeout, INT64_MAX));
	}
	return worst;
}

/* ---- fencing levels */

struct vrms_preconditions_cluster vrms_cib_fencing_read(const struct vrms_cib *cib,
							const char *node)
{
	const struct properties properties = worst_properties(cib);
	struct vrms_topology_level level;
	const xmlNode *cursor = NULL;
	int count = 0, guarded = 0;
	int64_t grace_ms = INT64_MAX, timeout_ms = INT64_MAX;

	for (; vrms_topology_next_level(cib, node, &cursor, &level); count++) {
		if (!level.asks_first || level.begins_with_unknown) {
			continue;
		}
		int device = level.devices[0];
		int64_t own_grace_ms = shortest_ms(cib, device, "grace", VRMS_TOPOLOGY_GRACE_MS);
		int64_t off_ms =
		    shortest_ms(cib, device, "pcmk_off_timeout", properties.timeout_ms);
		int64_t reboot_ms =
		    shortest_ms(cib, device, "pcmk_reboot_timeout", properties.timeout_ms);

		guarded++;
		grace_ms = MIN(grace_ms, own_grace_ms);
		timeout_ms = MIN(timeout_ms, MIN(off_ms, reboot_ms));
	}
	return (struct vrms_preconditions_cluster){
	    .is_known = true,
	    .freezes = properties.freezes,
	    .asks_first = count > 0 && guarded == count && properties.is_fencing_on,
	    .grace_ms = guarded > 0 ? grace_ms : 0,
	    .timeout_ms = guarded > 0 ? timeout_ms : 0,
	};
}

/* ---- monitors */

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
