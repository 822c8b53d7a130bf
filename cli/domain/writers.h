/* writers.h - finds signs that somebody is still writing to the images of a VM that is down.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_DOMAIN_WRITERS_H
#define VRMS_CLI_DOMAIN_WRITERS_H

#include <jansson.h>

#include "hypervisor/inventory.h"

/* Sets "marks" to an array that changes with each write to one of the image files.  Sets "written"
 * to true if a QEMU on any host has locked an image for writing, or a process of this host has one
 * open for writing.  A disk that VMs share on purpose does not count. */
void vrms_writers_report(const struct vrms_inventory *inventory, json_t *answer);

#endif
