/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/domain/pci.h"

#include <sys/param.h>

#include "cli/domain/hardware.h"
#include "common/format.h"

enum {
	SPARE_PORTS = 8,
	ANY_FUNCTION = -1,
	SLOTS = 32,
	/* The chipset and the screen have the slots before this one, and on q35 the slot 31. */
	FIRST_SLOT = 3,
	LAST_SLOT = 30,
	/* libvirt puts q35's root ports into the lowest slots, ordered by their indexes. */
	FIRST_BUILT_IN_SLOT = 16,
};

xmlNode *vrms_pci_add_address(xmlNode *device, int bus, int slot, int function)
{
	return vrms_xml_add(device, "address", "type", "pci", "domain", "0", "bus",
			    vrms_format("%d", bus).text, "slot", vrms_format("%d", slot).text,
			    "function", vrms_format("%d", function).text, NULL);
}

xmlNode *vrms_pci_add_controller(xmlNode *devices, const char *model, int index)
{
	return vrms_xml_add(devices, "controller", "type", "pci", "index",
			    vrms_format("%d", index).text, "model", model, NULL);
}

/* libvirt writes addresses in hexadecimal.  A bus and a slot have at most eight bits. */
static int number_of(const xmlNode *element, const char *name)
{
	return (uint8_t)strtol(vrms_xml_get(element, name) ?: "0", NULL, 0);
}

static bool is_taken(const xmlNode *devices, int bus, int slot, int function)
{
	VRMS_XML_FOR_EACH (device, devices, NULL) {
		const xmlNode *address = vrms_xml_find(device, "address", "type", "pci");

		if (address != NULL && number_of(address, "bus") == bus &&
		    number_of(address, "slot") == slot &&
		    (function == ANY_FUNCTION || number_of(address, "function") == function)) {
			return true;
		}
	}
	return false;
}

static void place_on_bus(xmlNode *device, int bus, int first_slot)
{
	for (int slot = first_slot; slot <= LAST_SLOT; slot++) {
		if (!is_taken(device->parent, bus, slot, ANY_FUNCTION)) {
			vrms_pci_add_address(device, bus, slot, 0);
			return;
		}
	}
}

/* Returns the index of the new root port. */
static int add_port(xmlNode *devices)
{
	int last = 0;

	VRMS_XML_FOR_EACH (controller, devices, "controller") {
		if (vrms_xml_has(controller, "type", "pci") &&
		    number_of(controller, "index") > last) {
			last = number_of(controller, "index");
		}
	}
	vrms_pci_add_controller(devices, "pcie-root-port", last + 1);
	return last + 1;
}

/* The firmware numbers the buses in the order of their slots.  So a machine with this bridge, such
 * as Proxmox's, gets no further root port, which would rename the cards behind the bridge. */
static const xmlNode *find_bridge(const struct vrms_xml_edit *definition)
{
	return vrms_xml_find(definition->devices, "controller", "model", "pci-bridge");
}

/* Linux names virtio disks in the order of their addresses, so a disk has to lie behind those with
 * earlier targets.  Returns the last of their places as bus * SLOTS + slot, or 0. */
static int last_place_before(const xmlNode *device)
{
	int last = 0;

	VRMS_XML_FOR_EACH (disk, device->parent, "disk") {
		const xmlNode *address = vrms_xml_find(disk, "address", "type", "pci");

		if (strcmp(vrms_hardware_key(disk), vrms_hardware_key(device)) < 0) {
			last = MAX(last,
				   number_of(address, "bus") * SLOTS + number_of(address, "slot"));
		}
	}
	return last;
}

void vrms_pci_place(struct vrms_xml_edit *definition, xmlNode *device)
{
	int last = last_place_before(device), bridge = number_of(find_bridge(definition), "index");

	VRMS_XML_FOR_EACH (port, definition->devices, "controller") {
		int bus = number_of(port, "index");

		if (vrms_xml_has(port, "model", "pcie-root-port") && bus > last / SLOTS &&
		    !is_taken(definition->devices, bus, 0, ANY_FUNCTION)) {
			vrms_pci_add_address(device, bus, 0, 0);
			return;
		}
	}
	if (vrms_hardware_is_q35(definition->root) && find_bridge(definition) == NULL) {
		vrms_pci_add_address(device, add_port(definition->devices), 0, 0);
	} else {
		place_on_bus(device, bridge,
			     MAX(FIRST_SLOT, last / SLOTS == bridge ? last % SLOTS : 0));
	}
}

/* The guest names its disks in the order of their addresses, so disks and SCSI controllers are
 * placed in the order of their targets and indexes. */
static void place_storage(struct vrms_xml_edit *definition, int first_slot)
{
	xmlNode *devices = definition->devices;
	int count = VRMS_HARDWARE_LETTERS + (int)xmlChildElementCount(devices);

	for (int i = 0; i < count; i++) {
		xmlNode *controller = vrms_hardware_find_scsi(devices, i);
		xmlNode *disk =
		    vrms_hardware_find_disk(devices, vrms_hardware_name_target('v', i).text);

		if (controller != NULL && vrms_xml_child(controller, "address") == NULL) {
			place_on_bus(controller, 0, first_slot);
		}
		if (disk != NULL && vrms_xml_child(disk, "address") == NULL) {
			vrms_pci_place(definition, disk);
		}
	}
}

void vrms_pci_place_all(struct vrms_xml_edit *definition)
{
	xmlNode *devices = definition->devices;
	bool is_q35 = vrms_hardware_is_q35(definition->root);
	int first_slot = is_q35 ? FIRST_BUILT_IN_SLOT : FIRST_SLOT;

	VRMS_XML_FOR_EACH (card, devices, "interface") {
		if (vrms_xml_child(card, "address") == NULL) {
			vrms_pci_place(definition, card);
		}
	}
	place_storage(definition, first_slot);
	VRMS_XML_FOR_EACH (watchdog, devices, "watchdog") {
		place_on_bus(watchdog, 0, first_slot);
	}
	/* libvirt would add the next three devices itself, and spend a root port on each. */
	place_on_bus(vrms_xml_add(devices, "memballoon", "model", "virtio", NULL), 0, first_slot);
	place_on_bus(vrms_xml_add(devices, "controller", "type", "virtio-serial", "index", "0",
				  NULL),
		     0, first_slot);
	if (!is_q35) {
		return;
	}
	place_on_bus(vrms_xml_add(devices, "controller", "type", "usb", "index", "0", "model",
				  "qemu-xhci", NULL),
		     0, first_slot);
	for (int i = 0; i < SPARE_PORTS && find_bridge(definition) == NULL; i++) {
		add_port(devices);
	}
}

bool vrms_pci_lacks_address(const xmlNode *device)
{
	return vrms_xml_child(device, "address") == NULL &&
	       (vrms_xml_is_named(device, "interface") || vrms_hardware_key(device)[0] == 'v' ||
		(vrms_xml_is_named(device, "controller") && vrms_xml_has(device, "type", "scsi")));
}

/* ---- the addresses of a running domain */

static bool agrees(const xmlNode *defined, const xmlNode *live, const char *name)
{
	return vrms_xml_get(defined, name) == NULL ||
	       vrms_xml_has(live, name, vrms_xml_get(defined, name));
}

/* Returns the device's twin, which is the same device in the running domain, or NULL.  A running
 * card on a network of libvirt may show another type.  The model of a controller with an index may
 * have been changed for the next start. */
static xmlNode *find_twin(const xmlNode *running, const xmlNode *device)
{
	if (vrms_hardware_key(device)[0] != '\0') {
		return vrms_hardware_find_device(running, vrms_hardware_key(device));
	}
	VRMS_XML_FOR_EACH (twin, running, (const char *)device->name) {
		if (vrms_xml_is_named(device, "interface") ||
		    (agrees(device, twin, "type") &&
		     agrees(device, twin,
			    vrms_xml_get(device, "index") != NULL ? "index" : "model"))) {
			return twin;
		}
	}
	return NULL;
}

static void copy_address(xmlNode *device, const xmlNode *twin)
{
	const xmlNode *address = vrms_xml_find(twin, "address", "type", "pci");

	if (vrms_xml_child(device, "mac") == NULL) {
		vrms_xml_add_copy(device, vrms_xml_child(twin, "mac"));
	}
	if (vrms_xml_get(device, "index") == NULL) {
		vrms_xml_set(device, "index", vrms_xml_get(twin, "index"));
	}
	if (vrms_xml_child(device, "address") == NULL && !vrms_xml_has(device, "model", "none") &&
	    agrees(device, twin, "bus") &&
	    agrees(vrms_xml_child(device, "target"), vrms_xml_child(twin, "target"), "bus") &&
	    !is_taken(device->parent, number_of(address, "bus"), number_of(address, "slot"),
		      number_of(address, "function"))) {
		vrms_xml_add_copy(device, address);
	}
}

/* Copies the addresses of the devices that have a key or an index if are_named is set, and else
 * those of the others.  Each twin is removed from `running`, so that it matches only once. */
static void copy_from_twins(xmlNode *devices, xmlNode *running, bool are_named)
{
	VRMS_XML_FOR_EACH (device, devices, NULL) {
		if (are_named == (vrms_hardware_key(device)[0] != '\0' ||
				  vrms_xml_get(device, "index") != NULL)) {
			xmlNode *twin = find_twin(running, device);

			copy_address(device, twin);
			vrms_xml_remove(twin);
		}
	}
}

void vrms_pci_copy_addresses(struct vrms_xml_edit *definition, const struct vrms_xml_edit *live)
{
	xmlDoc *scratch VRMS_CLEANUP(xmlFreeDocp) = vrms_xml_new("domain");
	xmlNode *running = vrms_xml_add_copy(xmlDocGetRootElement(scratch), live->devices),
		*devices = definition->devices;

	if (vrms_hardware_is_q35(definition->root) != vrms_hardware_is_q35(live->root)) {
		return;
	}
	copy_from_twins(devices, running, true);
	copy_from_twins(devices, running, false);
	VRMS_XML_FOR_EACH (twin, running, NULL) {
		if (vrms_xml_is_named(twin, "controller") ||
		    (vrms_xml_is_named(twin, "memballoon") &&
		     vrms_xml_child(devices, "memballoon") == NULL)) {
			xmlNode *device = vrms_xml_add_copy(devices, twin);

			vrms_xml_remove_all(device, "alias");
			vrms_xml_remove_all(device, "address");
			copy_address(device, twin);
		}
	}
}
