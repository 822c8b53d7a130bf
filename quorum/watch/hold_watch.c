/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "quorum/watch/hold_watch.h"

#include <glib.h>

#include "common/log.h"
#include "pacemaker/cib_hold.h"

static void delete_hold(const char *resource, const char *xpath)
{
	const char *words[] = {VRMS_CIB_HOLD_DELETE(xpath), NULL};
	g_auto(GStrv) argv = g_new0(char *, G_N_ELEMENTS(words));

	for (size_t i = 0; words[i] != NULL; i++) {
		argv[i] = g_strdup(words[i]);
	}
	if (g_spawn_async(NULL, argv, NULL, G_SPAWN_SEARCH_PATH, NULL, NULL, NULL, NULL)) {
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
