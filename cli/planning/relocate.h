/* relocate.h - moves of VMs in the running cluster, through Pacemaker alone.
 *
 * One batch at a time becomes location constraints in one change of the CIB; when Pacemaker has
 * obeyed and is idle, what is left is decided anew on the cluster as it is then.  The
 * constraints are taken out at the end, also after a failure or a signal, and expire if
 * this process cannot do that.
 *
 * Between two batches other commands get their turn (cli/planning/batch_turn.h).
 *
 * A move that its check refuses (cli/planning/batch.h) is avoided by a new plan.  When a host
 * leaves, the constraints are taken out, and the rest is planned again after the fail-over.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_PLANNING_RELOCATE_H
#define VRMS_CLI_PLANNING_RELOCATE_H

#include "cli/planning/context.h"

/* Returns 0, or a negative errno with which the relocation ends. */
typedef int vrms_relocate_go_on(void *context, struct vrms_error *error);

struct vrms_relocation {
	const struct vrms_planning_options *options; /* its scene is where all of it happens */
	/* Decides what is to be done on the cluster of the planning context: planning->outcome.
	 * NULL: nothing is moved, but by Pacemaker itself when a node is closed.
	 */
	int (*decide)(struct vrms_planning *planning, const struct vrms_planning_options *options,
		      struct vrms_error *error);
	/* May refuse each of those decisions, unless it is NULL. */
	int (*check)(const struct vrms_planning *planning, struct vrms_error *error);
	const char *close, *reopen; /* nodes, in the end; or NULL */
	int moves_max;
	/* The moves make room for VMs that are down, at vrmsd's request: nothing is printed, and no
	 * backup is waited for. */
	bool is_recovery;
	vrms_relocate_go_on *go_on; /* is asked before and during each batch, unless it is NULL */
	void *context;
	json_t *failed; /* NULL, or it gets {resource: true} for each migration that fails */
};

/* Does it, and brings lists that the CIB had up to date.
 *
 * Returns 0, -EINTR (a signal came), -EBUSY (somebody else is moving VMs), -ETIMEDOUT,
 * -ECANCELED (Pacemaker decided otherwise, or the moves are not possible any more), or
 * -EREMOTEIO (a migration has failed, or a VM was restarted), or another negative errno; the
 * constraints are out again in each case, unless a migration may still depend on them.
 */
VRMS_MUST_CHECK int vrms_relocate_run(const struct vrms_relocation *steer,
				      struct vrms_error *error);

/* vrms_relocate_run() on a copy of the cluster, in which Pacemaker's scheduler decides; writes no
 * lists.
 *
 * cib:    where it begins.
 * scene:  the cluster afterwards; to be closed by vrms_dry_run_done() in every case.
 * strays: an object that gets the names of VMs that are not where they were told to go, or were.
 * Returns 0 when there are none, or nothing was decided; -ECANCELED when there are, or when
 * Pacemaker would not do it, or stop something; else what vrms_relocate_run() may.
 */
VRMS_MUST_CHECK int vrms_relocate_simulate(const struct vrms_relocation *steer, const char *cib,
					   struct vrms_dry_run *cluster, json_t *strays,
					   struct vrms_error *error);

#endif
