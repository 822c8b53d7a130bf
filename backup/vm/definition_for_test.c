/* definition_for_test.c - the definition of a trial, made anew.
 *
 * Nothing is copied that can name a file, a device, a network or an option of QEMU.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "backup/vm/definition_xml.h"
#include "common/xml.h"

static const char firmware_folder[] = "/usr/share/";

static void copy_attributes(const xmlNode *from, xmlNode *to, const char *const *names)
{
	for (size_t i = 0; names[i] != NULL; i++) {
		char *value VRMS_CLEANUP(vrms_freep) = vrms_xml_attribute(from, names[i]);

		if (value != NULL && value[0] != '\0') {
			vrms_definition_set(to, names[i], value);
		}
	}
}

/* The element with those attributes and, where it has no children, its text. */
static xmlNode *copy_element(const xmlNode *from, xmlNode *parent, const char *const *names)
{
	char *text VRMS_CLEANUP(vrms_freep) = vrms_xml_content(from);
	bool has_children = xmlFirstElementChild((xmlNode *)(uintptr_t)from) != NULL;
	xmlNode *node;

	if (from == NULL) {
		return NULL;
	}
	node = vrms_definition_add(parent, (const char *)from->name, has_children ? NULL : text);
	copy_attributes(from, node, names);
	return node;
}

/* Of a processor and its features libvirt knows words and numbers only. */
static void copy_whole(const xmlNode *root, xmlNode *parent, const char *name)
{
	xmlNode *from = vrms_definition_child(root, name);
	xmlNode *node = from != NULL ? xmlDocCopyNode(from, parent->doc, 1) : NULL;

	if (node != NULL) {
		xmlNode *numa = vrms_definition_child(node, "numa"); /* counts memory devices */

		xmlAddChild(parent, node);
		if (numa != NULL) {
			xmlUnlinkNode(numa);
			xmlFreeNode(numa);
		}
	}
}

/* Firmware is a file that QEMU reads: only one that came with a package. */
static void add_loader(const xmlNode *os, xmlNode *new_os, const char *nvram)
{
	static const char *const attributes[] = {"type", "secure", NULL};
	const xmlNode *loader = vrms_definition_child(os, "loader");
	char *path VRMS_CLEANUP(vrms_freep) = vrms_xml_content(loader);

	if (path != NULL && strncmp(path, firmware_folder, strlen(firmware_folder)) == 0 &&
	    strstr(path, "/../") == NULL) {
		vrms_definition_set(copy_element(loader, new_os, attributes), "readonly", "yes");
	} else if (vrms_xml_has(os, "firmware", "efi") || vrms_xml_has(loader, "type", "pflash")) {
		vrms_definition_set(new_os, "firmware", "efi");
		copy_whole(os, new_os, "firmware"); /* features that choose it: Secure Boot */
		if (vrms_xml_get(loader, "secure") != NULL) {
			vrms_definition_set(vrms_definition_add(new_os, "loader", NULL), "secure",
					    vrms_xml_get(loader, "secure"));
		}
	} else {
		return;
	}
	if (nvram != NULL) {
		vrms_definition_add(new_os, "nvram", nvram);
	}
}

static void add_os(const xmlNode *root, xmlNode *new_root, const char *nvram)
{
	static const char *const attributes[] = {"arch", "machine", NULL};
	static const char *const dev[] = {"dev", NULL};
	const xmlNode *os = vrms_definition_child(root, "os");
	xmlNode *new_os = vrms_definition_add(new_root, "os", NULL);

	copy_element(vrms_definition_child(os, "type"), new_os, attributes);
	add_loader(os, new_os, nvram);
	for (const xmlNode *node = os != NULL ? os->children : NULL; node != NULL;
	     node = node->next) {
		if (vrms_xml_is_named(node, "boot")) {
			copy_element(node, new_os, dev);
		}
	}
}

static void add_disk(const xmlNode *disk, xmlNode *devices,
		     const struct vrms_definition_disk *place)
{
	static const char *const target[] = {"dev", "bus", NULL};
	static const char *const boot[] = {"order", NULL};
	xmlNode *node = vrms_definition_add(devices, "disk", NULL);
	xmlNode *driver = vrms_definition_add(node, "driver", NULL);

	vrms_definition_set(node, "device", "disk");
	vrms_definition_set(driver, "name", "qemu");
	vrms_definition_set(driver, "type", place->format);
	vrms_definition_place(node, place);
	copy_element(vrms_definition_child(disk, "target"), node, target);
	copy_element(vrms_definition_child(disk, "boot"), node, boot);
}

static void add_console(xmlNode *devices, const char *console)
{
	xmlNode *serial = vrms_definition_add(devices, "serial", NULL);
	xmlNode *video = vrms_definition_add(devices, "video", NULL);

	vrms_definition_set(serial, "type", "file");
	vrms_definition_set(vrms_definition_add(serial, "source", NULL), "path", console);
	vrms_definition_set(vrms_definition_add(serial, "target", NULL), "port", "0");
	vrms_definition_set(vrms_definition_add(video, "model", NULL), "type", "vga");
}

static void add_agent(xmlNode *devices)
{
	xmlNode *channel = vrms_definition_add(devices, "channel", NULL);
	xmlNode *target = vrms_definition_add(channel, "target", NULL);

	vrms_definition_set(channel, "type", "unix");
	vrms_definition_set(target, "type", "virtio");
	vrms_definition_set(target, "name", "org.qemu.guest_agent.0");
}

/* A guest may wait for randomness before it says a word. */
static void add_random(xmlNode *devices)
{
	xmlNode *rng = vrms_definition_add(devices, "rng", NULL);

	vrms_definition_set(rng, "model", "virtio");
	vrms_definition_set(vrms_definition_add(rng, "backend", NULL), "model", "builtin");
}

static void add_devices(const xmlNode *root, xmlNode *new_root,
			const struct vrms_definition *wanted, const char *console)
{
	static const char *const controller[] = {"type", "index", "model", NULL};
	const xmlNode *devices = vrms_definition_child(root, "devices");
	xmlNode *new_devices = vrms_definition_add(new_root, "devices", NULL);

	for (const xmlNode *node = devices != NULL ? devices->children : NULL; node != NULL;
	     node = node->next) {
		const struct vrms_definition_disk *place =
		    vrms_xml_is_named(node, "disk") ? vrms_definition_find(wanted, node) : NULL;

		if (place != NULL) {
			add_disk(node, new_devices, place);
		} else if (vrms_xml_is_named(node, "controller") &&
			   vrms_xml_has(node, "type", "scsi")) {
			copy_element(node, new_devices, controller);
		} else if (vrms_xml_is_named(node, "rng")) {
			add_random(new_devices);
		}
	}
	add_console(new_devices, console);
	add_agent(new_devices);
}

int vrms_definition_for_test(const char *saved, const struct vrms_definition *wanted,
			     const char *console, char **ret_text, struct vrms_error *error)
{
	static const char *const unit[] = {"unit", NULL}, *const none[] = {NULL};
	static const char *const clock[] = {"offset", "timezone", NULL};
	static const char *const type[] = {"type", NULL};
	xmlDocPtr document VRMS_CLEANUP(xmlFreeDocp) = NULL;
	xmlDocPtr test_domain VRMS_CLEANUP(xmlFreeDocp) = xmlNewDoc((const xmlChar *)"1.0");
	xmlNode *new_root =
	    test_domain != NULL ? xmlNewNode(NULL, (const xmlChar *)"domain") : NULL;
	int rc = vrms_definition_read(saved, &document, error);
	const xmlNode *root;

	if (rc < 0) {
		xmlFreeNode(new_root);
		return rc;
	}
	if (new_root == NULL) {
		return vrms_error_set(error, -ENOMEM, "out of memory");
	}
	root = xmlDocGetRootElement(document);
	xmlDocSetRootElement(test_domain, new_root);
	copy_attributes(root, new_root, type);
	vrms_definition_add(new_root, "name", wanted->name);
	copy_element(vrms_definition_child(root, "memory"), new_root, unit);
	copy_element(vrms_definition_child(root, "vcpu"), new_root, none);
	add_os(root, new_root, wanted->nvram);
	copy_whole(root, new_root, "features");
	copy_whole(root, new_root, "cpu");
	copy_element(vrms_definition_child(root, "clock"), new_root, clock);
	add_devices(root, new_root, wanted, console);
	return vrms_definition_print(test_domain, ret_text, error);
}
