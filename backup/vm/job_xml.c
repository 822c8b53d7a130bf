/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/vm/job_xml.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include <libxml/parser.h>
#include <libxml/tree.h>

#include "common/cleanup.h"
#include "common/xml.h"

static xmlNode *add(xmlNode *parent, const char *name, const char *text)
{
	return xmlNewTextChild(parent, NULL, (const xmlChar *)name, (const xmlChar *)text);
}

static void set(xmlNode *node, const char *name, const char *value)
{
	xmlSetProp(node, (const xmlChar *)name, (const xmlChar *)value);
}

static xmlNode *start(xmlDocPtr *ret_document, const char *name)
{
	xmlNode *root = xmlNewNode(NULL, (const xmlChar *)name);

	*ret_document = xmlNewDoc((const xmlChar *)"1.0");
	xmlDocSetRootElement(*ret_document, root);
	return root;
}

static char *print(xmlDocPtr document)
{
	xmlChar *dumped = NULL;
	int size;
	char *text;

	xmlDocDumpFormatMemory(document, &dumped, &size, 1);
	text = dumped != NULL ? strdup((const char *)dumped) : NULL;
	xmlFree(dumped);
	return text;
}

static void add_backup_disk(xmlNode *disks, const struct vrms_job_xml_disk *disk)
{
	xmlNode *node = add(disks, "disk", NULL);

	set(node, "name", disk->target);
	set(node, "backup", disk->is_taken ? "yes" : "no");
	if (!disk->is_taken) {
		return;
	}
	set(node, "type", "file");
	set(node, "exportname", disk->target);
	set(node, "backupmode", disk->base != NULL ? "incremental" : "full");
	if (disk->base != NULL) {
		set(node, "incremental", disk->base);
		set(node, "exportbitmap", VRMS_JOB_XML_EXPORT_BITMAP);
	}
	set(add(node, "scratch", NULL), "file", disk->scratch);
}

char *vrms_job_xml_backup(const struct vrms_job_xml_disk *disks, size_t count, const char *socket)
{
	xmlDocPtr document VRMS_CLEANUP(xmlFreeDocp) = NULL;
	xmlNode *root = start(&document, "domainbackup");
	xmlNode *server = add(root, "server", NULL);
	xmlNode *list = add(root, "disks", NULL);

	set(root, "mode", "pull");
	set(server, "transport", "unix");
	set(server, "socket", socket);
	for (size_t i = 0; i < count; i++) {
		add_backup_disk(list, &disks[i]);
	}
	return print(document);
}

char *vrms_job_xml_checkpoint(const char *name, int64_t time_s,
			      const struct vrms_job_xml_disk *disks, size_t count)
{
	xmlDocPtr document VRMS_CLEANUP(xmlFreeDocp) = NULL;
	xmlNode *root = start(&document, "domaincheckpoint");
	xmlNode *list;
	char time[24];

	add(root, "name", name);
	if (time_s != 0) {
		snprintf(time, sizeof(time), "%" PRId64, time_s);
		add(root, "creationTime", time);
	}
	list = add(root, "disks", NULL);
	for (size_t i = 0; i < count; i++) {
		xmlNode *node = add(list, "disk", NULL);

		set(node, "name", disks[i].target);
		set(node, "checkpoint", disks[i].has_bitmap ? "bitmap" : "no");
		if (disks[i].has_bitmap) {
			set(node, "bitmap", name);
		}
	}
	return print(document);
}

bool vrms_job_xml_has_socket(const char *xml, const char *socket)
{
	xmlDocPtr document VRMS_CLEANUP(xmlFreeDocp) =
	    xmlReadMemory(xml, (int)strlen(xml), "backup.xml", NULL,
			  XML_PARSE_NONET | XML_PARSE_NOERROR | XML_PARSE_NOWARNING);
	const xmlNode *root = document != NULL ? xmlDocGetRootElement(document) : NULL;

	for (const xmlNode *node = root != NULL ? root->children : NULL; node != NULL;
	     node = node->next) {
		if (vrms_xml_is_named(node, "server")) {
			return vrms_xml_has(node, "socket", socket);
		}
	}
	return false;
}
