/* inherit.h - completes a definition that somebody has written with what its VM has so far.
 *
 * A template leaves open what VRMS or libvirt has filled in.  If that were drawn anew, the guest
 * would meet another machine.  The module does no I/O.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_DOMAIN_INHERIT_H
#define VRMS_CLI_DOMAIN_INHERIT_H

#include "cli/domain/xml_edit.h"

/* Copies from `old` into the tree of `new` whatever that lacks of these: the UUID, the generation
 * ID, the machine's version, the path of the UEFI variables, MAC and PCI addresses, the ids of
 * switch ports, serial numbers that VRMS has drawn, and the records of moved disks. */
void vrms_inherit_identity(struct vrms_xml_edit *new, const struct vrms_xml_edit *old);

/* Does the same with the devices that "vrms vm add" gives to a VM.  The seed of cloud-init always
 * stays. */
void vrms_inherit_devices(struct vrms_xml_edit *new, const struct vrms_xml_edit *old,
			  bool keeps_watchdog, bool keeps_agent);

/* Returns a text with one line for each element, which the caller frees.  It is the same for two
 * trees that differ only in comments, or in the order of attributes or of unlike elements.  It is
 * empty for NULL. */
char *vrms_inherit_outline(const xmlNode *root);

#endif
