/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "quorum/fencing/cib_fencing.h"

#include <string.h>
#include <strings.h>
#include <sys/param.h>

#include "common/xml.h"
#include "pacemaker/cib_versions.h"
#include "quorum/fencing/topology.h"

/* ---- settings that depend on rules
 *
 * Each host's fencer evaluates the rules of a device's parameters for its own host, and a rule with
 * a date changes its result while the CIB stays the same.  A short token must be safe in all these
 * cases, so the worst value counts, whether or not its rule holds here and now.  That includes the
 * value which applies when no rule holds. */

static const xmlNode *resolve(const struct vrms_cib *cib, const xmlNode *element)
{
	const char *id = vrms_xml_get(element, "id-ref");

	return id == NULL ? element
			  : vrms_xml_search(vrms_xml_child(vrms_cib_root(cib), "configuration"),
					    (const char *)element->name, "id", id);
}

/* Turns a value into a number, of which the lowest is the worst. */
typedef int64_t rate_value(const char *text, int64_t fallback);

struct search {
	const struct vrms_cib *cib;
	const char *kind; /* of the sets, such as "instance_attributes" */
	const char *name;
	rate_value *rate;
	int64_t fallback;
	int64_t worst;
	/* This is the highest rank of a set that always gives a value, or INT64_MIN. */
	int64_t settled_rank;
	/* In Pacemaker 2.1, "#default" even removes the value of a higher set (populate_hash()). */
	bool has_reset;
};

/* Of two sets with equal scores, the resource's own wins over that of its template. */
static int64_t rank_of(const xmlNode *set, bool is_template)
{
	if (vrms_xml_is_named(set, "cluster_property_set") &&
	    vrms_xml_has(set, "id", "cib-bootstrap-options")) {
		return INT64_MAX;
	}
	return 2 * vrms_cib_score_or(vrms_xml_get(set, "score"), 0) + (is_template ? 0 : 1);
}

/* A value is left out only if an earlier set always overrides it. */
static void search_set(struct search *search, const xmlNode *set, int64_t rank)
{
	VRMS_XML_FOR_EACH (at, set, "nvpair") {
		const xmlNode *pair = resolve(search->cib, at);
		const char *text = vrms_xml_get(pair, "value");

		/* A reference may rename the pair. */
		if (!vrms_xml_has(vrms_xml_get(at, "name") != NULL ? at : pair, "name",
				  search->name)) {
			continue;
		}
		search->has_reset |= text != NULL && strcasecmp(text, "#default") == 0;
		if (rank < search->settled_rank) {
			continue;
		}
		search->worst = MIN(search->worst, search->rate(text, search->fallback));
		if (text != NULL && !search->has_reset && vrms_xml_child(set, "rule") == NULL) {
			search->settled_rank = rank;
		}
	}
}

/* Returns true if the element or its template always gives a value, so that none is inherited. */
static bool search_element(struct search *search, const xmlNode *element, const xmlNode *template)
{
	bool had_reset;

	do {
		had_reset = search->has_reset;
		search->settled_rank = INT64_MIN;
		for (int i = 0; i < 2; i++) {
			VRMS_XML_FOR_EACH (at, i == 0 ? element : template, search->kind) {
				const xmlNode *set = resolve(search->cib, at);

				search_set(search, set, rank_of(set, i == 1));
			}
		}
	} while (search->has_reset != had_reset);
	return search->settled_rank != INT64_MIN;
}

/* Returns the shortest duration that a parameter of the device can have.  A device inherits the
 * parameters of its group and its clone (get_rsc_attributes() of Pacemaker).  These can only
 * shorten the result, because vrms setup and vrms doctor look at the device itself. */
static int64_t shortest_ms(const struct vrms_cib *cib, int device, const char *name,
			   rate_value *read, int64_t default_ms)
{
	const struct vrms_cib_resource *resource = vrms_cib_resource(cib, device);
	struct search search = {
	    .cib = cib,
	    .kind = "instance_attributes",
	    .name = name,
	    .rate = read,
	    .fallback = default_ms,
	    .worst = INT64_MAX,
	};
	struct search inherited = search;

	for (int at = resource->parent; at >= 0; at = vrms_cib_resource(cib, at)->parent) {
		search_element(&inherited, vrms_cib_resource(cib, at)->element, NULL);
	}
	search.has_reset = inherited.has_reset;
	if (search_element(&search, resource->element, resource->template)) {
		return search.worst;
	}
	return MIN(MIN(search.worst, inherited.worst), default_ms);
}

static int64_t worst_property(const struct vrms_cib *cib, const char *name, rate_value *rate,
			      int64_t fallback)
{
	struct search search = {
	    .cib = cib,
	    .kind = "cluster_property_set",
	    .name = vrms_cib_property_new_name(cib, name),
	    .rate = rate,
	    .fallback = fallback,
	    .worst = INT64_MAX,
	};
	const xmlNode *section = vrms_cib_section(cib, "crm_config");

	if (search.name != NULL && search_element(&search, section, NULL)) {
		return search.worst;
	}
	search.name = name;
	return search_element(&search, section, NULL) ? search.worst : MIN(search.worst, fallback);
}

static int64_t rate_policy(const char *text, int64_t fallback)
{
	return text == NULL ? fallback : strcmp(text, "freeze") == 0;
}

static int64_t rate_switch(const char *text, int64_t fallback)
{
	return vrms_cib_is_true(text, fallback != 0);
}

struct properties {
	bool freezes, is_fencing_on;
	int64_t timeout_ms;
};

static struct properties worst_properties(const struct vrms_cib *cib)
{
	return (struct properties){
	    .freezes = worst_property(cib, "no-quorum-policy", rate_policy, false) != 0,
	    .is_fencing_on = worst_property(cib, "stonith-enabled", rate_switch, true) != 0,
	    .timeout_ms =
		worst_property(cib, "stonith-timeout", vrms_topology_ms, VRMS_TOPOLOGY_TIMEOUT_MS),
	};
}

static bool moves_connections(const struct vrms_cib *cib)
{
	for (int node = 0; node < vrms_cib_node_count(cib); node++) {
		if (vrms_cib_connection_moves_unfenced(cib, node)) {
			return true;
		}
	}
	return false;
}

/* ---- fencing levels */

struct vrms_preconditions_cluster vrms_cib_fencing_read(const struct vrms_cib *cib,
							const char *node)
{
	const struct properties properties = worst_properties(cib);
	rate_value *read_timeout = vrms_topology_timeout_reader(cib);
	struct vrms_topology_level level;
	const xmlNode *cursor = NULL;
	int count = 0, guarded = 0;
	bool is_level_sure = false;
	int64_t grace_ms = INT64_MAX, timeout_ms = INT64_MAX;

	for (; vrms_topology_next_level(cib, node, &cursor, &level); count++) {
		if (!level.asks_first) {
			continue;
		}
		int device = level.devices[0];
		int64_t own_grace_ms =
		    shortest_ms(cib, device, "grace", vrms_topology_ms, VRMS_TOPOLOGY_GRACE_MS);
		int64_t off_ms = shortest_ms(cib, device, "pcmk_off_timeout", read_timeout,
					     properties.timeout_ms);
		int64_t reboot_ms = shortest_ms(cib, device, "pcmk_reboot_timeout", read_timeout,
						properties.timeout_ms);

		guarded++;
		is_level_sure |= level.has_usual_index;
		grace_ms = MIN(grace_ms, own_grace_ms);
		timeout_ms = MIN(timeout_ms, MIN(off_ms, reboot_ms));
	}
	return (struct vrms_preconditions_cluster){
	    .is_known = true,
	    .freezes = properties.freezes,
	    .asks_first = is_level_sure && guarded == count && properties.is_fencing_on,
	    .moves_connections = moves_connections(cib),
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
	const xmlNode *primitive = vrms_xml_search(configuration, "primitive", "id", resource);
	const xmlNode *template =
	    vrms_xml_search(configuration, "template", "id", vrms_xml_get(primitive, "template"));
	const char *value = on_fail_of_monitor(primitive) ?: on_fail_of_monitor(template);

	return value ?: on_fail_in(vrms_xml_child(configuration, "op_defaults"), "meta_attributes") ?: "restart";
}
