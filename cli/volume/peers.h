/* peers.h - sends the request "storage" to all hosts, and answers it.
 *
 * The host that changes a volume group needs the others to map, unmap or check volumes and devices,
 * because each host has its own mappings.  A request has a "verb" from the table in peers.c.  No
 * host writes to a LUN while it answers.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_VOLUME_PEERS_H
#define VRMS_CLI_VOLUME_PEERS_H

#include "cli/base/task.h"
#include "cluster/gather.h"

/* Answers one request for this host.  vrmsd's children also call it for everything else that they
 * need from LVM, because even reading metadata asks device-mapper about multipath devices. */
vrms_gather_answer_fn vrms_peers_answer;

/* Sends the request to all members, and takes over its reference.  Unless ret_answers is NULL, it
 * gets {host: answer} of the hosts that have answered, also after a failure.
 *
 * Returns -EREMOTEIO when a member has failed or is silent.  With needs_all it returns -EHOSTDOWN
 * when a host of the node list is not a member, or a remote host is off. */
VRMS_MUST_CHECK int vrms_peers_ask(struct vrms_task *task, json_t *request, bool needs_all,
				   json_t **ret_answers);

/* Returns whether this process runs in vrmsd's systemd unit, which may not use device-mapper.  Such
 * a process has to run its work with the command in VRMS_UNCONFINED_VRMS. */
bool vrms_peers_is_confined(void);

#endif
