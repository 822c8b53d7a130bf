/* storage.h - gives each host its own mount of the shared directory, which can hang or give errors.
 *
 * In a lab with "--san fuse", a host's /srv is a FUSE mount.  Its server runs outside the host for
 * as long as the host is on.  The fault is a file in the lab's directory, so it outlasts a reboot.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_LAB_NODE_STORAGE_H
#define VRMS_LAB_NODE_STORAGE_H

#include "lab/node/lab.h"

enum vrms_lab_storage_state {
	VRMS_LAB_STORAGE_WELL,
	VRMS_LAB_STORAGE_HANGS, /* Each call waits and can be killed, as on a hard NFS mount. */
	VRMS_LAB_STORAGE_FAILS, /* Reads and writes give EIO, as on a LUN without paths. */
	VRMS_LAB_STORAGE_STATES
};

extern const char *const vrms_lab_storage_state_names[VRMS_LAB_STORAGE_STATES];

/* Sets the state of a host's mount for all later calls.  -EINVAL: the lab has no such mounts. */
VRMS_MUST_CHECK int vrms_lab_storage_set(const struct vrms_lab *lab, int index,
					 enum vrms_lab_storage_state state,
					 struct vrms_error *error);

/* Mounts /srv in the caller's namespace.  fuse_fd is a new descriptor of /dev/fuse. */
VRMS_MUST_CHECK int vrms_lab_storage_mount(int fuse_fd, struct vrms_error *error);

/* Starts the server for the mount that a host has made with fuse_fd. */
VRMS_MUST_CHECK int vrms_lab_storage_start(const struct vrms_lab *lab, int index, int fuse_fd,
					   struct vrms_error *error);

/* Kills the host's server if it has one, which ends all calls that wait for it. */
VRMS_MUST_CHECK int vrms_lab_storage_stop(const struct vrms_lab *lab, int index,
					  struct vrms_error *error);

#endif
