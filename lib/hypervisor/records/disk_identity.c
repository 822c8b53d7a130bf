/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/records/disk_identity.h"

#include <string.h>

#include "common/alloc.h"
#include "common/entropy.h"
#include "common/word_list.h"

#define PREFIX "vrms"

enum { SERIAL_LENGTH = 20 }; /* virtio-blk and IDE show a guest no more than this. */

struct vrms_format vrms_disk_identity_draw(void)
{
	return vrms_format(PREFIX "%08x%08x", vrms_entropy(), vrms_entropy());
}

bool vrms_disk_identity_is_drawn(const char *serial)
{
	return serial != NULL && vrms_starts_with(serial, PREFIX) &&
	       strlen(serial) == SERIAL_LENGTH;
}

bool vrms_disk_identity_began_at(const char *first, const char *path)
{
	return first != NULL && vrms_starts_with(first, path) && first[strlen(path)] == '#' &&
	       vrms_disk_identity_is_drawn(first + strlen(path) + 1);
}

static xmlNode *find_record(const xmlNode *domain)
{
	VRMS_XML_FOR_EACH (record, vrms_xml_child(domain, "metadata"), "disks") {
		if (record->ns != NULL &&
		    xmlStrEqual(record->ns->href, BAD_CAST VRMS_DISKS_SPACE)) {
			return record;
		}
	}
	return NULL;
}

const char *vrms_disk_identity_first(const xmlNode *domain, const char *path)
{
	return vrms_xml_get(vrms_xml_find(find_record(domain), "disk", "path", path), "first");
}

char *vrms_disk_identity_print(const xmlNode *domain)
{
	xmlDoc *document VRMS_CLEANUP(xmlFreeDocp) = vrms_xml_new("disks");
	xmlNode *root = xmlDocGetRootElement(document);

	VRMS_XML_FOR_EACH (row, find_record(domain), "disk") {
		vrms_xml_add(root, "disk", "path", vrms_xml_get(row, "path"), "first",
			     vrms_xml_get(row, "first"), NULL);
	}
	return find_record(domain) == NULL ? NULL : vrms_xml_print(root, 0);
}

static bool has_image(const xmlNode *domain, const char *path)
{
	const xmlNode *devices = vrms_xml_child(domain, "devices");

	return vrms_xml_search(devices, "source", "file", path) != NULL ||
	       vrms_xml_search(devices, "source", "dev", path) != NULL;
}

/* The rows of all images that the definition still has stay, because a move may turn back. */
void vrms_disk_identity_set_first(xmlNode *domain, const char *path, const char *first)
{
	xmlNode *record = find_record(domain);

	if (record == NULL) {
		record = vrms_xml_add(vrms_xml_ensure(domain, "metadata"), "disks", NULL);
		xmlSetNs(record,
			 xmlNewNs(record, BAD_CAST VRMS_DISKS_SPACE, BAD_CAST "vrms-disks"));
	}
	const xmlNode *added = vrms_xml_add(record, "disk", "path", path, "first", first, NULL);

	VRMS_XML_FOR_EACH (row, record, "disk") {
		const char *other = vrms_xml_get(row, "path") ?: "";

		if (row != added && (strcmp(other, path) == 0 || !has_image(domain, other))) {
			vrms_xml_remove(row);
		}
	}
}

void vrms_disk_identity_forget(const xmlNode *domain, const char *path)
{
	vrms_xml_remove(vrms_xml_find(find_record(domain), "disk", "path", path));
}

void vrms_disk_identity_note_move(const xmlNode *disk, const char *to)
{
	const xmlNode *source = vrms_xml_child(disk, "source");
	const char *from = vrms_xml_get(source, "file") ?: vrms_xml_get(source, "dev");

	if (from != NULL && strcmp(from, to) != 0 && vrms_xml_child(disk, "serial") == NULL) {
		xmlNode *domain = disk->parent->parent;

		const struct vrms_format mark = vrms_disk_identity_draw();
		char *first VRMS_CLEANUP(vrms_freep) = vrms_xstrdup(from);

		vrms_xappendf(&first, "#%s", mark.text);
		vrms_disk_identity_set_first(domain, to,
					     vrms_disk_identity_first(domain, from) ?: first);
	}
}
