/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Pacemaker takes seconds to compress, send and print a large CIB.  An XPath selects the tenth of
 * it that matters, but the answer is a flat list of elements.  So this file queries twice.  One
 * query returns the parts with their content.  The other returns an outline: the same parts and the
 * elements around them, all without children, which shows where each part belongs.
 * Source: cib_process_xpath() of Pacemaker 2.1 and 3.0. */
#include "cluster/cib_query.h"

#include <errno.h>

#include "common/file.h"
#include "common/xml.h"
#include "common/xml_read.h"
#include "pacemaker/cib_change.h"
#include "pacemaker/cib_migration.h"
#include "pacemaker/cib_copy.h"

enum { ASK_MS = 10000, CIB_BYTES_MAX = 1 << 30 };

#define STATES    "/cib/status/node_state"
#define RECORDS   "/cib/status/" VRMS_CIB_RECORD
#define HISTORIES "/lrm/lrm_resources/lrm_resource"
/* An empty probe on a host of a migration shows that the record is stale. */
#define ON_HOSTS                                                                      \
	STATES "[@uname=" RECORDS "/@target or @uname=" RECORDS "/@source]" HISTORIES \
	       "[concat('" VRMS_CIB_MIGRATION_PREFIX "',@id)=" RECORDS "/@id]"
#define PARTS                                                                     \
	"/cib/configuration|/cib/status/tickets|" RECORDS "|" ON_HOSTS "|" STATES \
	"/transient_attributes|" STATES HISTORIES VRMS_CIB_NOT_EMPTY_PROBE

/* Returns NULL unless the answer is a list of elements. */
static xmlDoc *query(const char *xpath, bool no_children)
{
	const struct vrms_cibadmin_query request = {.xpath = xpath,
						    .no_children = no_children,
						    .timeout_ms = ASK_MS};
	struct vrms_child_result result VRMS_CLEANUP(vrms_child_result_done) = {0};
	xmlDoc *list VRMS_CLEANUP(xmlFreeDocp) =
	    vrms_cibadmin_query(&request, &result, NULL) < 0 ? NULL : vrms_xml_parse(result.output);

	return vrms_xml_is_named(xmlDocGetRootElement(list), "xpath-query") ? VRMS_TAKE(list)
									    : NULL;
}

/* Builds the CIB below `cib`, which is the first element of the outline.  Returns false if the CIB
 * has changed between the two queries. */
static bool assemble(xmlNode *cib, xmlNode *part)
{
	xmlNode *status = vrms_xml_ensure(cib, "status"), *state = NULL;

	for (xmlNode *at = xmlNextElementSibling(cib); at != NULL; at = xmlNextElementSibling(at)) {
		if (vrms_xml_is_named(at, "node_state")) {
			state = vrms_xml_add_copy(status, at);
			continue;
		}
		xmlNode *home =
		    vrms_xml_is_named(at, "configuration") ? cib
		    : vrms_xml_is_named(at, "tickets") || vrms_xml_is_named(at, VRMS_CIB_RECORD)
			? status
		    : vrms_xml_is_named(at, "lrm_resource")
			? vrms_xml_ensure(vrms_xml_ensure(state, "lrm"), "lrm_resources")
			: state;

		if (part == NULL || home == NULL || !xmlStrEqual(at->name, part->name) ||
		    !xmlStrEqual(BAD_CAST vrms_xml_get(at, "id"),
				 BAD_CAST vrms_xml_get(part, "id"))) {
			return false;
		}
		vrms_xml_add_copy(home, part);
		part = xmlNextElementSibling(part);
	}
	return part == NULL;
}

static char *fetch_without_empty_probes(void)
{
	xmlDoc *outline VRMS_CLEANUP(xmlFreeDocp) = query("/cib|" STATES "|" PARTS, true);
	xmlDoc *parts VRMS_CLEANUP(xmlFreeDocp) = outline == NULL ? NULL : query(PARTS, false);
	xmlNode *cib = xmlFirstElementChild(xmlDocGetRootElement(outline));

	if (parts == NULL || cib == NULL || !vrms_xml_is_named(cib, "cib") ||
	    !assemble(cib, xmlFirstElementChild(xmlDocGetRootElement(parts)))) {
		return NULL;
	}
	return vrms_xml_print(cib, 0);
}

/* Reads a saved CIB.  Returns NULL also for a compressed file, such as an input of the scheduler.
 */
static char *read_saved(const char *path)
{
	char *text VRMS_CLEANUP(vrms_freep) = vrms_file_load(CIB_BYTES_MAX, "%s", path);

	return text != NULL && text[0] == '<' ? VRMS_TAKE(text) : NULL;
}

int vrms_cib_query_for_display(struct vrms_cib **ret_cib, struct vrms_error *error)
{
	const char *saved = getenv("CIB_shadow") != NULL ? NULL : getenv("CIB_file");
	struct vrms_cib *copy = vrms_cib_copy_fetch();

	if (copy != NULL) {
		*ret_cib = copy;
		return 0;
	}
	char *text VRMS_CLEANUP(vrms_freep) =
	    saved != NULL ? read_saved(saved) : fetch_without_empty_probes();

	if (text == NULL && vrms_cib_fetch(&text, error) < 0) {
		return -ENOTCONN;
	}
	return vrms_cib_read(text, strlen(text), saved != NULL ? saved : "live CIB", ret_cib,
			     error);
}
