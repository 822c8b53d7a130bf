/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "pacemaker/cib_off.h"

#include <errno.h>

#include "common/xml.h"
#include "pacemaker/cib_allowed.h"
#include "pacemaker/cib_current.h"

/* Pacemaker probes nothing on a guest node, and a VM that is a guest node only on members
 * (pcmk__probe_rsc_on_node()). */
static bool needs_probe(const struct vrms_cib *cib, int resource, int number)
{
	const struct vrms_cib_node *node = vrms_cib_node(cib, number);
	bool is_possible = node->kind == VRMS_CIB_NODE_MEMBER ||
			   (node->kind == VRMS_CIB_NODE_REMOTE &&
			    vrms_cib_meta(cib, resource, "remote-node") == NULL);

	return is_possible && vrms_cib_run(cib, resource, number).call < 0 &&
	       vrms_cib_is_discovered(cib, resource, number);
}

/* Only a remote host that has been connected has a state (remote_node_up()). */
static bool was_disconnected(const struct vrms_cib *cib, const struct vrms_cib_node *remote)
{
	for (int i = 0;
	     remote->state != NULL && !remote->is_unclean && i < vrms_cib_node_count(cib); i++) {
		if (vrms_xml_find(vrms_cib_history(cib, remote->resource, i), "lrm_rsc_op",
				  "operation", "stop") != NULL) {
			return true;
		}
	}
	return false;
}

/* A VM can outlive Pacemaker, and the status does not.  This returns true if the node is absent,
 * and neither a clean stop nor a fence shows that it runs nothing.  With fencing or startup-fencing
 * switched off, the admin has told Pacemaker to assume that of a managed resource
 * (handle_startup_fencing() in unpack.c). */
static bool may_run_unseen(const struct vrms_cib *cib, int resource, int number)
{
	const struct vrms_cib_node *node = vrms_cib_node(cib, number);

	if (node->is_online || number == vrms_cib_controller(cib) ||
	    vrms_cib_state_is_down(node->state)) {
		return false;
	}
	if (node->kind == VRMS_CIB_NODE_REMOTE) {
		return !vrms_cib_is_managed(cib, resource, number) && !was_disconnected(cib, node);
	}
	return !vrms_cib_is_managed(cib, resource, number) ||
	       (vrms_cib_is_true(vrms_cib_property(cib, "stonith-enabled"), true) &&
		vrms_cib_is_true(vrms_cib_property(cib, "startup-fencing"), true));
}

int vrms_cib_check_stopped_on(const struct vrms_cib *cib, int resource, int number,
			      struct vrms_error *error)
{
	const struct vrms_cib_node *node = vrms_cib_node(cib, number);
	const struct vrms_cib_run run = vrms_cib_run(cib, resource, number);
	const char *id = vrms_cib_resource(cib, resource)->id;

	if (run.needs_stop) {
		return vrms_error_set(
		    error, vrms_cib_is_managed(cib, resource, number) ? -EAGAIN : -ENOTCONN,
		    "resource '%s' may run on host '%s', where its probe or start has failed; "
		    "\"crm_resource --refresh --resource %s\" probes it again",
		    id, node->name, id);
	}
	/* A remote host seems unclean while a refresh has erased the history of its connection, and
	 * online for a while after a fence by hand. */
	bool is_up =
	    (node->is_online || (node->kind == VRMS_CIB_NODE_REMOTE && node->is_unclean)) &&
	    !vrms_cib_state_is_down(node->state);

	if (is_up && node->state != NULL && !vrms_cib_is_file() &&
	    needs_probe(cib, resource, number)) {
		return vrms_error_set(
		    error, -EAGAIN,
		    "resource '%s' may run on host '%s', where Pacemaker has not probed it yet", id,
		    node->name);
	}
	return 0;
}

int vrms_cib_check_stopped(const struct vrms_cib *cib, int resource, struct vrms_error *error)
{
	int rc = 0;

	for (int node = 0; rc == 0 && resource >= 0 && node < vrms_cib_node_count(cib); node++) {
		rc = vrms_cib_check_stopped_on(cib, resource, node, error);
	}
	return rc;
}

int vrms_cib_check_off(const struct vrms_cib *cib, int resource, struct vrms_error *error)
{
	for (int node = 0; node < vrms_cib_node_count(cib); node++) {
		if (may_run_unseen(cib, resource, node) && needs_probe(cib, resource, node)) {
			return vrms_error_set(error, -ENOTCONN,
					      "resource '%s' may run on host '%s', which has not "
					      "joined the cluster; let it join, or fence it",
					      vrms_cib_resource(cib, resource)->id,
					      vrms_cib_node(cib, node)->name);
		}
	}
	return vrms_cib_check_stopped(cib, resource, error);
}

uint64_t vrms_cib_sum_calls(const struct vrms_cib *cib, int resource)
{
	uint64_t sum = 0;

	for (int node = 0; resource >= 0 && node < vrms_cib_node_count(cib); node++) {
		sum += (uint64_t)vrms_cib_run(cib, resource, node).call + 1;
	}
	return sum;
}
