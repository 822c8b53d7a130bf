/* dry_run.h - gives commands one interface to the running cluster and to a simulation of it.
 *
 * In a dry run the cluster is the text of a CIB, and crm_simulate carries out each change that is
 * made to it.  A command can thus try out all its moves first, and then make them in the running
 * cluster with the same code.  In both cases a change is refused if Pacemaker would stop a running
 * resource because of it.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_PLANNING_DRY_RUN_H
#define VRMS_CLI_PLANNING_DRY_RUN_H

#include "pacemaker/cib_change.h"
#include "pacemaker/cib_follow.h"
#include "placement/core/model.h"
#include "placement/io/cib_moves.h"

struct vrms_dry_run {
	char *cib;      /* the simulated cluster's current CIB; NULL for the running cluster */
	bool is_stable; /* the simulated cluster has no actions left to run */
	struct vrms_cib_follower *follower; /* reads the running cluster during a wait, or NULL */
};

/* Begins a dry run from a copy of `cib`.  Returns 0, or -EINVAL when the text is not a CIB. */
VRMS_MUST_CHECK int vrms_dry_run_begin(struct vrms_dry_run *cluster, const char *cib,
				       struct vrms_error *error);

/* Runs the simulated cluster until it is stable.  Returns the same as vrms_scheduler_settle(). */
VRMS_MUST_CHECK int vrms_dry_run_settle(struct vrms_dry_run *cluster, struct vrms_error *error);
void vrms_dry_run_done(struct vrms_dry_run *cluster); /* accepts a zeroed one */

/* Gets the whole CIB, including its status.  The caller frees the text.  Returns -EIO when no
 * cluster runs on this host. */
VRMS_MUST_CHECK int vrms_dry_run_query(const struct vrms_dry_run *cluster, char **ret_text,
				       struct vrms_error *error);

/* Writes the moves into the CIB, unless Pacemaker would then stop a running resource, other than
 * the instances of clones on a host that goes into standby.  `before` is the CIB for which they
 * were planned, or NULL if they hold whatever others change meanwhile.
 *
 * Returns 0, an error of vrms_cib_commit() such as -ESTALE, or -ECANCELED when the scheduler would
 * stop a resource or does not answer in time.  With -ECANCELED and -ESTALE nothing was
 * changed.  After -ETIMEDOUT the change may have been made.
 */
VRMS_MUST_CHECK int vrms_dry_run_steer(struct vrms_dry_run *cluster, const char *before,
				       const struct vrms_cib_moves *moves,
				       struct vrms_error *error);

/* Writes the moves without that check.  Its context is a struct vrms_cib_moves. */
vrms_cib_editor vrms_dry_run_edit_moves;

/* Sets where[vm] to the node on which each VM of the model runs according to the CIB.  Returns the
 * number of running VMs, or a negative errno when the CIB cannot be imported. */
int vrms_dry_run_read_hosts(const char *cib, const struct vrms_model *model, int *where,
			    struct vrms_error *error);

/* Checks that a change stops no running resource, and that the model's VMs
 * move only by live migration.  Returns 0, or -ECANCELED with an error text that names the
 * resources. */
VRMS_MUST_CHECK int vrms_dry_run_check(const char *before, const char *after,
				       const struct vrms_model *model, struct vrms_error *error);

/* Returns the model's VM for a resource or else for its group, which may be NULL, or -ENOENT. */
int vrms_dry_run_find_vm(const struct vrms_model *model, const char *id, const char *group);

/* Asks whether the DC, which runs on the node `controller`, is idle.  A simulated cluster first
 * runs until it is stable, and is then always idle. */
VRMS_MUST_CHECK int vrms_dry_run_is_idle(struct vrms_dry_run *cluster, const char *controller,
					 bool *ret_idle, struct vrms_error *error);

#endif
