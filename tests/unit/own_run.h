/* own_run.h - keeps a test away from the sockets and files of the daemons on this host.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_TESTS_UNIT_OWN_RUN_H
#define VRMS_TESTS_UNIT_OWN_RUN_H

#include <sched.h>
#include <stdbool.h>
#include <stddef.h>
#include <sys/mount.h>

/* Mounts an empty /run that only this process and its children see.  `namespaces` has further flags
 * of unshare(2).  Returns false, with errno set, if that is not possible. */
static inline bool unit_own_run(int namespaces)
{
	return unshare(CLONE_NEWNS | namespaces) == 0 &&
	       mount(NULL, "/", NULL, MS_REC | MS_PRIVATE, NULL) == 0 &&
	       mount("tmpfs", "/run", "tmpfs", 0, "mode=755") == 0;
}

#endif
