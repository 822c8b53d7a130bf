/* device.h - helpers for block devices that several hosts share.
 *
 * Another host can write to a shared device, and the array can enlarge it, without this host's
 * kernel noticing.  These functions drop the stale cache and detect the stale size.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_COMMON_DEVICE_H
#define VRMS_COMMON_DEVICE_H

#include <stdbool.h>
#include <sys/types.h>

#include "common/error.h"

/* Drops this host's cached pages of a block device.  Returns false when the path is no block
 * device.
 *
 * Linux drops them only when the last user closes the device (blkdev_put_whole()), and kpartx keeps
 * every partitioned LUN open.  Call this before writing too, because the kernel merges a partly
 * written page with its cached remainder.
 */
bool vrms_device_forget(const char *path);

/* Reads the first block past the page cache, and hangs for as long as the device does.  Returns 0,
 * -ENODATA if there is no block, or an error of open(2) or pread(2). */
int vrms_device_read(const char *path);

/* Tells whether the path lies in a subdirectory of /dev.  The kernel's own names, such as /dev/sdb
 * and /dev/dm-3, can mean a different device on another host or after a reboot. */
bool vrms_device_is_lasting(const char *path);

/* Tells whether the two paths are equal or name the same block device. */
bool vrms_device_is_same(const char *path, const char *other);

/* Returns the first line of a file in the device's sysfs directory, or NULL when there is no such
 * file.  The caller frees it. */
char *vrms_device_attribute(dev_t device, const char *name);

/* Returns -ESTALE when the LUN, or the file behind a loop device, is larger than this host's kernel
 * believes.  The error text names the command that rescans it.  A path that is no device, or whose
 * real size cannot be queried, gives 0. */
VRMS_MUST_CHECK int vrms_device_check_size(const char *path, struct vrms_error *error);

/* Returns -EINVAL unless the path is a block device of at least that size, and -EEXIST when it
 * holds anything but zeros. */
VRMS_MUST_CHECK int vrms_device_check_blank(const char *path, int least_mib,
					    struct vrms_error *error);

#endif
