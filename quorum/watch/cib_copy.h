/* cib_copy.h - hands out vm-watch's copy of the CIB to commands that only read it.
 *
 * Each host keeps a history of each resource, and nearly all of them only record a probe that found
 * nothing.  They make up nine tenths of the CIB of a large cluster, and the copy leaves them out.
 * Only root can fetch it, because a CIB contains passwords.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_QUORUM_WATCH_CIB_COPY_H
#define VRMS_QUORUM_WATCH_CIB_COPY_H

#include <libxml/tree.h>
#include <sys/types.h>

#include "pacemaker/cib.h"

/* Returns the listening socket on which copies are requested, or a negative errno. */
VRMS_MUST_CHECK int vrms_cib_copy_listen(struct vrms_error *error);

/* Accepts one client and sends it `cib`, or nothing if that is NULL.  A child does the writing, so
 * that a slow client cannot delay the report of a failure.
 *
 * Returns the pid of the child, which the caller reaps, or 0 or less if there is no child.
 */
pid_t vrms_cib_copy_serve(int listener, xmlNode *cib);

/* Fetches the copy.  Returns NULL if vm-watch has none, or does not answer within two seconds. */
struct vrms_cib *vrms_cib_copy_fetch(void);

#endif
