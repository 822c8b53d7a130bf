/* pci.h - gives the devices of a definition fixed PCI addresses.
 *
 * libvirt assigns missing addresses at each start of a transient domain, so one more device would
 * move the others, and Linux would rename its network cards.  The module does no I/O.
 *
 * Source: libvirt's "PCI topology and hotplug", and docs/pcie.txt of QEMU.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_DOMAIN_PCI_H
#define VRMS_CLI_DOMAIN_PCI_H

#include "cli/domain/xml_edit.h"

/* These two return the new element. */
xmlNode *vrms_pci_add_address(xmlNode *device, int bus, int slot, int function);
xmlNode *vrms_pci_add_controller(xmlNode *devices, const char *model, int index);

/* Gives a card, a virtio disk or a controller an address at which it can be plugged and unplugged.
 * The other devices must have their addresses.  A q35 machine without a free root port gets another
 * one, which a running domain lacks.  If a bus is full, the address is left to libvirt. */
void vrms_pci_place(struct vrms_xml_edit *definition, xmlNode *device);

/* Gives all devices of a definition from builder.h an address, and adds spare root ports. */
void vrms_pci_place_all(struct vrms_xml_edit *definition);

/* Returns whether the device is a card, a virtio disk or a SCSI controller without an address. */
bool vrms_pci_lacks_address(const xmlNode *device);

/* Copies from the running domain what libvirt has chosen at its start: the PCI addresses, the MAC
 * addresses, the controllers and the balloon.  What the definition states stays as it is. */
void vrms_pci_copy_addresses(struct vrms_xml_edit *definition, const struct vrms_xml_edit *live);

#endif
