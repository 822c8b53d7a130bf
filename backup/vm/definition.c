/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/vm/definition.h"

#include <errno.h>
#include <string.h>
#include <sys/stat.h>

#include <libxml/parser.h>

#include "backup/vm/definition_xml.h"
#include "common/xml_read.h"
#include "common/xml.h"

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
	return *ret_text != NULL ? 0 : vrms_error_set(error, -ENOMEM, "out of memory");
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

/* Changes a device of a renamed VM, which must neither truncate the original VM's logs nor take its
 * sockets, ports and MAC addresses. */
static void detach_from_original(xmlNode *node)
{
	bool is_character_device =
	    vrms_xml_is_named(node, "serial") || vrms_xml_is_named(node, "console") ||
	    vrms_xml_is_named(node, "parallel") || vrms_xml_is_named(node, "channel");

	vrms_xml_remove_all(node, "log");
	if (vrms_xml_is_named(node, "interface")) {
		vrms_xml_remove_all(node, "mac");
		vrms_xml_remove_all(node, "target");
	} else if (vrms_xml_is_named(node, "graphics") && vrms_xml_get(node, "port") != NULL) {
		vrms_xml_set(node, "autoport", "yes");
		vrms_xml_set(node, "port", "-1");
	} else if (is_character_device &&
		   vrms_xml_get(vrms_xml_child(node, "source"), "path") != NULL) {
		vrms_xml_remove_all(node, "source");
		if (!vrms_xml_is_named(node, "channel") || !vrms_xml_has(node, "type", "unix")) {
			vrms_xml_set(node, "type", "pty");
		}
	}
}

/* libvirt generates a new UUID and new MAC addresses in place of those that are removed here. */
static void rename_domain(xmlNode *root, const char *name)
{
	vrms_xml_set_text(vrms_xml_ensure(root, "name"), name);
	vrms_xml_remove(vrms_xml_child(root, "uuid"));
	VRMS_XML_FOR_EACH (device, vrms_xml_child(root, "devices"), NULL) {
		detach_from_original(device);
	}
}

/* Replaces the path of the UEFI variables, and keeps the template from which they were made. */
static void place_nvram(xmlNode *root, const char *path)
{
	xmlNode *os = vrms_xml_child(root, "os");
	/* Without the element, libvirt had chosen the name of the file. */
	xmlNode *nvram = path != NULL ? vrms_xml_ensure(os, "nvram") : vrms_xml_child(os, "nvram");

	while (vrms_xml_next(nvram, "nvram") != NULL) {
		vrms_xml_remove(vrms_xml_next(nvram, "nvram"));
	}
	vrms_xml_set_text(nvram, path);
	vrms_xml_set(nvram, "type", NULL);
	/* An element with a template but no path stays: libvirt names the file and fills it. */
	if (path == NULL && vrms_xml_get(nvram, "template") == NULL) {
		vrms_xml_remove(nvram);
	}
}

static xmlNode *driver_of(xmlNode *disk)
{
	return vrms_xml_child(disk, "driver") ?: vrms_xml_add(disk, "driver", "name", "qemu", NULL);
}

/* Points a disk at its restored image.  A disk that was a passed-through SCSI device becomes an
 * ordinary disk, unless it was restored to a block device. */
static void move_disk(xmlNode *node, const struct vrms_definition_disk *place)
{
	vrms_xml_remove_all(node, "source");
	vrms_xml_remove_all(node, "backingStore");
	vrms_xml_remove_all(node, "encryption");
	vrms_xml_remove_all(node, "auth");
	vrms_definition_place(node, place);
	vrms_xml_set(driver_of(node), "type", place->format);
	if (vrms_xml_has(node, "device", "lun") && !vrms_xml_has(node, "type", "block")) {
		vrms_xml_set(node, "device", "disk");
		vrms_xml_set(node, "sgio", NULL);
		vrms_xml_set(node, "rawio", NULL);
	}
}

/* Whether only one VM may use the disk.  Two VMs that write to one disk destroy it, but they may
 * read the same CD. */
static bool is_exclusive(const xmlNode *disk)
{
	return !vrms_xml_has(disk, "device", "cdrom") && !vrms_xml_has(disk, "device", "floppy") &&
	       vrms_xml_child(disk, "readonly") == NULL;
}

static void edit_disks(xmlNode *devices, const struct vrms_definition *wanted)
{
	VRMS_XML_FOR_EACH (disk, devices, "disk") {
		const struct vrms_definition_disk *place = vrms_definition_find(wanted, disk);

		if (place != NULL) {
			move_disk(disk, place);
		} else if (wanted->name != NULL && is_exclusive(disk)) {
			vrms_xml_remove(disk);
		}
		if (place != NULL && wanted->pauses_on_error) {
			vrms_xml_set(driver_of(disk), "error_policy", "stop");
			vrms_xml_set(driver_of(disk), "rerror_policy", "stop");
		}
	}
}

/* A repeated element is refused, because libvirt would read both and only the first is edited here.
 */
static bool is_twice(const xmlNode *root, const char *name)
{
	return vrms_xml_next(vrms_xml_child(root, name), name) != NULL;
}

int vrms_definition_edit(const char *saved, const struct vrms_definition *wanted, char **ret_text,
			 struct vrms_error *error)
{
	xmlDoc *document VRMS_CLEANUP(xmlFreeDocp) = NULL;
	int rc = vrms_definition_read(saved, &document, error);
	xmlNode *root = xmlDocGetRootElement(document);

	if (rc < 0) {
		return rc;
	}
	if (is_twice(root, "devices") || is_twice(root, "os")) {
		return vrms_error_set(error, -EINVAL, "domain.xml has <devices> or <os> twice");
	}
	if (wanted->name != NULL) {
		rename_domain(root, wanted->name);
	}
	if (wanted->uuid != NULL) {
		vrms_xml_set_text(vrms_xml_ensure(root, "uuid"), wanted->uuid);
	}
	place_nvram(root, wanted->nvram);
	edit_disks(vrms_xml_child(root, "devices"), wanted);
	return vrms_definition_print(document, ret_text, error);
}
