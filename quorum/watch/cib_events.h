/* cib_events.h - finds the events in the CIB that vrmsd records in its journal, and sends them.
 *
 * The CIB shows only the present, so vm-watch compares each version with the previous one:
 *
 * - The VMs of a lost host are visible only between the loss and the fence, which erases the host's
 *   history.  The lost host's own journal is out of reach just then.
 * - Pacemaker plans a fence only after the actions of the running transition have ended
 *   (abort_transition_graph() in its controller).  The CIB shows an action as pending only while
 *   it runs, and later actions overwrite its result.
 * - With the starts of all VMs in the journal, a client that follows one host learns of the VMs on
 *   all hosts.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_QUORUM_WATCH_CIB_EVENTS_H
#define VRMS_QUORUM_WATCH_CIB_EVENTS_H

#include <jansson.h>

#include "pacemaker/cib.h"
#include "quorum/fencing/remote_facts.h"

/* The caller sets the first three members, and leaves the others NULL. */
struct vrms_cib_events {
	int fd;         /* the socket to vrmsd: quorum/api/vm_socket.h */
	json_t *online; /* an object that says which hosts were online; empty at first */
	json_t *waits;  /* an array of the actions that delay a fence; empty at first */
	json_t *states; /* the states of the configuration, the hosts and the VMs */
	json_t *places; /* the host of each running VM */
	struct vrms_remote_facts *remotes; /* as vrmsd was told */
};

/* Sends the end of each action that a fence has waited for.  Then it sends each host that has gone
 * offline since the last call, followed by the VMs that ran there.  It also sends the name of each
 * member that it sees for the first time, because corosync.conf need not have it. */
void vrms_cib_events_send_losses(struct vrms_cib_events *events, const struct vrms_cib *cib);

/* Sends each VM that has begun to run on a host since the last call.  If there is none, it sends
 * one event without names if anything else has changed that "vrms status" would show. */
void vrms_cib_events_send_changes(struct vrms_cib_events *events, const struct vrms_cib *cib);

/* Sends the list of remote hosts if it has changed.  `node` is this host's name.  `cib` is NULL
 * when it cannot be read, and then the hosts stay listed, but this host does not count as the DC.
 */
void vrms_cib_events_send_remotes(struct vrms_cib_events *events, const struct vrms_cib *cib,
				  const char *node);

#endif
