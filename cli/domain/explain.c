/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/domain/explain.h"

#include <time.h>

#include "common/array.h"
#include "common/printable.h"
#include "common/word_list.h"
#include "common/xml.h"
#include "hypervisor/records/restore_record.h"
#include "pacemaker/cib_allowed.h"
#include "pacemaker/cib_edit.h"
#include "pacemaker/cib_hold.h"
#include "pacemaker/cib_in_force.h"
#include "common/field.h"
#include "pacemaker/cib_migration.h"
#include "pacemaker/cib_site.h"

enum { NAMES_SHOWN = 32 };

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

/* ---- causes and their fixes */

struct vrms_format vrms_explain_sentence(struct vrms_cause cause)
{
	if (cause.fix.text[0] != '\0') {
		vrms_format_append(&cause.what, "; to change that: %s", cause.fix.text);
	}
	return cause.what;
}

static json_t *to_json(struct vrms_cause cause)
{
	return cause.what.text[0] == '\0' ? NULL : json_string(vrms_explain_sentence(cause).text);
}

/* The command selects by the id.  crm_resource and crm_attribute would miss an attribute in a
 * template, in a shared set or in the defaults. */
static struct vrms_format deletion_of(const xmlNode *element)
{
	const struct vrms_format xml =
	    vrms_format("<%s id=\"%s\"/>", element->name, vrms_xml_get(element, "id") ?: "");

	return vrms_format("cibadmin --delete --xml-text %s", vrms_format_argument(xml.text).text);
}

struct vrms_cause vrms_explain_pair(const char *effect, const xmlNode *pair)
{
	const xmlNode *owner = pair->parent->parent;
	bool is_transient = vrms_xml_is_named(owner, "transient_attributes");
	const char *host = vrms_xml_get(is_transient ? owner->parent : owner, "uname");
	const char *place = host ?: vrms_xml_get(owner, "id");
	const char *name = vrms_xml_get(pair, "name") ?: "";
	struct vrms_cause cause = {vrms_format("%s, because %s has %s=%s", effect,
					       place ?: (const char *)owner->name, name,
					       vrms_xml_get(pair, "value") ?: ""),
				   deletion_of(pair)};

	if (is_transient && host != NULL) {
		cause.fix =
		    vrms_format("crm_attribute --lifetime reboot --name %s --delete --node %s",
				name, vrms_format_argument(host).text);
	}
	return cause;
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

/* "crm_resource --clear" finds the constraints of a ban and of a move by these ids
 * (resource_clear_node_in_location() in tools/crm_resource_ban.c). */
static struct vrms_cause blame(const xmlNode *constraint, const char *effect, const char *object)
{
	const char *id = vrms_xml_get(constraint, "id") ?: "?";
	const char *resource = vrms_xml_get(constraint, "rsc") ?: "";
	struct vrms_cause cause = {vrms_format("the constraint %s %s %s", id, effect, object),
				   deletion_of(constraint)};

	if (vrms_text_is(id, vrms_format("cli-ban-%s-on-%s", resource, object).text) ||
	    vrms_text_is(id, vrms_format("cli-prefer-%s", resource).text)) {
		cause.fix = vrms_format("crm_resource --clear --resource %s --node %s",
					vrms_format_argument(resource).text,
					vrms_format_argument(object).text);
	}
	return cause;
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

/* Pacemaker starts no resource on a node with a negative score, even a finite one (Pacemaker
 * Explained, "Scores"). */
static struct vrms_cause find_constraint(const struct vrms_cib *cib, int resource, int node)
{
	if (vrms_cib_location_score(cib, resource, node) < 0) {
		const xmlNode *ban = vrms_cib_strongest_location(cib, resource, node, -1);

		if (ban == NULL) {
			return (struct vrms_cause){{"no location constraint allows it there"}};
		}
		return blame(ban, "bans it from", vrms_cib_node(cib, node)->name);
	}
	VRMS_XML_FOR_EACH (at, vrms_cib_section(cib, "constraints"), "rsc_colocation") {
		const char *with = vrms_xml_get(at, "with-rsc");
		int other = vrms_cib_find_resource(cib, with);
		int64_t score = vrms_cib_score_or(vrms_xml_get(at, "score"), 0);

		if (other >= 0 && llabs(score) == VRMS_CIB_INFINITY &&
		    vrms_cib_name_covers(cib, vrms_xml_get(at, "rsc"), resource) &&
		    runs_on(cib, other, node) != (score > 0)) {
			return blame(at, score > 0 ? "keeps it with" : "keeps it apart from", with);
		}
	}
	return (struct vrms_cause){0};
}

json_t *vrms_explain_preference(const struct vrms_cib *cib, int resource, int node)
{
	const char *stickiness = vrms_cib_meta(cib, resource, "resource-stickiness") ?: "0";
	const xmlNode *pin = node < 0 ? NULL : vrms_cib_strongest_location(cib, resource, node, 1);

	if (pin != NULL &&
	    vrms_cib_location_score(cib, resource, node) >= vrms_cib_score_or(stickiness, 0)) {
		return to_json(blame(pin, "pins it to", vrms_cib_node(cib, node)->name));
	}
	return json_sprintf("Pacemaker would choose another host, with a resource-stickiness of "
			    "%s; \"crm_simulate -sL\" has the scores",
			    stickiness);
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

/* ---- modes */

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

struct mode {
	bool holds;
	const char *text;
	const char *fix;     /* If it ends in a blank, the name of the VM or host is appended. */
	const xmlNode *pair; /* the attribute to delete, in place of a fix */
};

static struct vrms_cause first_mode(const struct mode *rows, size_t count, const char *name)
{
	VRMS_EACH_IN (row, rows, count) {
		if (row->holds && row->pair != NULL) {
			return vrms_explain_pair(row->text, row->pair);
		}
		if (row->holds) {
			bool takes_name = row->fix != NULL && row->fix[strlen(row->fix) - 1] == ' ';
			struct vrms_format fix =
			    vrms_format("%s%s", row->fix ?: "",
					takes_name ? vrms_format_argument(name).text : "");

			return (struct vrms_cause){vrms_format("%s", row->text), fix};
		}
	}
	return (struct vrms_cause){0};
}

static bool is_true(const xmlNode *pair, bool fallback)
{
	return vrms_cib_is_true(vrms_xml_get(pair, "value"), fallback);
}

static struct mode maintenance_mode(const struct vrms_cib *cib)
{
	return (struct mode){vrms_cib_is_true(vrms_cib_property(cib, "maintenance-mode"), false),
			     "maintenance-mode is on",
			     "crm_attribute --name maintenance-mode --delete"};
}

bool vrms_explain_waits_for_storage(const struct vrms_cib *cib, int node)
{
	return vrms_text_is(vrms_cib_node_attribute(cib, node, "vrms-storage"), "waiting");
}

struct vrms_cause vrms_explain_host(const struct vrms_cib *cib, int node)
{
	const struct vrms_cib_node *host = vrms_cib_node(cib, node);
	const xmlNode *maintenance = vrms_cib_node_pair(cib, host, "maintenance");
	const struct mode rows[] = {
	    {host->kind == VRMS_CIB_NODE_GUEST, "the host is a guest itself"},
	    maintenance_mode(cib),
	    {is_true(maintenance, false), "the host is in maintenance", .pair = maintenance},
	    {host->is_maintenance,
	     "the host is in maintenance, because its connection is not managed"},
	    {vrms_cib_is_parked(cib, node), "the host is drained", "vrms undrain "},
	    {!host->is_online, "the host is offline"},
	    {host->is_leaving, "the host is shutting down"},
	    {vrms_cib_site_has_standby(cib, node), "the host is in standby", "vrms site on"},
	    {vrms_explain_waits_for_storage(cib, node), "the host waits for its storage"},
	    {is_true(vrms_cib_node_pair(cib, host, "standby"), false), "the host is in standby",
	     "vrms undrain "},
	    {host->is_standby, "the host is not ready for VMs yet"},
	    {host->is_unhealthy, "the host is not healthy (node-health-strategy)"},
	};

	return first_mode(rows, VRMS_COUNT_OF(rows), host->name);
}

struct vrms_cause vrms_explain_unmanaged(const struct vrms_cib *cib, int resource)
{
	const char *sets = "meta_attributes";
	int node = vrms_cib_host(cib, resource);
	const xmlNode *held =
	    vrms_cib_resource_pair(cib, resource, VRMS_CIB_NONE, sets, "maintenance");
	const xmlNode *managed =
	    vrms_cib_resource_pair(cib, resource, VRMS_CIB_NONE, sets, "is-managed");
	const struct vrms_format restore = vrms_restore_record_explain(
	    vrms_cib_param(cib, resource, VRMS_CIB_NONE, VRMS_RESTORE_PARAM));
	const struct mode rows[] = {
	    {restore.text[0] != '\0', restore.text},
	    maintenance_mode(cib),
	    {is_true(held, false) && vrms_cib_edit_begins(held->parent, VRMS_CIB_HOLD_PREFIX),
	     "vrms has put the VM's resource into maintenance", "vrms vm resume "},
	    {is_true(held, false), "Pacemaker does not manage it", .pair = held},
	    {!is_true(managed, true), "Pacemaker does not manage it", .pair = managed},
	};

	if (node >= 0 && vrms_cib_node(cib, node)->is_maintenance) {
		return vrms_explain_host(cib, node);
	}
	return first_mode(rows, VRMS_COUNT_OF(rows), vrms_cib_resource(cib, resource)->id);
}

static void add_settings(const struct vrms_cib *cib, int resource, json_t *reasons)
{
	const char *id = vrms_cib_resource(cib, resource)->id;
	const xmlNode *ban = vrms_xml_find(vrms_cib_section(cib, "constraints"), NULL, "id",
					   vrms_format(VRMS_CIB_OFF_PREFIX "%s", id).text);
	const xmlNode *off = vrms_xml_child(ban, "rule");
	const struct vrms_format until =
	    vrms_format("the VM was stopped until %s",
			vrms_xml_get(vrms_xml_child(off, "date_expression"), "end") ?: "?");
	const struct mode rows[] = {
	    {!vrms_cib_has_quorum(cib, true) &&
		 vrms_cib_no_quorum_policy(cib) != VRMS_CIB_NO_QUORUM_IGNORE,
	     "this partition has no quorum"},
	    {vrms_cib_is_stopped(cib, resource), "the VM was told to stop (target-role)",
	     "vrms vm start "},
	    {vrms_cib_rule_holds_now(cib, off, VRMS_CIB_NONE), until.text, "vrms vm start "},
	    {vrms_cib_is_true(vrms_cib_property(cib, "stop-all-resources"), false),
	     "stop-all-resources is on", "crm_attribute --name stop-all-resources --delete"},
	    {lacks_fencing(cib), "the cluster has no fence device, and starts nothing without one"},
	};

	for (size_t i = 0; i < VRMS_COUNT_OF(rows); i++) {
		json_array_append_new(reasons, to_json(first_mode(&rows[i], 1, id)));
	}
	json_array_append_new(reasons, to_json(vrms_explain_unmanaged(cib, resource)));
}

/* ---- all reasons together */

static json_t *find_obstacle(const struct vrms_cib *cib, int resource, int node)
{
	struct vrms_cause cause = vrms_explain_host(cib, node);

	if (cause.what.text[0] == '\0' && vrms_cib_is_barred(cib, resource, node)) {
		json_auto_t *last = vrms_explain_failure(cib, resource, node);

		cause.what = vrms_format("barred by its fail count; %s",
					 json_string_value(last) ?: "no failure is on record");
		cause.fix = vrms_format("crm_resource --cleanup --resource %s",
					vrms_cib_resource(cib, resource)->id);
	}
	return to_json(cause) ?: to_json(find_constraint(cib, resource, node));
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

void vrms_explain_add_grouped(const json_t *groups, json_t *lines)
{
	VRMS_EACH_MEMBER (reason, names, groups) {
		json_array_append_new(lines, json_sprintf("%s: %s",
							  vrms_format_list(names, NAMES_SHOWN).text,
							  reason));
	}
}

bool vrms_explain_each_host(const struct vrms_cib *cib, int resource, int skipped,
			    vrms_explainer *explain, json_t *lines)
{
	json_auto_t *groups = json_object();
	bool is_complete = true;

	VRMS_EACH_NODE (node, cib) {
		if (node_at != skipped && node->kind != VRMS_CIB_NODE_GUEST) {
			json_auto_t *reason = explain(cib, resource, node_at);

			if (reason != NULL) {
				vrms_field_push(groups, json_string_value(reason),
						json_string(node->name));
			}
			is_complete = is_complete && reason != NULL;
		}
	}
	vrms_explain_add_grouped(groups, lines);
	return is_complete;
}

static json_t *explain_no_start(const struct vrms_cib *cib, int resource, int node)
{
	return vrms_explain_not_on(cib, resource, node)
		   ?: vrms_explain_failure(cib, resource, node);
}

json_t *vrms_explain_not_running(const struct vrms_cib *cib, int resource)
{
	json_t *reasons = json_array();

	add_settings(cib, resource, reasons);
	if (json_array_size(reasons) == 0) {
		add_waits(cib, resource, reasons);
		vrms_explain_each_host(cib, resource, VRMS_CIB_NONE, explain_no_start, reasons);
	}
	return reasons;
}

struct vrms_cause vrms_explain_no_failover(const struct vrms_cib *cib, int resource)
{
	struct vrms_cause cause = vrms_explain_unmanaged(cib, resource);
	int host = vrms_cib_host(cib, resource);

	if (host < 0 || vrms_cib_node(cib, host)->is_maintenance) {
		return (struct vrms_cause){0};
	}
	for (int node = 0; cause.what.text[0] == '\0' && node < vrms_cib_node_count(cib); node++) {
		if (node != host && vrms_explain_host(cib, node).what.text[0] == '\0') {
			cause = find_constraint(cib, resource, node);
		}
	}
	return cause;
}

json_t *vrms_explain_not_leaving(const struct vrms_cib *cib, int node)
{
	json_auto_t *groups = json_object();
	json_t *lines = json_array();

	VRMS_EACH_RESOURCE (row, cib) {
		bool is_member =
		    row->top != row_at && vrms_cib_resource(cib, row->top)->kind == VRMS_CIB_GROUP;
		json_auto_t *reasons = json_array();

		if (!(is_member || vrms_cib_is_vm(cib, row_at)) ||
		    vrms_cib_host(cib, row_at) != node) {
			continue;
		}
		if (!vrms_cib_is_managed(cib, row_at, node)) {
			json_array_append_new(reasons,
					      to_json(vrms_explain_unmanaged(cib, row_at)));
		} else if (!vrms_explain_each_host(cib, row_at, node, vrms_explain_not_on,
						   reasons)) {
			continue;
		}
		VRMS_EACH (reason, reasons) {
			vrms_field_push(groups, json_string_value(reason), json_string(row->id));
		}
	}
	vrms_explain_add_grouped(groups, lines);
	return lines;
}

struct vrms_format vrms_explain_not_moved(const struct vrms_cib *cib, const char *id,
					  const char *target)
{
	int resource = vrms_cib_find_resource(cib, id), node = vrms_cib_find_node(cib, target);
	json_auto_t *reasons = json_array();

	if (resource >= 0) {
		add_settings(cib, resource, reasons);
		json_array_append_new(reasons,
				      node < 0 ? to_json(vrms_explain_no_failover(cib, resource))
					       : vrms_explain_not_on(cib, resource, node));
	}
	return vrms_format("Pacemaker does not move %s %s %s: %s", id,
			   target != NULL ? "to" : "off", target ?: "its host",
			   json_string_value(json_array_get(reasons, 0))
			       ?: "\"crm_simulate -sL\" shows its scores");
}
