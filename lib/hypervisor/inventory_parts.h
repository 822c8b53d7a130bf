/* inventory_parts.h - declares what the files of the inventory share among themselves.
 *
 * These functions do not fail.  A lack of memory marks the inventory, and the public functions
 * check that mark at their end.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_HYPERVISOR_INVENTORY_PARTS_H
#define VRMS_HYPERVISOR_INVENTORY_PARTS_H

#include "common/xml.h"
#include "hypervisor/inventory.h"

/* inventory.c */

/* Formats a text that belongs to the inventory.  Returns "" for lack of memory. */
const char *vrms_inventory_text(struct vrms_inventory *inventory, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

/* Adds a copy of the item, unless its name is NULL or empty.  Returns the copy, which is valid
 * until the next call, or NULL. */
struct vrms_item *vrms_inventory_put(struct vrms_inventory *inventory, struct vrms_item item);

/* inventory_storage.c has these readers for the table. */

/* Returns the URI of a <source> with a protocol. */
const char *vrms_inventory_uri(struct vrms_inventory *inventory, const xmlNode *source);
void vrms_inventory_read_disk(struct vrms_inventory *inventory, struct vrms_item item,
			      const xmlNode *source);
void vrms_inventory_read_nvram(struct vrms_inventory *inventory, struct vrms_item item,
			       const xmlNode *os);
void vrms_inventory_read_tpm(struct vrms_inventory *inventory, struct vrms_item item,
			     const xmlNode *backend);

/* Returns the path in sysfs of the PCI device with this <address>. */
const char *vrms_inventory_pci_path(struct vrms_inventory *inventory, const xmlNode *address);

/* Reads an attribute as a decimal, octal or hexadecimal number.  A missing one is 0. */
static inline unsigned long vrms_inventory_number(const xmlNode *element, const char *name)
{
	return strtoul(vrms_xml_get(element, name) ?: "0", NULL, 0);
}

#endif
