/* paths.h - carries out the jobs of pr.h on a LUN that the kernel holds.
 *
 * On such a LUN the host's paths are the only initiators, and all of them have the node's key.  So
 * there is no session that holds the reservation for the cluster, no marker key, and no test write
 * in the name of the fenced node.  The reservation is Write Exclusive, All Registrants, which lasts
 * while any host has a key.  Only a registered path can preempt, so when two hosts fence each other
 * the target lets exactly one of them win.
 *
 * The module is pure; all I/O goes through its port.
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

/* The port itself repeats a command that is answered with a unit attention. */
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

/* Carries out the job.  After UNREACHABLE it may be called again.
 *
 * ON and RENEW succeed when every path that answers has this host's key.  RENEW registers the first
 * path only on a LUN that is not reserved, and never if .has_let_in is set.  Both make the
 * keys persistent again where the target can do that.
 * OFF, CUT and RELEASE succeed when a last reading shows that the subjects' keys are gone and the
 * reservation stands. */
enum vrms_pr_reason vrms_paths_run(const struct vrms_paths_port *port, struct vrms_pr_job *job);

#endif
