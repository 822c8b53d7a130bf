/* storage_fuse.h - a FUSE file system that passes each call on to a directory, and caches nothing.
 *
 * bindfs does the same, but it cannot give errors for files that are open already.  Locks are not
 * passed on, so they hold only among the processes of one host.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_LAB_NODE_STORAGE_FUSE_H
#define VRMS_LAB_NODE_STORAGE_FUSE_H

#include <stdbool.h>

struct vrms_lab_fuse; /* opaque */

/* Prepares to serve the directory on a descriptor of /dev/fuse that has been mounted.  It changes
 * the directory and the umask of the process, and lasts as long.  Returns NULL after a failure. */
struct vrms_lab_fuse *vrms_lab_fuse_open(const char *directory, int fuse_fd);

/* Answers the next request, if there is one.  With `fails`, a read or a write gets EIO. */
void vrms_lab_fuse_answer(struct vrms_lab_fuse *fuse, bool fails);

#endif
