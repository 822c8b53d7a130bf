/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Lists the resources, and reads whether Pacemaker manages them and wants them to run. */
#include <errno.h>
#include <strings.h>

#include "common/array.h"
#include "common/word_list.h"
#include "common/xml.h"
#include "pacemaker/cib_data.h"
#include "pacemaker/cib_migration.h"

static const struct {
	const char *name;
	enum vrms_cib_resource_kind kind;
} kinds[] = {
    {"primitive", VRMS_CIB_PRIMITIVE}, {"group", VRMS_CIB_GROUP},   {"clone", VRMS_CIB_CLONE},
    {"master", VRMS_CIB_CLONE},        {"bundle", VRMS_CIB_BUNDLE},
};

static const xmlNode *template_of(const struct vrms_cib *cib, const xmlNode *element)
{
	const char *name = vrms_xml_get(element, "template");
	int index = name == NULL ? -1 : vrms_names_find(&cib->templates, name);

	return index < 0 ? NULL : cib->template[index];
}

/* Returns the new resource's number, or -ENOMEM. */
static int add_resource(struct vrms_cib *cib, const xmlNode *element,
			enum vrms_cib_resource_kind kind, int parent)
{
	int number = cib->resource_count;
	struct vrms_cib_resource *resource = VRMS_TRY_APPEND(cib->resource, cib->resource_count);
	const xmlNode *template = template_of(cib, element);

	if (resource == NULL) {
		return -ENOMEM;
	}
	*resource = (struct vrms_cib_resource){
	    .id = vrms_xml_get(element, "id"),
	    .kind = kind,
	    .class = vrms_xml_get(element, "class") ?: vrms_xml_get(template, "class"),
	    .provider = vrms_xml_get(element, "provider") ?: vrms_xml_get(template, "provider"),
	    .type = vrms_xml_get(element, "type") ?: vrms_xml_get(template, "type"),
	    .element = element,
	    .template = template,
	    .line = vrms_xml_line(element),
	    .parent = parent,
	    .top = parent < 0 ? number : cib->resource[parent].top,
	};
	return number;
}

/* Adds the resources inside an element, recursively.  No CIB that Pacemaker accepts nests them
 * deeper than the limit. */
static int add_inside(struct vrms_cib *cib, const xmlNode *around, int parent, int depth)
{
	VRMS_XML_FOR_EACH (at, depth > 4 ? NULL : around, NULL) {
		for (size_t i = 0; i < VRMS_COUNT_OF(kinds); i++) {
			if (!vrms_xml_is_named(at, kinds[i].name) ||
			    vrms_xml_get(at, "id") == NULL) {
				continue;
			}
			int number = add_resource(cib, at, kinds[i].kind, parent);

			if (number < 0 || (kinds[i].kind != VRMS_CIB_PRIMITIVE &&
					   add_inside(cib, at, number, depth + 1) < 0)) {
				return -ENOMEM;
			}
			break;
		}
	}
	return 0;
}

static void read_destinations(struct vrms_cib *cib)
{
	VRMS_XML_FOR_EACH (record, vrms_xml_child(cib->root, "status"), VRMS_CIB_RECORD) {
		const char *id = vrms_xml_get(record, "id") ?: "";
		int vm = vrms_starts_with(id, VRMS_CIB_MIGRATION_PREFIX)
			     ? vrms_cib_find_resource(cib, id + strlen(VRMS_CIB_MIGRATION_PREFIX))
			     : VRMS_CIB_NONE;

		if (vm >= 0 && vrms_cib_is_vm(cib, vm)) {
			bool is_copying = vrms_xml_has(record, "copying", "true");

			cib->resource[vm].destination =
			    vrms_xml_get(record, is_copying ? "source" : "target");
		}
	}
}

int vrms_cib_add_resources(struct vrms_cib *cib)
{
	if (add_inside(cib, cib->resources, VRMS_CIB_NONE, 0) < 0) {
		return -ENOMEM;
	}
	int count = cib->resource_count;

	cib->resource_of = calloc((size_t)count + 1, sizeof(int));
	if (cib->resource_of == NULL || vrms_names_init(&cib->resource_ids, count) < 0) {
		return -ENOMEM;
	}
	for (int i = 0; i < count; i++) {
		if (vrms_names_find(&cib->resource_ids, cib->resource[i].id) < 0) {
			cib->resource_of[vrms_names_add(&cib->resource_ids, cib->resource[i].id)] =
			    i;
		}
	}
	read_destinations(cib);
	return 0;
}

int vrms_cib_resource_count(const struct vrms_cib *cib)
{
	return cib->resource_count;
}

const struct vrms_cib_resource *vrms_cib_resource(const struct vrms_cib *cib, int resource)
{
	return &cib->resource[resource];
}

int vrms_cib_find_resource(const struct vrms_cib *cib, const char *id)
{
	int index = id == NULL ? -1 : vrms_names_find(&cib->resource_ids, id);

	return index < 0 ? VRMS_CIB_NONE : cib->resource_of[index];
}

bool vrms_cib_is_vm_agent(const char *type)
{
	static const char *const types[] = {"VirtualMachine", "VirtualDomain", "Xen"};

	return type != NULL && VRMS_WORD_LIST_HAS(types, type);
}

bool vrms_cib_is_vm(const struct vrms_cib *cib, int resource)
{
	return vrms_cib_is_vm_agent(cib->resource[resource].type);
}

int vrms_cib_next_vm(const struct vrms_cib *cib, int resource)
{
	for (; cib != NULL && resource < cib->resource_count; resource++) {
		if (vrms_cib_is_vm(cib, resource)) {
			return resource;
		}
	}
	return VRMS_CIB_NONE;
}

bool vrms_cib_is_promotable(const struct vrms_cib *cib, int resource)
{
	return vrms_xml_is_named(cib->resource[resource].element, "master") ||
	       (cib->resource[resource].kind == VRMS_CIB_CLONE &&
		vrms_cib_is_true(vrms_cib_meta(cib, resource, "promotable"), false));
}

bool vrms_cib_is_managed(const struct vrms_cib *cib, int resource, int node)
{
	return vrms_cib_is_true(vrms_cib_meta(cib, resource, "is-managed"), true) &&
	       !vrms_cib_is_true(vrms_cib_meta(cib, resource, "maintenance"), false) &&
	       (node < 0 || !vrms_cib_node(cib, node)->is_maintenance);
}

bool vrms_cib_is_stopped(const struct vrms_cib *cib, int resource)
{
	const char *role = vrms_cib_meta(cib, resource, "target-role");

	return role != NULL && strcasecmp(role, "Stopped") == 0;
}

/* ---- names in constraints */

int vrms_cib_each_named(const struct vrms_cib *cib, const char *name,
			int (*take)(void *context, int resource), void *context)
{
	int resource = vrms_cib_find_resource(cib, name), rc = 0;
	int template = name == NULL ? -1 : vrms_names_find(&cib->templates, name);
	int tag = name == NULL ? -1 : vrms_names_find(&cib->tags, name);

	if (name == NULL || resource >= 0) {
		return name == NULL ? 0 : take(context, resource);
	}
	for (int i = 0; template >= 0 && i < cib->resource_count && rc == 0; i++) {
		rc = cib->resource[i].template == cib->template[template] ? take(context, i) : 0;
	}
	VRMS_XML_FOR_EACH (ref, tag >= 0 ? cib->tag[tag] : NULL, "obj_ref") {
		resource = vrms_cib_find_resource(cib, vrms_xml_get(ref, "id"));
		if (rc == 0 && resource >= 0) {
			rc = take(context, resource);
		}
	}
	return rc;
}
