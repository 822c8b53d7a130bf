/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/domain/ovf_write.h"

#include <inttypes.h>

#include "cli/domain/hardware.h"
#include "common/alloc.h"
#include "common/format.h"

#define OVF_SPACE   "http://schemas.dmtf.org/ovf/envelope/1"
#define CIM_SPACE   "http://schemas.dmtf.org/wbem/wscim/1/cim-schema/2/"
#define VMDK_FORMAT "http://www.vmware.com/interfaces/specifications/vmdk.html#streamOptimized"

/* The InstanceID of each item.  The disks and then the cards follow the controller. */
enum { ID_CPUS = 1, ID_MEMORY, ID_CONTROLLER, ID_FIRST_DISK };
enum { SCSI_OWN_UNIT = 7 };

/* The last row takes all other disks, because neither VMware nor an older VirtualBox has virtio. */
static const struct controller {
	const char *model; /* as vrms_hardware_controller() names it */
	const char *type, *subtype;
	size_t disks_max;
} controllers[] = {
    {"vmpvscsi", "6", "VirtualSCSI", 15},
    {"lsisas1068", "6", "lsilogicsas", 7},
    {"ide", "5", "PIIX4", 2},
    {"sata", "20", "vmware.sata.ahci", VRMS_OVF_DISKS_MAX},
};

static struct vrms_format numbered(const char *prefix, uint64_t number)
{
	return vrms_format("%s%" PRIu64, prefix, number);
}

static xmlNode *add_section(xmlNode *parent, const char *name, const char *info)
{
	xmlNode *section = vrms_xml_add(parent, name, NULL);

	vrms_xml_add_text(section, "Info", info);
	return section;
}

static void add_config(xmlNode *parent, const char *key, const char *value)
{
	vrms_xml_add(parent, "vmw:Config", "ovf:required", "false", "vmw:key", key, "vmw:value",
		     value, NULL);
}

/* The members are in the alphabetical order that CIM's schema demands.  NULL leaves one out. */
struct item {
	const char *address, *address_on_parent, *units, *automatic, *connection, *name,
	    *host_resource, *id, *parent, *subtype, *type, *quantity;
};

static xmlNode *add_item(xmlNode *hardware, const struct item *item)
{
	const char *const fields[][2] = {
	    {"rasd:Address", item->address},
	    {"rasd:AddressOnParent", item->address_on_parent},
	    {"rasd:AllocationUnits", item->units},
	    {"rasd:AutomaticAllocation", item->automatic},
	    {"rasd:Connection", item->connection},
	    {"rasd:ElementName", item->name},
	    {"rasd:HostResource", item->host_resource},
	    {"rasd:InstanceID", item->id},
	    {"rasd:Parent", item->parent},
	    {"rasd:ResourceSubType", item->subtype},
	    {"rasd:ResourceType", item->type},
	    {"rasd:VirtualQuantity", item->quantity},
	};
	xmlNode *element = vrms_xml_add(hardware, "Item", NULL);

	for (size_t i = 0; i < VRMS_COUNT_OF(fields); i++) {
		if (fields[i][1] != NULL) {
			vrms_xml_add_text(element, fields[i][0], fields[i][1]);
		}
	}
	return element;
}

static void add_files(xmlNode *envelope, const struct vrms_ovf_disk *disks, size_t count)
{
	xmlNode *references = vrms_xml_add(envelope, "References", NULL);
	xmlNode *section = count == 0 ? NULL : add_section(envelope, "DiskSection", "The disks");

	for (size_t i = 0; i < count; i++) {
		vrms_xml_add(references, "File", "ovf:id", numbered("file", i + 1).text, "ovf:href",
			     disks[i].file, "ovf:size", numbered("", disks[i].file_bytes).text,
			     NULL);
		vrms_xml_add(section, "Disk", "ovf:diskId", numbered("vmdisk", i + 1).text,
			     "ovf:fileRef", numbered("file", i + 1).text, "ovf:capacity",
			     numbered("", disks[i].capacity_bytes).text, "ovf:format", VMDK_FORMAT,
			     NULL);
	}
}

static void add_disks(xmlNode *hardware, const struct vrms_ovf_disk *disks, size_t count)
{
	const struct controller *row = controllers;

	while (row < controllers + VRMS_COUNT_OF(controllers) - 1 &&
	       (count == 0 || count > row->disks_max ||
		strcmp(row->model, vrms_hardware_controller(disks[0].element)) != 0)) {
		row++;
	}
	add_item(hardware, &(struct item){.address = "0",
					  .name = "Disk controller",
					  .id = numbered("", ID_CONTROLLER).text,
					  .subtype = row->subtype,
					  .type = row->type});
	for (size_t i = 0; i < count; i++) {
		size_t unit = i + (strcmp(row->type, "6") == 0 && i >= SCSI_OWN_UNIT);

		add_item(hardware,
			 &(struct item){.address_on_parent = numbered("", unit).text,
					.name = numbered("Hard disk ", i + 1).text,
					.host_resource = numbered("ovf:/disk/vmdisk", i + 1).text,
					.id = numbered("", ID_FIRST_DISK + i).text,
					.parent = numbered("", ID_CONTROLLER).text,
					.type = "17"});
	}
}

/* Returns the name of the card's network, with ".VLAN" if it has one.  The caller frees it. */
static char *name_network(const xmlNode *card)
{
	const xmlNode *source = vrms_xml_child(card, "source");
	const char *vlan = vrms_xml_get(vrms_xml_child(vrms_xml_child(card, "vlan"), "tag"), "id");
	const char *name = vrms_xml_get(source, "network") ?: vrms_xml_get(source, "bridge");

	return vrms_xasprintf("%s%s%s", name ?: vrms_xml_get(source, "dev") ?: "network",
			      vlan != NULL ? "." : "", vlan ?: "");
}

static void add_networks(xmlNode *envelope, const xmlNode *devices)
{
	xmlNode *section = NULL;

	VRMS_XML_FOR_EACH (card, devices, "interface") {
		char *name VRMS_CLEANUP(vrms_freep) = name_network(card);

		section = section ?: add_section(envelope, "NetworkSection", "The networks");
		if (vrms_xml_find(section, "Network", "ovf:name", name) == NULL) {
			vrms_xml_add_text(vrms_xml_add(section, "Network", "ovf:name", name, NULL),
					  "Description", name);
		}
	}
}

/* Returns the slot number that an import has given to the card's root port, or NULL. */
static const char *find_slot(const xmlNode *domain, const xmlNode *card)
{
	const char *bus = vrms_xml_get(vrms_xml_child(card, "address"), "bus");

	VRMS_XML_FOR_EACH (port, card->parent, "controller") {
		if (bus != NULL && vrms_xml_has(port, "model", "pcie-root-port") &&
		    strtol(vrms_xml_get(port, "index") ?: "-1", NULL, 10) == strtol(bus, NULL, 0)) {
			const xmlNode *device =
			    vrms_xml_find(vrms_xml_child(domain, "override"), "device", "alias",
					  vrms_xml_get(vrms_xml_child(port, "alias"), "name"));

			return vrms_xml_get(vrms_xml_find(vrms_xml_child(device, "frontend"),
							  "property", "name", "slot"),
					    "value");
		}
	}
	return NULL;
}

static void add_cards(xmlNode *hardware, const struct vrms_xml_edit *definition, size_t first_id)
{
	size_t count = 0;

	VRMS_XML_FOR_EACH (card, definition->devices, "interface") {
		char *network VRMS_CLEANUP(vrms_freep) = name_network(card);
		const char *model = vrms_hardware_card_model(card);
		const char *slot = find_slot(definition->root, card);
		bool is_down = vrms_xml_has(vrms_xml_child(card, "link"), "state", "down");
		xmlNode *item =
		    add_item(hardware,
			     &(struct item){.address = vrms_xml_get(vrms_xml_child(card, "mac"),
								    "address"),
					    .automatic = is_down ? "false" : "true",
					    .connection = network,
					    .name = numbered("Network adapter ", count + 1).text,
					    .id = numbered("", first_id + count).text,
					    .subtype = strcmp(model, "vmxnet3") == 0  ? "VmxNet3"
						       : strcmp(model, "e1000e") == 0 ? "E1000e"
										      : "E1000",
					    .type = "10"});

		if (slot != NULL) {
			add_config(item, "slotInfo.pciSlotNumber", slot);
		}
		count++;
	}
}

static void add_hardware(xmlNode *system, const struct vrms_xml_edit *definition,
			 const struct vrms_ovf_disk *disks, size_t disk_count)
{
	xmlNode *hardware = add_section(system, "VirtualHardwareSection", "The virtual hardware");
	xmlNode *family = vrms_xml_add(hardware, "System", NULL);
	bool is_uefi = vrms_hardware_is_uefi(definition->root);

	vrms_xml_add_text(family, "vssd:ElementName", "Virtual Hardware Family");
	vrms_xml_add_text(family, "vssd:InstanceID", "0");
	vrms_xml_add_text(family, "vssd:VirtualSystemIdentifier", definition->domain->name);
	/* This is ESXi 6.5, the first release that has Secure Boot and takes SHA256. */
	vrms_xml_add_text(family, "vssd:VirtualSystemType", "vmx-13");
	add_item(hardware,
		 &(struct item){.units = "hertz * 10^6",
				.name = "Processors",
				.id = numbered("", ID_CPUS).text,
				.type = "3",
				.quantity = numbered("", (uint64_t)definition->cpu_count).text});
	/* VMware takes only multiples of 4 MiB. */
	add_item(hardware,
		 &(struct item){.units = "byte * 2^20",
				.name = "Memory",
				.id = numbered("", ID_MEMORY).text,
				.type = "4",
				.quantity =
				    numbered("", (definition->memory_mib + 3) / 4 * 4).text});
	add_disks(hardware, disks, disk_count);
	add_cards(hardware, definition, ID_FIRST_DISK + disk_count);
	add_config(hardware, "firmware", is_uefi ? "efi" : "bios");
	if (is_uefi && vrms_hardware_has_secure_boot(definition->root)) {
		add_config(hardware, "bootOptions.efiSecureBootEnabled", "true");
	}
}

/* Without this section both systems assume a 32-bit guest.  The ids are CIM's for Windows Server
 * 2008 R2, which vCenter also gives to later releases, and for 64-bit Linux. */
static void add_operating_system(xmlNode *system, const xmlNode *domain)
{
	xmlNode *section = add_section(system, "OperatingSystemSection", "The guest");
	bool is_windows = vrms_xml_has(vrms_xml_child(domain, "clock"), "offset", "localtime") ||
			  vrms_xml_child(vrms_xml_child(domain, "features"), "hyperv") != NULL;

	vrms_xml_set(section, "ovf:id", is_windows ? "103" : "101");
	vrms_xml_set(section, "vmw:osType",
		     is_windows ? "windows9Server64Guest" : "other3xLinux64Guest");
}

char *vrms_ovf_write(const struct vrms_xml_edit *definition, const struct vrms_ovf_disk *disks,
		     size_t disk_count)
{
	xmlDoc *document VRMS_CLEANUP(xmlFreeDocp) = vrms_xml_new("Envelope");
	xmlNode *envelope = xmlDocGetRootElement(document);

	vrms_xml_set(envelope, "xmlns", OVF_SPACE);
	vrms_xml_set(envelope, "xmlns:ovf", OVF_SPACE);
	vrms_xml_set(envelope, "xmlns:rasd", CIM_SPACE "CIM_ResourceAllocationSettingData");
	vrms_xml_set(envelope, "xmlns:vssd", CIM_SPACE "CIM_VirtualSystemSettingData");
	vrms_xml_set(envelope, "xmlns:vmw", "http://www.vmware.com/schema/ovf");
	add_files(envelope, disks, disk_count);
	add_networks(envelope, definition->devices);
	xmlNode *system = add_section(envelope, "VirtualSystem", "A virtual machine");

	vrms_xml_set(system, "ovf:id", definition->domain->name);
	vrms_xml_add_text(system, "Name", definition->domain->name);
	add_operating_system(system, definition->root);
	add_hardware(system, definition, disks, disk_count);
	return VRMS_ALLOCATED(vrms_xml_print_document(document, VRMS_XML_INDENT | VRMS_XML_UTF8));
}
