/* status_check.h - checks that "vrms status" has an error while a guest that should run is down.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_LAB_CHAOS_STATUS_CHECK_H
#define VRMS_LAB_CHAOS_STATUS_CHECK_H

#include "lab/chaos/observer.h"

/* The caller sets the first four members, and zeroes the others. */
struct vrms_lab_status_check {
	const struct vrms_lab *lab;
	const struct vrms_lab_observed *vms;
	struct vrms_lab_observation observation; /* The caller renews it before each step. */
	const atomic_bool *stop;                 /* ends a query that is under way */

	int next_node;
	int64_t unwanted_ms[VRMS_LAB_OBSERVED_MAX]; /* when the VM was last not meant to run */
	int64_t
	    alarm_ms[VRMS_LAB_NODES_MAX]; /* when the host's status last failed or had an error */
	int64_t calm_ms[VRMS_LAB_NODES_MAX]; /* when the last query began that had no error */
};

/* Judges the earlier answers, and asks the next host if a guest is down.  That can take as long as
 * a query hangs.  Returns -EEXIST if vrms_lab_is_outage_hidden() holds for a VM and a host. */
VRMS_MUST_CHECK int vrms_lab_status_check_step(struct vrms_lab_status_check *check,
					       struct vrms_error *violation);

#endif
