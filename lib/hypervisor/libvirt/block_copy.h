/* block_copy.h - moves the disk of a running domain into a new qcow2 image by a block copy.
 *
 * The guest needs only its old image until the pivot.  It is paused for that, so both images are
 * right while the caller changes the definition.  A block pull would need no pause, but QEMU before
 * 10.0.10 crashes if any program asks about a disk just as a pull ends (QEMU's issue 3149).
 *
 * The running domain has a mark in its <metadata>, so that another process can go on:
 *
 *	<move disk="vda" pivot="yes" resume="yes"/>
 *
 * "pivot" is there from just before the pause, and "resume" if the guest was running then.  The
 * mark replaces the record (move_record.h) that the domain may have been started with.
 *
 * Whoever changes something holds the lock of block_jobs.h.  The errors are -EIO.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_HYPERVISOR_LIBVIRT_BLOCK_COPY_H
#define VRMS_HYPERVISOR_LIBVIRT_BLOCK_COPY_H

#include <libvirt/libvirt.h>

#include "common/error.h"
#include "common/xml.h"

/* libvirt cannot pause a job, and a copy that is cancelled begins anew.  This rate stops it. */
enum { VRMS_BLOCK_COPY_PAUSED = 1 };
/* The guest outruns a copy that has not ended after so many passes.  The last one has no limit. */
enum { VRMS_BLOCK_COPY_PASSES_MAX = 4 };
/* A pause that has not led to a pivot should be repeated only after this time. */
enum { VRMS_BLOCK_COPY_REST_MS = 30000 };

/* Returns whether the <disk> has copy-on-read, with which a copy can lose the guest's writes. */
bool vrms_block_copy_has_filter(const xmlNode *disk);
#define VRMS_BLOCK_COPY_FILTER_ADVICE "a disk with copy_on_read moves only while its VM is stopped"

/* Empties the file or device at `path`, and starts the copy with `rate` bytes per second or 0.  A
 * disk with copy-on-read is refused. */
VRMS_MUST_CHECK int vrms_block_copy_start(virDomainPtr domain, const char *disk, const char *path,
					  unsigned long rate, struct vrms_error *error);

/* Gives the job its rate.  A copy also has to follow the guest's writes, and would never end if
 * those were faster.  So the rate doubles each time that the job has copied its first size, which
 * *first_bytes keeps.  That is 0 for a new job. */
VRMS_MUST_CHECK int vrms_block_copy_steer(virDomainPtr domain, const char *disk,
					  const virDomainBlockJobInfo *job, unsigned long rate,
					  int64_t *first_bytes, struct vrms_error *error);

/* Pauses the guest, and switches the disk to its <mirror>, which has to be ready.  All data is on
 * stable storage afterwards.  If the copy lags behind, the guest runs on, and this returns -EAGAIN
 * without a pause or -ETIMEDOUT after one. After another failure the running domain tells which
 * image it is on. */
VRMS_MUST_CHECK int vrms_block_copy_pivot(virDomainPtr domain, const char *disk,
					  const xmlNode *mirror, struct vrms_error *error);

/* Returns whether vrms_block_copy_pivot() has begun, and nobody has resumed the guest since. */
bool vrms_block_copy_is_pivoting(virDomainPtr domain);
/* Returns -EBUSY then, because the guest would stay paused for as long as the caller has the lock.
 */
VRMS_MUST_CHECK int vrms_block_copy_refuse_pivoting(virDomainPtr domain, struct vrms_error *error);

/* Both functions resume a guest that was paused for the pivot.  The second removes the mark. */
VRMS_MUST_CHECK int vrms_block_copy_resume(virDomainPtr domain, struct vrms_error *error);
VRMS_MUST_CHECK int vrms_block_copy_end(virDomainPtr domain, struct vrms_error *error);

/* Adds the image, which may be NULL, to the domain's AppArmor profile.  After any pivot to a copy,
 * QEMU could otherwise not open it again, as it does at the end of a migration. */
VRMS_MUST_CHECK int vrms_block_copy_allow(virDomainPtr domain, const char *path,
					  struct vrms_error *error);

/* Returns whether such a copy is on its way to an end.  A backup would make it begin anew. */
bool vrms_block_copy_is_under_way(virDomainPtr domain);

#endif
