/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "pacemaker/cib_migration.h"

#include <errno.h>
#include <strings.h>

#include "common/parse.h"
#include "common/word_list.h"
#include "common/xml.h"

/* ---- the records */

const xmlNode *vrms_cib_migration_record(const struct vrms_cib *cib, const char *prefix,
					 int resource)
{
	size_t length = strlen(prefix);

	VRMS_XML_FOR_EACH (record, vrms_xml_child(vrms_cib_root(cib), "status"), VRMS_CIB_RECORD) {
		const char *id = vrms_xml_get(record, "id") ?: "";

		if (strncmp(id, prefix, length) == 0 &&
		    strcmp(id + length, vrms_cib_resource(cib, resource)->id) == 0) {
			return record;
		}
	}
	return NULL;
}

static int64_t read_number(const xmlNode *record, const char *name)
{
	const char *text = vrms_xml_get(record, name) ?: "";
	int64_t number;

	return vrms_int_parse(text, 0, UINT32_MAX, &number, NULL) == 0 ? number : 0;
}

struct vrms_cib_failed_migration vrms_cib_failed_migration_read(const xmlNode *record)
{
	return (struct vrms_cib_failed_migration){
	    .source = vrms_xml_get(record, "source") ?: "",
	    .target = vrms_xml_get(record, "target") ?: "",
	    .reason = vrms_xml_get(record, "reason") ?: "",
	    .lost_host = vrms_xml_get(record, "lost-host") ?: "",
	    .attempts = read_number(record, "attempts"),
	    .time_s = read_number(record, "time"),
	};
}

/* ---- whether a probe is certain */

/* A top-level resource, and the node on which it is to be probed. */
struct subject {
	const struct vrms_cib *cib;
	int resource, node;
};

static int find_subject(void *context, int resource)
{
	const struct subject *subject = context;

	return vrms_cib_resource(subject->cib, resource)->top == subject->resource ? -EEXIST : 0;
}

/* Returns whether a location constraint can apply to the resource or a member of it, be it through
 * a set, a tag or a template.  Every rsc-pattern is assumed to match. */
static bool may_locate(struct subject *subject, const xmlNode *location)
{
	for (const xmlNode *at = location; at != NULL; at = vrms_xml_walk(location, at)) {
		const char *id =
		    vrms_xml_get(at, vrms_xml_is_named(at, "resource_ref") ? "id" : "rsc");

		if (vrms_cib_each_named(subject->cib, id, find_subject, subject) < 0) {
			return true;
		}
	}
	return vrms_xml_get(location, "rsc-pattern") != NULL;
}

/* `in_doubt` is the result of a rule that cannot be evaluated. */
static bool covers_node(const struct subject *subject, const xmlNode *location, bool in_doubt)
{
	VRMS_XML_FOR_EACH (rule, location, "rule") {
		bool holds;

		if (vrms_cib_rule_holds(subject->cib, rule, subject->node, &holds) < 0) {
			holds = in_doubt;
		}
		if (holds) {
			return true;
		}
	}
	return vrms_cib_find_node(subject->cib, vrms_xml_get(location, "node")) == subject->node;
}

/* Returns whether the constraint depends on a role, a time or a pattern. */
static bool is_conditional(const xmlNode *location)
{
	for (const xmlNode *at = location; at != NULL; at = vrms_xml_walk(location, at)) {
		if (vrms_xml_get(at, "role") != NULL || vrms_xml_is_named(at, "lifetime")) {
			return true;
		}
	}
	return vrms_xml_get(location, "rsc-pattern") != NULL;
}

/* See pcmk__probe_rsc_on_node() in Pacemaker's lib/pacemaker/pcmk_sched_probes.c. */
static bool is_discovered(struct subject *subject)
{
	bool is_exclusive = false, is_listed = false;

	VRMS_XML_FOR_EACH (at, vrms_cib_section(subject->cib, "constraints"), "rsc_location") {
		const char *discovery = vrms_xml_get(at, "resource-discovery") ?: "always";

		if (strcasecmp(discovery, "always") == 0 || !may_locate(subject, at)) {
			continue;
		}
		if (strcasecmp(discovery, "exclusive") == 0) {
			is_exclusive = true;
			is_listed =
			    is_listed || (!is_conditional(at) && covers_node(subject, at, false));
		} else if (covers_node(subject, at, true)) {
			return false;
		}
	}
	return !is_exclusive || is_listed;
}

static bool is_container(const struct vrms_cib *cib, int resource)
{
	for (int i = 0; i < vrms_cib_resource_count(cib); i++) {
		if (vrms_text_is(vrms_cib_meta(cib, i, "container"),
				 vrms_cib_resource(cib, resource)->id)) {
			return true;
		}
	}
	return vrms_cib_meta(cib, resource, "remote-node") != NULL;
}

const char *vrms_cib_refresh_obstacle(const struct vrms_cib *cib, int resource, int node)
{
	if (resource == VRMS_CIB_NONE || node == VRMS_CIB_NONE) {
		return "the CIB lacks the resource or its host";
	}
	const struct vrms_cib_node *host = vrms_cib_node(cib, node);
	int top = vrms_cib_resource(cib, resource)->top;

	/* A shutdown does not wait for probes.  The planned stop of a remote host's connection does
	 * (apply_remote_ordering() in lib/pacemaker/pcmk_sched_remote.c). */
	if (host->state == NULL || !host->is_online || host->is_leaving) {
		return "its host is leaving the cluster";
	}
	if (host->kind == VRMS_CIB_NODE_GUEST || is_container(cib, resource) ||
	    vrms_cib_resource(cib, top)->kind == VRMS_CIB_CLONE) {
		return "it is a clone, or it or its host is a guest node";
	}
	if (!vrms_cib_is_true(vrms_cib_property(cib, "enable-startup-probes"), true) ||
	    !vrms_cib_is_true(vrms_cib_node_attribute(cib, node, "resource-discovery-enabled"),
			      true) ||
	    !is_discovered(&(struct subject){cib, top, node})) {
		return "Pacemaker might not probe it on its host";
	}
	return NULL;
}
