/* daemon_claim.h - maintains this host's claim to fence the other one of two hosts
 * (quorum/core/claim.h).
 *
 * Only vrmsd writes this host's slot of the beat area, so fence_vrms_verdict sends it requests.
 * This module applies them, hands the claim to the heartbeat thread, and saves it in /run so that
 * it survives a restart of vrmsd.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_QUORUM_DAEMON_DAEMON_CLAIM_H
#define VRMS_QUORUM_DAEMON_DAEMON_CLAIM_H

#include "quorum/daemon/daemon.h"

/* Loads the claim that an earlier vrmsd has left since this boot, because its fence may still be
 * under way. */
void vrms_daemon_open_claim(struct vrms_daemon *daemon);

/* Updates this host's rank and lets an old claim expire.  Call it a few times a second. */
void vrms_daemon_check_claim(struct vrms_daemon *daemon);

/* Takes a message from fence_vrms_verdict.  Returns true if it was a request about the claim, which
 * does not belong in the journal. */
bool vrms_daemon_take_claim_message(struct vrms_daemon *daemon, json_t *object);

/* Takes Pacemaker's report that a fence of `target` has succeeded or failed. */
void vrms_daemon_end_claim(struct vrms_daemon *daemon, const char *target, bool is_fenced);

#endif
