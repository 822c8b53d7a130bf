/* chain.h - which images a disk's content came from: its own, and those below it.
 *
 * A bitmap tells what changed in its image since a point was taken of that image.  Attached under
 * another name, moved onto another template, an image is another disk to the guest, and its bitmap
 * knows nothing of it (QEMU, docs/interop/bitmaps.rst).
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_BACKUP_DISK_CHAIN_H
#define VRMS_BACKUP_DISK_CHAIN_H

#include <stdbool.h>

/* Describes the images, one a line.  A file is known by its inode and path, a device by what it
 * calls itself; one that only lies below also by its size and the time of its last change.
 *
 * below: NULL-terminated; NULL: none.  The caller frees the text; NULL: out of memory. */
char *vrms_chain_describe(const char *image, const char *const *below);

/* Why the bitmap that began in the images `then` cannot tell what changed until `now`; NULL: it
 * can.
 *
 * reads_whole_chain: who reads the bitmap reads those of all images in the chain, as libvirt does;
 * then images may have been put on top since. */
const char *vrms_chain_refuse(const char *then, const char *now, bool reads_whole_chain);

#endif
