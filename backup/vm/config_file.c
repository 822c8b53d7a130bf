/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/vm/config_file.h"

#include <string.h>

#include "backup/vm/definition_xml.h"
#include "common/alloc.h"
#include "common/xml.h"
#include "common/xml_read.h"

/* Returns the next <nvpair name="config"> of an <instance_attributes> in document order, or NULL.
 */
static xmlNode *next_pair(const xmlNode *root, const xmlNode *at)
{
	do {
		at = vrms_xml_walk(root, at);
	} while (at != NULL && !(vrms_xml_has(at, "name", "config") &&
				 vrms_xml_is_named(at->parent, "instance_attributes")));
	return (xmlNode *)at;
}

int vrms_config_file_find(const char *config, char **ret_resource, char **ret_path,
			  struct vrms_error *error)
{
	xmlDoc *document VRMS_CLEANUP(xmlFreeDocp) = NULL;
	int rc = vrms_xml_read(config, strlen(config), "cluster.xml", &document, error);
	const xmlNode *root = xmlDocGetRootElement(document), *pair;

	if (rc < 0) {
		return rc;
	}
	pair = next_pair(root, root);
	*ret_resource = VRMS_ALLOCATED(vrms_xml_attribute(root, "resource"));
	*ret_path = pair != NULL ? VRMS_ALLOCATED(vrms_xml_attribute(pair, "value")) : NULL;
	return 0;
}

int vrms_config_file_move(char **config, const char *path, struct vrms_error *error)
{
	xmlDoc *document VRMS_CLEANUP(xmlFreeDocp) = NULL;
	int rc = vrms_xml_read(*config, strlen(*config), "cluster.xml", &document, error);
	const xmlNode *root = xmlDocGetRootElement(document);

	if (rc < 0) {
		return rc;
	}
	for (xmlNode *pair = next_pair(root, root); pair != NULL; pair = next_pair(root, pair)) {
		vrms_xml_set(pair, "value", path);
	}
	free(*config);
	*config = vrms_definition_print(document);
	return 0;
}
