/* paths.h - the jobs of pr.h on a LUN that the kernel holds.
 *
 * Pure but for its port.  The host's paths are the only initiators, and all have the node's key: so
 * there is no holder of the cluster's, no witness, and no trial write in the victim's name.  The
 * reservation is Write Exclusive, All Registrants, which lasts while any host has a key.  Only a
 * registered path can preempt, so of two hosts that fence each other the target lets one win.
 * Source: SPC-4, 5.13 "Persistent reservations".
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_SAN_PATHS_H
#define VRMS_SAN_PATHS_H

#include <stdbool.h>
#include <stdint.h>

#include "san/pr.h"

/* Service actions of PERSISTENT RESERVE OUT. */
enum vrms_paths_action {
	VRMS_PATHS_REGISTER = 0,
	VRMS_PATHS_RESERVE = 1,
	VRMS_PATHS_PREEMPT = 4,
	VRMS_PATHS_PREEMPT_ABORT = 5,
	VRMS_PATHS_REGISTER_IGNORE = 6,
};

struct vrms_paths_command {
	enum vrms_paths_action action;
	uint64_t key, action_key;
	unsigned type;
	bool aptpl;
};

/* Unit attentions are the port's to repeat. */
struct vrms_paths_port {
	void *context;
	unsigned count;
	uint64_t key; /* this host's */
	enum vrms_pr_answer (*read_keys)(void *context,
					 struct vrms_pr_view *ret_view); /* over any path */
	enum vrms_pr_answer (*send)(void *context, unsigned path,
				    const struct vrms_paths_command *command);
	void (*settle)(void *context);
};

/* Does the job; after UNREACHABLE it may be called again.
 *
 * ON, RENEW:         every path that answers has this host's key.  RENEW registers the first one
 *                    only on a LUN that is not reserved, and not at all with .has_let_in.
 * OFF, CUT, RELEASE: a last reading has shown the subjects gone and the reservation standing. */
enum vrms_pr_reason vrms_paths_run(const struct vrms_paths_port *port, struct vrms_pr_job *job);

#endif
