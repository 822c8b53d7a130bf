/* hardware.h - tells which disk controllers and network cards the guest of a definition sees, and
 * changes them to virtio and back.
 *
 * The change keeps what a guest and its backups name things by.  A card stays in its PCI slot.  A
 * disk goes to virtio-scsi and not to virtio-blk, so it keeps its target, and Linux goes on calling
 * it sdX.  The former models are recorded in the definition's <metadata>.  The module does no I/O.
 *
 * Source: libvirt's formatdomain.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_DOMAIN_HARDWARE_H
#define VRMS_CLI_DOMAIN_HARDWARE_H

#include "cli/domain/xml_edit.h"

/* Returns false for a CD-ROM or floppy drive. */
bool vrms_hardware_is_hard_disk(const xmlNode *disk);

/* Returns the hard disk that follows `previous` in the order of booting, or the first one for NULL.
 */
xmlNode *vrms_hardware_next_disk(const xmlNode *devices, const xmlNode *previous);
#define VRMS_EACH_HARD_DISK(disk, devices)                                         \
	for (xmlNode *disk = vrms_hardware_next_disk(devices, NULL); disk != NULL; \
	     disk = vrms_hardware_next_disk(devices, disk))

/* Returns the disk's target, such as "vda", or "". */
const char *vrms_hardware_target(const xmlNode *disk);
xmlNode *vrms_hardware_find_disk(const xmlNode *devices, const char *target);

enum { VRMS_HARDWARE_LETTERS = 26 };

struct vrms_target_name {
	char text[8];
};

/* Returns "sda" for the letter 's' and the index 0, and "sdaa" for the index 26. */
struct vrms_target_name vrms_hardware_name_target(char letter, int index);

/* Returns the SCSI controller with this index, or NULL. */
xmlNode *vrms_hardware_find_scsi(const xmlNode *devices, int index);

/* Returns the model of the disk's SCSI controller, or else its bus, such as "sata". */
const char *vrms_hardware_controller(const xmlNode *disk);

/* Returns the target of a writable disk whose cache mode ignores the guest's flushes, or NULL. */
const char *vrms_hardware_find_unsafe(const xmlNode *devices);

bool vrms_hardware_is_q35(const xmlNode *domain);
bool vrms_hardware_is_uefi(const xmlNode *domain);
bool vrms_hardware_has_secure_boot(const xmlNode *domain);

/* Returns the model of an <interface>. */
const char *vrms_hardware_card_model(const xmlNode *card);

/* Returns whether a card would get another PCI address with virtio, because the definition leaves
 * the address to libvirt.  vrms_pci_copy_addresses() takes it from the running domain. */
bool vrms_hardware_lacks_addresses(const struct vrms_xml_edit *definition);

/* A device's key is the target of a disk, the MAC address of a card, and otherwise "".  The second
 * function returns the device with that key, or NULL. */
const char *vrms_hardware_key(const xmlNode *device);
xmlNode *vrms_hardware_find_device(const xmlNode *devices, const char *key);

/* Returns the controller of a SCSI disk among `devices`, which may be another domain's, or NULL. */
xmlNode *vrms_hardware_scsi_of(const xmlNode *devices, const xmlNode *device);

/* Leaves the drive without an image. */
void vrms_hardware_eject(xmlNode *drive);

/* A record is the element NAME in <metadata>, with the namespace "urn:vrms:NAME".  The last
 * function returns whether there was one. */
xmlNode *vrms_hardware_find_record(const struct vrms_xml_edit *definition, const char *name);
xmlNode *vrms_hardware_ensure_record(struct vrms_xml_edit *definition, const char *name);
bool vrms_hardware_remove_record(struct vrms_xml_edit *definition, const char *name);

/* Both change the tree and return the number of devices that they have changed.  The first needs
 * the cards' MAC addresses, and returns -ENOTSUP if the VM would boot from another disk.  The
 * second returns -ENOENT if no former models are recorded. */
VRMS_MUST_CHECK int vrms_hardware_use_virtio(struct vrms_xml_edit *definition,
					     struct vrms_error *error);
VRMS_MUST_CHECK int vrms_hardware_undo_virtio(struct vrms_xml_edit *definition,
					      struct vrms_error *error);

#endif
