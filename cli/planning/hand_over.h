/* hand_over.h - prepares the connections of remote hosts for a change of a ring host's standby.
 *
 * For each new client on a remote host, the holder's controller queries the CIB.  If it stops the
 * connection before the answer has come, it uses freed memory and crashes (remote_config_check() in
 * controld_execd_state.c).  Once a connection has migrated, new clients go to the new holder
 * (ipc_proxy_get_provider() in remoted_proxy.c).  So a drain gives the stop of each connection a
 * start-delay, in which the old holder gets its last answers.  The delay does not stay, because the
 * recovery from the loss of a remote host would wait for it too.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_PLANNING_HAND_OVER_H
#define VRMS_CLI_PLANNING_HAND_OVER_H

#include "pacemaker/cib_edit.h"
#include "placement/io/cib_moves.h"

/* The ids of the elements that delay a stop begin with this prefix. */
#define VRMS_HAND_OVER_PREFIX "vrms-stop-delay-"

/* Delays the stops of the connections on the host that `change` closes in the running cluster, and
 * updates the preferences of cli/planning/reach.h.  The caller then changes the standby.
 *
 * Returns 1 if the caller has to call vrms_hand_over_end(), 0 if not, or a negative errno. */
VRMS_MUST_CHECK int vrms_hand_over_begin(const struct vrms_cib_moves *change,
					 struct vrms_error *error);

/* Removes all delays, or prints a warning if that fails. */
void vrms_hand_over_end(void);

/* Removes them in an edit of the caller, and returns whether there were any. */
bool vrms_hand_over_remove_delays(struct vrms_cib_edit *edit);

#endif
