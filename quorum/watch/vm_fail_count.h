/* vm_fail_count.h - makes a VM failure that vrmsd reports count only once towards
 * migration-threshold.
 *
 * Pacemaker can count it three times.  Its controller records a report as two history entries, and
 * 2.1.5 raises the fail count for each (process_graph_event() in controld_te_events.c; later
 * versions remember the first by record_outside_event()).  And while another action delays the
 * recovery, the VM's monitor finds the same failure.  vm-watch therefore lowers the count of its
 * own reports afterwards.  This module computes the correction and does no I/O.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_QUORUM_WATCH_VM_FAIL_COUNT_H
#define VRMS_QUORUM_WATCH_VM_FAIL_COUNT_H

#include <libxml/tree.h>

/* The node attribute that counts the reports about a resource. */
#define VRMS_FAIL_COUNT_FORMAT "fail-count-%s#asyncmon_0"

struct vrms_fail_counts {
	long reports;
	long monitors; /* of all its monitor operations */
};

/* Returns the fail counts of a resource on a node.  A count that the <cib> element lacks is 0. */
struct vrms_fail_counts vrms_fail_counts_read(const xmlNode *root, const char *node,
					      const char *resource);

/* Returns by how much now.reports is too high, given that the VM has failed once since `before`.
 * Returns 0 if it is right. */
long vrms_fail_counts_excess(struct vrms_fail_counts before, struct vrms_fail_counts now);

#endif
