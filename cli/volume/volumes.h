/* volumes.h - creates, extends, removes and frees the logical volumes that hold the disks of VMs.
 *
 * Several hosts use one volume group, and the order of the steps here keeps that safe.  Extents in
 * use never move, so a host's old mapping stays correct until the volume is freed.  A volume is
 * therefore only marked as removed at first, and is freed when every host has confirmed that it has
 * no mapping.  Copying and wiping take long, so they are done without the lock (writer.h).
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_VOLUME_VOLUMES_H
#define VRMS_CLI_VOLUME_VOLUMES_H

#include "cli/base/task.h"
#include "cluster/gather.h"
#include "lvm/mapping.h"

/* Creates a volume with an empty qcow2 image of disk_bytes, maps it on this host and adds it to
 * `use`.  Unless vrms_volumes_mark_ready() is called while that use lasts, the next
 * vrms_volumes_reclaim() frees the volume. */
VRMS_MUST_CHECK int vrms_volumes_create(struct vrms_task *task, const char *path,
					uint64_t disk_bytes, struct vrms_lv_use *use);
VRMS_MUST_CHECK int vrms_volumes_mark_ready(struct vrms_task *task, const char *path);

/* Extends the volume to at least this size, and updates its mappings on all members. */
VRMS_MUST_CHECK int vrms_volumes_extend(struct vrms_task *task, const char *path, uint64_t bytes);

/* Marks the volume as removed and tries to free it.  If it cannot be freed yet, that is printed as
 * a note and is not an error.  Returns -EBUSY for the backing file of another volume. */
VRMS_MUST_CHECK int vrms_volumes_delete(struct vrms_task *task, const char *path, bool wipes);

/* Wipes and frees the volumes that are removed or were never finished, as far as no host uses them.
 * The errors are those of vrms_peers_ask() and vrms_writer_begin(). */
VRMS_MUST_CHECK int vrms_volumes_reclaim(struct vrms_task *task, const char *group);

/* Makes all members unmap the volume.  Returns -EBUSY when one of them uses it. */
VRMS_MUST_CHECK int vrms_volumes_check_idle(struct vrms_task *task, const char *path);

/* Answers the question "volume" of vrms_writer_ask_ring(). */
vrms_gather_answer_fn vrms_volumes_answer;

/* Returns the size that a guest sees of an image on a volume, on another device or in a file. */
VRMS_MUST_CHECK int vrms_volumes_disk_bytes(struct vrms_task *task, const char *path,
					    const char *format, uint64_t *ret_bytes);

/* Returns the size of a qcow2 file with the data of the image and its backing files. */
VRMS_MUST_CHECK int vrms_volumes_copy_bytes(struct vrms_task *task, const char *path,
					    const char *format, uint64_t *ret_bytes);

/* Rounds the size of a disk up to sectors of 4 KiB.  On storage with such sectors, QEMU starts no
 * VM with a raw image of another size ("not a multiple of request alignment" in its block.c). */
uint64_t vrms_volumes_round_size(uint64_t bytes);

/* Parses the size of a disk, from 1M to 1P, and rounds it up to whole sectors.  Returns 0 or
 * -EINVAL. */
VRMS_MUST_CHECK int vrms_volumes_parse_size(const char *text, uint64_t *ret_bytes,
					    struct vrms_error *error);

#endif
