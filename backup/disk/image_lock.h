/* image_lock.h - detects that an image is open for writing, or was written to since an earlier
 * moment.
 *
 * The backup of a VM that is off takes no lock on its images, so that it never keeps the VM from
 * starting.  It uses these functions to notice such a start and to give up.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_BACKUP_DISK_IMAGE_LOCK_H
#define VRMS_BACKUP_DISK_IMAGE_LOCK_H

#include <stdbool.h>
#include <stdint.h>

/* Whether a QEMU, on this host or on another one with the same file system, may write to the image
 * now.  The result is false when the image cannot be opened or its locks cannot be queried. */
bool vrms_image_is_written(const char *path);

/* The same for a QEMU that writes or reads the image, for example as a backing file. */
bool vrms_image_is_open(const char *path);

/* Makes the file count as open and written, where locks work, or ends that. */
void vrms_image_lock(int fd, bool is_held);

/* Reserves the file for one restore until the descriptor is closed, without keeping QEMU from it.
 * Returns false if another restore has reserved it, and true also where locks do not work. */
bool vrms_image_reserve(int fd);
bool vrms_image_is_reserved(const char *path);

/* These attributes of a file stay the same as long as nobody writes to it. */
struct vrms_image_mark {
	uint64_t inode;
	int64_t size, changed_s, changed_ns;
};

/* Records the attributes.  They are all zero for a device or a disk on the network, which has no
 * modification time. */
void vrms_image_mark(const char *path, struct vrms_image_mark *ret_mark);
bool vrms_image_is_marked(const char *path, const struct vrms_image_mark *mark);

#endif
