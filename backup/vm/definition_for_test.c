/* definition_for_test.c - builds the domain XML for "test-restore" from an empty document.
 *
 * Nothing is copied from the saved XML that could name a file, a device, a network or an option of
 * QEMU.  The one exception is the path of firmware below /usr/share.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <string.h>

#include "backup/vm/definition_xml.h"
#include "common/parse.h"
#include "common/word_list.h"
#include "common/xml.h"

static const char firmware_folder[] = "/usr/share/";

/* The names are separated by blanks. */
static void copy_attributes(const xmlNode *from, xmlNode *to, const char *names)
{
	for (char name[16]; vrms_next_word(&names, name, sizeof(name));) {
		const char *value = vrms_xml_get(from, name);

		if (value != NULL && value[0] != '\0') {
			vrms_xml_set(to, name, value);
		}
	}
}

/* Copies an element with only the named attributes.  Its text is copied when it has no child
 * elements. */
static xmlNode *copy_element(const xmlNode *from, xmlNode *parent, const char *names)
{
	if (from == NULL) {
		return NULL;
	}
	char *text VRMS_CLEANUP(vrms_freep) =
	    vrms_xml_child(from, NULL) == NULL ? vrms_xml_content(from) : NULL;
	xmlNode *node = vrms_xml_add_text(parent, (const char *)from->name, text);

	copy_attributes(from, node, names);
	return node;
}

/* Copies an element with all that is inside it.  This is safe for the CPU and for features, where
 * libvirt accepts only keywords and numbers. */
static void copy_whole(const xmlNode *root, xmlNode *parent, const char *name)
{
	xmlNode *copy = vrms_xml_add_copy(parent, vrms_xml_child(root, name));

	/* The NUMA cells include memory devices, which are not copied. */
	vrms_xml_remove(vrms_xml_child(copy, "numa"));
}

/* QEMU reads the firmware from a file of the host, so a path is kept only if it belongs to a
 * package.  Otherwise libvirt chooses the firmware. */
static void add_loader(const xmlNode *os, xmlNode *new_os, const char *nvram)
{
	const xmlNode *loader = vrms_xml_child(os, "loader");
	char *path VRMS_CLEANUP(vrms_freep) = vrms_xml_content(loader);

	if (vrms_starts_with(path, firmware_folder) && strstr(path, "/../") == NULL) {
		vrms_xml_set(copy_element(loader, new_os, "type secure"), "readonly", "yes");
	} else if (vrms_xml_has(os, "firmware", "efi") || vrms_xml_has(loader, "type", "pflash")) {
		vrms_xml_set(new_os, "firmware", "efi");
		/* libvirt chooses by these features, such as Secure Boot. */
		copy_whole(os, new_os, "firmware");
		if (vrms_xml_get(loader, "secure") != NULL) {
			vrms_xml_add(new_os, "loader", "secure", vrms_xml_get(loader, "secure"),
				     NULL);
		}
	} else {
		return;
	}
	if (nvram != NULL) {
		vrms_xml_add_text(new_os, "nvram", nvram);
	}
}

static void add_os(const xmlNode *root, xmlNode *new_root, const char *nvram)
{
	const xmlNode *os = vrms_xml_child(root, "os");
	xmlNode *new_os = vrms_xml_add(new_root, "os", NULL);

	copy_element(vrms_xml_child(os, "type"), new_os, "arch machine");
	add_loader(os, new_os, nvram);
	VRMS_XML_FOR_EACH (boot, os, "boot") {
		copy_element(boot, new_os, "dev");
	}
}

static void add_disk(const xmlNode *disk, xmlNode *devices,
		     const struct vrms_definition_disk *place)
{
	xmlNode *node = vrms_xml_add(devices, "disk", "device", "disk", NULL);

	vrms_xml_add(node, "driver", "name", "qemu", "type", place->format, NULL);
	vrms_definition_place(node, place);
	copy_element(vrms_xml_child(disk, "target"), node, "dev bus");
	copy_element(vrms_xml_child(disk, "boot"), node, "order");
}

/* Adds the devices by which the test sees the guest come up, and a screen. */
static void add_consoles(xmlNode *devices, const char *console)
{
	xmlNode *serial = vrms_xml_add(devices, "serial", "type", "file", NULL);

	vrms_xml_add(serial, "source", "path", console, NULL);
	vrms_xml_add(serial, "target", "port", "0", NULL);
	vrms_xml_add(vrms_xml_add(devices, "video", NULL), "model", "type", "vga", NULL);
	vrms_xml_add(vrms_xml_add(devices, "channel", "type", "unix", NULL), "target", "type",
		     "virtio", "name", "org.qemu.guest_agent.0", NULL);
}

static void add_devices(const xmlNode *root, xmlNode *new_root,
			const struct vrms_definition *wanted, const char *console)
{
	xmlNode *new_devices = vrms_xml_add(new_root, "devices", NULL);

	VRMS_XML_FOR_EACH (node, vrms_xml_child(root, "devices"), NULL) {
		const struct vrms_definition_disk *place =
		    vrms_definition_find(wanted, vrms_definition_target(node));

		if (vrms_xml_is_named(node, "disk") && place != NULL) {
			add_disk(node, new_devices, place);
		} else if (vrms_xml_is_named(node, "controller") &&
			   vrms_xml_has(node, "type", "scsi")) {
			copy_element(node, new_devices, "type index model");
		} else if (vrms_xml_is_named(node, "rng")) {
			/* A guest may wait for entropy before it prints anything. */
			vrms_xml_add(vrms_xml_add(new_devices, "rng", "model", "virtio", NULL),
				     "backend", "model", "builtin", NULL);
		}
	}
	add_consoles(new_devices, console);
}

int vrms_definition_for_test(const char *saved, const struct vrms_definition *wanted,
			     const char *console, char **ret_text, struct vrms_error *error)
{
	xmlDoc *document VRMS_CLEANUP(xmlFreeDocp) = NULL;
	xmlDoc *test_domain VRMS_CLEANUP(xmlFreeDocp) = vrms_xml_new("domain");
	int rc = vrms_definition_read(saved, &document, error);
	const xmlNode *root = xmlDocGetRootElement(document);
	xmlNode *new_root = xmlDocGetRootElement(test_domain);

	if (rc < 0) {
		return rc;
	}
	copy_attributes(root, new_root, "type");
	vrms_xml_add_text(new_root, "name", wanted->name);
	copy_element(vrms_xml_child(root, "memory"), new_root, "unit");
	copy_element(vrms_xml_child(root, "vcpu"), new_root, "current");
	add_os(root, new_root, wanted->nvram);
	copy_whole(root, new_root, "features");
	copy_whole(root, new_root, "cpu");
	const xmlNode *clock = vrms_xml_child(root, "clock");

	/* Hyper-V's feature stimer needs this timer. */
	copy_element(vrms_xml_find(clock, "timer", "name", "hypervclock"),
		     copy_element(clock, new_root, "offset timezone"), "name present");
	add_devices(root, new_root, wanted, console);
	*ret_text = vrms_definition_print(test_domain);
	return 0;
}
