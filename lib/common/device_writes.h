/* device_writes.h - asks the kernel whether this host can still write to a block device.
 *
 * The end of a process is not the end of its writes.  A request of io_uring outlives its process
 * (io_ring_exit_work() of Linux), dirty pages stay while anybody else has the device open
 * (blkdev_put()), and multipath queues both for as long as no_path_retry says.  The stop of a VM
 * and the unfencing of a host use this one test before another writer is allowed.
 *
 * Readers are ignored, because udev, multipathd, kpartx and backups open devices at any time.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_COMMON_DEVICE_WRITES_H
#define VRMS_COMMON_DEVICE_WRITES_H

#include <stdbool.h>
#include <sys/types.h>

#include "common/clock.h"
#include "common/error.h"

struct vrms_device_descriptor {
	pid_t pid;
	int fd;
	const char *path;
	dev_t device;
	bool can_write;
};

/* Calls take() for each descriptor of a block device that the process has.
 * Returns false when the process has ended before all of its descriptors were read. */
typedef void vrms_device_take(void *context, const struct vrms_device_descriptor *descriptor);
bool vrms_device_each_open(pid_t pid, vrms_device_take *take, void *context);

/* Returns true for a process that may go on writing to the device. */
typedef bool vrms_device_may_share(pid_t pid);

/* Waits until no process has the device open for writing, its dirty pages are written, and no write
 * is queued or in flight.  A path that is no block device passes.
 *
 * may_share: NULL when there must be no writer at all.  Beside a permitted writer, the test only
 *            shows that the device's queue moves, because writes do not tell whose they are.
 * Returns 0, or -EBUSY with the reason when the deadline has passed. */
VRMS_MUST_CHECK int vrms_device_await_writes(const char *path, vrms_device_may_share *may_share,
					     const struct vrms_deadline *deadline,
					     struct vrms_error *error);

/* Does the same, without a permitted writer, for a device and for the partitions and mappings on
 * top of it.  Each of those has its own writers and dirty pages, which the device below does not
 * show. */
VRMS_MUST_CHECK int vrms_device_await_stack(const char *path, const struct vrms_deadline *deadline,
					    struct vrms_error *error);

#endif
