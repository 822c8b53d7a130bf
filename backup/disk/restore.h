/* restore.h - a point's disks and files, out of the repository.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_BACKUP_DISK_RESTORE_H
#define VRMS_BACKUP_DISK_RESTORE_H

#include <stdatomic.h>

#include "backup/disk/target_path.h"
#include "backup/repository/point.h"

enum { VRMS_TARGET_HOLE = 1 };

/* Where a disk goes.  Calls come from several threads, each with its own lane. */
struct vrms_target {
	void *context;
	uint64_t bytes;
	bool is_zeroed;        /* reads as zeros already: zeros need not be written */
	unsigned int lane_max; /* threads that may call at once */
	/* Offset and size are multiples of the block size, except at the end. */
	int (*write)(void *context, unsigned int lane, const void *data, size_t size,
		     uint64_t offset);
	int (*zero)(void *context, unsigned int lane, uint64_t size, uint64_t offset);
	/* NULL if the target cannot be read.  The buffer has room up to the next multiple of 64
	 * KiB. Returns VRMS_TARGET_HOLE, and leaves the buffer alone, if all of it is known to be
	 * zero. */
	int (*read)(void *context, unsigned int lane, void *data, size_t size, uint64_t offset);
	int (*flush)(void *context, struct vrms_error *error); /* durable on return */
	void (*close)(void *context);
	struct vrms_target_path *path; /* NULL for a disk on the network */
};

/* Gives a file that has been written its name, in place of the old file.  Other targets are written
 * in place, and need nothing. */
VRMS_MUST_CHECK int vrms_target_publish(struct vrms_target *target, struct vrms_error *error);

/* Closes it when it is open; for VRMS_CLEANUP. */
void vrms_target_close(struct vrms_target *target);

/* A raw image, made new (-EEXIST unless is_overwriting) and sparse, or a block device
 * (only with is_overwriting), which must be large enough: -ENOSPC. */
VRMS_MUST_CHECK int vrms_target_file_open(const char *path, uint64_t bytes, bool is_overwriting,
					  struct vrms_target *ret_target, struct vrms_error *error);

/* A new qcow2 image, written through qemu-nbd.
 *
 * below: image in the same folder (its name only) whose content it changes; NULL: all zeros.
 */
struct vrms_qcow2 {
	const char *path;
	uint64_t bytes;
	bool is_overwriting;
	const char *below;
	const char *options; /* for "qemu-img create -o"; NULL: QEMU's defaults */
	/* Zeros are recorded too, so that neither a backing file which only the VM's definition
	 * names nor the old content of a data file shows through. */
	bool records_zeros;
};
VRMS_MUST_CHECK int vrms_target_qcow2_open(const struct vrms_qcow2 *image,
					   struct vrms_target *ret_target,
					   struct vrms_error *error);

/* An image or a device that exists, with its content, through qemu-nbd.  A file keeps its date
 * unless it is written or flushed, before which the caller uses vrms_target_path_set_aside().  The
 * caller has checked that the format is safe to believe.  is_partial opens what an earlier restore
 * has left under the partial name instead. */
VRMS_MUST_CHECK int vrms_target_existing_open(const char *path, const char *format, uint64_t bytes,
					      bool is_partial, struct vrms_target *ret_target,
					      struct vrms_error *error);

/* An NBD export that can be written: a network disk. -EROFS, -ENOSPC. */
VRMS_MUST_CHECK int vrms_target_nbd_open(const char *uri, uint64_t bytes,
					 struct vrms_target *ret_target, struct vrms_error *error);

/* Any other disk on the network that qemu-nbd can write, raw: "iscsi://...". -ENOSPC. */
VRMS_MUST_CHECK int vrms_target_uri_open(const char *uri, uint64_t bytes,
					 struct vrms_target *ret_target, struct vrms_error *error);

struct vrms_restore {
	struct vrms_repository *repository;
	const struct vrms_point_part *part;
	const struct vrms_target *target;
	unsigned int thread_count;
	const atomic_bool *stop; /* may be NULL */
	/* Told of each place that is damaged in the repository: zeros are written there, and the
	 * rest goes on.  From several threads, one at a time.  NULL: damage ends the restore. */
	void (*lost)(void *context, uint64_t offset, uint64_t bytes);
	void *lost_context;
	/* Only these blocks are read and written (backup/disk/differences.h); NULL: all. */
	const struct vrms_differences *differences;
	bool records_zeros; /* See struct vrms_qcow2; blocks of zeros then always differ. */
	/* A file in which vrms_restore_rehearse() keeps the blocks at their offsets, and from which
	 * vrms_restore_run() then takes them; or NULL. */
	int *spool;
};

/* Writes the whole disk.  Every block's hash is checked before it is written. */
VRMS_MUST_CHECK int vrms_restore_run(const struct vrms_restore *restore, struct vrms_error *error);

/* The part of vrms_restore_run() that reads from a distant store.  It writes in any order. */
VRMS_MUST_CHECK int vrms_restore_distant(const struct vrms_restore *restore,
					 struct vrms_error *error);

/* Reads and checks every block of the part.  restore->target is not used. */
VRMS_MUST_CHECK int vrms_restore_rehearse(const struct vrms_restore *restore,
					  struct vrms_error *error);

/* Writes only the blocks that differ from base, which the target has already. */
VRMS_MUST_CHECK int vrms_restore_changes(const struct vrms_restore *restore,
					 const struct vrms_point_part *base,
					 struct vrms_error *error);

/* Returns 1 when the part is a raw image in the LUKS format that was read as a file, 0 when it is
 * not, or a negative errno.  Only a running QEMU has the secret, so the backup of a VM that is off
 * holds such an image still encrypted. */
VRMS_MUST_CHECK int vrms_restore_is_luks(struct vrms_repository *repository,
					 const struct vrms_point *point,
					 const struct vrms_point_part *part,
					 struct vrms_error *error);

/* A small part as one heap buffer; -EFBIG above 64 MiB. */
VRMS_MUST_CHECK int vrms_restore_read(struct vrms_repository *repository,
				      const struct vrms_point_part *part, uint8_t **ret_data,
				      struct vrms_error *error);

#endif
