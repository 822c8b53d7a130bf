/* device.h - block devices that other hosts write to, and that grow at the array.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_COMMON_DEVICE_H
#define VRMS_COMMON_DEVICE_H

#include <stdbool.h>
#include <sys/types.h>

#include "common/error.h"

/* Drops what this host's cache has of a block device; false when the path is none.
 *
 * Linux does so only when the last user closes the device (blkdev_put_whole()), and kpartx has
 * every partitioned LUN open.  Before writing, too: a part of a page is merged with the cached
 * rest.
 */
bool vrms_device_forget(const char *path);

/* Is the path in a folder of /dev?  The kernel's own names, such as /dev/sdb and /dev/dm-3, mean
 * another device on another host and after a reboot. */
bool vrms_device_is_lasting(const char *path);

/* The same text, or two names of one block device? */
bool vrms_device_is_same(const char *path, const char *other);

/* The first line of a file in the device's folder of sysfs, to be freed; NULL: it has none. */
char *vrms_device_attribute(dev_t device, const char *name);

/* -ESTALE, with the cure, when the LUN (or the file of a loop device) is larger than this host's
 * kernel believes; 0 also for what is no device, or cannot be asked. */
VRMS_MUST_CHECK int vrms_device_check_size(const char *path, struct vrms_error *error);

#endif
