/* block_jobs.h - interrupts a domain's block pulls, commits and copies, and starts them again.
 *
 * libvirt neither migrates, saves nor backs up a domain with such a job, and cannot pause one (see
 * qemuMigrationSrcIsAllowed() and qemuBlockJobRegister()).  A cancelled job leaves the guest on its
 * whole chain of images.  A pull keeps what it has copied, and a commit or a copy begins anew.
 *
 * The interrupted jobs are noted in the <metadata> of the running domain, so they migrate with it:
 *
 *   <jobs><job type="commit" disk="/a" top="/b" base="/c" flags="0x0" bandwidth="0"/></jobs>
 *
 * A lock keeps VRMS from starting a job on this host meanwhile.  The caller holds it in an int that
 * begins as -1, and it ends with the process.  Only root sees jobs, and only in qemu:///system.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_HYPERVISOR_LIBVIRT_BLOCK_JOBS_H
#define VRMS_HYPERVISOR_LIBVIRT_BLOCK_JOBS_H

#include <libvirt/libvirt.h>
#include <stdbool.h>

#include "common/error.h"

#define VRMS_BLOCK_JOBS_SPACE "urn:vrms:block-jobs"

/* Takes the lock, which it shares with others who interrupt, and notes and cancels the jobs.  A job
 * that cannot be cancelled makes libvirt refuse the caller's own work, with the reason. */
void vrms_block_jobs_interrupt(virDomainPtr domain, int *lock);

/* Takes the lock for the caller alone, and starts the noted jobs again.  Until it unlocks, which
 * should be within seconds, the caller may query, start, cancel and pivot jobs.
 *
 * Returns -EBUSY, without the lock, during a migration or a backup or while another caller has it.
 * Returns -ECANCELED, with the lock, if a noted job could not be started and is forgotten. */
int vrms_block_jobs_resume(virDomainPtr domain, int *lock, struct vrms_error *error);

/* Ends an interruption, also that of a dead process or of another host: unlocks, and starts the
 * noted jobs unless somebody else still needs them gone.  Returns 0 or -ECANCELED. */
int vrms_block_jobs_release(virDomainPtr domain, int *lock, struct vrms_error *error);

/* Does virDomainGetBlockInfo(), and interrupts the jobs meanwhile if one of them is a pull.  QEMU
 * can crash if it is asked about any disk at the end of a pull.  After a failure, libvirt's last
 * error is that of the query. */
int vrms_block_jobs_query_disk(virDomainPtr domain, const char *disk, virDomainBlockInfo *ret_info);

/* Returns whether a disk has a job.  This also works for a domain on another host. */
bool vrms_block_jobs_exist(virDomainPtr domain);

/* Accepts -1, and suits VRMS_CLEANUP. */
void vrms_block_jobs_unlock(int *lock);

struct _xmlNode;

/* Returns the file or device of a <disk>, <backingStore> or <mirror>, or NULL. */
const char *vrms_block_jobs_path(const struct _xmlNode *image);

/* Flushes an image, which is a <disk> or a <mirror> of the running domain.  QEMU ends a pull,
 * and drops the backing file from the header, while the tables for the copied data are still in its
 * memory (stream_prepare() in block/stream.c).  A crash before this call loses that data, unless
 * the definition names the backing file.  Returns 0 or -EIO. */
VRMS_MUST_CHECK int vrms_block_jobs_flush(virDomainPtr domain, const struct _xmlNode *image,
					  struct vrms_error *error);

#endif
