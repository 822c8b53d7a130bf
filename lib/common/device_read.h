/* device_read.h - finds out whether a device answers.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_COMMON_DEVICE_READ_H
#define VRMS_COMMON_DEVICE_READ_H

/* Reads the first block past the page cache, and hangs for as long as the device does.  Returns 0,
 * -ENODATA if there is no block, or an error of open(2) or pread(2). */
int vrms_device_read(const char *path);

#endif
