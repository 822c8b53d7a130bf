/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/records/move_record.h"

#include <errno.h>
#include <sys/stat.h>

#include "common/xml_read.h"

xmlNode *vrms_move_record_find(const xmlNode *domain)
{
	VRMS_XML_FOR_EACH (record, vrms_xml_child(domain, "metadata"), "move") {
		if (record->ns != NULL && xmlStrEqual(record->ns->href, BAD_CAST VRMS_MOVE_SPACE) &&
		    vrms_xml_get(record, "disk") != NULL && vrms_xml_get(record, "from") != NULL &&
		    vrms_xml_get(record, "to") != NULL && vrms_xml_get(record, "phase") != NULL) {
			return record;
		}
	}
	return NULL;
}

xmlNode *vrms_move_record_add(xmlNode *domain, const char *disk, const char *from, const char *to)
{
	const xmlNode *target =
	    vrms_xml_search(vrms_xml_child(domain, "devices"), "target", "dev", disk);
	xmlNode *record =
	    vrms_xml_add(vrms_xml_ensure(domain, "metadata"), "move", "disk", disk, "from", from,
			 "to", to, "phase", "copy", "source",
			 target == NULL ? NULL : vrms_move_record_name(target->parent), NULL);

	if (record != NULL) {
		xmlSetNs(record, xmlNewNs(record, BAD_CAST VRMS_MOVE_SPACE, BAD_CAST "vrms-move"));
	}
	return record;
}

bool vrms_move_record_has_overlay(const xmlNode *record)
{
	return vrms_xml_has(record, "phase", "pull") || vrms_xml_has(record, "phase", "back");
}

const char *vrms_move_record_copy(const xmlNode *record)
{
	return vrms_xml_has(record, "phase", "copy") || vrms_xml_has(record, "phase", "cancel")
		   ? vrms_xml_get(record, "to")
		   : NULL;
}

const char *vrms_move_record_name(const xmlNode *image)
{
	const xmlNode *source = vrms_xml_child(image, "source");

	return vrms_xml_get(source, "file") ?: vrms_xml_get(source, "dev") ?: vrms_xml_get(source, "volume");
}

const char *vrms_move_record_nvram(const xmlNode *domain)
{
	const xmlNode *nvram = vrms_xml_child(vrms_xml_child(domain, "os"), "nvram");

	return vrms_move_record_name(nvram) ?: vrms_xml_text(nvram);
}

char *vrms_move_record_redirect_nvram(const char *live, const char *definition)
{
	xmlDoc *defined VRMS_CLEANUP(xmlFreeDocp) = vrms_xml_parse(definition);
	xmlDoc *running VRMS_CLEANUP(xmlFreeDocp) = vrms_xml_parse(live);
	const xmlNode *record = vrms_move_record_find(xmlDocGetRootElement(defined));
	xmlNode *root = xmlDocGetRootElement(running);
	xmlNode *nvram = vrms_xml_child(vrms_xml_child(root, "os"), "nvram");

	if (!vrms_xml_has(record, "disk", "nvram") || !vrms_xml_has(record, "phase", "copy") ||
	    !vrms_xml_has(record, "from", vrms_move_record_nvram(root))) {
		return NULL;
	}
	vrms_xml_set(vrms_xml_set_text(nvram, vrms_xml_get(record, "to")), "type", NULL);
	return vrms_xml_print_document(running, 0);
}

struct vrms_format vrms_move_record_explain(const xmlNode *record)
{
	bool is_back =
	    vrms_xml_has(record, "phase", "back") || vrms_xml_has(record, "phase", "cancel");

	if (record == NULL || vrms_xml_has(record, "phase", "end")) {
		return vrms_format("the move of a disk is not finished");
	}
	return vrms_format("%s is being moved %sto %s", vrms_xml_get(record, "disk"),
			   is_back ? "back " : "", vrms_xml_get(record, is_back ? "from" : "to"));
}

void vrms_move_record_announce(const char *resource)
{
	(void)mknod(vrms_format(VRMS_MOVE_PROGRESS_PATH, resource).text, S_IFREG | 0644, 0);
}
