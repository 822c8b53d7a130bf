/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/vm/definition.h"

#include <errno.h>
#include <stdint.h>
#include <string.h>
#include <sys/stat.h>

#include <libxml/parser.h>

#include "backup/vm/definition_xml.h"
#include "common/xml_read.h"
#include "common/xml.h"

int vrms_definition_read(const char *text, xmlDocPtr *ret_document, struct vrms_error *error)
{
	xmlDocPtr document = NULL;
	int rc = vrms_xml_read(text, strlen(text), "domain.xml", &document, error);
	const xmlNode *root = xmlDocGetRootElement(document);

	if (rc < 0) {
		return rc;
	}
	if (root == NULL || !vrms_xml_is_named(root, "domain")) {
		xmlFreeDoc(document);
		return vrms_error_set(error, -EINVAL, "not the XML of a domain");
	}
	*ret_document = document;
	return 0;
}

int vrms_definition_print(xmlDocPtr document, char **ret_text, struct vrms_error *error)
{
	xmlChar *dumped = NULL;
	int size;

	xmlDocDumpFormatMemory(document, &dumped, &size, 1);
	*ret_text = dumped != NULL ? strdup((const char *)dumped) : NULL;
	xmlFree(dumped);
	return *ret_text != NULL ? 0 : vrms_error_set(error, -ENOMEM, "out of memory");
}

xmlNode *vrms_definition_child(const xmlNode *parent, const char *name)
{
	return (xmlNode *)(uintptr_t)vrms_xml_child(parent, name);
}

xmlNode *vrms_definition_add(xmlNode *parent, const char *name, const char *text)
{
	return xmlNewTextChild(parent, NULL, (const xmlChar *)name, (const xmlChar *)text);
}

void vrms_definition_set(xmlNode *node, const char *name, const char *value)
{
	xmlSetProp(node, (const xmlChar *)name, (const xmlChar *)value);
}

const struct vrms_definition_disk *vrms_definition_find(const struct vrms_definition *wanted,
							const xmlNode *disk)
{
	const xmlNode *target = vrms_definition_child(disk, "target");

	for (size_t i = 0; i < wanted->disk_count; i++) {
		if (vrms_xml_has(target, "dev", wanted->disks[i].target)) {
			return &wanted->disks[i];
		}
	}
	return NULL;
}

void vrms_definition_place(xmlNode *disk, const struct vrms_definition_disk *place)
{
	xmlNode *source = vrms_definition_add(disk, "source", NULL);
	struct stat status;
	bool is_block = stat(place->path, &status) == 0 && S_ISBLK(status.st_mode);

	vrms_definition_set(disk, "type", is_block ? "block" : "file");
	vrms_definition_set(source, is_block ? "dev" : "file", place->path);
}

void vrms_definition_drop(xmlNode *node)
{
	if (node != NULL) {
		xmlUnlinkNode(node);
		xmlFreeNode(node);
	}
}

static void set_text(xmlNode *root, const char *name, const char *text)
{
	xmlNode *node = vrms_definition_child(root, name);

	if (node == NULL) {
		node = vrms_definition_add(root, name, NULL);
	}
	xmlNodeSetContent(node, (const xmlChar *)"");
	xmlNodeAddContent(node, (const xmlChar *)text);
}

static void drop_all(xmlNode *parent, const char *name)
{
	while (vrms_definition_child(parent, name) != NULL) {
		vrms_definition_drop(vrms_definition_child(parent, name));
	}
}

/* A second VM must not empty the first one's logs, nor take its sockets and ports. */
static void detach_from_original(xmlNode *node)
{
	bool is_character_device =
	    vrms_xml_is_named(node, "serial") || vrms_xml_is_named(node, "console") ||
	    vrms_xml_is_named(node, "parallel") || vrms_xml_is_named(node, "channel");

	drop_all(node, "log");
	if (vrms_xml_is_named(node, "interface")) {
		drop_all(node, "mac");
		drop_all(node, "target");
	} else if (vrms_xml_is_named(node, "graphics") && vrms_xml_get(node, "port") != NULL) {
		vrms_definition_set(node, "autoport", "yes");
		vrms_definition_set(node, "port", "-1");
	} else if (is_character_device &&
		   vrms_xml_get(vrms_xml_child(node, "source"), "path") != NULL) {
		drop_all(node, "source");
		if (!vrms_xml_is_named(node, "channel") || !vrms_xml_has(node, "type", "unix")) {
			vrms_definition_set(node, "type", "pty");
		}
	}
}

/* libvirt makes new addresses for what is missing. */
static void rename_domain(xmlNode *root, const char *name)
{
	xmlNode *devices = vrms_definition_child(root, "devices");

	set_text(root, "name", name);
	vrms_definition_drop(vrms_definition_child(root, "uuid"));
	for (xmlNode *node = devices != NULL ? devices->children : NULL; node != NULL;
	     node = node->next) {
		if (node->type == XML_ELEMENT_NODE) {
			detach_from_original(node);
		}
	}
}

/* Only where its variables lie is replaced: which template they were made from is kept. */
static void place_nvram(xmlNode *root, const char *path)
{
	xmlNode *os = vrms_definition_child(root, "os"),
		*nvram = vrms_definition_child(os, "nvram");

	if (nvram == NULL && os != NULL && path != NULL) { /* libvirt had named the file */
		nvram = vrms_definition_add(os, "nvram", NULL);
	}
	while (nvram != NULL && vrms_xml_next(nvram, "nvram") != NULL) {
		vrms_definition_drop((xmlNode *)(uintptr_t)vrms_xml_next(nvram, "nvram"));
	}
	if (nvram == NULL) {
		return;
	}
	xmlNodeSetContent(nvram, (const xmlChar *)"");
	xmlUnsetProp(nvram, (const xmlChar *)"type");
	if (path != NULL) {
		xmlNodeAddContent(nvram, (const xmlChar *)path);
	} else if (vrms_xml_get(nvram, "template") != NULL) {
		return; /* libvirt names the file, and fills it from there */
	} else {
		vrms_definition_drop(nvram);
	}
}

static xmlNode *driver_of(xmlNode *disk)
{
	xmlNode *driver = vrms_definition_child(disk, "driver");

	if (driver == NULL) {
		driver = vrms_definition_add(disk, "driver", NULL);
		vrms_definition_set(driver, "name", "qemu");
	}
	return driver;
}

/* What was passed through as a SCSI device is an image now, or a device that is not its own. */
static void move_disk(xmlNode *node, const struct vrms_definition_disk *place)
{
	drop_all(node, "source");
	drop_all(node, "backingStore");
	drop_all(node, "encryption");
	drop_all(node, "auth");
	vrms_definition_place(node, place);
	vrms_definition_set(driver_of(node), "type", place->format);
	if (vrms_xml_has(node, "device", "lun") && !vrms_xml_has(node, "type", "block")) {
		vrms_definition_set(node, "device", "disk");
		xmlUnsetProp(node, (const xmlChar *)"sgio");
		xmlUnsetProp(node, (const xmlChar *)"rawio");
	}
}

/* Two VMs that write to one disk destroy it; they may read the same CD. */
static bool is_exclusive(const xmlNode *disk)
{
	return !vrms_xml_has(disk, "device", "cdrom") && !vrms_xml_has(disk, "device", "floppy") &&
	       vrms_definition_child(disk, "readonly") == NULL;
}

static void edit_disks(xmlNode *devices, const struct vrms_definition *wanted)
{
	xmlNode *node = devices != NULL ? devices->children : NULL;

	while (node != NULL) {
		xmlNode *next = node->next;
		const struct vrms_definition_disk *place =
		    vrms_xml_is_named(node, "disk") ? vrms_definition_find(wanted, node) : NULL;

		if (place != NULL) {
			move_disk(node, place);
		} else if (vrms_xml_is_named(node, "disk") && wanted->name != NULL &&
			   is_exclusive(node)) {
			vrms_definition_drop(node);
		}
		if (place != NULL && wanted->pauses_on_error) {
			vrms_definition_set(driver_of(node), "error_policy", "stop");
			vrms_definition_set(driver_of(node), "rerror_policy", "stop");
		}
		node = next;
	}
}

/* libvirt would read both, and only the first is changed here. */
static bool is_twice(const xmlNode *root, const char *name)
{
	const xmlNode *first = vrms_xml_child(root, name);

	return first != NULL && vrms_xml_next(first, name) != NULL;
}

int vrms_definition_edit(const char *saved, const struct vrms_definition *wanted, char **ret_text,
			 struct vrms_error *error)
{
	xmlDocPtr document VRMS_CLEANUP(xmlFreeDocp) = NULL;
	int rc = vrms_definition_read(saved, &document, error);
	xmlNode *root;

	if (rc < 0) {
		return rc;
	}
	root = xmlDocGetRootElement(document);
	if (is_twice(root, "devices") || is_twice(root, "os")) {
		return vrms_error_set(error, -EINVAL, "domain.xml has <devices> or <os> twice");
	}
	if (wanted->name != NULL) {
		rename_domain(root, wanted->name);
	}
	if (wanted->uuid != NULL) {
		set_text(root, "uuid", wanted->uuid);
	}
	place_nvram(root, wanted->nvram);
	edit_disks(vrms_definition_child(root, "devices"), wanted);
	return vrms_definition_print(document, ret_text, error);
}
