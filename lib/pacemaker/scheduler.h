/* scheduler.h - runs Pacemaker's scheduler on a CIB and reads what it would do.
 *
 * VRMS cannot know all of Pacemaker's rules, so it checks a change or a loss with crm_simulate
 * before it relies on its own prediction.  One run of crm_simulate carries out one transition.
 * This module repeats the run until no action is left.  effects.h judges a change with it.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_PACEMAKER_SCHEDULER_H
#define VRMS_PACEMAKER_SCHEDULER_H

#include <libxml/tree.h>
#include <stdbool.h>

#include "common/cleanup.h"
#include "common/error.h"

/* Nothing is written when the scheduler has not answered after this time.  It gets as much again
 * for each 256 KiB of the CIB. */
enum { VRMS_SCHEDULER_MS = 60000 };

/* Makes a copy of the CIB for simulations, which the caller frees.  The probes that found nothing
 * are removed, because they are most of the status section and take most of the scheduler's time.
 * Probing is switched off in the copy, so that the scheduler does not repeat them. */
VRMS_MUST_CHECK int vrms_scheduler_prepare(const char *cib, char **ret_prepared,
					   struct vrms_error *error);

/* Returns a copy of the CIB in which all nodes and resources are managed and out of maintenance, or
 * NULL if they all are.  The caller frees it.  During maintenance the scheduler plans nothing, so
 * only this copy shows what a change will do. */
char *vrms_scheduler_end_maintenance(const char *cib);

/* A cluster that is not stable after so many transitions never will be. */
enum { VRMS_TRANSITIONS_MAX = 12 };

/* The result of a simulation. */
struct vrms_simulation {
	bool is_stable;                        /* the last transition did nothing */
	char *cib;                             /* the CIB after the last transition */
	xmlDoc *outputs[VRMS_TRANSITIONS_MAX]; /* only this module reads them */
	int output_count;
};

void vrms_simulation_done(struct vrms_simulation *simulation); /* accepts a zeroed one */

enum vrms_scheduler_depth {
	/* The next transition is only planned.  Carrying it out takes minutes for a thousand VMs.
	 */
	VRMS_SCHEDULER_PLAN,
	VRMS_SCHEDULER_STEP,   /* The next transition is carried out. */
	VRMS_SCHEDULER_SETTLE, /* Transitions are carried out until the cluster is stable. */
};

/* Runs the scheduler on the CIB as it is.  The results are those of vrms_scheduler_settle(). */
VRMS_MUST_CHECK int vrms_scheduler_run(const char *cib, enum vrms_scheduler_depth depth,
				       struct vrms_simulation *simulation,
				       struct vrms_error *error);

/* Simulates the simultaneous loss of `count` nodes, which may be 0, and the transitions that follow
 * until the cluster is stable.
 *
 * `prepared` comes from vrms_scheduler_prepare() or from an earlier simulation.
 * Returns 0, -ETIMEDOUT, -EIO when the scheduler rejects the CIB, or -ENOENT when
 * crm_simulate is missing.  Call vrms_simulation_done() in every case.
 */
VRMS_MUST_CHECK int vrms_scheduler_settle(const char *prepared, const char *const *lost, int count,
					  struct vrms_simulation *simulation,
					  struct vrms_error *error);

/* Does the same as vrms_scheduler_run() with VRMS_SCHEDULER_STEP or VRMS_SCHEDULER_SETTLE.  It is
 * much faster if Pacemaker only has to move resources, and otherwise a little slower. */
VRMS_MUST_CHECK int vrms_scheduler_run_moves(const char *prepared, enum vrms_scheduler_depth depth,
					     struct vrms_simulation *simulation,
					     struct vrms_error *error);

/* An instance of a primitive.  `group` is NULL outside a group, and `host` if it does not run. */
struct vrms_instance {
	const char *id, *group, *host;
};

/* Lists the instances at the end of a simulation, and returns their number.  The caller frees the
 * array, whose texts belong to the simulation. */
size_t vrms_simulation_instances(const struct vrms_simulation *simulation,
				 struct vrms_instance **ret_instances);

enum vrms_action_kind {
	VRMS_ACTION_START,
	VRMS_ACTION_PROMOTE,
	VRMS_ACTION_RELOAD,
	VRMS_ACTION_MIGRATE,
	VRMS_ACTION_DEMOTE, /* also if the instance is promoted again */
	VRMS_ACTION_STOP,   /* also a restart, a recovery, a cold move and any unknown action */
	VRMS_ACTION_FENCE,  /* also unfencing; VRMS_SCHEDULER_PLAN shows neither */
};

/* Something that Pacemaker would do.  A text that does not apply is "". */
struct vrms_action {
	enum vrms_action_kind kind;
	const char *verb;          /* Pacemaker's word, such as "restart" or "move" */
	const char *id, *instance; /* such as "store" and "store:1" */
	const char *group;         /* the group that contains the resource */
	const char *host, *target; /* where it happens, and where the resource goes */
	bool is_blocked;           /* Pacemaker cannot carry it out yet */
	bool is_device;            /* the resource is a fence device */
	bool is_vm;                /* its agent runs a VM */
	bool is_guest;             /* it is a guest node's connection, which follows its VM */
	bool is_orphan;            /* the resource is not in the configuration */
	/* In the end the resource runs, or is promoted, on fewer hosts.  This is never set for a
	 * fence device or with VRMS_SCHEDULER_PLAN. */
	bool is_outage;
	bool keeps_role;  /* In the end an instance runs, and one is promoted if one was before. */
	bool is_deferred; /* it happens only when a maintenance ends (effects.h) */
};

/* Lists the actions of all transitions in the same way. */
size_t vrms_simulation_actions(struct vrms_simulation *simulation,
			       struct vrms_action **ret_actions);

#endif
