/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/vm/job_xml.h"

#include <inttypes.h>

#include <libxml/tree.h>

#include "common/alloc.h"
#include "common/cleanup.h"
#include "common/format.h"
#include "common/xml.h"
#include "common/xml_read.h"

static void add_backup_disk(xmlNode *disks, const struct vrms_job_xml_disk *disk)
{
	xmlNode *node = vrms_xml_add(disks, "disk", "name", disk->target, "backup",
				     disk->is_taken ? "yes" : "no", NULL);

	if (!disk->is_taken) {
		return;
	}
	vrms_xml_set(node, "type", "file");
	vrms_xml_set(node, "exportname", disk->target);
	vrms_xml_set(node, "backupmode", disk->base != NULL ? "incremental" : "full");
	if (disk->base != NULL) {
		vrms_xml_set(node, "incremental", disk->base);
		vrms_xml_set(node, "exportbitmap", VRMS_JOB_XML_EXPORT_BITMAP);
	}
	vrms_xml_add(node, "scratch", "file", disk->scratch, NULL);
}

char *vrms_job_xml_backup(const struct vrms_job_xml_disk *disks, size_t count, const char *socket)
{
	xmlDoc *document VRMS_CLEANUP(xmlFreeDocp) = vrms_xml_new("domainbackup");
	xmlNode *root = xmlDocGetRootElement(document);

	vrms_xml_set(root, "mode", "pull");
	vrms_xml_add(root, "server", "transport", "unix", "socket", socket, NULL);
	xmlNode *list = vrms_xml_add(root, "disks", NULL);

	for (size_t i = 0; i < count; i++) {
		add_backup_disk(list, &disks[i]);
	}
	return VRMS_ALLOCATED(vrms_xml_print_document(document, VRMS_XML_INDENT));
}

char *vrms_job_xml_checkpoint(const char *name, int64_t time_s,
			      const struct vrms_job_xml_disk *disks, size_t count)
{
	xmlDoc *document VRMS_CLEANUP(xmlFreeDocp) = vrms_xml_new("domaincheckpoint");
	xmlNode *root = xmlDocGetRootElement(document);

	vrms_xml_add_text(root, "name", name);
	if (time_s != 0) {
		vrms_xml_add_text(root, "creationTime", vrms_format("%" PRId64, time_s).text);
	}
	xmlNode *list = vrms_xml_add(root, "disks", NULL);

	for (size_t i = 0; i < count; i++) {
		vrms_xml_add(list, "disk", "name", disks[i].target, "checkpoint",
			     disks[i].has_bitmap ? "bitmap" : "no", "bitmap",
			     disks[i].has_bitmap ? name : NULL, NULL);
	}
	return VRMS_ALLOCATED(vrms_xml_print_document(document, VRMS_XML_INDENT));
}

bool vrms_job_xml_has_socket(const char *xml, const char *socket)
{
	xmlDoc *document VRMS_CLEANUP(xmlFreeDocp) = vrms_xml_parse(xml);

	return vrms_xml_has(vrms_xml_child(xmlDocGetRootElement(document), "server"), "socket",
			    socket);
}
