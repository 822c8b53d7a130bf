/* peers.h - the question "storage": what a writer wants of the other hosts, and their answers.
 *
 * A request has a "verb" of the table in peers.c.  No answer writes to a LUN.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_VOLUME_PEERS_H
#define VRMS_CLI_VOLUME_PEERS_H

#include "cli/base/gather.h"
#include "cli/base/task.h"

/* Also for whatever else vrmsd's children want of LVM: even a reading asks device-mapper about a
 * multipath device. */
vrms_gather_answer_fn vrms_peers_answer;

/* Asks all members; the request is taken over.
 *
 * needs_all:   a host of the node list that is away is -EHOSTDOWN.
 * ret_answers: NULL, or gets {host: answer} of those that have answered, also after a failure.
 * -EREMOTEIO: a member has failed or is silent. */
VRMS_MUST_CHECK int vrms_peers_ask(struct vrms_task *task, json_t *request, bool needs_all,
				   json_t **ret_answers);

/* Is this a child of vrmsd's unit, which may not use device-mapper?  Then it has to run its work
 * behind VRMS_PEERS_UNCONFINED. */
bool vrms_peers_is_confined(void);
#define VRMS_PEERS_UNCONFINED                                                                    \
	"systemd-run", "--quiet", "--wait", "--pipe", "--collect", "--setenv=VRMS_UNCONFINED=1", \
	    "--", "vrms"

#endif
