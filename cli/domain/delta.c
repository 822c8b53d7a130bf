/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/domain/delta.h"

#include <errno.h>
#include <assert.h>

#include "cli/domain/explain.h"
#include "cli/domain/inherit.h"
#include "common/alloc.h"
#include "common/child.h"
#include "common/field.h"
#include "common/format.h"
#include "pacemaker/cib_allowed.h"
#include "pacemaker/cib_definition.h"
#include "pacemaker/cib_edit.h"
#include "pacemaker/cib_in_force.h"
#include "pacemaker/cib_references.h"
#include "pacemaker/cib_start_order.h"
#include "placement/io/cib_exclusive.h"
#include "placement/io/cib_moves.h"
#include "common/array.h"

void vrms_deltas_add(struct vrms_deltas *deltas, struct vrms_delta delta)
{
	*VRMS_APPEND(deltas->rows, deltas->count) = delta;
}

void vrms_deltas_done(struct vrms_deltas *deltas)
{
	free(deltas->rows);
	*deltas = (struct vrms_deltas){0};
}

/* ---- finding */

/* Finds the element with this id.  Nodes are skipped, because a node's id may equal any other id.
 */
static xmlNode *find_id(const xmlNode *root, const char *id)
{
	for (const xmlNode *at = root; at != NULL; at = vrms_xml_walk(root, at)) {
		if (vrms_xml_has(at, "id", id) && !vrms_cib_is_reference(at) &&
		    !vrms_xml_is_named(at, "node")) {
			return (xmlNode *)at;
		}
	}
	return NULL;
}

const xmlNode *vrms_delta_find(const struct vrms_cib *cib, const char *prefix, const char *resource)
{
	const struct vrms_format id = vrms_format("%s%s", prefix, resource);
	int index = vrms_cib_find_resource(cib, resource);
	const xmlNode *own = index < 0 ? NULL : vrms_cib_resource(cib, index)->element;

	return find_id(own, id.text) ?: find_id(vrms_cib_section(cib, "constraints"), id.text);
}

/* ---- removing */

/* Returns whether the element lacks a child that the schema requires. */
static bool is_empty(const xmlNode *element)
{
	static const char *const needs[][2] = {
	    {"resource_set", "resource_ref"},
	    {"tag", "obj_ref"},
	    {"group", "primitive"},
	    {"rsc_location", "resource_set"},
	    {"rsc_colocation", "resource_set"},
	    {"rsc_order", "resource_set"},
	    {"rsc_ticket", "resource_set"},
	};

	for (size_t i = 0; i < VRMS_COUNT_OF(needs); i++) {
		if (vrms_xml_is_named(element, needs[i][0])) {
			return vrms_xml_child(element, needs[i][1]) == NULL;
		}
	}
	return false;
}

/* Removes the element, every parent that is left empty by that, and everything that refers to it.
 */
static void drop(struct vrms_cib_edit *edit, xmlNode *element)
{
	if (element == NULL) {
		return;
	}
	xmlNode *parent = element->parent;
	const char *id = vrms_cib_is_reference(element) ? NULL : vrms_xml_get(element, "id");
	const xmlNode *at = edit->configuration;

	xmlUnlinkNode(element);
	edit->changed = true;
	if (is_empty(parent)) {
		drop(edit, parent);
	}
	while (id != NULL && (at = vrms_xml_walk(edit->configuration, at)) != NULL) {
		if (vrms_cib_refers_to(at, id) != NULL) {
			drop(edit, (xmlNode *)at);
			at = edit->configuration;
		}
	}
	xmlFreeNode(element);
}

/* ---- adding */

/* Adds a child with an unused id, which is made of the nearest id above it and the word. */
static xmlNode *add_part(struct vrms_cib_edit *edit, xmlNode *parent, const char *name,
			 const char *word)
{
	const char *above = vrms_xml_get(parent, "id") ?: vrms_xml_get(parent->parent, "id");
	char id[VRMS_DELTA_LONG_ID_BYTES];

	snprintf(id, sizeof(id), "%.500s-%.100s", above, word);
	for (int n = 2; find_id(edit->configuration, id) != NULL; n++) {
		snprintf(id, sizeof(id), "%.500s-%.100s-%d", above, word, n);
	}
	return vrms_xml_add(parent, name, "id", id, NULL);
}

static void set(struct vrms_cib_edit *edit, xmlNode *element, const char *name, const char *value)
{
	if (!vrms_xml_has(element, name, value)) {
		vrms_xml_set(element, name, value);
		edit->changed = true;
	}
}

/* Returns the child with this "name" attribute, and adds it if there is none. */
static xmlNode *named(struct vrms_cib_edit *edit, xmlNode *parent, const char *kind,
		      const char *name)
{
	xmlNode *child =
	    vrms_xml_find(parent, kind, "name", name) ?: add_part(edit, parent, kind, name);

	set(edit, child, "name", name);
	return child;
}

/* Sets an nvpair.  Sets that have a rule, references to another resource's set, and the hold are
 * left alone. */
static void set_pair(struct vrms_cib_edit *edit, xmlNode *resource, const char *sets,
		     const struct vrms_delta *delta)
{
	xmlNode *first = NULL;
	bool is_set = false;

	VRMS_XML_FOR_EACH (at, resource, sets) {
		if (vrms_xml_get(at, "id") == NULL || vrms_xml_child(at, "rule") != NULL ||
		    vrms_cib_edit_begins(at, VRMS_CIB_HOLD_PREFIX)) {
			continue;
		}
		first = first ?: at;
		VRMS_XML_FOR_EACH (pair, at, "nvpair") {
			if (vrms_xml_has(pair, "name", delta->name)) {
				set(edit, pair, "value", delta->value);
				is_set = true;
			}
		}
	}
	if (!is_set) {
		first = first ?: add_part(edit, resource, sets, sets);
		set(edit, named(edit, first, "nvpair", delta->name), "value", delta->value);
	}
}

/* Returns the id of the list from which the resource takes all its operations, or NULL.  Pacemaker
 * ignores an operation beside such a reference, and an own list would replace the reference of a
 * template (unpack_template() in lib/pengine/complex.c). */
static const char *borrowed_operations(const xmlNode *resources, const xmlNode *resource)
{
	const xmlNode *template =
	    vrms_xml_find(resources, "template", "id", vrms_xml_get(resource, "template"));
	const xmlNode *own = vrms_xml_child(resource, "operations");

	return vrms_xml_get(own ?: vrms_xml_child(template, "operations"), "id-ref");
}

static void set_timeout(struct vrms_cib_edit *edit, xmlNode *resource,
			const struct vrms_delta *delta)
{
	xmlNode *op = named(edit, vrms_xml_ensure(resource, "operations"), "op", delta->name);

	if (vrms_xml_get(op, "interval") == NULL) {
		vrms_cib_definition_copy_settings(op);
		set(edit, op, "interval",
		    strcmp(delta->name, "monitor") == 0 ? VRMS_DELTA_MONITOR_INTERVAL : "0s");
	}
	set(edit, op, "timeout", delta->value);
}

static xmlNode *add_rule(struct vrms_cib_edit *edit, xmlNode *parent, const char *score,
			 const char *until)
{
	xmlNode *rule = add_part(edit, parent, "rule", "rule");

	set(edit, rule, "score", score);
	if (until != NULL) {
		xmlNode *end = add_part(edit, rule, "date_expression", "end");

		set(edit, end, "operation", "lt");
		set(edit, end, "end", until);
	}
	return rule;
}

static xmlNode *add_node_test(struct vrms_cib_edit *edit, xmlNode *rule, const char *operation)
{
	xmlNode *test = add_part(edit, rule, "expression", "node");

	set(edit, test, "attribute", "#uname");
	set(edit, test, "operation", operation);
	return test;
}

/* The id of a hold or constraint is this prefix and the resource's id. */
static const char *const prefixes[] = {
    [VRMS_DELTA_HOLD] = VRMS_CIB_HOLD_PREFIX,
    [VRMS_DELTA_UNHOLD] = VRMS_CIB_HOLD_PREFIX,
    [VRMS_DELTA_OFF] = VRMS_CIB_OFF_PREFIX,
    [VRMS_DELTA_UNOFF] = VRMS_CIB_OFF_PREFIX,
    [VRMS_DELTA_UNMOVE] = VRMS_CIB_MOVE_PREFIX,
    [VRMS_DELTA_ONLY] = VRMS_DELTA_ONLY_PREFIX,
    [VRMS_DELTA_PREFER] = VRMS_DELTA_PREFER_PREFIX,
    [VRMS_DELTA_UNPREFER] = VRMS_DELTA_PREFER_PREFIX,
    [VRMS_DELTA_WITH] = VRMS_DELTA_WITH_PREFIX,
};

/* Removes the hold or constraint that the delta stands for, and returns its id. */
static struct vrms_format drop_ours(struct vrms_cib_edit *edit, const struct vrms_delta *delta)
{
	bool is_pair = delta->kind == VRMS_DELTA_WITH;
	bool is_any = delta->kind == VRMS_DELTA_PREFER && delta->name == NULL;

	assert(prefixes[delta->kind] != NULL);
	const struct vrms_format id =
	    vrms_format("%s%s%s%s", is_any ? VRMS_DELTA_ANY_PREFIX : prefixes[delta->kind],
			delta->resource, is_pair ? "--" : "", is_pair ? delta->name : "");

	drop(edit, find_id(edit->configuration, id.text));
	return id;
}

static xmlNode *constrain(struct vrms_cib_edit *edit, const struct vrms_delta *delta)
{
	const char *kind = delta->kind == VRMS_DELTA_WITH ? "rsc_colocation" : "rsc_location";
	const struct vrms_format id = drop_ours(edit, delta);

	edit->changed = true;
	return vrms_xml_add(vrms_cib_edit_section(edit, "constraints", "fencing-topology"), kind,
			    "id", id.text, "rsc", delta->resource, NULL);
}

/* The hold's score is INFINITY, because the set with the highest score takes precedence (Pacemaker
 * Explained, "Rules"). */
static void hold(struct vrms_cib_edit *edit, xmlNode *resource, const struct vrms_delta *delta)
{
	const struct vrms_format id = drop_ours(edit, delta);
	xmlNode *meta = vrms_xml_add(resource, "meta_attributes", "id", id.text, NULL);

	set(edit, meta, "score", "INFINITY");
	if (delta->until != NULL) {
		add_rule(edit, meta, "0", delta->until);
	}
	set(edit, named(edit, meta, "nvpair", "maintenance"), "value", "true");
	if (delta->name != NULL) {
		set(edit, named(edit, meta, "nvpair", VRMS_CIB_HOLD_HOST), "value", delta->name);
	}
}

/* A new constraint may ask for a host outside the VM's exclusive fail-over list, which would stop
 * the VM.  So the VM leaves these lists, and gets a new one where it runs afterwards. */
static void leave_exclusive_lists(struct vrms_cib_edit *edit, const char *resource)
{
	const char *listed = vrms_cib_listed_id(edit->configuration, resource);

	VRMS_XML_FOR_EACH (at, vrms_xml_child(edit->configuration, "constraints"), "rsc_location") {
		if (vrms_cib_edit_begins(at, VRMS_CIB_LIST_PREFIX) &&
		    vrms_xml_has(at, "resource-discovery", "exclusive")) {
			drop(edit, vrms_xml_find(vrms_xml_child(at, "resource_set"), "resource_ref",
						 "id", listed));
		}
	}
}

static void restrict_nodes(struct vrms_cib_edit *edit, const struct vrms_delta *delta)
{
	leave_exclusive_lists(edit, delta->resource);
	xmlNode *rule = add_rule(edit, constrain(edit, delta), "-INFINITY", NULL);

	for (const char *at = delta->name; *at != '\0'; at += strspn(at, ",")) {
		char node[256];

		snprintf(node, sizeof(node), "%.*s", (int)strcspn(at, ","), at);
		set(edit, add_node_test(edit, rule, "ne"), "value", node);
		at += strcspn(at, ",");
	}
}

static void add_preference(struct vrms_cib_edit *edit, const struct vrms_delta *delta)
{
	xmlNode *constraint = constrain(edit, delta);

	if (delta->name == NULL) {
		add_node_test(edit, add_rule(edit, constraint, delta->value, NULL), "defined");
		return;
	}
	leave_exclusive_lists(edit, delta->resource);
	set(edit, constraint, delta->kind == VRMS_DELTA_WITH ? "with-rsc" : "node", delta->name);
	set(edit, constraint, "score", delta->value);
}

static void add_order(struct vrms_cib_edit *edit, const struct vrms_delta *delta)
{
	drop(edit, find_id(edit->configuration, delta->value));
	edit->changed = true;
	vrms_xml_add(vrms_cib_edit_section(edit, "constraints", "fencing-topology"), "rsc_order",
		     "id", delta->value, "first", delta->name, "then", delta->resource, "kind",
		     "Optional", NULL);
}

static const char *const set_names[] = {
    [VRMS_DELTA_PARAM] = "instance_attributes",
    [VRMS_DELTA_META] = "meta_attributes",
    [VRMS_DELTA_SIZE] = "utilization",
    [VRMS_DELTA_UNPARAM] = "instance_attributes",
};

static void change(struct vrms_cib_edit *edit, xmlNode *resource, const struct vrms_delta *delta)
{
	switch (delta->kind) {
	case VRMS_DELTA_CREATE:
		set(edit, resource, "class", "ocf");
		set(edit, resource, "provider", "vrms");
		set(edit, resource, "type", "VirtualMachine");
		break;
	case VRMS_DELTA_PARAM:
	case VRMS_DELTA_META:
	case VRMS_DELTA_SIZE:
		set_pair(edit, resource, set_names[delta->kind], delta);
		break;
	case VRMS_DELTA_TIMEOUT:
		set_timeout(edit, resource, delta);
		break;
	case VRMS_DELTA_DELETE:
		drop(edit, resource);
		break;
	case VRMS_DELTA_RENAME:
		vrms_cib_definition_forget(resource);
		vrms_cib_rename(edit->configuration, delta->resource, delta->name);
		edit->changed = true;
		break;
	case VRMS_DELTA_HOLD:
		hold(edit, resource, delta);
		break;
	case VRMS_DELTA_OFF:
		add_rule(edit, constrain(edit, delta), "-INFINITY", delta->until);
		break;
	case VRMS_DELTA_MOVE: /* vrms_deltas_apply() writes it after all other changes. */
		break;
	case VRMS_DELTA_VERSION:
		vrms_cib_definition_record(edit, delta->resource, delta->name, delta->value);
		break;
	case VRMS_DELTA_ONLY:
		restrict_nodes(edit, delta);
		break;
	case VRMS_DELTA_PREFER:
	case VRMS_DELTA_WITH:
		add_preference(edit, delta);
		break;
	case VRMS_DELTA_AFTER:
		add_order(edit, delta);
		break;
	case VRMS_DELTA_UNPARAM:
		drop(edit, vrms_cib_edit_find_pair(resource, "instance_attributes", delta->name));
		break;
	case VRMS_DELTA_UNMETA:
		VRMS_XML_FOR_EACH (at, resource, "meta_attributes") {
			drop(edit, vrms_cib_nvpair(at, delta->name));
		}
		break;
	case VRMS_DELTA_UNCONSTRAIN:
		drop(edit, find_id(edit->configuration, delta->value));
		break;
	case VRMS_DELTA_UNHOLD:
	case VRMS_DELTA_UNOFF:
	case VRMS_DELTA_UNMOVE:
	case VRMS_DELTA_UNPREFER:
		drop_ours(edit, delta);
		break;
	}
}

/* The schema allows a circle of optional constraints, but Pacemaker then starts none of its
 * resources.  The check is made here so that it sees the very CIB that is changed. */
static int check_order(const struct vrms_cib_edit *edit, const struct vrms_delta *delta,
		       struct vrms_error *error)
{
	struct vrms_cib *cib VRMS_CLEANUP(vrms_cib_freep) = NULL;
	int rc = vrms_cib_from_tree(edit->root, "CIB", &cib, error);

	if (rc < 0) {
		return rc;
	}
	int first = vrms_cib_find_resource(cib, delta->name),
	    then = vrms_cib_find_resource(cib, delta->resource);

	if (first < 0 || then < 0) {
		return vrms_error_set(error, -ENOENT, "the resource '%s' is gone",
				      first < 0 ? delta->name : delta->resource);
	}
	rc = vrms_cib_starts_after(cib, first, then);
	if (rc < 0) {
		return vrms_error_errno(error, rc, "start order");
	}
	if (rc > 0) {
		return vrms_error_set(error, -ELOOP,
				      "%s cannot start after %s: %s already starts after %s, so "
				      "the start order would be a circle",
				      delta->resource, delta->name, delta->name, delta->resource);
	}
	return 0;
}

/* Reads a changed attribute back as Pacemaker will read it.  A set with a rule, a shared set or a
 * template may override the resource's own value.  A patch applies only to the very CIB that was
 * edited, so this check can come before the write. */
static int read_back(const struct vrms_cib_edit *edit, const struct vrms_delta *delta,
		     struct vrms_error *error)
{
	struct vrms_cib *cib VRMS_CLEANUP(vrms_cib_freep) = NULL;
	const char *sets = delta->kind < VRMS_COUNT_OF(set_names) ? set_names[delta->kind] : NULL;
	int rc = sets == NULL ? 0 : vrms_cib_from_tree(edit->root, "CIB", &cib, error);

	if (rc < 0 || sets == NULL) {
		return rc;
	}
	int resource = vrms_cib_find_resource(cib, delta->resource);
	/* Only the rules of parameters can depend on the host. */
	int node = delta->kind == VRMS_DELTA_PARAM ? vrms_cib_host(cib, resource) : VRMS_CIB_NONE;
	const xmlNode *pair = vrms_cib_resource_pair(cib, resource, node, sets, delta->name);

	if (pair == NULL || strcmp(vrms_xml_get(pair, "value") ?: "", delta->value ?: "") == 0) {
		return 0;
	}
	const struct vrms_cause cause = vrms_explain_pair("the change would have no effect", pair);

	return vrms_error_set(error, -EINVAL, "%s: %s", delta->resource,
			      vrms_explain_sentence(cause).text);
}

static int apply_one(struct vrms_cib_edit *edit, const struct vrms_delta *delta,
		     struct vrms_error *error)
{
	xmlNode *resources = vrms_cib_edit_section(edit, "resources", "constraints");

	if (delta->value != NULL && !vrms_delta_is_storable(delta->value)) {
		return vrms_error_set(
		    error, -EINVAL,
		    "%s=%s: Pacemaker cannot keep \", < or & behind a character that is not ASCII",
		    delta->name, delta->value);
	}
	const char *new_id = delta->kind == VRMS_DELTA_CREATE   ? delta->resource
			     : delta->kind == VRMS_DELTA_RENAME ? delta->name
								: NULL;

	if (new_id != NULL && find_id(edit->configuration, new_id) != NULL) {
		return vrms_error_set(error, -EEXIST,
				      "the CIB has something with the id '%s' already", new_id);
	}
	if (delta->kind == VRMS_DELTA_CREATE) {
		vrms_xml_add(resources, "primitive", "id", delta->resource, NULL);
	}
	xmlNode *resource = find_id(resources, delta->resource);

	if (resource == NULL) {
		return vrms_error_set(error, -ENOENT, "the resource '%s' is gone", delta->resource);
	}
	const char *list = borrowed_operations(resources, resource);

	if (delta->kind == VRMS_DELTA_TIMEOUT && list != NULL) {
		return vrms_error_set(
		    error, -EINVAL,
		    "the resource '%s' takes its operations from the shared list '%s'; set the "
		    "time-out of %s to %s there",
		    delta->resource, list, delta->name, delta->value);
	}
	int rc = delta->kind == VRMS_DELTA_AFTER ? check_order(edit, delta, error) : 0;

	if (rc == 0) {
		change(edit, resource, delta);
		rc = read_back(edit, delta, error);
	}
	return rc;
}

/* Returns {id: text} for the resources and the constraints.  A constraint that is written again
 * changes its place and the fail-over lists, and neither counts. */
static json_t *list_settings(const struct vrms_cib_edit *edit)
{
	json_t *texts = json_object();

	for (const char *const *name = VRMS_ARGV("resources", "constraints"); *name != NULL;
	     name++) {
		VRMS_XML_FOR_EACH (at, vrms_xml_child(edit->configuration, *name), NULL) {
			char *text VRMS_CLEANUP(vrms_freep) =
			    vrms_cib_edit_begins(at, VRMS_CIB_LIST_PREFIX)
				? NULL
				: vrms_inherit_outline(at);

			json_object_set_new(texts, vrms_xml_get(at, "id"), json_string(text));
		}
	}
	return texts;
}

static bool rewrites_constraint(const struct vrms_deltas *deltas)
{
	VRMS_EACH_IN (delta, deltas->rows, deltas->count) {
		if (delta->kind == VRMS_DELTA_ONLY || delta->kind == VRMS_DELTA_PREFER ||
		    delta->kind == VRMS_DELTA_WITH || delta->kind == VRMS_DELTA_AFTER) {
			return true;
		}
	}
	return false;
}

int vrms_deltas_apply(const struct vrms_deltas *deltas, const char *before, char **ret_after,
		      struct vrms_error *error)
{
	struct vrms_cib_edit edit VRMS_CLEANUP(vrms_cib_edit_done) = {0};
	char *after VRMS_CLEANUP(vrms_freep) = NULL;
	struct vrms_cib_move *rows VRMS_CLEANUP(vrms_freep) = NULL;
	size_t count = 0;
	const struct vrms_delta *move = NULL;
	int rc = vrms_cib_edit_open(&edit, before, error);
	json_auto_t *old = rc == 0 && rewrites_constraint(deltas) ? list_settings(&edit) : NULL;

	for (size_t i = 0; rc == 0 && i < deltas->count; i++) {
		rc = apply_one(&edit, &deltas->rows[i], error);
		if (deltas->rows[i].kind == VRMS_DELTA_MOVE) {
			move = &deltas->rows[i];
			*VRMS_APPEND(rows, count) =
			    (struct vrms_cib_move){move->resource, move->name};
		}
	}
	if (rc < 0) {
		return rc;
	}
	json_auto_t *new = old != NULL ? list_settings(&edit) : NULL;

	edit.changed &= !json_equal(old, new);
	rc = vrms_cib_edit_text(&edit, move == NULL ? ret_after : &after, error);
	if (rc < 0 || move == NULL) {
		return rc;
	}
	/* All moves of a list have the same end. */
	const struct vrms_cib_moves moves = {.moves = rows,
					     .move_count = (int)count,
					     .until = move->until,
					     .mover = deltas->mover,
					     .keeps_others = true};
	char *moved = NULL;

	rc = vrms_cib_write_moves(after ?: before, &moves, &moved, error);
	if (rc == 0) {
		*ret_after = moved ?: VRMS_TAKE(after);
	}
	return rc;
}
