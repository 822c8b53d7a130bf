/* host_lock.h - coordinates the processes of one host that write LVM's metadata or use a volume.
 *
 * The locks are on single bytes of a file in /run.  They end when their last descriptor is closed
 * (fcntl(2), "Open file description locks"), so a process that dies leaves none behind.  They have
 * no effect on other hosts; quorum/core/vg_lock.h is the lock between hosts.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_LVM_HOST_LOCK_H
#define VRMS_LVM_HOST_LOCK_H

#include <stdbool.h>

#include "common/error.h"

/* Returns a descriptor that holds no lock yet, or a negative errno.  Closing it releases all its
 * locks. */
VRMS_MUST_CHECK int vrms_host_lock_open(struct vrms_error *error);

/* Makes the caller this host's only writer of metadata.  Returns false when there is another. */
bool vrms_host_lock_take_writer(int fd);
bool vrms_host_lock_has_writer(void); /* also true when that cannot be found out */

/* Makes the caller a user of the volume at this path.  It waits while the volume is being
 * unmapped. */
VRMS_MUST_CHECK int vrms_host_lock_share_volume(int fd, const char *path, struct vrms_error *error);

/* Makes the caller the volume's only user, until it calls vrms_host_lock_share_volume().  Returns
 * false when the volume has other users. */
bool vrms_host_lock_own_volume(int fd, const char *path);

/* Waits for a lock that the activations of a volume share and that its refresh holds alone.  So an
 * activation that has read the volume's old size cannot finish after the refresh. */
VRMS_MUST_CHECK int vrms_host_lock_enter_gate(int fd, const char *path, bool is_alone,
					      struct vrms_error *error);

#endif
