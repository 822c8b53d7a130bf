/* cib_copy.h - hands out vm-watch's copy of the CIB, and tells those who wait that it has changed.
 *
 * pacemaker-based has one thread, which a fail-over needs.  So whoever only displays the CIB or
 * waits for a change reads this copy.  Only root can fetch it, because a CIB contains passwords.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_PACEMAKER_CIB_COPY_H
#define VRMS_PACEMAKER_CIB_COPY_H

#include <libxml/tree.h>
#include <sys/types.h>

#include "pacemaker/cib.h"

enum vrms_cib_socket {
	/* This copy lacks the probes that found nothing, which are most of a large CIB. */
	VRMS_CIB_SOCKET_LEAN,
	VRMS_CIB_SOCKET_WHOLE,
	/* A connection to this socket stays in its backlog, and is closed at the next change. */
	VRMS_CIB_SOCKET_CHANGE,
};

/* ---- vm-watch's side */

/* Returns the listening socket, or a negative errno. */
VRMS_MUST_CHECK int vrms_cib_copy_listen(enum vrms_cib_socket which, struct vrms_error *error);

/* Accepts one client and sends it `cib`, or nothing if that is NULL.  A child does the writing, so
 * that a slow client cannot delay the report of a failure.
 *
 * Returns the pid of the child, which the caller reaps, or 0 or less if there is no child.
 */
pid_t vrms_cib_copy_serve(int listener, enum vrms_cib_socket which, xmlNode *cib);

/* Wakes all clients of VRMS_CIB_SOCKET_CHANGE. */
void vrms_cib_copy_wake(int listener);

/* ---- the clients' side
 *
 * These fail if vm-watch does not answer within two seconds or has no CIB, and if the environment
 * points Pacemaker's programs at another CIB than this host's. */

/* Returns the text of a copy, which the caller frees, or NULL. */
char *vrms_cib_copy_text(enum vrms_cib_socket which);

/* Returns the lean copy, or NULL. */
struct vrms_cib *vrms_cib_copy_fetch(void);

/* Returns a descriptor that becomes readable at the next change or at vm-watch's end, or -1. */
int vrms_cib_copy_subscribe(void);

#endif
