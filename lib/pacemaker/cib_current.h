/* cib_current.h - finds out whether this host's copy of the CIB is that of the cluster.
 *
 * Each node answers from a copy of its own, also before it has joined and in a minority.
 * vrms_failures(7) says what follows for the commands.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_PACEMAKER_CIB_CURRENT_H
#define VRMS_PACEMAKER_CIB_CURRENT_H

#include <stdbool.h>

#include "common/cleanup.h"
#include "common/error.h"

struct vrms_cib;

/* Pacemaker keeps the configuration in this file, also while it does not run. */
#define VRMS_SAVED_CIB "/var/lib/pacemaker/cib/cib.xml"

struct vrms_cib;

/* Reads that file.  Returns -ENOENT on a host that has never been in a cluster. */
VRMS_MUST_CHECK int vrms_cib_read_saved(struct vrms_cib **ret_cib, struct vrms_error *error);

/* Does what vrms_cib_fetch() does, for a caller that decides from the CIB, even if only that
 * nothing has to change. It waits while this node has not joined and serves the copy from its disk,
 * and returns -EIO if that lasts for 30 seconds.  on_wait() is called before each pause, and ends
 * the wait with a negative result; it may be NULL. */
VRMS_MUST_CHECK int vrms_cib_fetch_joined(int (*on_wait)(void *context), void *context,
					  char **ret_text, struct vrms_error *error);

/* Returns true if Pacemaker's programs work on a file, behind which no cluster answers or acts. */
bool vrms_cib_is_file(void);

/* Returns true if the fetched CIB is that of a node that has not joined yet.  Its configuration may
 * be old, and its status shows no resource as running. */
bool vrms_cib_is_unjoined(const struct vrms_cib *cib);

/* Returns why this host may not know all resources of the cluster, as a clause, or NULL if it knows
 * them or is in no cluster.  `live` is NULL if Pacemaker does not answer, and `saved` is then the
 * CIB on this host's disk, or NULL. */
const char *vrms_cib_why_outdated(const struct vrms_cib *live, const struct vrms_cib *saved);

/* Waits up to 30 seconds until the DC and a second member confirm the version of the fetched CIB.
 * For a patch the whole version has to match, and otherwise only that of the configuration.
 *
 * Returns 0, -ENOTCONN without quorum, -ESTALE if the local copy has changed, or -EIO. */
VRMS_MUST_CHECK int vrms_cib_check_current(const char *text, bool will_patch,
					   struct vrms_error *error);

/* Asks Corosync, which knows of a new membership before the DC has written have-quorum.  A remote
 * host has no Corosync, and gets false. */
bool vrms_cib_has_lost_quorum(void);

/* Returns when each member that is online in `cib` has applied the changes that were made before
 * the call.  Returns 0 or -ENOTCONN. */
VRMS_MUST_CHECK int vrms_cib_await_members(const struct vrms_cib *cib, struct vrms_error *error);

#endif
