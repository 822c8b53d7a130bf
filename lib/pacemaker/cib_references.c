/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "pacemaker/cib_references.h"

#include <fnmatch.h>
#include <string.h>

#include "common/alloc.h"
#include "common/format.h"
#include "pacemaker/cib_start_order.h"

bool vrms_cib_is_reference(const xmlNode *element)
{
	return vrms_xml_is_named(element, "resource_ref") || vrms_xml_is_named(element, "obj_ref");
}

/* The names are the attributes of type IDREF in Pacemaker's schemas for constraints, tags and
 * ACLs. */
const char *vrms_cib_refers_to(const xmlNode *element, const char *id)
{
	static const char *const names[] = {"rsc", "with-rsc", "first", "then", "reference"};

	for (size_t i = 0; i < VRMS_COUNT_OF(names); i++) {
		if (vrms_xml_has(element, names[i], id)) {
			return names[i];
		}
	}
	return vrms_cib_is_reference(element) && vrms_xml_has(element, "id", id) ? "id" : NULL;
}

/* The options of "vrms vm" find their constraints by ids that have the resources' in them. */
static void name_constraint(xmlNode *element)
{
	const char *id = vrms_xml_get(element, "id") ?: "",
		   *own = vrms_xml_get(element, "rsc") ?: vrms_xml_get(element, "then"),
		   *other = vrms_xml_get(element, "with-rsc") ?: vrms_xml_get(element, "first");

	if (own != NULL &&
	    fnmatch("vrms-@(any|only|prefer|with|after|off|crash)-*", id, FNM_EXTMATCH) == 0) {
		vrms_xml_set(element, "id",
			     vrms_format("%.*s-%s%s%s",
					 (int)(strchr(id + strlen("vrms-"), '-') - id), id, own,
					 other != NULL ? "--" : "", other ?: "")
				 .text);
	}
}

/* Release 0.3 has kept the start order in a list of ids in the parameter "after". */
static void rename_in_list(xmlNode *pair, const char *old, const char *new)
{
	char *words VRMS_CLEANUP(vrms_freep) = vrms_xstrdup(vrms_xml_get(pair, "value") ?: "");
	struct vrms_format list = {""};
	bool has_it = false;

	for (char *rest, *word = strtok_r(words, " ,", &rest); word != NULL;
	     word = strtok_r(NULL, " ,", &rest)) {
		bool is_it = strcmp(word, old) == 0;

		vrms_format_append(&list, " %s", is_it ? new : word);
		has_it |= is_it;
	}
	if (has_it) {
		vrms_xml_set(pair, "value", list.text + 1);
	}
}

void vrms_cib_rename(xmlNode *top, const char *old, const char *new)
{
	if (strcmp(old, new) == 0) {
		return;
	}
	for (xmlNode *at = top; at != NULL; at = vrms_xml_walk(top, at)) {
		if (vrms_xml_is_named(at, "primitive") && vrms_xml_has(at, "id", old)) {
			vrms_xml_set(at, "id", new);
		}
		for (const char *name; (name = vrms_cib_refers_to(at, old)) != NULL;) {
			vrms_xml_set(at, name, new);
			name_constraint(at);
		}
		if (vrms_xml_is_named(at, "nvpair") && vrms_xml_has(at, "name", VRMS_CIB_AFTER)) {
			rename_in_list(at, old, new);
		}
	}
}
