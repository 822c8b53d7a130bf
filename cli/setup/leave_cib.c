/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/setup/leave_cib.h"

#include <errno.h>

#include "cli/planning/hand_over.h"
#include "cli/setup/ids.h"
#include "cluster/value.h"
#include "cluster/state_table.h"
#include "common/alloc.h"
#include "common/parse.h"
#include "common/word_list.h"
#include "pacemaker/cib_allowed.h"
#include "pacemaker/cib_definition.h"
#include "pacemaker/cib_sick.h"
#include "placement/io/cib_write.h"

/* The administrator's maintenance-mode=false has this name during our maintenance. */
#define SAVED_MAINTENANCE "maintenance-mode-before-vrms"

/* Returns the next element of the configuration whose attribute has that value.  With `at` NULL it
 * returns the first. */
static xmlNode *next_with(const struct vrms_cib_edit *edit, const xmlNode *at, const char *name,
			  const char *value)
{
	if (value == NULL) {
		return NULL;
	}
	at = at ?: edit->configuration;
	do {
		at = vrms_xml_walk(edit->configuration, at);
	} while (at != NULL && !vrms_xml_has(at, name, value));
	return (xmlNode *)at;
}

xmlNode *vrms_leave_find(const struct vrms_cib_edit *edit, const char *id)
{
	return next_with(edit, NULL, "id", id);
}

/* Returns the next primitive or template that uses this VRMS agent. */
static xmlNode *next_of_type(const struct vrms_cib_edit *edit, xmlNode *at, const char *type)
{
	do {
		at = next_with(edit, at, "type", type);
	} while (at != NULL && !vrms_xml_has(at, "provider", "vrms") &&
		 !vrms_xml_has(at, "class", "stonith"));
	return at;
}

static bool is_true(const xmlNode *pair)
{
	return vrms_cib_is_true(vrms_xml_get(pair, "value"), false);
}

static void drop(struct vrms_cib_edit *edit, xmlNode *element)
{
	vrms_xml_remove(element);
	edit->changed = true;
}

bool vrms_leave_is_negligible(void *context, const struct vrms_action *action)
{
	(void)context;
	return action->is_device || action->is_orphan || action->is_guest ||
	       (action->kind == VRMS_ACTION_START && action->is_blocked);
}

/* ---- resources */

static void drop_device(struct vrms_cib_edit *edit, xmlNode *level, const char *id)
{
	const char *devices = vrms_xml_get(level, "devices") ?: "";
	xmlChar *others = NULL;

	for (const char *at = devices; *at != '\0'; at += strspn(at, ",")) {
		size_t length = strcspn(at, ",");

		if (length != strlen(id) || strncmp(at, id, length) != 0) {
			others = others != NULL ? xmlStrcat(others, BAD_CAST ",") : NULL;
			others = xmlStrncat(others, BAD_CAST at, (int)length);
		}
		at += length;
	}
	if (others == NULL) {
		drop(edit, level);
		return;
	}
	vrms_xml_set(level, "devices", (const char *)others);
	xmlFree(others);
}

/* Returns true if the schema requires the parent to have such a child and this is the only one.
 * Source: Pacemaker's resources-*.rng, constraints-*.rng and tags-*.rng. */
static bool is_last(const xmlNode *element)
{
	static const char *const members[] = {"primitive", "group", "resource_ref", "resource_set",
					      "obj_ref"};

	for (size_t i = 0; i < VRMS_COUNT_OF(members); i++) {
		if (vrms_xml_child(element->parent, members[i]) == element) {
			return vrms_xml_next(element, members[i]) == NULL &&
			       !vrms_xml_is_named(element->parent, "resources") &&
			       !vrms_xml_is_named(element->parent, "configuration");
		}
	}
	return false;
}

void vrms_leave_drop(struct vrms_cib_edit *edit, xmlNode *element)
{
	static const char *const references[] = {"id",   "rsc",      "with-rsc", "first",
						 "then", "template", "reference"};
	xmlNode *emptied = is_last(element) ? element->parent : NULL;
	char *id VRMS_CLEANUP(vrms_freep) = vrms_xstrdup(vrms_xml_get(element, "id"));

	drop(edit, element);
	if (emptied != NULL) {
		vrms_leave_drop(edit, emptied);
	}
	for (size_t i = 0; i < VRMS_COUNT_OF(references); i++) {
		for (xmlNode *at; (at = next_with(edit, NULL, references[i], id)) != NULL;) {
			vrms_leave_drop(edit, at);
		}
	}
	xmlNode *topology = vrms_xml_child(edit->configuration, "fencing-topology");

	VRMS_XML_FOR_EACH (at, id != NULL ? topology : NULL, "fencing-level") {
		drop_device(edit, at, id);
	}
}

static void drop_type(struct vrms_cib_edit *edit, const char *type, FILE *out)
{
	for (xmlNode *at; (at = next_of_type(edit, NULL, type)) != NULL;) {
		fprintf(out, "remove %s (%s) and all references to it\n", vrms_xml_get(at, "id"),
			type);
		vrms_leave_drop(edit, at);
	}
}

static bool is_plain_level_of_setup(const xmlNode *level)
{
	return vrms_cib_edit_begins(level, VRMS_SETUP_LEVEL) &&
	       strchr(vrms_xml_get(level, "devices") ?: "", ',') == NULL;
}

/* A host keeps all its levels or none, because Pacemaker would use only the devices in the rest. */
bool vrms_leave_levels(struct vrms_cib_edit *edit)
{
	xmlNode *topology = vrms_xml_child(edit->configuration, "fencing-topology");
	int count = vrms_cib_edit_remove(topology, VRMS_SETUP_SPARE);

	VRMS_XML_FOR_EACH (at, topology, "fencing-level") {
		bool goes = is_plain_level_of_setup(at);

		VRMS_XML_FOR_EACH (other, topology, "fencing-level") {
			goes = goes && (is_plain_level_of_setup(other) ||
					!vrms_xml_has(other, "target", vrms_xml_get(at, "target")));
		}
		if (goes) {
			drop(edit, at);
			count++;
		}
	}
	edit->changed = edit->changed || count > 0;
	return count > 0;
}

int vrms_leave_verdicts(struct vrms_cib_edit *edit, FILE *out, struct vrms_error *error)
{
	(void)error;
	drop_type(edit, "fence_vrms_verdict", out);
	if (vrms_leave_levels(edit)) {
		fputs(VRMS_LEAVE_LEVELS_STEP "\n", out);
	}
	return 0;
}

/* ---- placement */

int vrms_leave_replace(struct vrms_cib_edit *edit, const char *cib, struct vrms_error *error)
{
	struct vrms_cib_edit other VRMS_CLEANUP(vrms_cib_edit_done) = {0};
	int rc = vrms_cib_edit_open(&other, cib, error);

	if (rc < 0) {
		return rc;
	}
	xmlNode *copy = VRMS_ALLOCATED(xmlDocCopyNode(other.configuration, edit->document, 1));

	xmlFreeNode(xmlReplaceNode(edit->configuration, copy));
	edit->configuration = copy;
	edit->changed = true;
	return 0;
}

static int clear_plan(struct vrms_cib_edit *edit, FILE *out, struct vrms_error *error)
{
	const struct vrms_cib_write_config config = {.clear = true, .keep_sticky = true};
	char *before VRMS_CLEANUP(vrms_freep) = vrms_xml_print_document(edit->document, 0);
	char *after VRMS_CLEANUP(vrms_freep) = NULL;
	int rc = vrms_cib_write(VRMS_ALLOCATED(before), NULL, NULL, &config, &after, error);

	if (rc < 0 || after == NULL) {
		return rc;
	}
	fputs("remove the fail-over lists\n", out);
	return vrms_leave_replace(edit, after, error);
}

/* An attribute with our prefix goes also if no row knows it. */
static bool is_dropped_attribute(const char *name)
{
	const struct vrms_state_row *row = vrms_state_row_find(VRMS_STATE_ATTRIBUTE, name);

	return (vrms_starts_with(name, "vrms-") || vrms_starts_with(name, "#health-vrms-")) &&
	       (row == NULL || row->at_leave != VRMS_STATE_NAME);
}

static void drop_attributes(struct vrms_cib_edit *edit, FILE *out)
{
	for (const xmlNode *at = edit->configuration, *next; at != NULL; at = next) {
		next = vrms_xml_walk(edit->configuration, at);
		if (vrms_xml_is_named(at, "nvpair") && at->children == NULL &&
		    is_dropped_attribute(vrms_xml_get(at, "name") ?: "")) {
			fprintf(out, "remove the attribute %s\n", vrms_xml_get(at, "id"));
			drop(edit, (xmlNode *)at);
		}
	}
}

/* Returns the number of the row's elements that it has dropped. */
static int drop_elements(struct vrms_cib_edit *edit, const char *section,
			 const struct vrms_state_row *row)
{
	int count = 0;

	VRMS_XML_FOR_EACH (at, vrms_xml_child(edit->configuration, section), NULL) {
		if (vrms_state_row_find(VRMS_STATE_ELEMENT, vrms_xml_get(at, "id")) == row) {
			drop(edit, at);
			count++;
		}
	}
	return count;
}

int vrms_leave_placement(struct vrms_cib_edit *edit, FILE *out, struct vrms_error *error)
{
	int rc = clear_plan(edit, out, error);

	if (rc < 0) {
		return rc;
	}
	/* vrmsd still runs, and would write the bans again. */
	vrms_cib_edit_property(edit, VRMS_CIB_SICK_SET, NULL, VRMS_CIB_SICK_PROPERTY, NULL);
	VRMS_EACH_STATE_ROW (row) {
		if (row->place == VRMS_STATE_ELEMENT && row->at_leave == VRMS_STATE_DELETE &&
		    drop_elements(edit, "constraints", row) +
			    drop_elements(edit, "crm_config", row) >
			0) {
			fprintf(out, "%s\n", row->leave_text);
		}
	}
	if (vrms_hand_over_remove_delays(edit)) {
		fputs("remove the delays that a drain has left on the stops of connections\n", out);
	}
	drop_type(edit, "NodeHealth", out); /* its stop clears the health attributes */
	drop_attributes(edit, out);
	return 0;
}

/* ---- the VMs' agent */

int vrms_leave_pause(struct vrms_cib_edit *edit, FILE *out, struct vrms_error *error)
{
	if (next_of_type(edit, NULL, "VirtualMachine") != NULL) {
		return vrms_leave_begin_maintenance(edit, out, error);
	}
	return 0;
}

bool vrms_leave_is_paused(const char *cib)
{
	return cib != NULL && strstr(cib, "id=\"" VRMS_LEAVE_PAUSE_ID "\"") != NULL;
}

int vrms_leave_check_paused(const struct vrms_cib_edit *edit, struct vrms_error *error)
{
	if (!is_true(vrms_leave_find(edit, VRMS_LEAVE_PAUSE_ID))) {
		return vrms_error_set(error, -EBUSY, "somebody has ended maintenance-mode");
	}
	return 0;
}

/* "crm_resource --refresh" erases the history and the fail counts of all resources.  If Pacemaker
 * would then start one, the maintenance could not end, and its end by hand could start a second
 * copy. */
static int check_refresh(const struct vrms_cib *cib, int resource, int node,
			 struct vrms_error *error)
{
	const char *id = vrms_cib_resource(cib, resource)->id,
		   *host = vrms_cib_node(cib, node)->name;

	if (vrms_cib_run(cib, resource, node).is_running &&
	    !vrms_cib_is_discovered(cib, resource, node)) {
		return vrms_error_set(error, -EBUSY,
				      "%s runs on %s, where Pacemaker does not probe it; change "
				      "enable-startup-probes or resource-discovery first",
				      id, host);
	}
	if (vrms_cib_failures(cib, resource, node) > 0 &&
	    (vrms_cib_is_barred(cib, resource, node) || vrms_cib_host(cib, resource) < 0) &&
	    !vrms_cib_is_stopped(cib, resource)) {
		return vrms_error_set(error, -EBUSY,
				      "%s has failed on %s, which new probes would make Pacemaker "
				      "forget; run \"crm_resource --cleanup -r %s\" or disable the "
				      "resource first",
				      id, host, id);
	}
	return 0;
}

static int check_refreshes(const struct vrms_cib_edit *edit, struct vrms_error *error)
{
	struct vrms_cib *cib VRMS_CLEANUP(vrms_cib_freep) = NULL;
	int rc = vrms_cib_from_tree(edit->root, "CIB", &cib, error);

	for (int i = 0; rc == 0 && i < vrms_cib_resource_count(cib); i++) {
		const struct vrms_cib_resource *of = vrms_cib_resource(cib, i);

		if (of->kind != VRMS_CIB_PRIMITIVE || vrms_value_is(of->class, "stonith") ||
		    vrms_cib_resource(cib, of->top)->kind == VRMS_CIB_BUNDLE) {
			continue;
		}
		for (int node = 0; rc == 0 && node < vrms_cib_node_count(cib); node++) {
			rc = check_refresh(cib, i, node, error);
		}
	}
	return rc;
}

int vrms_leave_begin_maintenance(struct vrms_cib_edit *edit, FILE *out, struct vrms_error *error)
{
	if (is_true(vrms_leave_find(edit, VRMS_LEAVE_PAUSE_ID))) {
		return 0;
	}
	int rc = check_refreshes(edit, error);

	if (rc < 0) {
		return rc;
	}
	xmlNode *properties = vrms_cib_edit_section(edit, "crm_config", "nodes");
	xmlNode *set = vrms_leave_find(edit, "cib-bootstrap-options"), *pair;

	while ((pair = vrms_cib_edit_find_pair(properties, "cluster_property_set",
					       "maintenance-mode")) != NULL) {
		if (is_true(pair)) {
			return vrms_error_set(error, -EBUSY,
					      "the cluster is in maintenance-mode: end that first");
		}
		if (vrms_xml_has(pair, "id", VRMS_LEAVE_PAUSE_ID)) {
			drop(edit, pair);
		} else {
			vrms_xml_set(pair, "name", SAVED_MAINTENANCE);
		}
	}
	set = set
		  ?: vrms_xml_add(properties, "cluster_property_set", "id", "cib-bootstrap-options",
				  NULL);
	vrms_xml_add(set, "nvpair", "id", VRMS_LEAVE_PAUSE_ID, "name", "maintenance-mode", "value",
		     "true", NULL);
	edit->changed = true;
	fputs("begin maintenance-mode\n", out);
	return 0;
}

int vrms_leave_resume(struct vrms_cib_edit *edit, FILE *out, struct vrms_error *error)
{
	xmlNode *pair = vrms_leave_find(edit, VRMS_LEAVE_PAUSE_ID);

	(void)error;
	if (pair != NULL) {
		drop(edit, pair);
		fputs("end maintenance-mode\n", out);
		while ((pair = next_with(edit, NULL, "name", SAVED_MAINTENANCE)) != NULL) {
			vrms_xml_set(pair, "name", "maintenance-mode");
		}
	}
	return 0;
}

/* Appends the options that the value does not have yet, because virsh refuses an option that is
 * given twice. */
static void add_options(xmlNode *pair, const char *options)
{
	for (char word[64]; vrms_next_word(&options, word, sizeof(word));) {
		const char *value = vrms_xml_get(pair, "value") ?: "", *at = strstr(value, word);

		while (at != NULL && at[strlen(word)] != ' ' && at[strlen(word)] != '\0') {
			at = strstr(at + 1, word);
		}
		if (at == NULL) {
			char *more VRMS_CLEANUP(vrms_freep) =
			    vrms_xasprintf("%s%s%s", value, value[0] != '\0' ? " " : "", word);

			vrms_xml_set(pair, "value", more);
		}
	}
}

static xmlNode *find_param(xmlNode *resource, const char *name)
{
	return vrms_cib_edit_find_pair(resource, "instance_attributes", name);
}

/* `template` is the resource's template, or NULL. */
static void translate_params(struct vrms_cib_edit *edit, xmlNode *resource, xmlNode *template,
			     FILE *out)
{
	VRMS_EACH_STATE_ROW (row) {
		if (row->place != VRMS_STATE_PARAMETER || row->at_leave != VRMS_STATE_DELETE) {
			continue;
		}
		xmlNode *pair = find_param(resource, row->name);
		xmlNode *options = find_param(resource, "migrate_options");
		bool is_kept = row->migrate_options != NULL &&
			       is_true(pair ?: find_param(template, row->name));

		if (is_kept && options == NULL && pair != NULL) {
			const xmlNode *inherited = find_param(template, "migrate_options");

			options = VRMS_TAKE(pair);
			vrms_xml_set(options, "name", "migrate_options");
			vrms_xml_set(options, "value", vrms_xml_get(inherited, "value") ?: "");
		}
		if (is_kept && options != NULL) {
			add_options(options, row->migrate_options);
		} else if (pair != NULL) {
			fprintf(out, "%s: drop %s, which VirtualDomain lacks\n",
				vrms_xml_get(resource, "id"), row->name);
		}
		if (pair != NULL) {
			drop(edit, pair);
		}
	}
}

void vrms_leave_agent(struct vrms_cib_edit *edit, xmlNode *element, FILE *out)
{
	const char *id = vrms_xml_get(element, "id");

	fprintf(out, "%s: change to ocf:heartbeat:VirtualDomain\n", id);
	vrms_xml_set(element, "provider", "heartbeat");
	vrms_xml_set(element, "type", "VirtualDomain");
	for (xmlNode *derived = NULL;
	     (derived = next_with(edit, derived, "template", id)) != NULL;) {
		/* This takes two passes.  The first may give the resource its own migrate_options,
		 * which hide those of the template. */
		translate_params(edit, derived, element, out);
		translate_params(edit, derived, element, out);
		vrms_cib_definition_forget(derived);
	}
	translate_params(edit, element, NULL, out);
	vrms_cib_definition_forget(element);
	edit->changed = true;
}

int vrms_leave_agents(struct vrms_cib_edit *edit, FILE *out, struct vrms_error *error)
{
	for (xmlNode *at = NULL; (at = next_of_type(edit, at, "VirtualMachine")) != NULL;) {
		int rc = vrms_leave_check_paused(edit, error);

		if (rc < 0) {
			return rc;
		}
		vrms_leave_agent(edit, at, out);
	}
	vrms_cib_definition_forget(edit->configuration);
	return 0;
}

int vrms_leave_list_remaining(const struct vrms_cib_edit *edit, FILE *out)
{
	static const struct {
		const char *type, *instead;
	} rest[] = {
	    {"fence_vrms_scsi", "a power device"},
	    {"fence_vrms_libvirt", "fence_virsh"},
	    {"SanLun", "ocf:heartbeat:iscsi, if it logs in"},
	    {"Drbd", "ocf:linbit:drbd"},
	};
	int count = 0;

	for (size_t i = 0; i < VRMS_COUNT_OF(rest); i++) {
		for (xmlNode *at = NULL; (at = next_of_type(edit, at, rest[i].type)) != NULL;
		     count++) {
			fprintf(out, "left to you: replace %s (%s) by %s; see vrms-leave(8)\n",
				vrms_xml_get(at, "id"), rest[i].type, rest[i].instead);
		}
	}
	return count;
}
