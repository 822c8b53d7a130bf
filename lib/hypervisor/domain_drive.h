/* domain_drive.h - reads one <disk> of a domain's XML: the kind of device, its source and its
 * backing chain.  The agent, the backup and the commands all find a VM's disks through it.
 *
 * Source: libvirt's formatdomain, "Hard drives, floppy disks, CDROMs".
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_HYPERVISOR_DOMAIN_DRIVE_H
#define VRMS_HYPERVISOR_DOMAIN_DRIVE_H

#include <stdbool.h>
#include <stddef.h>

enum vrms_drive_device {
	VRMS_DRIVE_DISK,
	VRMS_DRIVE_LUN,       /* a SCSI device passed through */
	VRMS_DRIVE_REMOVABLE, /* CD-ROM, floppy disk */
};

struct vrms_domain_drive {
	enum vrms_drive_device device;
	char *target; /* "vda" */
	char *type;   /* of its source: "file", "block", "network", "volume", ... */
	/* The path of a file or a block device, or an nbd: or iscsi: URI.  It is "" for other
	 * sources and for an empty drive. */
	char *path;
	char *format;        /* "qcow2", "raw" and so on; "" when the XML names no format */
	char *pool, *volume; /* of type "volume" */
	/* The paths of the backing chain, as far as the XML lists it; NULL-terminated. */
	char **below;
	bool has_source;
	bool is_readonly;
	bool is_shareable;
	bool is_transient; /* The guest writes to an overlay that libvirt discards. */
	bool is_encrypted; /* the image is encrypted, and QEMU decrypts it when it reads */
};

void vrms_domain_drive_done(struct vrms_domain_drive *drive); /* accepts a zeroed one */

/* Is it a block device or an iSCSI LUN that the guest writes without an image format between? */
bool vrms_domain_drive_is_raw_lun(const struct vrms_domain_drive *drive);
#define VRMS_RAW_LUN_ADVICE                                                                       \
	"is a raw LUN, so each backup reads the whole disk; \"vrms vm move-disk\" moves it onto " \
	"a volume while the VM runs"

struct _xmlNode;
/* Reads one <disk>.  Returns 0 or -ENOMEM; *ret_drive is the caller's in both cases. */
int vrms_domain_drive_read(const struct _xmlNode *node, struct vrms_domain_drive *ret_drive);

/* Returns a copy of a domain's XML in which CD drives are empty.  `selects` chooses the CDs, or is
 * NULL for all.  A startupPolicy other than "optional" keeps a CD in, and so does a VM without any
 * disk.  The caller frees the copy, which is NULL if nothing has changed. */
char *vrms_domain_eject_cds(const char *text,
			    bool (*selects)(void *context, const struct vrms_domain_drive *drive),
			    void *context);

#endif
