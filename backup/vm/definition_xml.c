/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/vm/definition_xml.h"

#include <errno.h>
#include <string.h>
#include <sys/stat.h>

#include "common/alloc.h"
#include "common/word_list.h"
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

char *vrms_definition_print(const xmlDoc *document)
{
	return VRMS_ALLOCATED(vrms_xml_print_document(document, VRMS_XML_INDENT));
}

void vrms_definition_follow_rename(char **text, const char *taken_as, const char *vm)
{
	xmlDoc *document VRMS_CLEANUP(xmlFreeDocp) =
	    taken_as == NULL ? NULL : vrms_xml_parse(*text);
	xmlNode *name = vrms_xml_child(xmlDocGetRootElement(document), "name");

	if (name != NULL && vrms_text_is(vrms_xml_text(name), taken_as)) {
		vrms_xml_set_text(name, vm);
		free(*text);
		*text = vrms_definition_print(document);
	}
}

const char *vrms_definition_target(const xmlNode *disk)
{
	return vrms_xml_get(vrms_xml_child(disk, "target"), "dev");
}

const struct vrms_definition_disk *vrms_definition_find(const struct vrms_definition *wanted,
							const char *target)
{
	for (size_t i = 0; i < wanted->disk_count; i++) {
		if (vrms_text_is(target, wanted->disks[i].target)) {
			return &wanted->disks[i];
		}
	}
	return NULL;
}

void vrms_definition_place(xmlNode *disk, const struct vrms_definition_disk *place)
{
	struct stat status;
	bool is_block = stat(place->path, &status) == 0 && S_ISBLK(status.st_mode);

	/* Discards fragment a qcow2 image, which could then outgrow its volume. */
	if (is_block && vrms_xml_has(disk, "type", "file")) {
		vrms_xml_set(vrms_xml_child(disk, "driver"), "discard", NULL);
	}
	vrms_xml_set(disk, "type", is_block ? "block" : "file");
	vrms_xml_add(disk, "source", is_block ? "dev" : "file", place->path, NULL);
}
