/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "pacemaker/cib_definition.h"

#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include "common/names.h"

#define PREFIX "vrms_definition_"
#define COPIED PREFIX "template" /* marks an operation of ours with the hash of its settings */

enum { ID_BYTES = 640 };

struct vrms_cib_definition_key vrms_cib_definition_key(const char *path)
{
	struct vrms_cib_definition_key key;

	snprintf(key.text, sizeof(key.text), PREFIX "%08x", vrms_names_hash(path));
	return key;
}

const char *vrms_cib_definition_path(const struct vrms_cib *cib, int resource)
{
	return vrms_cib_is_vm(cib, resource) &&
		       strcmp(vrms_cib_resource(cib, resource)->provider ?: "", "vrms") == 0
		   ? vrms_cib_param(cib, resource, VRMS_CIB_NONE, "config")
		   : NULL;
}

/* ---- the start operation, as unpack_template() in Pacemaker's lib/pengine/complex.c finds it */

static const xmlNode *resources_of(const xmlNode *at)
{
	while (at != NULL && !vrms_xml_is_named(at, "resources")) {
		at = at->parent;
	}
	return at;
}

static xmlNode *template_operations(const xmlNode *resource)
{
	const char *id = vrms_xml_get(resource, "template");

	return id == NULL
		   ? NULL
		   : vrms_xml_child(vrms_xml_find(resources_of(resource), "template", "id", id),
				    "operations");
}

/* Returns the <operations> that hold the primitive's version, or NULL.  If its template refers to
 * the list of another resource, it is that list, because an own one would replace all of it. */
static xmlNode *operations_of(const xmlNode *primitive)
{
	xmlNode *own = vrms_xml_child(primitive, "operations");
	const char *shared = vrms_xml_get(own ?: template_operations(primitive), "id-ref");

	return shared == NULL
		   ? own
		   : vrms_xml_search(resources_of(primitive), "operations", "id", shared);
}

static xmlNode *op_in(const xmlNode *operations, const char *name)
{
	VRMS_XML_FOR_EACH (op, operations, "op") {
		if (vrms_xml_has(op, "name", name) &&
		    vrms_cib_is_true(vrms_xml_get(op, "enabled"), true)) {
			return op;
		}
	}
	return NULL;
}

static xmlNode *start_in(const xmlNode *operations)
{
	return op_in(operations, "start");
}

static xmlNode *pair_of(xmlNode *op, const char *name)
{
	return vrms_cib_edit_find_pair(op, "meta_attributes", name);
}

const char *vrms_cib_definition_version(const struct vrms_cib *cib, int resource)
{
	const char *path = vrms_cib_definition_path(cib, resource);

	return path == NULL ? NULL
			    : vrms_xml_get(pair_of(start_in(operations_of(
						       vrms_cib_resource(cib, resource)->element)),
						   vrms_cib_definition_key(path).text),
					   "value");
}

/* ---- a start operation of ours
 *
 * It hides that of the template, so it has the template's attributes and refers to its sets.  It
 * follows the template until somebody changes it. */

static const xmlNode *model_of(const xmlNode *op)
{
	return op_in(template_operations(op->parent->parent), vrms_xml_get(op, "name"));
}

static bool is_setting(const xmlAttr *attribute)
{
	const char *name = (const char *)attribute->name;

	return strcmp(name, "id") != 0 && strcmp(name, "name") != 0 &&
	       strcmp(name, "interval") != 0;
}

/* Hashes an operation's settings in any order.  Its own sets count only in a template. */
static struct vrms_cib_definition_key settings_of(const xmlNode *op, bool is_model)
{
	struct vrms_cib_definition_key settings;
	uint32_t sum = 0;

	for (const xmlAttr *at = op == NULL ? NULL : op->properties; at != NULL; at = at->next) {
		const char *name = (const char *)at->name;

		if (is_setting(at)) {
			sum +=
			    vrms_names_hash(name) ^ vrms_names_hash(vrms_xml_get(op, name) ?: "");
		}
	}
	VRMS_XML_FOR_EACH (set, op, NULL) {
		const char *id = vrms_xml_get(set, "id-ref")
				     ?: is_model ? vrms_xml_get(set, "id")
						 : NULL;

		sum += id == NULL ? 0 : vrms_names_hash(id);
	}
	snprintf(settings.text, sizeof(settings.text), "%08x", sum);
	return settings;
}

static bool is_unchanged_copy(xmlNode *op)
{
	return vrms_xml_has(pair_of(op, COPIED), "value", settings_of(op, false).text);
}

static bool lags_template(xmlNode *start)
{
	return is_unchanged_copy(start) && !vrms_xml_has(pair_of(start, COPIED), "value",
							 settings_of(model_of(start), true).text);
}

bool vrms_cib_definition_lags_template(const struct vrms_cib *cib, int resource)
{
	return lags_template(start_in(operations_of(vrms_cib_resource(cib, resource)->element)));
}

static void remove_settings(xmlNode *op)
{
	for (xmlAttr *at = op->properties, *next; at != NULL; at = next) {
		next = at->next;
		if (is_setting(at)) {
			xmlRemoveProp(at);
		}
	}
	VRMS_XML_FOR_EACH (set, op, NULL) {
		if (vrms_xml_get(set, "id-ref") != NULL) {
			vrms_xml_remove(set);
		}
	}
}

void vrms_cib_definition_copy_settings(xmlNode *op)
{
	const xmlNode *model = model_of(op);

	remove_settings(op);
	for (const xmlAttr *at = model == NULL ? NULL : model->properties; at != NULL;
	     at = at->next) {
		if (is_setting(at)) {
			vrms_xml_set(op, (const char *)at->name,
				     vrms_xml_get(model, (const char *)at->name));
		}
	}
	VRMS_XML_FOR_EACH (set, model, NULL) {
		vrms_xml_add(op, (const char *)set->name, "id-ref",
			     vrms_xml_get(set, "id") ?: vrms_xml_get(set, "id-ref"), NULL);
	}
}

/* ---- recording */

bool vrms_cib_is_migrating(const struct vrms_cib *cib, int resource)
{
	VRMS_EACH_NODE (node, cib) {
		const struct vrms_cib_run run = vrms_cib_run(cib, resource, node_at);

		if (node->is_online &&
		    (run.is_moving ||
		     (run.is_leaving && vrms_cib_is_managed(cib, resource, node_at)))) {
			return true;
		}
	}
	return false;
}

bool vrms_cib_definition_disturbs_migration(const struct vrms_cib *cib)
{
	for (int i = 0; i < vrms_cib_resource_count(cib); i++) {
		if (vrms_cib_is_migrating(cib, i)) {
			return true;
		}
	}
	return false;
}

/* Appends an element with an id that is free.  A renamed resource keeps the ids of its parts. */
static xmlNode *add(xmlNode *parent, const char *name, const char *stem, const char *ending)
{
	char id[ID_BYTES];

	snprintf(id, sizeof(id), "%s%s", stem, ending);
	for (int i = 2; vrms_xml_search(resources_of(parent), NULL, "id", id) != NULL; i++) {
		snprintf(id, sizeof(id), "%s%s-%d", stem, ending, i);
	}
	return vrms_xml_add(parent, name, "id", id, NULL);
}

/* Returns NULL if the administrator has disabled the operation, or if the resources that share the
 * list would get the settings of its owner's template. */
static xmlNode *add_start(xmlNode *primitive, const char *stem)
{
	xmlNode *list = operations_of(primitive) ?: vrms_xml_ensure(primitive, "operations");

	if (list == NULL || vrms_xml_find(list, "op", "name", "start") != NULL ||
	    (start_in(template_operations(list->parent)) != NULL &&
	     vrms_xml_search(resources_of(list), "operations", "id-ref",
			     vrms_xml_get(list, "id")) != NULL)) {
		return NULL;
	}
	xmlNode *start = add(list, "op", stem, "-start");

	vrms_xml_set(start, "name", "start");
	vrms_xml_set(start, "interval", "0s");
	return start;
}

static bool set_pair(xmlNode *start, const char *stem, const char *name, const char *value)
{
	xmlNode *pair = pair_of(start, name);

	if (pair == NULL) {
		const xmlNode *mark = pair_of(start, COPIED);

		pair = add(mark != NULL ? mark->parent : add(start, "meta_attributes", stem, ""),
			   "nvpair", stem, strcmp(name, COPIED) == 0 ? "-template" : "-version");
		vrms_xml_set(pair, "name", name);
	}
	return pair != NULL && vrms_cib_set_nvpair(pair->parent, NULL, name, value);
}

void vrms_cib_definition_record(struct vrms_cib_edit *edit, const char *resource, const char *path,
				const char *version)
{
	const struct vrms_cib_definition_key key = vrms_cib_definition_key(path);
	xmlNode *primitive = vrms_xml_search(edit->configuration, "primitive", "id", resource);
	xmlNode *present = start_in(operations_of(primitive));
	char stem[ID_BYTES - 64];

	snprintf(stem, sizeof(stem), "%s-%.500s", key.text, resource);
	xmlNode *start = present ?: primitive == NULL ? NULL : add_start(primitive, stem);

	if (start == NULL) {
		return;
	}
	if (present == NULL || lags_template(start)) {
		vrms_cib_definition_copy_settings(start);
		set_pair(start, stem, COPIED, settings_of(start, false).text);
		edit->changed = true;
	}
	edit->changed = set_pair(start, stem, key.text, version) || edit->changed;
}

static bool has_own_set(const xmlNode *op)
{
	VRMS_XML_FOR_EACH (set, op, NULL) {
		if (vrms_xml_get(set, "id") != NULL) {
			return true;
		}
	}
	return false;
}

void vrms_cib_definition_forget(xmlNode *top)
{
	VRMS_XML_FOR_EACH (child, top, NULL) {
		bool is_copy = vrms_xml_is_named(child, "op") && is_unchanged_copy(child);
		bool is_filled_set = vrms_xml_is_named(child, "meta_attributes") &&
				     vrms_xml_child(child, NULL) != NULL;

		vrms_cib_definition_forget(child);
		if (strncmp(vrms_xml_get(child, "name") ?: "", PREFIX, strlen(PREFIX)) == 0 ||
		    (is_copy && !has_own_set(child)) ||
		    (is_filled_set && vrms_xml_child(child, NULL) == NULL)) {
			vrms_xml_remove(child);
		}
	}
}
