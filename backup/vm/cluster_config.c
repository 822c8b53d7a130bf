/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/vm/cluster_config.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "backup/vm/cluster.h"
#include "cluster/definitions.h"
#include "common/alloc.h"
#include "common/format.h"
#include "common/word_list.h"
#include "common/xml.h"
#include "common/xml_read.h"
#include "pacemaker/cib_edit.h"
#include "pacemaker/cib_references.h"
#include "pacemaker/cib_sick.h"

static const char *const constraints[] = {"rsc_location", "rsc_colocation", "rsc_order",
					  "rsc_ticket"};

/* Returns the is-managed that is set in the primitive itself, or NULL. */
static const char *own_managed(const xmlNode *primitive)
{
	return vrms_xml_get(vrms_cib_edit_find_pair((xmlNode *)primitive, "meta_attributes",
						    "is-managed"),
			    "value");
}

/* ---- The resources that a constraint names */

typedef bool name_check(const void *context, const char *name);

/* Returns the first of the constraint's resources for which the check holds, or NULL. */
static const char *find_name(const xmlNode *constraint, name_check *check, const void *context)
{
	static const char *const attributes[] = {"rsc", "with-rsc", "first", "then"};

	for (size_t i = 0; i < VRMS_COUNT_OF(attributes); i++) {
		const char *name = vrms_xml_get(constraint, attributes[i]);

		if (name != NULL && check(context, name)) {
			return name;
		}
	}
	for (const xmlNode *at = constraint; at != NULL; at = vrms_xml_walk(constraint, at)) {
		const char *name = vrms_xml_get(at, "id");

		if (vrms_xml_is_named(at, "resource_ref") && name != NULL && check(context, name)) {
			return name;
		}
	}
	return NULL;
}

static bool is_same(const void *context, const char *name)
{
	return strcmp(context, name) == 0;
}

/* ---- Saving */

/* Copies the primitive, and wraps it in otherwise empty copies of the groups and clones that
 * contain it, so that a restore can put it back into them. */
static xmlNode *copy_with_place(const xmlNode *primitive, xmlDoc *document)
{
	xmlNode *made = VRMS_ALLOCATED(xmlDocCopyNode((xmlNode *)primitive, document, 1));

	for (const xmlNode *at = primitive->parent;
	     at != NULL && !vrms_xml_is_named(at, "resources"); at = at->parent) {
		xmlNode *around = VRMS_ALLOCATED(xmlDocCopyNode((xmlNode *)at, document, 2));

		xmlAddChild(around, made);
		made = around;
	}
	return made;
}

char *vrms_cluster_config(const struct vrms_cluster *cluster, const char *vm, const char *resource)
{
	const struct vrms_cib *cib = vrms_cluster_cib(cluster);
	int number = vrms_cib_find_resource(cib, resource);
	xmlDoc *document VRMS_CLEANUP(xmlFreeDocp) = vrms_xml_new("vrms-cluster-config");
	xmlNode *root = xmlDocGetRootElement(document);
	xmlNode *resources = vrms_xml_add(root, "resources", NULL);
	xmlNode *others = vrms_xml_add(root, "constraints", NULL);

	vrms_xml_set(root, "version", "1");
	vrms_xml_set(root, "vm", vm);
	vrms_xml_set(root, "resource", resource);
	if (number >= 0) {
		const struct vrms_cib_resource *own = vrms_cib_resource(cib, number);

		vrms_xml_add_copy(resources, own->template);
		xmlAddChild(resources, copy_with_place(own->element, document));
	}
	VRMS_XML_FOR_EACH (constraint, vrms_cib_section(cib, "constraints"), NULL) {
		if (find_name(constraint, is_same, resource) != NULL &&
		    !vrms_cib_sick_owns(constraint)) {
			vrms_xml_add_copy(others, constraint);
		}
	}
	return VRMS_ALLOCATED(vrms_xml_print(root, VRMS_XML_INDENT));
}

/* ---- Writing back */

/* Copies the attributes and children of `from` into `to`.  Those that only `to` has are kept. */
static void merge(xmlNode *to, const xmlNode *from, bool *changed)
{
	for (const xmlAttr *at = from->properties; at != NULL; at = at->next) {
		const char *name = (const char *)at->name, *value = vrms_xml_get(from, name);

		if (value != NULL && !vrms_xml_has(to, name, value)) {
			vrms_xml_set(to, name, value);
			*changed = true;
		}
	}
	VRMS_XML_FOR_EACH (at, from, NULL) {
		const char *name = (const char *)at->name, *id = vrms_xml_get(at, "id");
		xmlNode *own =
		    id != NULL ? vrms_xml_find(to, name, "id", id) : vrms_xml_child(to, name);

		if (own != NULL) {
			merge(own, at, changed);
		} else {
			vrms_xml_add_copy(to, at);
			*changed = true;
		}
	}
}

struct merging {
	struct vrms_cib_edit edit;
	const xmlNode *saved;     /* <vrms-cluster-config> */
	const char *resource;     /* the id of the saved resource */
	const xmlNode *primitive; /* its element in `saved` */
};

static void merging_done(struct merging *merging)
{
	vrms_cib_edit_done(&merging->edit);
}

/* Returns the group or clone that contained the primitive if it still exists, and otherwise the
 * section. */
static xmlNode *place_for(const struct merging *merging, xmlNode *resources)
{
	for (const xmlNode *at = merging->primitive->parent; at != merging->saved;
	     at = at->parent) {
		xmlNode *own = vrms_xml_search(resources, (const char *)at->name, "id",
					       vrms_xml_get(at, "id"));

		if (own != NULL) {
			return own;
		}
	}
	return resources;
}

static void merge_template(struct merging *merging, xmlNode *resources)
{
	const char *name = vrms_xml_get(merging->primitive, "template");
	const xmlNode *saved = vrms_xml_search(merging->saved, "template", "id", name);

	/* An existing template is not changed, because other resources may use it too. */
	if (saved != NULL && vrms_xml_search(resources, "template", "id", name) == NULL) {
		vrms_xml_add_copy(resources, saved);
		merging->edit.changed = true;
	}
}

static void merge_resource(struct merging *merging)
{
	xmlNode *resources = vrms_cib_edit_section(&merging->edit, "resources", "constraints");
	xmlNode *own = vrms_xml_search(resources, "primitive", "id", merging->resource), *place;

	merge_template(merging, resources);
	if (own != NULL) {
		merge(own, merging->primitive, &merging->edit.changed);
		return;
	}
	place = place_for(merging, resources);
	if (place == resources) {
		xmlAddChild(place, copy_with_place(merging->primitive, place->doc));
	} else {
		vrms_xml_add_copy(place, merging->primitive);
	}
	merging->edit.changed = true;
}

bool vrms_cluster_config_has(const struct vrms_cib *cib, const char *id)
{
	return vrms_xml_search(vrms_xml_child(vrms_cib_root(cib), "configuration"), NULL, "id",
			       id) != NULL;
}

/* A constraint may name its own resource, and any element of the configuration, such as a tag. */
struct present {
	const xmlNode *configuration;
	const char *own;
};

static bool is_missing(const void *context, const char *name)
{
	const struct present *present = context;

	return strcmp(name, present->own) != 0 &&
	       vrms_xml_search(present->configuration, NULL, "id", name) == NULL;
}

const char *vrms_cluster_config_missing_resource(const struct vrms_cib *cib,
						 const xmlNode *constraint, const char *own)
{
	const struct present present = {vrms_xml_child(vrms_cib_root(cib), "configuration"), own};

	return find_name(constraint, is_missing, &present);
}

void vrms_cluster_config_adopt(char **config, const char *other)
{
	xmlDoc *own VRMS_CLEANUP(xmlFreeDocp) = vrms_xml_parse(*config);
	xmlDoc *theirs VRMS_CLEANUP(xmlFreeDocp) = vrms_xml_parse(other);
	xmlNode *root = xmlDocGetRootElement(own), *to = vrms_xml_child(root, "constraints");
	const char *resource = vrms_xml_get(root, "resource");

	if (theirs == NULL || to == NULL || resource == NULL) {
		return;
	}
	VRMS_XML_FOR_EACH (at, vrms_xml_child(xmlDocGetRootElement(theirs), "constraints"), NULL) {
		if (find_name(at, is_same, resource) != NULL &&
		    vrms_xml_search(to, (const char *)at->name, "id", vrms_xml_get(at, "id")) ==
			NULL) {
			vrms_xml_add_copy(to, at);
		}
	}
	free(*config);
	*config = VRMS_ALLOCATED(vrms_xml_print(root, VRMS_XML_INDENT));
}

void vrms_cluster_config_follow_rename(char **config, const char *taken_as, const char *vm,
				       const char *id)
{
	xmlDoc *document VRMS_CLEANUP(xmlFreeDocp) = vrms_xml_parse(*config);
	xmlNode *root = xmlDocGetRootElement(document);

	if (id == NULL && vrms_xml_has(root, "resource", taken_as) &&
	    xmlValidateNCName((const xmlChar *)vm, 0) == 0) {
		id = vm;
	}
	if (id == NULL || vrms_xml_get(root, "resource") == NULL) {
		return;
	}
	vrms_cib_rename(root, vrms_xml_get(root, "resource"), id);
	vrms_xml_set(root, "resource", id);
	for (xmlNode *at = root; at != NULL; at = vrms_xml_walk(root, at)) {
		if (vrms_xml_has(at, "value",
				 vrms_format(VRMS_DEFINITIONS_FOLDER "/%s.xml", taken_as).text)) {
			vrms_xml_set(at, "value",
				     vrms_format(VRMS_DEFINITIONS_FOLDER "/%s.xml", id).text);
		}
	}
	free(*config);
	*config = VRMS_ALLOCATED(vrms_xml_print(root, VRMS_XML_INDENT));
}

static void merge_constraints(struct merging *merging)
{
	xmlNode *section = vrms_cib_edit_section(&merging->edit, "constraints", "fencing-topology");
	const struct present present = {merging->edit.configuration, merging->resource};

	for (size_t i = 0; i < VRMS_COUNT_OF(constraints); i++) {
		VRMS_XML_FOR_EACH (at, vrms_xml_child(merging->saved, "constraints"),
				   constraints[i]) {
			const char *id = vrms_xml_get(at, "id");
			xmlNode *own = vrms_xml_search(section, constraints[i], "id", id);

			if (id == NULL || find_name(at, is_same, merging->resource) == NULL ||
			    (own != NULL && find_name(own, is_same, merging->resource) == NULL) ||
			    find_name(at, is_missing, &present) != NULL) {
				continue;
			}
			if (own != NULL) {
				merge(own, at, &merging->edit.changed);
			} else {
				vrms_xml_add_copy(section, at);
				merging->edit.changed = true;
			}
		}
	}
}

/* Checks that the resource uses one of the agents for VMs, because Pacemaker runs a resource's
 * agent as root on every node.  may_be_absent accepts a resource that does not exist yet. */
static int check_resource(const struct merging *merging, bool may_be_absent,
			  struct vrms_error *error)
{
	struct vrms_cib *cib VRMS_CLEANUP(vrms_cib_freep) = NULL;
	int rc = vrms_cib_from_tree(merging->edit.root, "CIB", &cib, error);
	int number = rc < 0 ? VRMS_CIB_NONE : vrms_cib_find_resource(cib, merging->resource);
	const struct vrms_cib_resource *resource =
	    number < 0 ? NULL : vrms_cib_resource(cib, number);

	if (rc < 0 || (resource == NULL && may_be_absent)) {
		return rc;
	}
	if (resource == NULL || !vrms_cib_is_vm(cib, number) ||
	    !vrms_text_is(resource->class, "ocf") ||
	    (!vrms_text_is(resource->provider, "vrms") &&
	     !vrms_text_is(resource->provider, "heartbeat"))) {
		return vrms_error_set(error, -EPERM, "resource '%s' runs no VM", merging->resource);
	}
	return 0;
}

static int merge_all(struct merging *merging, char **ret_text, struct vrms_error *error)
{
	merging->resource = vrms_xml_get(merging->saved, "resource");
	merging->primitive = vrms_xml_search(vrms_xml_child(merging->saved, "resources"),
					     "primitive", "id", merging->resource);
	if (!vrms_xml_is_named(merging->saved, "vrms-cluster-config") ||
	    merging->primitive == NULL) {
		return vrms_error_set(error, -EBADMSG, "names no resource that it holds");
	}
	int rc = check_resource(merging, true, error);

	if (rc < 0) {
		return rc;
	}
	merge_resource(merging);
	rc = check_resource(merging, false, error);
	if (rc < 0) {
		return rc;
	}
	merge_constraints(merging);
	return vrms_cib_edit_text(&merging->edit, ret_text, error);
}

int vrms_cluster_config_merge(const char *cib, const char *config, char **ret_text,
			      bool *ret_sets_managed, struct vrms_error *error)
{
	xmlDoc *saved VRMS_CLEANUP(xmlFreeDocp) = NULL;

	if (vrms_xml_read(config, strlen(config), "saved text", &saved, error) < 0) {
		return -EBADMSG;
	}
	struct merging merging VRMS_CLEANUP(merging_done) = {.saved = xmlDocGetRootElement(saved)};
	int rc = vrms_cib_edit_open(&merging.edit, cib, error);

	if (rc < 0) {
		return rc;
	}
	rc = merge_all(&merging, ret_text, error);
	if (rc < 0) {
		return rc;
	}
	*ret_sets_managed = own_managed(merging.primitive) != NULL;
	return 0;
}
