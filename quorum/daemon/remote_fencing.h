/* remote_fencing.h - runs the rule of quorum/core/remote.h in the vrmsd of a host of the ring.
 *
 * It joins the heartbeats with the facts that vm-watch reads from the CIB, sends the probes, runs
 * stonith_admin and crm_resource, and records each decision.  It begins with the first remote host,
 * so a cluster without one pays nothing.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_QUORUM_DAEMON_REMOTE_FENCING_H
#define VRMS_QUORUM_DAEMON_REMOTE_FENCING_H

#include "quorum/daemon/daemon.h"
#include "quorum/fencing/remote_facts.h"

/* These take vm-watch's list: each host, and then its end, which drops the hosts that it lacks. */
void vrms_remote_fencing_take_host(struct vrms_daemon *daemon,
				   const struct vrms_remote_host_facts *facts);
void vrms_remote_fencing_take_end(struct vrms_daemon *daemon,
				  const struct vrms_remote_policy *policy);

/* Keeps the rule from asking until the next list has come. */
void vrms_remote_fencing_lose_cib(struct vrms_daemon *daemon);

/* Takes the fencer's notification of a successful fence, and aborts a connection of this host that
 * still waits for the target.  Other names than those of remote hosts are ignored. */
void vrms_remote_fencing_take_fence(struct vrms_daemon *daemon, const char *name);

/* Takes the target of an admin's fence that is under way.  An empty name forgets all of them. */
void vrms_remote_fencing_take_pending(struct vrms_daemon *daemon, const char *name);

/* Returns the member "remotes" of vrmsd's status, or NULL if there are no remote hosts. */
json_t *vrms_remote_fencing_describe(const struct vrms_daemon *daemon);

/* Appends what an admin has to act on to the array of vrmsd's problems. */
void vrms_remote_fencing_add_problems(const struct vrms_daemon *daemon, json_t *problems);

void vrms_remote_fencing_stop(struct vrms_daemon *daemon);

#endif
