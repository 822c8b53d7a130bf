/* cib_copy.h - vm-watch's copy of the CIB, for commands that only look.
 *
 * Each host keeps a history of each resource, and nearly all say "probed, not here": nine tenths of
 * the CIB of a large cluster.  The copy is without them.  For root only, as a CIB holds passwords.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_QUORUM_WATCH_CIB_COPY_H
#define VRMS_QUORUM_WATCH_CIB_COPY_H

#include <libxml/tree.h>
#include <sys/types.h>

#include "pacemaker/cib.h"

/* Returns the socket at which copies are asked for, or a negative errno. */
VRMS_MUST_CHECK int vrms_cib_copy_listen(struct vrms_error *error);

/* Answers one who waits at the socket.  A child does the writing, so that a slow reader holds up no
 * report of a failure.
 *
 * cib: NULL when there is none to be had.
 * Returns the child, to be waited for; 0 or less: there is none.
 */
pid_t vrms_cib_copy_serve(int listener, xmlNode *cib);

/* The copy; NULL when vm-watch has none, or does not answer within two seconds. */
struct vrms_cib *vrms_cib_copy_fetch(void);

#endif
