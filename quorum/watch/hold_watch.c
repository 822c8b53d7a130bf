/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "quorum/watch/hold_watch.h"

#include "common/child.h"
#include "common/log.h"
#include "pacemaker/cib_change.h"
#include "pacemaker/cib_hold.h"

static void delete_hold(const char *resource, const char *xpath)
{
	const struct vrms_child_spec spec = {.argv = VRMS_ARGV(VRMS_CIB_DELETE(xpath)),
					     .closes_other_fds = true,
					     .is_detached = true};

	if (vrms_child_start(&spec, NULL) == 0) {
		vrms_log(LOG_NOTICE, "%s: deleting a hold that has expired or whose host is fenced",
			 resource);
	}
}

bool vrms_hold_watch_sweep(const xmlNode *root, const char *node)
{
	struct vrms_cib *cib VRMS_CLEANUP(vrms_cib_freep) = NULL;
	bool has_holds = false;

	if (root == NULL || vrms_cib_from_tree(root, "CIB", &cib, NULL) < 0 ||
	    vrms_cib_controller(cib) < 0 ||
	    vrms_cib_controller(cib) != vrms_cib_find_node(cib, node)) {
		return false;
	}
	for (int i = 0; i < vrms_cib_resource_count(cib); i++) {
		char stale[VRMS_CIB_HOLD_XPATH_BYTES];

		has_holds = vrms_cib_hold_find(cib, i, stale) || has_holds;
		if (stale[0] != '\0') {
			delete_hold(vrms_cib_resource(cib, i)->id, stale);
		}
	}
	return has_holds;
}
