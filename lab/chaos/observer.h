/* observer.h - looks at the real processes and disks of a lab from outside, five times a second.
 *
 * It asks nothing that runs in the cluster.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_LAB_CHAOS_OBSERVER_H
#define VRMS_LAB_CHAOS_OBSERVER_H

#include "lab/chaos/chaos_rules.h"
#include "lab/node/lab.h"
#include "lab/node/view.h"

enum { VRMS_LAB_OBSERVED_MAX = 64 };

struct vrms_lab_observed {
	int count;
	char names[VRMS_LAB_OBSERVED_MAX][VRMS_LAB_VIEW_NAME_SIZE];
};

struct vrms_lab_observation {
	uint64_t poll_count;
	uint64_t start_count;        /* of guests, as their disks tell */
	struct vrms_error violation; /* the first rule that was; "": none */
	struct vrms_error unhealthy; /* a VM that does not run once and count just now; "": none */
};

struct vrms_lab_observer; /* opaque */

/* Starts its thread.  lab and vms are borrowed. */
VRMS_MUST_CHECK int vrms_lab_observer_start(const struct vrms_lab *lab,
					    const struct vrms_lab_observed *vms,
					    struct vrms_lab_observer **ret_observer,
					    struct vrms_error *error);
void vrms_lab_observer_free(struct vrms_lab_observer *observer); /* accepts NULL */

struct vrms_lab_observation vrms_lab_observer_latest(struct vrms_lab_observer *observer);

#endif
