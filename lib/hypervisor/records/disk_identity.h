/* disk_identity.h - says in a definition which disk is which, also after a move.
 *
 * A disk that VRMS creates gets a random <serial>.  A guest may depend on the serial numbers that
 * it knows, so any other disk is identified by the first path that it had.  The <metadata> has that
 * path for the disks that have moved, with a random mark, because another disk may begin there too:
 *
 *   <disks><disk path="/new/a.qcow2" first="/old/a.qcow2#vrms0123456789abcdef"/></disks>
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_HYPERVISOR_RECORDS_DISK_IDENTITY_H
#define VRMS_HYPERVISOR_RECORDS_DISK_IDENTITY_H

#include "common/format.h"
#include "common/xml.h"

#define VRMS_DISKS_SPACE "urn:vrms:disks"

/* Returns a new serial number.  It has the 20 bytes that virtio and ATA allow. */
struct vrms_format vrms_disk_identity_draw(void);

/* Returns whether VRMS has drawn the serial number, which may be NULL. */
bool vrms_disk_identity_is_drawn(const char *serial);

/* Returns the first path of the disk that is at `path` now, or NULL if it has not moved. */
const char *vrms_disk_identity_first(const xmlNode *domain, const char *path);

/* Returns the record as virDomainSetMetadata() takes it, or NULL.  The caller frees it. */
char *vrms_disk_identity_print(const xmlNode *domain);

/* Returns whether `first`, which may be NULL, is that path with any mark. */
bool vrms_disk_identity_began_at(const char *first, const char *path);

/* Notes that the disk at `path` had the path `first` at the beginning. */
void vrms_disk_identity_set_first(xmlNode *domain, const char *path, const char *first);

/* Forgets the disk at `path`, so that another image which is attached there is not taken for it. */
void vrms_disk_identity_forget(const xmlNode *domain, const char *path);

/* Notes that a <disk> of a <domain> is going to be at another path, unless it has a serial number.
 */
void vrms_disk_identity_note_move(const xmlNode *disk, const char *to);

#endif
