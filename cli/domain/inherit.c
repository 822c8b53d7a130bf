/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/domain/inherit.h"

#include <stdio.h>

#include "cli/domain/hardware.h"
#include "cli/domain/pci.h"
#include "common/alloc.h"
#include "common/word_list.h"
#include "hypervisor/records/disk_identity.h"
#include "hypervisor/firmware_files.h"
#include "hypervisor/records/move_record.h"

#define AGENT_CHANNEL "org.qemu.guest_agent.0"

static void inherit_attribute(xmlNode *new, const xmlNode *old, const char *name)
{
	if (vrms_xml_get(new, name) == NULL) {
		vrms_xml_set(new, name, vrms_xml_get(old, name));
	}
}

static void inherit_os(xmlNode *new, const xmlNode *old)
{
	xmlNode *os = vrms_xml_child(new, "os"), *type = vrms_xml_child(os, "type");
	const xmlNode *old_os = vrms_xml_child(old, "os");
	const char *old_machine = vrms_xml_get(vrms_xml_child(old_os, "type"), "machine"),
		   *variables = vrms_move_record_nvram(old);

	if (vrms_text_has_word("pc q35", " ", vrms_xml_get(type, "machine") ?: "pc") &&
	    vrms_hardware_is_q35(new) == vrms_hardware_is_q35(old) && old_machine != NULL) {
		vrms_xml_set(type, "machine", old_machine);
	}
	/* "vrms vm add" moves the variables out of libvirt's folder, which only one host has. */
	if (vrms_hardware_is_uefi(new) && variables != NULL &&
	    vrms_starts_with(vrms_move_record_nvram(new) ?: VRMS_NVRAM_FOLDER "/",
			     VRMS_NVRAM_FOLDER "/")) {
		vrms_xml_set(vrms_xml_set_text(vrms_xml_ensure(os, "nvram"), variables), "type",
			     NULL);
	}
}

static bool have_same(const xmlNode *one, const xmlNode *other, const char *child)
{
	char *first VRMS_CLEANUP(vrms_freep) = vrms_inherit_outline(vrms_xml_child(one, child));
	char *second VRMS_CLEANUP(vrms_freep) = vrms_inherit_outline(vrms_xml_child(other, child));

	return strcmp(first, second) == 0;
}

enum likeness { UNLIKE, SAME_SOURCE, SAME_VLAN, SAME_MODEL };

static enum likeness compare_cards(const xmlNode *card, const xmlNode *old)
{
	const xmlNode *source = vrms_xml_child(card, "source"),
		      *old_source = vrms_xml_child(old, "source");

	if (!vrms_xml_has(old_source, "bridge", vrms_xml_get(source, "bridge")) &&
	    !vrms_xml_has(old_source, "network", vrms_xml_get(source, "network"))) {
		return UNLIKE;
	}
	if (!have_same(card, old, "vlan") ||
	    strcmp(vrms_xml_get(source, "portgroup") ?: "",
		   vrms_xml_get(old_source, "portgroup") ?: "") != 0) {
		return SAME_SOURCE;
	}
	return have_same(card, old, "model") ? SAME_MODEL : SAME_VLAN;
}

static void inherit_mac(xmlNode *card, const xmlNode *old, enum likeness likeness)
{
	const char *address = vrms_xml_get(vrms_xml_child(old, "mac"), "address");

	if (vrms_xml_get(vrms_xml_child(card, "mac"), "address") == NULL &&
	    compare_cards(card, old) == likeness &&
	    vrms_xml_search(card->parent, "mac", "address", address) == NULL) {
		vrms_xml_set(vrms_xml_ensure(card, "mac"), "address", address);
	}
}

/* Counts the cards before `end`, or all of them if that is NULL. */
static int count_cards(const xmlNode *devices, const xmlNode *end)
{
	int count = 0;

	VRMS_XML_FOR_EACH (card, devices, "interface") {
		if (card == end) {
			break;
		}
		count++;
	}
	return count;
}

static void pair_cards(xmlNode *devices, const xmlNode *old_devices, enum likeness likeness,
		       bool by_position)
{
	VRMS_XML_FOR_EACH (card, devices, "interface") {
		VRMS_XML_FOR_EACH (old, old_devices, "interface") {
			if (!by_position ||
			    count_cards(devices, card) == count_cards(old_devices, old)) {
				inherit_mac(card, old, likeness);
			}
		}
	}
}

/* If the number of cards is the same, each unchanged card keeps its address.  Of the others, those
 * that are most alike are paired first.  The remaining ones are paired by their order later, which
 * a new or a removed card would confuse. */
static void inherit_macs(xmlNode *devices, const xmlNode *old_devices)
{
	if (count_cards(devices, NULL) == count_cards(old_devices, NULL)) {
		pair_cards(devices, old_devices, SAME_MODEL, true);
	}
	for (enum likeness likeness = SAME_MODEL; likeness > UNLIKE; likeness--) {
		pair_cards(devices, old_devices, likeness, false);
	}
}

static void inherit_port(xmlNode *card, const xmlNode *old_devices)
{
	const xmlNode *mac = vrms_xml_search(old_devices, "mac", "address",
					     vrms_xml_get(vrms_xml_child(card, "mac"), "address"));
	const xmlNode *old =
	    vrms_xml_child(vrms_xml_child(mac == NULL ? NULL : mac->parent, "virtualport"),
			   "parameters");
	xmlNode *port = old == NULL ? NULL : vrms_xml_child(card, "virtualport");

	inherit_attribute(vrms_xml_ensure(port, "parameters"), old, "interfaceid");
	inherit_attribute(vrms_xml_ensure(port, "parameters"), old, "instanceid");
}

static void inherit_serial(xmlNode *disk, const xmlNode *old_devices)
{
	VRMS_XML_FOR_EACH (old, old_devices, "disk") {
		const xmlNode *serial = vrms_xml_child(old, "serial");

		if (vrms_xml_child(disk, "serial") == NULL &&
		    vrms_disk_identity_is_drawn(vrms_xml_text(serial)) &&
		    vrms_text_is(vrms_move_record_name(disk), vrms_move_record_name(old) ?: "")) {
			vrms_xml_add_copy(disk, serial);
		}
	}
}

static void inherit_records(xmlNode *new, const xmlNode *old)
{
	VRMS_XML_FOR_EACH (record, vrms_xml_child(old, "metadata"), NULL) {
		const char *space = record->ns == NULL ? "" : (const char *)record->ns->href;

		if (vrms_text_has_word(VRMS_DISKS_SPACE " " VRMS_MOVE_SPACE, " ", space ?: "") &&
		    vrms_xml_child(vrms_xml_child(new, "metadata"), (const char *)record->name) ==
			NULL) {
			vrms_xml_add_copy(vrms_xml_ensure(new, "metadata"), record);
		}
	}
}

/* libvirt takes the bus of a disk from its target's name if none is given, so any controller may be
 * needed then. */
static bool is_needed(const xmlNode *devices, const char *type)
{
	VRMS_XML_FOR_EACH (device, devices, NULL) {
		const xmlNode *target = vrms_xml_child(device, "target");

		if (!vrms_xml_is_named(device, "controller") &&
		    (vrms_xml_has(device, "bus", type) || vrms_xml_has(device, "type", type) ||
		     vrms_xml_has(target, "bus", type) ||
		     vrms_xml_has(vrms_xml_child(device, "address"), "type", type) ||
		     (vrms_xml_has(target, "type", "virtio") &&
		      strcmp(type, "virtio-serial") == 0) ||
		     (vrms_xml_is_named(device, "disk") && vrms_xml_get(target, "bus") == NULL))) {
			return true;
		}
	}
	return strcmp(type, "pci") == 0;
}

/* A controller that the file has not named stays only while a device needs it. */
static void inherit_addresses(struct vrms_xml_edit *new, const struct vrms_xml_edit *old)
{
	const xmlNode *last = xmlLastElementChild(new->devices);
	bool is_inherited = last == NULL,
	     has_usb = vrms_xml_find(new->devices, "controller", "type", "usb") != NULL;

	vrms_pci_copy_addresses(new, old);
	VRMS_XML_FOR_EACH (device, new->devices, NULL) {
		const char *type = vrms_xml_get(device, "type") ?: "";

		if (is_inherited && vrms_xml_is_named(device, "controller") &&
		    (!is_needed(new->devices, type) || (has_usb && strcmp(type, "usb") == 0))) {
			vrms_xml_remove(device);
		} else if (device == last) {
			is_inherited = true;
		}
	}
}

void vrms_inherit_identity(struct vrms_xml_edit *new, const struct vrms_xml_edit *old)
{
	xmlNode *generation = vrms_xml_child(new->root, "genid");

	if (new->domain->uuid[0] == '\0' && old->domain->uuid[0] != '\0') {
		xmlAddNextSibling(vrms_xml_child(new->root, "name"),
				  vrms_xml_set_text(vrms_xml_ensure(new->root, "uuid"),
						    old->domain->uuid));
	}
	if (vrms_xml_text(generation) == NULL) {
		vrms_xml_set_text(generation, vrms_xml_text(vrms_xml_child(old->root, "genid")));
	}
	inherit_os(new->root, old->root);
	inherit_macs(new->devices, old->devices);
	inherit_addresses(new, old);
	VRMS_XML_FOR_EACH (card, new->devices, "interface") {
		inherit_port(card, old->devices);
	}
	VRMS_XML_FOR_EACH (disk, new->devices, "disk") {
		inherit_serial(disk, old->devices);
	}
	inherit_records(new->root, old->root);
}

static const xmlNode *find_seed(const xmlNode *devices)
{
	VRMS_XML_FOR_EACH (disk, devices, "disk") {
		if (vrms_text_is(vrms_xml_text(vrms_xml_child(disk, "serial")), "vrms-seed")) {
			return disk;
		}
	}
	return NULL;
}

void vrms_inherit_devices(struct vrms_xml_edit *new, const struct vrms_xml_edit *old,
			  bool keeps_watchdog, bool keeps_agent)
{
	const xmlNode *watchdog = vrms_xml_child(old->devices, "watchdog"),
		      *agent = vrms_xml_search(old->devices, "target", "name", AGENT_CHANNEL),
		      *seed = find_seed(old->devices);

	if (keeps_watchdog && watchdog != NULL &&
	    vrms_xml_child(new->devices, "watchdog") == NULL) {
		vrms_xml_add_copy(new->devices, watchdog);
	}
	if (keeps_agent && agent != NULL && !new->domain->has_guest_agent) {
		vrms_xml_add_copy(new->devices, agent->parent);
	}
	if (seed != NULL && find_seed(new->devices) == NULL) {
		vrms_xml_add_copy(new->devices, seed);
	}
}

/* ---- the outline */

/* Returns the least name among the nodes that is greater than `after`, or NULL.  An attribute has
 * these members where an element has them (libxml2's tree.h). */
static const char *next_name(const xmlNode *first, const char *after)
{
	const char *least = NULL;

	for (const xmlNode *at = first; at != NULL; at = at->next) {
		const char *name = (const char *)at->name;

		if ((at->type == XML_ELEMENT_NODE || at->type == XML_ATTRIBUTE_NODE) &&
		    strcmp(name, after) > 0 && (least == NULL || strcmp(name, least) < 0)) {
			least = name;
		}
	}
	return least;
}

static void print_outline(const xmlNode *element, int depth, FILE *out)
{
	char *text VRMS_CLEANUP(vrms_freep) =
	    vrms_xml_child(element, NULL) == NULL ? vrms_xml_content(element) : NULL;

	fprintf(out, "%*s<%s", 2 * depth, "", (const char *)element->name);
	for (const char *name = "";
	     (name = next_name((xmlNode *)element->properties, name)) != NULL;) {
		fprintf(out, " %s='%s'", name, vrms_xml_get(element, name) ?: "");
	}
	fprintf(out, ">%s\n", text ?: "");
	for (const char *name = ""; (name = next_name(element->children, name)) != NULL;) {
		VRMS_XML_FOR_EACH (child, element, name) {
			print_outline(child, depth + 1, out);
		}
	}
}

char *vrms_inherit_outline(const xmlNode *root)
{
	char *text = NULL;
	size_t size;
	FILE *out = VRMS_ALLOCATED(open_memstream(&text, &size));

	if (root != NULL) {
		print_outline(root, 0, out);
	}
	fclose(out);
	return VRMS_ALLOCATED(text);
}
