/* job_xml.h - builds the XML with which libvirt starts a backup job and creates a checkpoint.
 *
 * The module makes no call to libvirt, so it can be tested without a VM.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_BACKUP_VM_JOB_XML_H
#define VRMS_BACKUP_VM_JOB_XML_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* One disk in a backup job or a checkpoint. */
struct vrms_job_xml_disk {
	const char *target;
	bool is_taken;   /* the job exports this disk */
	bool has_bitmap; /* the disk has or gets the checkpoint's bitmap */
	/* The checkpoint on which an incremental backup builds.  With NULL the whole disk is read.
	 */
	const char *base;
	/* The file in which QEMU keeps the old content of blocks that the guest overwrites during
	 * the job. */
	const char *scratch;
};

/* The NBD server exports the changed blocks of a disk with a base under this bitmap name. */
#define VRMS_JOB_XML_EXPORT_BITMAP "vrms-changed"

/* Returns the <domainbackup> for pull mode over a unix socket.  The caller frees it.
 * Source: libvirt, formatbackup. */
char *vrms_job_xml_backup(const struct vrms_job_xml_disk *disks, size_t count, const char *socket);

/* Whether the <domainbackup> that libvirt reports for a job uses that socket. */
bool vrms_job_xml_has_socket(const char *xml, const char *socket);

/* Returns a <domaincheckpoint> whose bitmaps have the checkpoint's name.  time_s is 0 for a new
 * checkpoint, and the creation time for one that is redefined.  Source: libvirt, formatcheckpoint.
 */
char *vrms_job_xml_checkpoint(const char *name, int64_t time_s,
			      const struct vrms_job_xml_disk *disks, size_t count);

#endif
