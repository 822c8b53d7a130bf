/* observer.h - runs a thread that inspects the QEMU processes and the guests' disks of a lab five
 * times a second.
 *
 * It reads /proc and the disk files from outside the nodes.  It asks no program of the cluster,
 * because those programs are what is being tested.  A second thread compares the status of
 * VRMS with what the first one sees (lab/chaos/status_check.h).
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

/* Asks the cluster for the names of its VMs, and takes the first VRMS_LAB_OBSERVED_MAX. */
VRMS_MUST_CHECK int vrms_lab_observed_read(const struct vrms_lab *lab,
					   struct vrms_lab_observed *vms, struct vrms_error *error);

/* A VM is up only while its guest writes to its disk and its bridges have an uplink. */
struct vrms_lab_outage {
	const char *why;  /* continues the VM's name; NULL while the VM is up */
	int64_t since_ms; /* when it was last up, or had an excuse such as a pause */
};

struct vrms_lab_observation {
	uint64_t poll_count;
	uint64_t start_count; /* restarts of guests, by the boot counts on their disks */
	uint32_t boot_counts[VRMS_LAB_OBSERVED_MAX];           /* in the order of the VMs' names */
	struct vrms_lab_outage outages[VRMS_LAB_OBSERVED_MAX]; /* likewise */
	/* The first violation of a rule in chaos_rules.h, or "". */
	struct vrms_error violation;
	/* Names a VM that has not exactly one process, or is not up; or "". */
	struct vrms_error unhealthy;
};

struct vrms_lab_observer; /* opaque */

/* Starts the observer's threads.  `lab` and `vms` must stay valid until the observer is freed. */
VRMS_MUST_CHECK int vrms_lab_observer_start(const struct vrms_lab *lab,
					    const struct vrms_lab_observed *vms,
					    struct vrms_lab_observer **ret_observer,
					    struct vrms_error *error);
void vrms_lab_observer_free(struct vrms_lab_observer *observer); /* accepts NULL */

struct vrms_lab_observation vrms_lab_observer_latest(struct vrms_lab_observer *observer);

#endif
