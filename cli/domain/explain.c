/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/domain/explain.h"

#include <time.h>

#include "cli/domain/delta.h"
#include "common/printable.h"
#include "common/xml.h"
#include "pacemaker/cib_allowed.h"
#include "pacemaker/cib_hold.h"
#include "common/field.h"
#include "pacemaker/cib_migration.h"
#include "pacemaker/cib_site.h"

bool vrms_explain_has_operation(const struct vrms_cib *cib, int resource, int node,
				const char *operation, const char *attribute, const char *value)
{
	VRMS_XML_FOR_EACH (op, node < 0 ? NULL : vrms_cib_history(cib, resource, node),
			   "lrm_rsc_op") {
		if (vrms_xml_has(op, "operation", operation) &&
		    vrms_xml_has(op, attribute, value)) {
			return true;
		}
	}
	return false;
}

/* Pacemaker also records a probe that finds the resource running as a failure.  Its result is 0,
 * and it is skipped here. */
json_t *vrms_explain_failure(const struct vrms_cib *cib, int resource, int node)
{
	VRMS_XML_FOR_EACH (op, vrms_cib_history(cib, resource, node), "lrm_rsc_op") {
		const char *reason = vrms_xml_get(op, "exit-reason") ?: "";

		if (strstr(vrms_xml_get(op, "id") ?: "", "_last_failure_0") != NULL &&
		    !vrms_xml_has(op, "rc-code", "0")) {
			return json_sprintf("%s failed with status %s%s%s",
					    vrms_xml_get(op, "operation") ?: "?",
					    vrms_xml_get(op, "rc-code") ?: "?",
					    reason[0] != '\0' ? ": " : "", reason);
		}
	}
	return NULL;
}

/* The record outlasts the attempts.  They go on while one is under way or has just failed, and
 * during a standby, in which the next one may have to wait for other migrations. */
json_t *vrms_explain_failing_migration(const struct vrms_cib *cib, int resource)
{
	const struct vrms_cib_failed_migration failed = vrms_cib_failed_migration_read(
	    vrms_cib_migration_record(cib, VRMS_CIB_FAILED_MIGRATION_PREFIX, resource));
	int source = vrms_cib_find_node(cib, failed.source);

	if (failed.attempts < 2 || source < 0 || source != vrms_cib_host(cib, resource)) {
		return NULL;
	}
	const struct vrms_cib_node *host = vrms_cib_node(cib, source);
	bool is_recent = llabs(time(NULL) - failed.time_s) <= VRMS_CIB_MIGRATION_PAUSE_S_MAX;

	if (!is_recent && !host->is_standby && !vrms_cib_run(cib, resource, source).is_moving) {
		return NULL;
	}
	return json_sprintf("the migration to %s keeps failing: %s; fix that, or %s %s",
			    vrms_printable(failed.target).text, vrms_printable(failed.reason).text,
			    host->is_standby ? "end the standby of"
					     : "remove any constraint that moves the VM off",
			    host->name);
}

/* ---- constraints */

bool vrms_explain_applies_to(const struct vrms_cib *cib, const xmlNode *constraint, int resource)
{
	static const char *const names[] = {"rsc", "with-rsc", "first", "then"};

	for (size_t i = 0; i < VRMS_COUNT_OF(names); i++) {
		if (vrms_cib_name_covers(cib, vrms_xml_get(constraint, names[i]), resource)) {
			return true;
		}
	}
	for (const xmlNode *at = constraint; at != NULL; at = vrms_xml_walk(constraint, at)) {
		if (vrms_xml_is_named(at, "resource_ref") &&
		    vrms_cib_name_covers(cib, vrms_xml_get(at, "id"), resource)) {
			return true;
		}
	}
	return vrms_cib_pattern_covers(cib, vrms_xml_get(constraint, "rsc-pattern"), resource);
}

static int64_t score_of(const xmlNode *element)
{
	return vrms_cib_score_or(vrms_xml_get(element, "score"), 0);
}

static bool bans(const struct vrms_cib *cib, const xmlNode *location, int node)
{
	VRMS_XML_FOR_EACH (rule, location, "rule") {
		if (score_of(rule) == -VRMS_CIB_INFINITY &&
		    vrms_cib_rule_holds_now(cib, rule, node)) {
			return true;
		}
	}
	return score_of(location) == -VRMS_CIB_INFINITY &&
	       vrms_cib_find_node(cib, vrms_xml_get(location, "node")) == node;
}

/* A group or clone is represented by its first primitive, which follows it in the list of
 * resources. */
static bool runs_on(const struct vrms_cib *cib, int resource, int node)
{
	while (vrms_cib_resource(cib, resource)->kind != VRMS_CIB_PRIMITIVE &&
	       resource + 1 < vrms_cib_resource_count(cib)) {
		resource++;
	}
	return vrms_cib_run(cib, resource, node).is_running;
}

static json_t *find_constraint(const struct vrms_cib *cib, int resource, int node)
{
	VRMS_XML_FOR_EACH (at, vrms_cib_section(cib, "constraints"), NULL) {
		const char *id = vrms_xml_get(at, "id") ?: "?",
			   *with = vrms_xml_get(at, "with-rsc");
		int other = vrms_cib_find_resource(cib, with);

		if (vrms_xml_is_named(at, "rsc_location") && bans(cib, at, node) &&
		    vrms_explain_applies_to(cib, at, resource)) {
			return json_sprintf("the constraint %s bans it", id);
		}
		if (other >= 0 && llabs(score_of(at)) == VRMS_CIB_INFINITY &&
		    vrms_cib_name_covers(cib, vrms_xml_get(at, "rsc"), resource) &&
		    runs_on(cib, other, node) != (score_of(at) > 0)) {
			return json_sprintf("the constraint %s keeps it %s %s", id,
					    score_of(at) > 0 ? "with" : "apart from", with);
		}
	}
	return NULL;
}

/* ---- capacity */

static int add_size(void *sums, const char *name, const char *value, int line)
{
	(void)line;
	return json_object_set_new(sums, name,
				   json_real(vrms_field_real(sums, name) + strtod(value, NULL)));
}

static json_t *find_shortage(const struct vrms_cib *cib, int resource, int node)
{
	json_auto_t *needs = json_object(), *sizes = json_object(), *used = json_object();
	if (strcmp(vrms_cib_property(cib, "placement-strategy") ?: "default", "default") == 0) {
		return NULL;
	}
	int rc = vrms_cib_node_sizes(cib, node, add_size, sizes);

	for (int i = 0; rc == 0 && i < vrms_cib_resource_count(cib); i++) {
		if (i == resource || vrms_cib_run(cib, i, node).is_running) {
			rc =
			    vrms_cib_resource_sizes(cib, i, add_size, i == resource ? needs : used);
		}
	}
	VRMS_EACH_MEMBER (name, need, needs) {
		double left = vrms_field_real(sizes, name) - vrms_field_real(used, name);

		if (json_real_value(need) > left) {
			return json_sprintf("no room: it needs %.0f of %s, and %.0f is free",
					    json_real_value(need), name, left);
		}
	}
	return NULL;
}

/* ---- all reasons together */

static json_t *find_obstacle(const struct vrms_cib *cib, int resource, int node)
{
	const struct vrms_cib_node *host = vrms_cib_node(cib, node);
	const char *standby = vrms_cib_node_attribute(cib, node, "standby");
	const char *state = host->kind == VRMS_CIB_NODE_GUEST      ? "a guest itself"
			    : !host->is_online                     ? "offline"
			    : host->is_leaving                     ? "shutting down"
			    : vrms_cib_site_has_standby(cib, node) ? "in standby (vrms site on)"
			    : vrms_cib_is_true(standby, false)     ? "in standby (vrms undrain)"
			    : host->is_standby                     ? "not ready for VMs yet"
			    : host->is_maintenance                 ? "in maintenance"
			    : host->is_unhealthy ? "not healthy (node-health-strategy)"
						 : NULL;

	if (state != NULL) {
		return json_sprintf("the host is %s", state);
	}
	if (vrms_cib_is_barred(cib, resource, node)) {
		json_auto_t *last = vrms_explain_failure(cib, resource, node);

		return json_sprintf("barred by its fail count; %s",
				    json_string_value(last) ?: "no failure is on record");
	}
	return find_constraint(cib, resource, node);
}

json_t *vrms_explain_not_on(const struct vrms_cib *cib, int resource, int node)
{
	return find_obstacle(cib, resource, node) ?: find_shortage(cib, resource, node);
}

bool vrms_explain_lacks_capacity(const struct vrms_cib *cib, int resource)
{
	for (int node = 0; node < vrms_cib_node_count(cib); node++) {
		json_auto_t *obstacle = find_obstacle(cib, resource, node),
			    *shortage = find_shortage(cib, resource, node);

		if (obstacle == NULL && shortage != NULL) {
			return true;
		}
	}
	return false;
}

static bool lacks_fencing(const struct vrms_cib *cib)
{
	for (int i = 0; i < vrms_cib_resource_count(cib); i++) {
		if (strcmp(vrms_cib_resource(cib, i)->class ?: "", "stonith") == 0) {
			return false;
		}
	}
	return vrms_cib_is_true(vrms_cib_property(cib, "stonith-enabled"), true) &&
	       !vrms_cib_is_true(vrms_cib_property(cib, "have-watchdog"), false);
}

static void add_settings(const struct vrms_cib *cib, int resource, json_t *reasons)
{
	const char *id = vrms_cib_resource(cib, resource)->id;
	const xmlNode *off = vrms_xml_child(vrms_delta_find(cib, VRMS_CIB_OFF_PREFIX, id), "rule");
	const struct {
		bool holds;
		const char *text;
	} rows[] = {
	    {!vrms_cib_has_quorum(cib, true) &&
		 vrms_cib_no_quorum_policy(cib) != VRMS_CIB_NO_QUORUM_IGNORE,
	     "this partition has no quorum"},
	    {vrms_cib_is_stopped(cib, resource),
	     "the VM was told to stop (target-role); \"vrms vm start\" starts it"},
	    {vrms_cib_is_true(vrms_cib_property(cib, "stop-all-resources"), false),
	     "the cluster property stop-all-resources is set"},
	    {!vrms_cib_is_managed(cib, resource, VRMS_CIB_NONE),
	     "Pacemaker does not manage it (is-managed, maintenance)"},
	    {lacks_fencing(cib), "the cluster has no fence device, and starts nothing without one"},
	};

	for (size_t i = 0; i < VRMS_COUNT_OF(rows); i++) {
		if (rows[i].holds) {
			vrms_field_append(reasons, rows[i].text);
		}
	}
	if (off != NULL && vrms_cib_rule_holds_now(cib, off, VRMS_CIB_NONE)) {
		const char *end =
		    vrms_xml_get(vrms_xml_child(off, "date_expression"), "end") ?: "?";

		json_array_append_new(reasons, json_sprintf("the VM was stopped until %s", end));
	}
}

static void add_waits(const struct vrms_cib *cib, int resource, json_t *reasons)
{
	int group = vrms_cib_resource(cib, resource)->parent;

	for (int i = group + 1; group >= 0 && i < resource; i++) {
		if (vrms_cib_host(cib, i) < 0) {
			json_array_append_new(
			    reasons,
			    json_sprintf("the VM waits for %s of its group, which does not run",
					 vrms_cib_resource(cib, i)->id));
		}
	}
	VRMS_XML_FOR_EACH (at, vrms_cib_section(cib, "constraints"), "rsc_order") {
		int first = vrms_cib_find_resource(cib, vrms_xml_get(at, "first"));
		bool binds = strcmp(vrms_xml_get(at, "kind") ?: "Mandatory", "Mandatory") == 0 &&
			     !vrms_xml_has(at, "score", "0") &&
			     !vrms_xml_has(at, "first-action", "stop") &&
			     !vrms_xml_has(at, "then-action", "stop");

		if (binds && first >= 0 &&
		    vrms_cib_name_covers(cib, vrms_xml_get(at, "then"), resource) &&
		    vrms_cib_host(cib, first) < 0) {
			json_array_append_new(
			    reasons,
			    json_sprintf("the VM waits for %s, which does not run (constraint %s)",
					 vrms_cib_resource(cib, first)->id,
					 vrms_xml_get(at, "id") ?: "?"));
		}
	}
}

json_t *vrms_explain_not_running(const struct vrms_cib *cib, int resource)
{
	json_t *reasons = json_array();

	add_settings(cib, resource, reasons);
	if (json_array_size(reasons) > 0) {
		return reasons;
	}
	add_waits(cib, resource, reasons);
	VRMS_EACH_NODE (node, cib) {
		json_auto_t *against = vrms_explain_not_on(cib, resource, node_at)
					   ?: vrms_explain_failure(cib, resource, node_at);

		if (against != NULL && node->kind != VRMS_CIB_NODE_GUEST) {
			json_array_append_new(reasons, json_sprintf("%s: %s", node->name,
								    json_string_value(against)));
		}
	}
	return reasons;
}
