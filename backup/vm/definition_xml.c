/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/vm/definition_xml.h"

#include <errno.h>
#include <string.h>
#include <sys/stat.h>

#include "common/xml_read.h"

int vrms_definition_read(const char *text, xmlDoc **ret_document, struct vrms_error *error)
{
	xmlDoc *document VRMS_CLEANUP(xmlFreeDocp) = NULL;
	int rc = vrms_xml_read(text, strlen(text), "domain.xml", &document, error);

	if (rc < 0) {
		return rc;
	}
	if (!vrms_xml_is_named(xmlDocGetRootElement(document), "domain")) {
		return vrms_error_set(error, -EINVAL, "not the XML of a domain");
	}
	*ret_document = VRMS_TAKE(document);
	return 0;
}

int vrms_definition_print(xmlDoc *document, char **ret_text, struct vrms_error *error)
{
	*ret_text = vrms_xml_print_document(document, VRMS_XML_INDENT);
	if (*ret_text == NULL) {
		return vrms_error_set(error, -ENOMEM, "out of memory");
	}
	return 0;
}

const struct vrms_definition_disk *vrms_definition_find(const struct vrms_definition *wanted,
							const xmlNode *disk)
{
	const xmlNode *target = vrms_xml_child(disk, "target");

	for (size_t i = 0; i < wanted->disk_count; i++) {
		if (vrms_xml_has(target, "dev", wanted->disks[i].target)) {
			return &wanted->disks[i];
		}
	}
	return NULL;
}

void vrms_definition_place(xmlNode *disk, const struct vrms_definition_disk *place)
{
	struct stat status;
	bool is_block = stat(place->path, &status) == 0 && S_ISBLK(status.st_mode);

	vrms_xml_set(disk, "type", is_block ? "block" : "file");
	vrms_xml_add(disk, "source", is_block ? "dev" : "file", place->path, NULL);
}
