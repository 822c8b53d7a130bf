/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/domain/pci.h"

#include "cli/domain/hardware.h"
#include "common/format.h"

enum {
	SPARE_PORTS = 8,
	/* The chipset and the screen have the slots before this one, and on q35 the slot 31. */
	FIRST_SLOT = 3,
	LAST_SLOT = 30,
	/* libvirt puts the root ports of q35 into the lowest slots, in the order of their indexes.
	 */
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

static bool is_taken(const xmlNode *devices, int bus, int slot)
{
	VRMS_XML_FOR_EACH (device, devices, NULL) {
		const xmlNode *address = vrms_xml_find(device, "address", "type", "pci");

		if (address != NULL && number_of(address, "bus") == bus &&
		    number_of(address, "slot") == slot) {
			return true;
		}
	}
	return false;
}

static void place_on_bus(xmlNode *device, int bus, int first_slot)
{
	for (int slot = first_slot; slot <= LAST_SLOT; slot++) {
		if (!is_taken(device->parent, bus, slot)) {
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

void vrms_pci_place(struct vrms_xml_edit *definition, xmlNode *device)
{
	VRMS_XML_FOR_EACH (port, definition->devices, "controller") {
		int bus = number_of(port, "index");

		if (vrms_xml_has(port, "model", "pcie-root-port") && bus > 0 &&
		    !is_taken(definition->devices, bus, 0)) {
			vrms_pci_add_address(device, bus, 0, 0);
			return;
		}
	}
	if (vrms_hardware_is_q35(definition->root) && find_bridge(definition) == NULL) {
		vrms_pci_add_address(device, add_port(definition->devices), 0, 0);
	} else {
		place_on_bus(device, number_of(find_bridge(definition), "index"), FIRST_SLOT);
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
