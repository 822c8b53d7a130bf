/* host_lock.h - which processes of this one host write metadata, or use a volume.
 *
 * These are locks on bytes of a file in /run, which end with the last descriptor (fcntl(2), "Open
 * file description locks").  They say nothing to other hosts: quorum/core/vg_lock.h does.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_LVM_HOST_LOCK_H
#define VRMS_LVM_HOST_LOCK_H

#include <stdbool.h>

#include "common/error.h"

/* A descriptor that has nothing yet, or a negative errno.  Closing it gives everything up. */
VRMS_MUST_CHECK int vrms_host_lock_open(struct vrms_error *error);

/* Takes the seat of this host's one writer; false: another has it. */
bool vrms_host_lock_take_writer(int fd);
bool vrms_host_lock_has_writer(void); /* true also when that cannot be told */

/* Counts as a user of the volume at this path from now on.  Waits while it is being unmapped. */
VRMS_MUST_CHECK int vrms_host_lock_share_volume(int fd, const char *path, struct vrms_error *error);

/* Becomes the volume's only user, until vrms_host_lock_share_volume(); false: it has others. */
bool vrms_host_lock_own_volume(int fd, const char *path);

/* Activations share this gate and a refresh has it alone, so no activation that has read the old
 * size ends behind the refresh.  Waits; returns a descriptor, or a negative errno. */
VRMS_MUST_CHECK int vrms_host_lock_enter_gate(bool is_alone, struct vrms_error *error);

#endif
