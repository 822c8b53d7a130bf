/* vm_fail_count.h - one failure of a VM that vrmsd reports counts once towards migration-threshold.
 *
 * Pacemaker can count it three times.  Its controller records a report as two history entries, and
 * 2.1.5 raises the fail count for each (process_graph_event() in controld_te_events.c; later
 * versions remember the first by record_outside_event()).  And while another action delays the
 * recovery, the VM's monitor finds the same failure.  vm-watch therefore lowers the count of its
 * own reports afterwards.  No I/O.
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

/* The resource's counts on a node; zeros where the <cib> element has none. */
struct vrms_fail_counts vrms_fail_counts_read(const xmlNode *root, const char *node,
					      const char *resource);

/* By how much now.reports is too high, when the VM has failed once since `before`; 0: it is not. */
long vrms_fail_counts_excess(struct vrms_fail_counts before, struct vrms_fail_counts now);

#endif
