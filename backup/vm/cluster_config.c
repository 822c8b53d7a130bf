/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/vm/cluster_config.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "backup/vm/cluster.h"
#include "backup/vm/definition_xml.h"
#include "common/xml_read.h"
#include "pacemaker/cib_change.h"
#include "pacemaker/cib_edit.h"

enum { TRIES = 20 }; /* the status section of a busy cluster changes several times a second */

static const char *const constraints[] = {"rsc_location", "rsc_colocation", "rsc_order",
					  "rsc_ticket"};

const char *vrms_cluster_own_managed(const xmlNode *primitive)
{
	return vrms_xml_get(vrms_cib_edit_find_pair((xmlNode *)primitive, "meta_attributes",
						    "is-managed"),
			    "value");
}

/* ---- who is named */

typedef bool name_check(const void *context, const char *name);

/* Of the resources that a constraint names: does the check hold for one, or for all? */
static bool check_resource_names(const xmlNode *constraint, name_check *check, const void *context,
				 bool is_all)
{
	static const char *const attributes[] = {"rsc", "with-rsc", "first", "then"};

	for (size_t i = 0; i < VRMS_COUNT_OF(attributes); i++) {
		const char *name = vrms_xml_get(constraint, attributes[i]);

		if (name != NULL && check(context, name) != is_all) {
			return !is_all;
		}
	}
	for (const xmlNode *at = constraint; at != NULL; at = vrms_xml_walk(constraint, at)) {
		const char *name =
		    vrms_xml_is_named(at, "resource_ref") ? vrms_xml_get(at, "id") : NULL;

		if (name != NULL && check(context, name) != is_all) {
			return !is_all;
		}
	}
	return is_all;
}

static bool is_same(const void *context, const char *name)
{
	return strcmp(context, name) == 0;
}

/* ---- saving */

static xmlNode *add_copy(xmlNode *to, const xmlNode *from)
{
	xmlNode *made = xmlDocCopyNode((xmlNode *)from, to->doc, 1);

	return made == NULL ? NULL : xmlAddChild(to, made);
}

/* A copy of the primitive, in bare copies of the groups and clones around it up to the section, so
 * that it finds its place.  NULL: out of memory. */
static xmlNode *copy_with_place(const xmlNode *primitive, xmlDoc *document)
{
	xmlNode *made = xmlDocCopyNode((xmlNode *)primitive, document, 1);

	for (const xmlNode *at = primitive->parent;
	     made != NULL && at != NULL && !vrms_xml_is_named(at, "resources"); at = at->parent) {
		xmlNode *around = xmlDocCopyNode((xmlNode *)at, document, 2);

		if (around != NULL) {
			xmlAddChild(around, made);
		}
		made = around;
	}
	return made;
}

static bool save_resource(const struct vrms_cib *cib, int number, xmlNode *to)
{
	const struct vrms_cib_resource *resource = vrms_cib_resource(cib, number);
	xmlNode *made;

	if (resource->template != NULL && add_copy(to, resource->template) == NULL) {
		return false;
	}
	made = copy_with_place(resource->element, to->doc);
	return made != NULL && xmlAddChild(to, made) != NULL;
}

static bool save_constraints(const struct vrms_cib *cib, const char *resource, xmlNode *to)
{
	const xmlNode *section = vrms_cib_section(cib, "constraints");

	for (const xmlNode *at = section == NULL ? NULL : section->children; at != NULL;
	     at = at->next) {
		if (at->type == XML_ELEMENT_NODE &&
		    check_resource_names(at, is_same, resource, false) &&
		    add_copy(to, at) == NULL) {
			return false;
		}
	}
	return true;
}

static char *print(xmlNode *node)
{
	xmlBuffer *buffer = xmlBufferCreate();
	char *text = NULL;

	if (buffer != NULL && xmlNodeDump(buffer, node->doc, node, 0, 1) >= 0) {
		text = strdup((const char *)xmlBufferContent(buffer));
	}
	xmlBufferFree(buffer);
	return text;
}

int vrms_cluster_config_save(const struct vrms_cib *cib, const char *vm, const char *resource,
			     char **ret_text, struct vrms_error *error)
{
	int number = vrms_cib_find_resource(cib, resource);
	xmlDoc *document = xmlNewDoc((const xmlChar *)"1.0");
	xmlNode *root = xmlNewDocNode(document, NULL, (const xmlChar *)"vrms-cluster-config", NULL);
	char *text = NULL;

	if (document != NULL && root != NULL) {
		xmlDocSetRootElement(document, root);
		vrms_cib_edit_set(root, "version", "1");
		vrms_cib_edit_set(root, "vm", vm);
		vrms_cib_edit_set(root, "resource", resource);
		xmlNode *resources = xmlNewChild(root, NULL, (const xmlChar *)"resources", NULL);
		xmlNode *others = xmlNewChild(root, NULL, (const xmlChar *)"constraints", NULL);

		if (resources != NULL && others != NULL &&
		    (number < 0 || save_resource(cib, number, resources)) &&
		    save_constraints(cib, resource, others)) {
			text = print(root);
		}
	}
	xmlFreeDoc(document);
	if (text == NULL) {
		return vrms_error_set(error, -ENOMEM, "out of memory");
	}
	*ret_text = text;
	return 0;
}

/* ---- writing back */

/* The element of that name and id, anywhere in a section. */
static xmlNode *find(xmlNode *section, const char *name, const char *id)
{
	for (const xmlNode *at = section; at != NULL; at = vrms_xml_walk(section, at)) {
		if (vrms_xml_is_named(at, name) && vrms_xml_has(at, "id", id)) {
			return (xmlNode *)at;
		}
	}
	return NULL;
}

/* What `from` says counts in `to`; what only `to` says stays. */
static void merge(xmlNode *to, const xmlNode *from, bool *changed)
{
	for (const xmlAttr *at = from->properties; at != NULL; at = at->next) {
		const char *name = (const char *)at->name, *value = vrms_xml_get(from, name);

		if (value != NULL && !vrms_xml_has(to, name, value)) {
			vrms_cib_edit_set(to, name, value);
			*changed = true;
		}
	}
	for (const xmlNode *at = from->children; at != NULL; at = at->next) {
		const char *id = at->type == XML_ELEMENT_NODE ? vrms_xml_get(at, "id") : NULL;
		xmlNode *own = vrms_cib_child(to, (const char *)at->name);

		if (at->type != XML_ELEMENT_NODE) {
			continue;
		}
		while (id != NULL && own != NULL && !vrms_xml_has(own, "id", id)) {
			own = vrms_cib_next(own, (const char *)at->name);
		}
		if (own != NULL) {
			merge(own, at, changed);
		} else {
			add_copy(to, at);
			*changed = true;
		}
	}
}

struct merging {
	struct vrms_cib_edit edit;
	const xmlNode *saved;     /* <vrms-cluster-config> */
	const char *resource;     /* its id */
	const xmlNode *primitive; /* of the saved text */
};

/* Into the group that held it, when that is still there; else by itself. */
static xmlNode *place_for(const struct merging *merging, xmlNode *resources)
{
	for (const xmlNode *at = merging->primitive->parent; at != merging->saved;
	     at = at->parent) {
		const char *id = vrms_xml_get(at, "id");
		xmlNode *own = id == NULL ? NULL : find(resources, (const char *)at->name, id);

		if (own != NULL) {
			return own;
		}
	}
	return resources;
}

static void merge_template(struct merging *merging, xmlNode *resources)
{
	const char *name = vrms_xml_get(merging->primitive, "template");
	const xmlNode *saved =
	    name == NULL ? NULL : find((xmlNode *)merging->saved, "template", name);

	/* One that is there may be others' as well, and stays as it is. */
	if (saved != NULL && find(resources, "template", name) == NULL) {
		add_copy(resources, saved);
		merging->edit.changed = true;
	}
}

static void merge_resource(struct merging *merging)
{
	xmlNode *resources = vrms_cib_edit_section(&merging->edit, "resources", "constraints");
	xmlNode *own = find(resources, "primitive", merging->resource), *place;

	merge_template(merging, resources);
	if (own != NULL) {
		merge(own, merging->primitive, &merging->edit.changed);
		return;
	}
	place = place_for(merging, resources);
	if (place == resources) {
		xmlAddChild(place, copy_with_place(merging->primitive, place->doc));
	} else {
		add_copy(place, merging->primitive);
	}
	merging->edit.changed = true;
}

/* Does the cluster have it: a resource, a template or a tag? */
static bool has_id(const void *context, const char *name)
{
	const xmlNode *configuration = context;

	for (const xmlNode *at = configuration; at != NULL; at = vrms_xml_walk(configuration, at)) {
		if (vrms_xml_has(at, "id", name)) {
			return true;
		}
	}
	return false;
}

bool vrms_cluster_config_has(const struct vrms_cib *cib, const char *id)
{
	return has_id(vrms_xml_child(vrms_cib_root(cib), "configuration"), id);
}

struct missing_resource {
	const struct vrms_cib *cib;
	const char *own, **ret_name;
};

static bool is_missing(const void *context, const char *name)
{
	const struct missing_resource *missing_resource = context;

	*missing_resource->ret_name = name;
	return strcmp(name, missing_resource->own) != 0 &&
	       !vrms_cluster_config_has(missing_resource->cib, name);
}

const char *vrms_cluster_config_missing_resource(const struct vrms_cib *cib,
						 const xmlNode *constraint, const char *own)
{
	const char *name = NULL;
	struct missing_resource missing_resource = {cib, own, &name};

	return check_resource_names(constraint, is_missing, &missing_resource, false) ? name : NULL;
}

int vrms_cluster_config_adopt(char **config, const char *other, struct vrms_error *error)
{
	xmlDocPtr own VRMS_CLEANUP(xmlFreeDocp) = NULL;
	xmlDocPtr theirs VRMS_CLEANUP(xmlFreeDocp) = NULL;
	int rc = vrms_xml_read(*config, strlen(*config), "cluster.xml", &own, error);
	xmlNode *root = xmlDocGetRootElement(own), *to = vrms_cib_child(root, "constraints");
	const char *resource = vrms_xml_get(root, "resource");
	char *text;

	rc = rc < 0 ? rc : vrms_xml_read(other, strlen(other), "cluster.xml", &theirs, error);
	if (rc < 0 || to == NULL || resource == NULL) {
		return rc;
	}
	for (xmlNode *at =
		 xmlFirstElementChild(vrms_cib_child(xmlDocGetRootElement(theirs), "constraints"));
	     at != NULL; at = xmlNextElementSibling(at)) {
		if (check_resource_names(at, is_same, resource, false) &&
		    find(to, (const char *)at->name, vrms_xml_get(at, "id")) == NULL) {
			add_copy(to, at);
		}
	}
	text = print(root);
	if (text == NULL) {
		return vrms_error_set(error, -ENOMEM, "out of memory");
	}
	free(*config);
	*config = text;
	return 0;
}

static void merge_constraints(struct merging *merging)
{
	xmlNode *section = vrms_cib_edit_section(&merging->edit, "constraints", "fencing-topology");

	for (size_t i = 0; i < VRMS_COUNT_OF(constraints); i++) {
		for (const xmlNode *at =
			 vrms_xml_child(vrms_xml_child(merging->saved, "constraints"),
					constraints[i]);
		     at != NULL; at = vrms_xml_next(at, constraints[i])) {
			const char *id = vrms_xml_get(at, "id");
			xmlNode *own = id == NULL ? NULL : find(section, constraints[i], id);

			if (id == NULL ||
			    !check_resource_names(at, is_same, merging->resource, false) ||
			    (own != NULL &&
			     !check_resource_names(own, is_same, merging->resource, false)) ||
			    !check_resource_names(at, has_id, merging->edit.configuration, true)) {
				continue;
			}
			if (own != NULL) {
				merge(own, at, &merging->edit.changed);
			} else {
				add_copy(section, at);
				merging->edit.changed = true;
			}
		}
	}
}

/* Pacemaker runs a resource's agent as root on every node.  may_be_absent: when it is not there
 * yet. */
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
	if (resource == NULL || !vrms_cib_is_vm(cib, number) || resource->provider == NULL ||
	    resource->class == NULL || strcmp(resource->class, "ocf") != 0 ||
	    (strcmp(resource->provider, "vrms") != 0 &&
	     strcmp(resource->provider, "heartbeat") != 0)) {
		return vrms_error_set(error, -EPERM, "resource '%s' runs no VM", merging->resource);
	}
	return 0;
}

static int merge_all(struct merging *merging, char **ret_text, struct vrms_error *error)
{
	int rc;

	merging->resource = vrms_xml_get(merging->saved, "resource");
	merging->primitive = merging->resource == NULL
				 ? NULL
				 : find((xmlNode *)vrms_xml_child(merging->saved, "resources"),
					"primitive", merging->resource);
	if (!vrms_xml_is_named(merging->saved, "vrms-cluster-config") ||
	    merging->primitive == NULL) {
		return vrms_error_set(error, -EBADMSG, "names no resource that it holds");
	}
	rc = check_resource(merging, true, error);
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
	struct merging merging = {.resource = NULL};
	xmlDoc *saved = NULL;
	int rc = vrms_xml_read(config, strlen(config), "saved text", &saved, error);

	if (rc < 0) {
		return -EBADMSG;
	}
	merging.saved = xmlDocGetRootElement(saved);
	rc = vrms_cib_edit_open(&merging.edit, cib, error);
	rc = rc < 0 ? rc : merge_all(&merging, ret_text, error);
	if (rc == 0) {
		*ret_sets_managed = vrms_cluster_own_managed(merging.primitive) != NULL;
	}
	vrms_cib_edit_done(&merging.edit);
	xmlFreeDoc(saved);
	return rc;
}

int vrms_cluster_put_config(const char *text, bool *ret_sets_managed, struct vrms_error *error)
{
	int rc = -ESTALE;

	for (int i = 0; i < TRIES && rc == -ESTALE; i++) {
		char *before VRMS_CLEANUP(vrms_freep) = NULL;
		char *after VRMS_CLEANUP(vrms_freep) = NULL;

		rc = vrms_cib_fetch(&before, error);
		rc = rc < 0
			 ? rc
			 : vrms_cluster_config_merge(before, text, &after, ret_sets_managed, error);
		if (rc == 0 && after != NULL) {
			rc = vrms_cib_change(before, after, error);
		}
	}
	return rc < 0 ? vrms_error_wrap(error, rc, "cluster configuration") : 0;
}
