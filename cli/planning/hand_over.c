/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/planning/hand_over.h"

#include <stdio.h>

#include "cli/planning/reach.h"
#include "cluster/cib_query.h"
#include "common/format.h"
#include "pacemaker/cib_change.h"
#include "pacemaker/cib_edit.h"

#define DELAY "3s"

/* The ids have the holder's node id, because one host's name can begin with another's. */
static struct vrms_format prefix_of(const struct vrms_cib *cib, int holder)
{
	return vrms_format(VRMS_HAND_OVER_PREFIX "%s-",
			   holder < 0 ? "" : vrms_cib_node(cib, holder)->id ?: "");
}

static xmlNode *find_op(const struct vrms_cib_edit *edit, const struct vrms_cib *cib, int resource,
			const char *name)
{
	const char *id = vrms_xml_get(vrms_cib_op(cib, resource, name).element, "id");

	return vrms_xml_search(edit->configuration, "op", "id", id);
}

/* The connection may have its operations from another resource through an id-ref, so a new stop
 * goes beside the monitor.  A connection that has neither operation gets no delay. */
static void add_delay(struct vrms_cib_edit *edit, const struct vrms_cib *cib, int connection,
		      const char *prefix)
{
	const char *name = vrms_cib_resource(cib, connection)->id;
	xmlNode *stop = find_op(edit, cib, connection, "stop");
	const xmlNode *monitor = find_op(edit, cib, connection, "monitor");

	if (stop == NULL && monitor != NULL) {
		stop = vrms_xml_find(monitor->parent, "op", "name", "stop")
			   ?: vrms_xml_add(monitor->parent, "op", "id",
					   vrms_format("%sop-%s", prefix, name).text, "name",
					   "stop", "interval", "0", NULL);
	}
	if (stop == NULL) {
		return;
	}
	xmlNode *set = vrms_xml_add(stop, "meta_attributes", "id",
				    vrms_format("%sset-%s", prefix, name).text, NULL);

	edit->changed |= vrms_cib_set_nvpair(set, vrms_format("%svalue-%s", prefix, name).text,
					     "start-delay", DELAY);
}

static bool remove_delays(struct vrms_cib_edit *edit, xmlNode *parent, const char *prefix)
{
	bool has_removed = vrms_cib_edit_remove(parent, prefix) > 0;

	VRMS_XML_FOR_EACH (child, parent, NULL) {
		has_removed |= remove_delays(edit, child, prefix);
	}
	edit->changed |= has_removed;
	return has_removed;
}

bool vrms_hand_over_remove_delays(struct vrms_cib_edit *edit)
{
	return remove_delays(edit, vrms_xml_child(edit->configuration, "resources"),
			     VRMS_HAND_OVER_PREFIX);
}

/* Leaves a delay on exactly the connections of the host that the change in `context` closes.  An
 * undrain removes only the delays of its own host, because it can run beside another's drain. */
static int edit_delays(void *context, const char *before, char **ret_after,
		       struct vrms_error *error)
{
	const struct vrms_cib_moves *change = context;
	struct vrms_cib *cib VRMS_CLEANUP(vrms_cib_freep) = NULL;
	struct vrms_cib_edit edit VRMS_CLEANUP(vrms_cib_edit_done) = {0};
	int rc = vrms_cib_read_lean(before, "CIB", &cib, error);

	rc = rc < 0 ? rc : vrms_cib_edit_open(&edit, before, error);
	if (rc < 0) {
		return rc;
	}
	int closed = vrms_cib_find_node(cib, change->close);

	remove_delays(&edit, vrms_xml_child(edit.configuration, "resources"),
		      change->reopen == NULL
			  ? VRMS_HAND_OVER_PREFIX
			  : prefix_of(cib, vrms_cib_find_node(cib, change->reopen)).text);
	VRMS_EACH_NODE (node, cib) {
		if (closed >= 0 && node->kind == VRMS_CIB_NODE_REMOTE &&
		    vrms_cib_connection(cib, node_at).holder == closed) {
			add_delay(&edit, cib, node->resource, prefix_of(cib, closed).text);
		}
	}
	return edit.changed ? vrms_cib_edit_text(&edit, ret_after, error) : VRMS_CIB_SKIP;
}

static int commit_delays(struct vrms_cib_moves change, struct vrms_error *error)
{
	return vrms_cib_commit(&(struct vrms_cib_commit){edit_delays, &change}, error);
}

int vrms_hand_over_begin(const struct vrms_cib_moves *change, struct vrms_error *error)
{
	struct vrms_cib *cib VRMS_CLEANUP(vrms_cib_freep) = NULL;

	if (change->close == NULL && change->reopen == NULL) {
		return 0;
	}
	int rc = vrms_cib_query_for_display(&cib, error);

	if (rc < 0 || !vrms_reach_may_move(cib, change)) {
		return rc;
	}
	/* The delays come first, because a new preference can move a connection at once. */
	rc = commit_delays(*change, error);
	rc = rc < 0 ? rc : vrms_reach_steer(cib, change, false, error);
	if (rc < 0 && change->close != NULL) {
		vrms_hand_over_end();
	}
	return rc < 0 ? rc : change->close != NULL;
}

void vrms_hand_over_end(void)
{
	struct vrms_error why;

	if (commit_delays((struct vrms_cib_moves){0}, &why) < 0) {
		fprintf(stderr,
			"the stops of connections may stay delayed until the next drain or this "
			"host's undrain: %s\n",
			why.text);
	}
}
