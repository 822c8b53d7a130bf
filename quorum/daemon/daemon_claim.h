/* daemon_claim.h - vrmsd keeps this host's claim to fence the other of two (quorum/core/claim.h).
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_QUORUM_DAEMON_DAEMON_CLAIM_H
#define VRMS_QUORUM_DAEMON_DAEMON_CLAIM_H

#include "quorum/daemon/daemon.h"

/* Goes on with what an earlier vrmsd of this boot has left: its order may be on its way. */
void vrms_daemon_open_claim(struct vrms_daemon *daemon);

/* A few times a second. */
void vrms_daemon_check_claim(struct vrms_daemon *daemon);

/* Takes in what fence_vrms_verdict has sent.  True: it was a wish, and is nothing for the journal.
 */
bool vrms_daemon_take_claim_message(struct vrms_daemon *daemon, json_t *object);

/* Pacemaker says how a fence of this node has ended. */
void vrms_daemon_end_claim(struct vrms_daemon *daemon, const char *target, bool is_fenced);

#endif
