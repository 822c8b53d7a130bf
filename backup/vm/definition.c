/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/vm/definition.h"

#include <errno.h>
#include <string.h>

#include "backup/vm/definition_xml.h"
#include "common/alloc.h"
#include "common/word_list.h"
#include "common/xml.h"
#include "hypervisor/libvirt/block_jobs.h"
#include "hypervisor/records/disk_identity.h"
#include "hypervisor/domain_identity.h"
#include "hypervisor/drift.h"
#include "hypervisor/inventory.h"
#include "hypervisor/records/move_record.h"

/* Whether a second VM would write to the same data, or compete for the same hardware, socket or
 * port. */
static bool is_original_only(const struct vrms_item *item)
{
	if (item->kind == VRMS_ITEM_INTERFACE || item->kind == VRMS_ITEM_ENDPOINT ||
	    item->kind == VRMS_ITEM_LISTEN) {
		return item->use == VRMS_USE_WRITE;
	}
	return item->use != VRMS_USE_READ &&
	       (item->kind == VRMS_ITEM_DISK || item->kind == VRMS_ITEM_DEVICE ||
		item->kind == VRMS_ITEM_FILE);
}

/* Removes a device of a renamed VM when it gives access to something that only the original may
 * have.  The inventory of a domain with nothing but that device tells. */
static int release_device(xmlNode *device, const struct vrms_sanitizer *sanitizer,
			  struct vrms_error *error)
{
	struct vrms_inventory inventory VRMS_CLEANUP(vrms_inventory_done) = {0};
	xmlDoc *alone VRMS_CLEANUP(xmlFreeDocp) = vrms_xml_new("domain");

	vrms_xml_add_copy(vrms_xml_ensure(xmlDocGetRootElement(alone), "devices"), device);
	char *text VRMS_CLEANUP(vrms_freep) = vrms_definition_print(alone);
	int rc = vrms_inventory_read(&inventory, text, "domain.xml", NULL, error);

	VRMS_EACH_ITEM (item, &inventory) {
		if (!is_original_only(item)) {
			continue;
		}
		if (sanitizer != NULL) {
			vrms_sanitize_note(
			    sanitizer, "<%s> is left out: the %s '%s' belongs to the original VM",
			    device->name, item->what, item->name);
		}
		vrms_xml_remove(device);
		break;
	}
	return rc;
}

static int rename_domain(xmlNode *root, const struct vrms_definition *wanted,
			 struct vrms_error *error)
{
	int rc = 0;

	vrms_domain_identity_renew(root, wanted->name, wanted->uuid);
	VRMS_XML_FOR_EACH (device, vrms_xml_child(root, "devices"), NULL) {
		if (rc == 0 && !vrms_xml_is_named(device, "disk")) {
			rc = release_device(device, wanted->sanitizer, error);
		}
	}
	return rc;
}

/* Source: libvirt's formatdomain, "TPM device"; <source> exists since 10.10. */
static void place_tpm(xmlNode *devices, const char *folder)
{
	VRMS_XML_FOR_EACH (tpm, devices, "tpm") {
		xmlNode *backend = vrms_xml_find(tpm, "backend", "type", "emulator");

		vrms_xml_remove_all(backend, "source");
		if (folder != NULL) {
			vrms_xml_add(backend, "source", "type", "dir", "path", folder, NULL);
		}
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
	const xmlNode *encryption = vrms_xml_child(vrms_xml_child(node, "source"), "encryption");

	if (!place->is_luks) {
		vrms_xml_remove_all(node, "encryption");
	} else if (encryption != NULL && vrms_xml_child(node, "encryption") == NULL) {
		vrms_xml_add_copy(node, encryption);
	}
	vrms_xml_remove_all(node, "source");
	vrms_xml_remove_all(node, "backingStore");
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
		const struct vrms_definition_disk *place =
		    vrms_definition_find(wanted, vrms_definition_target(disk));

		if (place != NULL) {
			if (wanted->name == NULL) {
				vrms_disk_identity_note_move(disk, place->path);
			}
			move_disk(disk, place);
		} else if (wanted->name != NULL && is_exclusive(disk)) {
			vrms_xml_remove(disk);
		}
		if (place != NULL && wanted->pauses_on_error) {
			vrms_xml_set(driver_of(disk), "error_policy", "stop");
			vrms_xml_set(driver_of(disk), "rerror_policy", "stop");
			/* See vrms_block_copy_has_filter(). */
			vrms_xml_set(driver_of(disk), "copy_on_read", NULL);
		}
	}
}

/* A repeated element is refused, because libvirt would read both and only the first is edited here.
 */
static bool is_twice(const xmlNode *root, const char *name)
{
	return vrms_xml_next(vrms_xml_child(root, name), name) != NULL;
}

/* These elements describe the run that was backed up.  With the drift mark, the agent would take a
 * booted point for a VM that has left its disks, and refuse to start from them.  A block job or a
 * move would overwrite or delete the images that it names. */
static void remove_marks(const xmlNode *root)
{
	static const char *const spaces[] = {VRMS_DRIFT_MARK_SPACE, VRMS_BLOCK_JOBS_SPACE,
					     VRMS_MOVE_SPACE};

	VRMS_XML_FOR_EACH (mark, vrms_xml_child(root, "metadata"), NULL) {
		if (mark->ns != NULL && VRMS_WORD_LIST_HAS(spaces, (const char *)mark->ns->href)) {
			vrms_xml_remove(mark);
		}
	}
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
	rc = wanted->name != NULL ? rename_domain(root, wanted, error) : 0;
	if (rc < 0) {
		return rc;
	}
	if (wanted->uuid != NULL) {
		vrms_domain_identity_set_uuid(root, wanted->uuid);
	}
	vrms_domain_identity_new_generation(root);
	remove_marks(root);
	place_tpm(vrms_xml_child(root, "devices"), wanted->tpm_folder);
	place_nvram(root, wanted->nvram);
	edit_disks(vrms_xml_child(root, "devices"), wanted);
	VRMS_XML_FOR_EACH (card, wanted->has_links_down ? vrms_xml_child(root, "devices") : NULL,
			   "interface") {
		vrms_xml_set(vrms_xml_ensure(card, "link"), "state", "down");
	}
	*ret_text = vrms_definition_print(document);
	return 0;
}

/* Removes what a <disk> says about the inside of its old image.  An empty <backingStore> says that
 * there is no backing file, which is still true. */
static void forget_old_image(xmlNode *disk, const struct vrms_definition_disk *place)
{
	xmlNode *source = vrms_xml_child(disk, "source");

	if (vrms_xml_child(vrms_xml_child(disk, "backingStore"), NULL) != NULL) {
		vrms_xml_remove_all(disk, "backingStore");
	}
	if (!place->is_luks) {
		vrms_xml_remove_all(disk, "encryption");
		vrms_xml_remove_all(source, "encryption");
	}
	vrms_xml_remove_all(source, "dataStore");
	vrms_xml_remove_all(source, "slices");
	if (strcmp(vrms_xml_get(vrms_xml_child(disk, "driver"), "type") ?: "raw", place->format) !=
	    0) {
		vrms_xml_set(driver_of(disk), "type", place->format);
	}
}

int vrms_definition_amend(const char *present, const struct vrms_definition *wanted,
			  char **ret_text, struct vrms_error *error)
{
	xmlDoc *document VRMS_CLEANUP(xmlFreeDocp) = NULL;
	int rc = vrms_definition_read(present, &document, error);
	xmlNode *root = xmlDocGetRootElement(document);

	if (rc < 0) {
		return rc;
	}
	char *before VRMS_CLEANUP(vrms_freep) =
	    VRMS_ALLOCATED(vrms_xml_print_document(document, VRMS_XML_UTF8));

	vrms_domain_identity_new_generation(root);
	VRMS_XML_FOR_EACH (disk, vrms_xml_child(root, "devices"), "disk") {
		const struct vrms_definition_disk *place =
		    vrms_definition_find(wanted, vrms_definition_target(disk));

		if (place != NULL && place->path != NULL) {
			vrms_disk_identity_note_move(disk, place->path);
			move_disk(disk, place);
		} else if (place != NULL) {
			forget_old_image(disk, place);
		}
	}
	/* A restored overlay is whole, so its move has ended.  A block copy just begins anew. */
	xmlNode *move = vrms_move_record_find(root);

	if (vrms_move_record_has_overlay(move) &&
	    vrms_definition_find(wanted, vrms_xml_get(move, "disk")) != NULL) {
		vrms_xml_remove(move);
	}
	char *after VRMS_CLEANUP(vrms_freep) =
	    VRMS_ALLOCATED(vrms_xml_print_document(document, VRMS_XML_UTF8));

	*ret_text = strcmp(before, after) != 0 ? VRMS_TAKE(after) : NULL;
	return 0;
}
