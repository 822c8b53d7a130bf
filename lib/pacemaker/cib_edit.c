/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "pacemaker/cib_edit.h"

#include <errno.h>
#include <inttypes.h>
#include <libxml/c14n.h>
#include <stdio.h>
#include <string.h>

#include "common/parse.h"
#include "common/xml_read.h"

int vrms_cib_edit_open(struct vrms_cib_edit *edit, const char *text, struct vrms_error *error)
{
	*edit = (struct vrms_cib_edit){0};
	int rc = vrms_xml_read(text, strlen(text), "CIB", &edit->document, error);

	if (rc < 0) {
		return rc;
	}
	edit->root = xmlDocGetRootElement(edit->document);
	edit->configuration = vrms_xml_child(edit->root, "configuration");
	return edit->configuration == NULL ? vrms_error_set(error, -EINVAL, "not a CIB") : 0;
}

void vrms_cib_edit_done(struct vrms_cib_edit *edit)
{
	xmlFreeDoc(VRMS_TAKE(edit->document));
}

static void raise_epoch(xmlNode *root)
{
	int64_t epoch = vrms_int_or(vrms_xml_get(root, "epoch"), 0, INT64_MAX - 1, -1);
	char raised[24];

	if (epoch < 0) {
		return; /* a file that no cluster has counted */
	}
	snprintf(raised, sizeof(raised), "%" PRId64, epoch + 1);
	vrms_xml_set(root, "epoch", raised);
	vrms_xml_set(root, "num_updates", "0");
}

int vrms_cib_edit_text(struct vrms_cib_edit *edit, char **ret_text, struct vrms_error *error)
{
	if (!edit->changed) {
		*ret_text = NULL;
		return 0;
	}
	raise_epoch(edit->root);
	*ret_text = vrms_xml_print_document(edit->document, 0);
	return *ret_text == NULL ? vrms_error_set(error, -ENOMEM, "out of memory") : 0;
}

bool vrms_cib_edit_begins(const xmlNode *element, const char *prefix)
{
	const char *id = vrms_xml_get(element, "id");

	return id != NULL && strncmp(id, prefix, strlen(prefix)) == 0;
}

xmlNode *vrms_cib_edit_section(struct vrms_cib_edit *edit, const char *name, const char *before)
{
	xmlNode *found = vrms_xml_child(edit->configuration, name);
	xmlNode *next = before == NULL ? NULL : vrms_xml_child(edit->configuration, before);

	if (found != NULL) {
		return found;
	}
	found = xmlNewNode(NULL, (const xmlChar *)name);
	return next != NULL ? xmlAddPrevSibling(next, found)
			    : xmlAddChild(edit->configuration, found);
}

bool vrms_cib_set_nvpair(xmlNode *set, const char *id, const char *name, const char *value)
{
	xmlNode *pair = vrms_cib_nvpair(set, name);
	char made_id[1024];

	if (vrms_xml_has(pair, "value", value)) {
		return false;
	}
	if (pair == NULL) {
		snprintf(made_id, sizeof(made_id), "%s-%s", vrms_xml_get(set, "id") ?: "", name);
		pair = vrms_xml_add(set, "nvpair", "id", id ?: made_id, "name", name, NULL);
	}
	vrms_xml_set(pair, "value", value);
	return true;
}

xmlNode *vrms_cib_edit_find_pair(xmlNode *parent, const char *sets, const char *name)
{
	xmlNode *pair = NULL;

	VRMS_XML_FOR_EACH (set, parent, sets) {
		pair = pair ?: vrms_cib_nvpair(set, name);
	}
	return pair;
}

/* Other resources share a set or an nvpair by its id (Pacemaker Explained, "Reusing Rules, Options
 * and Sets of Operations"). */
static bool is_shared(const struct vrms_cib_edit *edit, const xmlNode *element)
{
	return vrms_xml_search(edit->configuration, NULL, "id-ref", vrms_xml_get(element, "id")) !=
	       NULL;
}

xmlNode *vrms_cib_edit_own_pair(const struct vrms_cib_edit *edit, const xmlNode *resource,
				const char *sets, const char *name)
{
	VRMS_XML_FOR_EACH (set, resource, sets) {
		xmlNode *pair = vrms_cib_nvpair(set, name);

		if (pair != NULL && !is_shared(edit, set) && !is_shared(edit, pair)) {
			return pair;
		}
	}
	return NULL;
}

void vrms_cib_edit_pair(struct vrms_cib_edit *edit, xmlNode *resource, const char *sets,
			const char *name, const char *value)
{
	xmlNode *pair = vrms_cib_edit_own_pair(edit, resource, sets, name);
	xmlNode *set = pair != NULL ? pair->parent : NULL;
	bool must_override = vrms_cib_edit_find_pair(resource, sets, name) != NULL;
	char id[1024];

	snprintf(id, sizeof(id), "%s-vrms-%s", vrms_xml_get(resource, "id") ?: "", name);
	VRMS_XML_FOR_EACH (at, resource, sets) {
		if (set == NULL && !must_override && vrms_xml_get(at, "id") != NULL &&
		    vrms_xml_child(at, "rule") == NULL && !is_shared(edit, at)) {
			set = at;
		}
	}
	if (value[0] != '\0') {
		set = set
			  ?: vrms_xml_add(resource, sets, "id", id, "score",
					  must_override ? "INFINITY" : NULL, NULL);
		edit->changed |= vrms_cib_set_nvpair(set, NULL, name, value);
	} else if (pair != NULL) {
		bool is_last = vrms_xml_has(set, "id", id) && xmlChildElementCount(set) == 1;

		vrms_xml_remove(is_last ? set : pair);
		edit->changed = true;
	}
}

void vrms_cib_edit_property(struct vrms_cib_edit *edit, const char *set_id, const char *id,
			    const char *name, const char *value)
{
	const char *sets = "cluster_property_set";
	xmlNode *config = vrms_cib_edit_section(edit, "crm_config", "nodes");

	if (value != NULL && vrms_cib_edit_find_pair(config, sets, name) == NULL) {
		xmlNode *own = vrms_xml_find(config, sets, "id", set_id)
				   ?: vrms_xml_add(config, sets, "id", set_id, NULL);

		edit->changed |= vrms_cib_set_nvpair(own, id, name, value);
	}
	VRMS_XML_FOR_EACH (set, config, sets) {
		xmlNode *pair = vrms_cib_nvpair(set, name);
		bool is_last = vrms_xml_has(set, "id", set_id) && xmlChildElementCount(set) == 1;

		if (pair != NULL && value != NULL) {
			edit->changed |= vrms_cib_set_nvpair(set, id, name, value);
		} else if (pair != NULL) {
			vrms_xml_remove(is_last ? set : pair);
			edit->changed = true;
		}
	}
}

char *vrms_cib_edit_text_of(xmlNode *parent, const char *prefix)
{
	xmlDoc *ours VRMS_CLEANUP(xmlFreeDocp) = vrms_xml_new("ours");
	xmlChar *canonical = NULL;
	char *text = NULL;

	VRMS_XML_FOR_EACH (at, parent, NULL) {
		if (vrms_cib_edit_begins(at, prefix)) {
			vrms_xml_add_copy(xmlDocGetRootElement(ours), at);
		}
	}
	/* In canonical form: the order of attributes means nothing. */
	if (ours != NULL &&
	    xmlC14NDocDumpMemory(ours, NULL, XML_C14N_1_0, NULL, 0, &canonical) >= 0 &&
	    canonical != NULL) {
		text = strdup((const char *)canonical);
	}
	xmlFree(canonical);
	return text;
}

int vrms_cib_edit_remove(xmlNode *parent, const char *prefix)
{
	int count = 0;

	VRMS_XML_FOR_EACH (at, parent, NULL) {
		if (vrms_cib_edit_begins(at, prefix)) {
			vrms_xml_remove(at);
			count++;
		}
	}
	return count;
}
