/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/domain/hardware.h"

#include <errno.h>
#include <limits.h>

#include "common/alloc.h"
#include "common/format.h"
#include "common/parse.h"
#include "common/word_list.h"

#define RECORD "before-virtio"

/* libvirt puts so many disks without an address on one SCSI controller
 * (virDomainDiskDefAssignAddress()). */
enum { SCSI_UNITS = 7, INDEX_MAX = 1 << 16 };

static int number_of(const char *text, int fallback)
{
	return (int)vrms_int_or(text, 0, INDEX_MAX, fallback);
}

static void set_number(xmlNode *element, const char *name, int number)
{
	vrms_xml_set(element, name, vrms_format("%d", number).text);
}

const char *vrms_hardware_target(const xmlNode *disk)
{
	return vrms_xml_get(vrms_xml_child(disk, "target"), "dev") ?: "";
}

xmlNode *vrms_hardware_find_disk(const xmlNode *devices, const char *target)
{
	VRMS_XML_FOR_EACH (disk, devices, "disk") {
		if (strcmp(vrms_hardware_target(disk), target) == 0) {
			return disk;
		}
	}
	return NULL;
}

struct vrms_target_name vrms_hardware_name_target(char letter, int index)
{
	struct vrms_target_name name = {{letter, 'd'}};
	char *end = name.text + 2;

	if (index >= VRMS_HARDWARE_LETTERS) {
		*end++ = (char)('a' + index / VRMS_HARDWARE_LETTERS - 1);
	}
	*end = (char)('a' + index % VRMS_HARDWARE_LETTERS);
	return name;
}

/* Returns 0 for sda, 1 for sdb, and 26 for sdaa. */
static int index_of(const xmlNode *disk)
{
	const char *target = vrms_hardware_target(disk);
	int index = 0;

	for (const char *at = target + strnlen(target, 2);
	     *at >= 'a' && *at <= 'z' && index < INDEX_MAX; at++) {
		index = index * 26 + *at - 'a' + 1;
	}
	return index - 1;
}

static const char *bus_of(const xmlNode *disk)
{
	char first = vrms_hardware_target(disk)[0];

	return vrms_xml_get(vrms_xml_child(disk, "target"), "bus")
		   ?: first == 'v' ? "virtio"
		  : first == 'h'   ? "ide"
				   : "scsi";
}

bool vrms_hardware_is_hard_disk(const xmlNode *disk)
{
	return !vrms_xml_has(disk, "device", "cdrom") && !vrms_xml_has(disk, "device", "floppy");
}

/* Disks with a <boot order> come first.  libvirt sorts the others by the first appearance of their
 * bus and then by their target (formatdomain, "BIOS bootloader"). */
static int64_t rank_of(const xmlNode *disk)
{
	int64_t order = number_of(vrms_xml_get(vrms_xml_child(disk, "boot"), "order"), INDEX_MAX);
	int64_t group = 0;

	for (const xmlNode *at = vrms_xml_child(disk->parent, "disk");
	     strcmp(bus_of(at), bus_of(disk)) != 0; at = vrms_xml_next(at, "disk")) {
		group++;
	}
	return (order << 44) + (group << 22) + index_of(disk);
}

xmlNode *vrms_hardware_next_disk(const xmlNode *devices, const xmlNode *previous)
{
	int64_t after = previous == NULL ? -2 : rank_of(previous), best = INT64_MAX;
	bool is_behind = false;
	xmlNode *next = NULL;

	VRMS_XML_FOR_EACH (disk, devices, "disk") {
		int64_t rank = rank_of(disk);

		if (vrms_hardware_is_hard_disk(disk) && rank < best &&
		    (rank > after || (rank == after && is_behind))) {
			best = rank;
			next = disk;
		}
		is_behind |= disk == previous;
	}
	return next;
}

static int scsi_index_of(const xmlNode *disk)
{
	return number_of(vrms_xml_get(vrms_xml_child(disk, "address"), "controller"),
			 index_of(disk) / SCSI_UNITS);
}

xmlNode *vrms_hardware_find_scsi(const xmlNode *devices, int index)
{
	VRMS_XML_FOR_EACH (controller, devices, "controller") {
		if (vrms_xml_has(controller, "type", "scsi") &&
		    number_of(vrms_xml_get(controller, "index"), 0) == index) {
			return controller;
		}
	}
	return NULL;
}

const char *vrms_hardware_controller(const xmlNode *disk)
{
	if (strcmp(bus_of(disk), "scsi") != 0) {
		return bus_of(disk);
	}
	return vrms_xml_get(vrms_hardware_find_scsi(disk->parent, scsi_index_of(disk)), "model")
		   ?: "lsilogic";
}

const char *vrms_hardware_card_model(const xmlNode *card)
{
	return vrms_xml_get(vrms_xml_child(card, "model"), "type") ?: "rtl8139";
}

const char *vrms_hardware_find_unsafe(const xmlNode *devices)
{
	VRMS_XML_FOR_EACH (disk, devices, "disk") {
		if (vrms_xml_has(vrms_xml_child(disk, "driver"), "cache", "unsafe") &&
		    vrms_hardware_is_hard_disk(disk) && vrms_xml_child(disk, "readonly") == NULL) {
			return vrms_hardware_target(disk);
		}
	}
	return NULL;
}

bool vrms_hardware_is_q35(const xmlNode *domain)
{
	const xmlNode *type = vrms_xml_child(vrms_xml_child(domain, "os"), "type");

	return strstr(vrms_xml_get(type, "machine") ?: "", "q35") != NULL;
}

bool vrms_hardware_is_uefi(const xmlNode *domain)
{
	const xmlNode *os = vrms_xml_child(domain, "os");

	return vrms_xml_has(os, "firmware", "efi") ||
	       vrms_xml_has(vrms_xml_child(os, "loader"), "type", "pflash");
}

bool vrms_hardware_has_secure_boot(const xmlNode *domain)
{
	const xmlNode *os = vrms_xml_child(domain, "os");
	const xmlNode *keys =
	    vrms_xml_find(vrms_xml_child(os, "firmware"), "feature", "name", "enrolled-keys");

	return keys != NULL ? vrms_xml_has(keys, "enabled", "yes")
			    : vrms_xml_has(vrms_xml_child(os, "loader"), "secure", "yes");
}

static bool is_emulated_card(const xmlNode *card)
{
	return !vrms_xml_has(card, "type", "hostdev") &&
	       !vrms_starts_with(vrms_hardware_card_model(card), "virtio");
}

static const char *mac_of(const xmlNode *card)
{
	return vrms_xml_get(vrms_xml_child(card, "mac"), "address") ?: "";
}

static xmlNode *find_card(const xmlNode *devices, const char *mac)
{
	VRMS_XML_FOR_EACH (card, devices, "interface") {
		if (strcasecmp(mac_of(card), mac) == 0) {
			return card;
		}
	}
	return NULL;
}

const char *vrms_hardware_key(const xmlNode *device)
{
	return vrms_xml_is_named(device, "disk") ? vrms_hardware_target(device) : mac_of(device);
}

xmlNode *vrms_hardware_find_device(const xmlNode *devices, const char *key)
{
	if (key[0] == '\0') {
		return NULL;
	}
	return vrms_hardware_find_disk(devices, key) ?: find_card(devices, key);
}

xmlNode *vrms_hardware_scsi_of(const xmlNode *devices, const xmlNode *device)
{
	bool is_scsi = vrms_xml_is_named(device, "disk") && strcmp(bus_of(device), "scsi") == 0;

	return is_scsi ? vrms_hardware_find_scsi(devices, scsi_index_of(device)) : NULL;
}

void vrms_hardware_eject(xmlNode *drive)
{
	vrms_xml_remove_all(drive, "source");
	vrms_xml_remove_all(drive, "auth");
	vrms_xml_remove_all(drive, "backingStore");
	vrms_xml_set(drive, "type", "file");
}

/* On a q35 machine, libvirt gives virtio and e1000e a root port, and puts other cards behind a PCI
 * bridge (qemuDomainDeviceCalculatePCIConnectFlags()). */
bool vrms_hardware_lacks_addresses(const struct vrms_xml_edit *definition)
{
	VRMS_XML_FOR_EACH (card, definition->devices, "interface") {
		if (vrms_hardware_is_q35(definition->root) && is_emulated_card(card) &&
		    vrms_xml_child(card, "address") == NULL &&
		    strcmp(vrms_hardware_card_model(card), "e1000e") != 0) {
			return true;
		}
	}
	return false;
}

/* ---- records */

xmlNode *vrms_hardware_find_record(const struct vrms_xml_edit *definition, const char *name)
{
	return vrms_xml_child(vrms_xml_child(definition->root, "metadata"), name);
}

xmlNode *vrms_hardware_ensure_record(struct vrms_xml_edit *definition, const char *name)
{
	xmlNode *record =
	    VRMS_ALLOCATED(vrms_xml_ensure(vrms_xml_ensure(definition->root, "metadata"), name));

	if (record->ns == NULL) {
		xmlSetNs(record, xmlNewNs(record, BAD_CAST vrms_format("urn:vrms:%s", name).text,
					  BAD_CAST "vrms"));
	}
	return record;
}

bool vrms_hardware_remove_record(struct vrms_xml_edit *definition, const char *name)
{
	xmlNode *metadata = vrms_xml_child(definition->root, "metadata");
	bool had_record = vrms_xml_child(metadata, name) != NULL;

	vrms_xml_remove_all(metadata, name);
	if (vrms_xml_child(metadata, NULL) == NULL) {
		vrms_xml_remove(metadata);
	}
	return had_record;
}

/* ---- to virtio.  The record has a <card>, <controller> or <disk> for each changed device. */

static xmlNode *note(struct vrms_xml_edit *definition, const char *kind, const char *key,
		     const char *model)
{
	xmlNode *record = vrms_hardware_ensure_record(definition, RECORD);

	return vrms_xml_add(record, kind, "key", key, "model", model, NULL);
}

static xmlNode *add_scsi(xmlNode *devices, int index)
{
	xmlNode *controller = vrms_xml_add(devices, "controller", "type", "scsi", NULL);

	set_number(controller, "index", index);
	return controller;
}

static int change_scsi(struct vrms_xml_edit *definition)
{
	int count = 0;

	VRMS_XML_FOR_EACH (disk, definition->devices, "disk") {
		if (strcmp(bus_of(disk), "scsi") == 0 &&
		    vrms_hardware_find_scsi(definition->devices, scsi_index_of(disk)) == NULL) {
			add_scsi(definition->devices, scsi_index_of(disk));
		}
	}
	VRMS_XML_FOR_EACH (controller, definition->devices, "controller") {
		const char *model = vrms_xml_get(controller, "model");

		if (vrms_xml_has(controller, "type", "scsi") &&
		    !vrms_starts_with(model, "virtio")) {
			note(definition, "controller", vrms_xml_get(controller, "index") ?: "0",
			     model);
			vrms_xml_set(controller, "model", "virtio-scsi");
			count++;
		}
	}
	return count;
}

static int move_disks(struct vrms_xml_edit *definition)
{
	int index = 0, count = 0;

	while (vrms_hardware_find_scsi(definition->devices, index) != NULL) {
		index++;
	}
	VRMS_XML_FOR_EACH (disk, definition->devices, "disk") {
		const char *bus = bus_of(disk);

		if (!vrms_hardware_is_hard_disk(disk) ||
		    (strcmp(bus, "sata") != 0 && strcmp(bus, "ide") != 0)) {
			continue;
		}
		xmlNode *entry = note(definition, "disk", vrms_hardware_target(disk), bus);

		vrms_xml_add_copy(entry, vrms_xml_child(disk, "address"));
		vrms_xml_remove_all(disk, "address");
		vrms_xml_set(vrms_xml_child(disk, "target"), "bus", "scsi");
		xmlNode *address = vrms_xml_add(disk, "address", "type", "drive", NULL);

		set_number(address, "controller", index);
		set_number(address, "unit", count++);
	}
	if (count > 0) {
		xmlNode *controller = add_scsi(definition->devices, index);

		vrms_xml_set(controller, "model", "virtio-scsi");
		note(definition, "added", vrms_xml_get(controller, "index"), NULL);
	}
	return count;
}

int vrms_hardware_use_virtio(struct vrms_xml_edit *definition, struct vrms_error *error)
{
	const xmlNode *boot_disk = vrms_hardware_next_disk(definition->devices, NULL);
	int count = change_scsi(definition);

	count += move_disks(definition);
	if (vrms_hardware_next_disk(definition->devices, NULL) != boot_disk) {
		return vrms_error_set(error, -ENOTSUP,
				      "with virtio the VM would no longer boot from %s: give that "
				      "disk <boot order='1'/> first",
				      vrms_hardware_target(boot_disk));
	}
	VRMS_XML_FOR_EACH (card, definition->devices, "interface") {
		if (is_emulated_card(card)) {
			note(definition, "card", mac_of(card), vrms_hardware_card_model(card));
			vrms_xml_set(vrms_xml_ensure(card, "model"), "type", "virtio");
			count++;
		}
	}
	return count;
}

/* ---- back.  A device that has been removed in the meantime is passed over. */

static void remove_unused_scsi(xmlNode *devices, int index)
{
	VRMS_XML_FOR_EACH (disk, devices, "disk") {
		if (strcmp(bus_of(disk), "scsi") == 0 && scsi_index_of(disk) == index) {
			return;
		}
	}
	vrms_xml_remove(vrms_hardware_find_scsi(devices, index));
}

int vrms_hardware_undo_virtio(struct vrms_xml_edit *definition, struct vrms_error *error)
{
	xmlNode *record = vrms_hardware_find_record(definition, RECORD),
		*devices = definition->devices;
	int count = 0;

	if (record == NULL) {
		return vrms_error_set(error, -ENOENT,
				      "--no-virtio: %s was not changed by --virtio, so it has no "
				      "former devices",
				      definition->domain->name);
	}
	VRMS_XML_FOR_EACH (entry, record, NULL) {
		const char *key = vrms_xml_get(entry, "key") ?: "";
		const char *model = vrms_xml_get(entry, "model");

		if (vrms_xml_is_named(entry, "added")) {
			remove_unused_scsi(devices, number_of(key, -1));
			continue;
		}
		if (vrms_xml_is_named(entry, "card")) {
			vrms_xml_set(vrms_xml_child(find_card(devices, key), "model"), "type",
				     model);
		} else if (vrms_xml_is_named(entry, "controller")) {
			vrms_xml_set(vrms_hardware_find_scsi(devices, number_of(key, -1)), "model",
				     model);
		} else {
			xmlNode *disk = vrms_hardware_find_disk(devices, key);

			vrms_xml_set(vrms_xml_child(disk, "target"), "bus", model);
			vrms_xml_remove_all(disk, "address");
			vrms_xml_add_copy(disk, vrms_xml_child(entry, "address"));
		}
		count++;
	}
	vrms_hardware_remove_record(definition, RECORD);
	return count;
}
