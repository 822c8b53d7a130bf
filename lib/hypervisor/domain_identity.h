/* domain_identity.h - gives a definition the identifiers by which the guest and others know the VM.
 *
 * libvirt draws a missing identifier when it parses a definition.  A transient domain is parsed at
 * each start, so its guest would meet another machine each time.
 *
 * The functions change the tree of a <domain> in place.  A lack of memory marks the document, as
 * common/xml.h describes.  Source: libvirt's formatdomain, and virDomainDefParseIDs().
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_HYPERVISOR_DOMAIN_IDENTITY_H
#define VRMS_HYPERVISOR_DOMAIN_IDENTITY_H

#include "common/xml.h"

/* Draws the UUID, the generation ID, the MAC addresses and the ids of switch ports that the
 * definition leaves to libvirt. */
void vrms_domain_identity_complete(xmlNode *domain);

/* Draws a new generation ID if the domain has one, and returns whether it has.  The guest learns
 * from that change that it was set back in time. */
bool vrms_domain_identity_new_generation(xmlNode *domain);

/* Sets the UUID, also in the SMBIOS block, because libvirt refuses a domain in which the two
 * differ. */
void vrms_domain_identity_set_uuid(xmlNode *domain, const char *uuid);

/* Turns the definition into that of another VM.  It gets the name, the UUID (a new one for NULL)
 * and new identifiers, and gives up the original's serial number, ports, sockets, logs, leases and
 * the path of its TPM state.  Disks, UEFI variables and host devices are left to the caller. */
void vrms_domain_identity_renew(xmlNode *domain, const char *name, const char *uuid);

#endif
