/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/vm/utilization_diff.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>

#include "common/xml.h"

enum { ID_BYTES_MAX = 512 };

/* The nvpair of this name in any of the sets; NULL: there is none. */
static const xmlNode *find_pair(const xmlNode *primitive, const char *name)
{
	VRMS_XML_FOR_EACH (set, primitive, "utilization") {
		const xmlNode *pair = vrms_xml_find(set, "nvpair", "name", name);

		if (pair != NULL) {
			return pair;
		}
	}
	return NULL;
}

/* Makes an element that has nothing but the id of the original.  It belongs to no document. */
static int copy_id(const xmlNode *original, xmlNode **ret_copy)
{
	const char *id = vrms_xml_get(original, "id");

	if (id == NULL) {
		return -EBADMSG;
	}
	*ret_copy = xmlNewNode(NULL, original->name);
	return vrms_xml_set(*ret_copy, "id", id) ? 0 : -ENOMEM;
}

/* A set and a pair that exist keep their ids. */
static int add_pair(xmlNode *update, const xmlNode *primitive, const xmlNode *pair,
		    const char *name, const char *value)
{
	const xmlNode *set = pair != NULL ? pair->parent : vrms_xml_child(primitive, "utilization");
	const char *resource = vrms_xml_get(primitive, "id");
	char new_set_id[ID_BYTES_MAX], new_pair_id[ID_BYTES_MAX];

	(void)snprintf(new_set_id, ID_BYTES_MAX, "%s-utilization", resource);
	int length = snprintf(new_pair_id, ID_BYTES_MAX, "%s-utilization-%s", resource, name);
	const char *set_id = set != NULL ? vrms_xml_get(set, "id") : new_set_id;
	const char *pair_id = pair != NULL ? vrms_xml_get(pair, "id") : new_pair_id;

	if (set_id == NULL || pair_id == NULL || (pair == NULL && length >= ID_BYTES_MAX)) {
		return -EBADMSG;
	}
	xmlNode *copy = vrms_xml_find(update, "utilization", "id", set_id)
			    ?: vrms_xml_add(update, "utilization", "id", set_id, NULL);

	copy = vrms_xml_add(copy, "nvpair", "id", pair_id, "name", name, "value", value, NULL);
	return copy == NULL ? -ENOMEM : 0;
}

static int compare_set(struct vrms_utilization_diff *diff, const xmlNode *primitive,
		       const xmlNode *pair, const char *name, uint64_t number)
{
	char value[32];

	(void)snprintf(value, sizeof(value), "%" PRIu64, number);
	if (vrms_xml_has(pair, "value", value)) {
		return 0;
	}
	int rc = diff->update == NULL ? copy_id(primitive, &diff->update) : 0;

	return rc < 0 ? rc : add_pair(diff->update, primitive, pair, name, value);
}

int vrms_utilization_compare(const struct vrms_utilization *wanted, const xmlNode *primitive,
			     struct vrms_utilization_diff *ret_diff, struct vrms_error *error)
{
	struct vrms_utilization_diff diff = {0};
	int rc = 0;

	if (!vrms_xml_is_named(primitive, "primitive") ||
	    !vrms_xml_has(primitive, "id", wanted->resource)) {
		return vrms_error_set(error, -EBADMSG, "%s: the CIB gave another element",
				      wanted->resource);
	}
	for (int i = 0; i < VRMS_UTILIZATION_COUNT && rc == 0; i++) {
		const char *name = vrms_utilization_name((enum vrms_utilization_what)i);
		const xmlNode *pair = find_pair(primitive, name);
		if (wanted->items[i].wish == VRMS_UTILIZATION_SET) {
			rc = compare_set(&diff, primitive, pair, name, wanted->items[i].value);
		} else if (wanted->items[i].wish == VRMS_UTILIZATION_UNSET && pair != NULL) {
			rc = copy_id(pair, &diff.removals[i]);
		}
	}
	if (rc < 0) {
		vrms_utilization_diff_done(&diff);
		return vrms_error_errno(error, rc, "utilization of %s", wanted->resource);
	}
	*ret_diff = diff;
	return 0;
}

bool vrms_utilization_diff_is_empty(const struct vrms_utilization_diff *diff)
{
	bool is_empty = diff->update == NULL;

	for (int i = 0; i < VRMS_UTILIZATION_COUNT; i++) {
		is_empty = is_empty && diff->removals[i] == NULL;
	}
	return is_empty;
}

void vrms_utilization_diff_done(struct vrms_utilization_diff *diff)
{
	xmlFreeNode(diff->update); /* both accept NULL */
	for (int i = 0; i < VRMS_UTILIZATION_COUNT; i++) {
		xmlFreeNode(diff->removals[i]);
	}
	*diff = (struct vrms_utilization_diff){0};
}
