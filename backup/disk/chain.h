/* chain.h - records a disk's image and its backing files, and notices when they have been replaced.
 *
 * A dirty bitmap shows only what was written to its own image since the last backup.  If an image
 * is attached as another disk or rebased onto another template, the guest sees other data, but the
 * bitmap shows no change (QEMU, docs/interop/bitmaps.rst).  An incremental backup is therefore safe
 * only while the chain is the same.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_BACKUP_DISK_CHAIN_H
#define VRMS_BACKUP_DISK_CHAIN_H

#include <stdbool.h>

/* Describes the image and its backing files, one on each line.  A file is identified by its path
 * and inode, and a device by its name in sysfs.  For a backing file the size and modification time
 * count too.
 *
 * `data_file` is the external data file of the image, or NULL.
 * `below` lists the backing files up to a NULL, and may be NULL itself.  The caller frees the text.
 */
char *vrms_chain_describe(const char *image, const char *data_file, const char *const *below);

/* Returns the reason why a bitmap that was started in the chain `then` does not cover the changes
 * up to the chain `now`, or NULL when it does.
 *
 * reads_whole_chain says that the reader merges the bitmaps of all images in the chain, as libvirt
 * does.  In that case images may have been put on top in between.
 */
const char *vrms_chain_refuse(const char *then, const char *now, bool reads_whole_chain);

#endif
