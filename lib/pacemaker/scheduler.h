/* scheduler.h - runs Pacemaker's scheduler on a CIB and reads what it would do.
 *
 * VRMS cannot know all of Pacemaker's rules, so it checks a change or a loss with crm_simulate
 * before it relies on its own prediction.  One run of crm_simulate carries out one transition.
 * This module repeats the run until no action is left.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_PACEMAKER_SCHEDULER_H
#define VRMS_PACEMAKER_SCHEDULER_H

#include <libxml/tree.h>
#include <stdbool.h>
#include <stdint.h>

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

/* The result of a simulation. */
struct vrms_simulation {
	bool is_stable;        /* the last transition did nothing */
	char *cib;             /* the CIB after the last transition */
	xmlDoc *before, *last; /* crm_simulate's output for the first and the last transition */
};

void vrms_simulation_done(struct vrms_simulation *simulation); /* accepts a zeroed one */

/* Simulates only the next transition.  simulation->is_stable is set if it had nothing to do.  The
 * arguments and results are those of vrms_scheduler_settle(). */
VRMS_MUST_CHECK int vrms_scheduler_step(const char *prepared, int64_t limit_ms,
					struct vrms_simulation *simulation,
					struct vrms_error *error);

/* Returns crm_simulate's output with the actions of the next transition, which the caller frees.
 * They are not carried out, which would take minutes for a change of a thousand VMs. */
VRMS_MUST_CHECK int vrms_scheduler_foresee(const char *prepared, xmlDoc **ret_output,
					   struct vrms_error *error);

/* Simulates the simultaneous loss of `count` nodes, which may be 0, and the transitions that follow
 * until the cluster is stable.
 *
 * `prepared` comes from vrms_scheduler_prepare() or from an earlier simulation.  `limit_ms` covers
 * all transitions.  Returns 0, -ETIMEDOUT, -EIO when the scheduler rejects the CIB, or -ENOENT when
 * crm_simulate is missing.  Call vrms_simulation_done() in every case.
 */
VRMS_MUST_CHECK int vrms_scheduler_settle(const char *prepared, const char *const *lost, int count,
					  int64_t limit_ms, struct vrms_simulation *simulation,
					  struct vrms_error *error);

/* Prepares a CIB and lets it settle without a loss, within VRMS_SCHEDULER_MS.  `simulation` must be
 * zeroed. */
VRMS_MUST_CHECK int vrms_scheduler_simulate(const char *cib, struct vrms_simulation *simulation,
					    struct vrms_error *error);

#endif
