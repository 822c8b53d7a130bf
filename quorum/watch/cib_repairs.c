/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "quorum/watch/cib_repairs.h"

#include <fnmatch.h>
#include <unistd.h>

#include "common/child.h"
#include "common/file.h"
#include "common/format.h"
#include "common/local_time.h"
#include "common/log.h"
#include "common/word_list.h"
#include "common/xml.h"
#include "pacemaker/cib_change.h"
#include "pacemaker/cib_hold.h"
#include "pacemaker/cib_migration.h"
#include "pacemaker/cib_sick.h"
#include "quorum/api/vm_message.h"

static void start(const char *resource, const char *purpose, const char *const *argv)
{
	if (VRMS_CHILD_DETACH(argv) == 0) {
		vrms_log(LOG_NOTICE, "%s: %s", resource, purpose);
	}
}

static const char *name_of_dc(const struct vrms_cib *cib)
{
	return vrms_cib_node(cib, vrms_cib_controller(cib))->name;
}

/* While migrate_to is pending on a lost host, the scheduler plans a stop on the target.  It takes a
 * remote target for offline then, so it blocks the start (unpack_rsc_op()), and nothing makes it
 * run again after the fence. */
static bool is_target_overlooked(const struct vrms_cib *cib, int resource)
{
	const xmlNode *record = vrms_cib_migration_record(cib, VRMS_CIB_MIGRATION_PREFIX, resource);
	int source = vrms_cib_find_node(cib, vrms_xml_get(record, "source"));
	int target = vrms_cib_find_node(cib, vrms_xml_get(record, "target"));

	return source >= 0 && target >= 0 && vrms_cib_is_fenced(cib, source) &&
	       vrms_cib_node(cib, target)->kind == VRMS_CIB_NODE_REMOTE &&
	       vrms_cib_node(cib, target)->is_online &&
	       vrms_xml_find(vrms_cib_history(cib, resource, target), "lrm_rsc_op",
			     "transition-key", vrms_xml_get(record, "key")) != NULL;
}

/* A transition whose graph has a loop ends before the probe, and no other one follows
 * (te_graph_trigger()).  That happens to a group whose target's connection moves at the same time.
 * Returns whether a VM awaits a probe that has not begun. */
static bool remind_of_probe(const struct vrms_cib *cib)
{
	enum { FIRST_SWEEP = 3, SWEEPS_BETWEEN = 30 };
	static unsigned sweeps;

	VRMS_EACH_VM (vm, cib) {
		const struct vrms_cib_resource *resource = vrms_cib_resource(cib, vm);
		int node = vrms_cib_find_node(cib, resource->destination);

		if (node < 0 || vrms_cib_history(cib, vm, node) != NULL ||
		    !vrms_cib_run(cib, vm, node).is_moving ||
		    vrms_cib_refresh_obstacle(cib, vm, node) != NULL) {
			continue;
		}
		if (++sweeps % SWEEPS_BETWEEN == FIRST_SWEEP) {
			start(resource->id, "asking Pacemaker for its probe again",
			      VRMS_ARGV(VRMS_LIBEXECDIR "/vm-cib-status", "--refresh", resource->id,
					name_of_dc(cib)));
		}
		return true;
	}
	sweeps = 0;
	return false;
}

/* "crm node standby" and "crm node online" of crmsh 4.4.1 read the CIB twice, and undo whatever has
 * changed in between (do_online() in ui_node.py).  An action may then stay pending.  If it had
 * ended with a refresh, Pacemaker has the VM on the wrong host, and monitors it on none.
 * Returns whether an action is pending. */
static bool sweep_stale_actions(const struct vrms_cib *cib)
{
	enum { SWEEPS_BETWEEN = 20 };
	static unsigned sweeps;

	VRMS_EACH_VM (vm, cib) {
		const char *const *argv =
		    VRMS_ARGV(VRMS_LIBEXECDIR "/vm-cib-status", "--refresh-stale",
			      vrms_cib_resource(cib, vm)->id);

		if (vrms_cib_may_have_stale_action(cib, vm)) {
			if (++sweeps % SWEEPS_BETWEEN == 0 && VRMS_CHILD_DETACH(argv) < 0) {
				vrms_log(LOG_WARNING, "%s: its pending action cannot be checked",
					 argv[2]);
			}
			return true;
		}
	}
	sweeps = 0;
	return false;
}

static bool has_probe_copy(const xmlNode *history)
{
	VRMS_XML_FOR_EACH (op, history, "lrm_rsc_op") {
		if (strstr(vrms_xml_get(op, "id") ?: "", "_last_failure_0") != NULL) {
			return vrms_xml_has(history, "provider", "vrms") &&
			       vrms_xml_has(op, "interval", "0") &&
			       (vrms_xml_has(op, "rc-code", "0") ||
				vrms_xml_has(op, "rc-code", "8"));
		}
	}
	return false;
}

/* The deletion aborts the transition (process_op_deletion() in Pacemaker's controller), so it waits
 * until no action is under way. */
static bool delete_probe_copies(const struct vrms_cib *cib)
{
	bool has_copies = false;

	VRMS_EACH_NODE (node, cib) {
		for (int i = 0; node->is_online && i < vrms_cib_resource_count(cib); i++) {
			const struct vrms_cib_run run = vrms_cib_run(cib, i, node_at);

			if (run.is_busy || run.is_leaving) {
				return false;
			}
			has_copies |=
			    run.is_running && has_probe_copy(vrms_cib_history(cib, i, node_at));
		}
	}
	if (has_copies) {
		start("CIB", "deleting the failure records of successful probes",
		      VRMS_ARGV(VRMS_LIBEXECDIR "/vm-cib-status", "--delete",
				VRMS_CIB_PROBE_COPIES));
	}
	return false;
}

/* Deletes the expired bans of agents/vm/guest/crash_loop.h, and returns whether there is any ban.
 */
static bool sweep_crash_bans(const struct vrms_cib *cib)
{
	bool has_bans = false;

	VRMS_XML_FOR_EACH (ban, vrms_cib_section(cib, "constraints"), "rsc_location") {
		const char *id = vrms_xml_get(ban, "id") ?: "";
		const char *end =
		    vrms_xml_get(vrms_xml_child(vrms_xml_child(ban, "rule"), "date_expression"),
				 "end");

		if (end == NULL || !vrms_starts_with(id, VRMS_CIB_CRASH_PREFIX)) {
			continue;
		}
		has_bans = true;
		if (vrms_cib_has_quorum(cib, false) && strcmp(end, vrms_utc_date_in(0).text) < 0) {
			struct vrms_format xpath = vrms_format("//rsc_location[@id='%s']", id);

			start(id, "deleting the expired ban",
			      VRMS_ARGV(VRMS_CIB_DELETE(xpath.text)));
		}
	}
	return has_bans;
}

static bool may_need_retry(const struct vrms_cib *cib)
{
	VRMS_EACH_NODE (node, cib) {
		const xmlNode *attributes = vrms_xml_child(node->state, "transient_attributes");

		for (const xmlNode *at = attributes; at != NULL;
		     at = vrms_xml_walk(attributes, at)) {
			if (fnmatch("fail-count-*#start_0", vrms_xml_get(at, "name") ?: "", 0) ==
			    0) {
				return true;
			}
		}
		if (!node->is_online && !node->is_standby && vrms_cib_is_parked(cib, node_at)) {
			return true;
		}
	}
	return false;
}

static void mark_needs(const struct vrms_cib *cib)
{
	const char *epoch = vrms_xml_get(vrms_cib_root(cib), "epoch") ?: "";
	bool has_errors = false;

	VRMS_EACH_NODE (node, cib) {
		has_errors |= node->is_online &&
			      strstr(vrms_cib_node_attribute(cib, node_at, VRMS_CIB_SICK) ?: "",
				     VRMS_CIB_IO_ERRORS) != NULL;
	}
	if (vrms_cib_sick_is_on(cib)) {
		(void)!vrms_file_write_text(
		    VRMS_NEEDS_MARK,
		    vrms_format("%s%s", epoch, has_errors ? VRMS_NEEDS_READ : "").text, 0644, NULL);
	} else {
		(void)!vrms_file_remove(VRMS_NEEDS_MARK, NULL);
	}
}

static bool sweep_holds(const struct vrms_cib *cib)
{
	bool has_holds = false;

	for (int i = 0; i < vrms_cib_resource_count(cib); i++) {
		char stale[VRMS_CIB_HOLD_XPATH_BYTES];

		has_holds = vrms_cib_hold_find(cib, i, stale) || has_holds;
		if (stale[0] != '\0') {
			start(vrms_cib_resource(cib, i)->id,
			      "deleting a hold that has expired or whose host is fenced",
			      VRMS_ARGV(VRMS_CIB_DELETE(stale)));
		}
	}
	return has_holds;
}

static bool probe_overlooked_targets(const struct vrms_cib *cib)
{
	for (int i = 0; i < vrms_cib_resource_count(cib); i++) {
		const char *id = vrms_cib_resource(cib, i)->id;

		if (is_target_overlooked(cib, i)) {
			start(id, "making Pacemaker probe the target of its migration",
			      VRMS_ARGV(VRMS_LIBEXECDIR "/vm-cib-status", "--refresh", id,
					name_of_dc(cib)));
		}
	}
	return false;
}

static bool has_new_moves(const struct vrms_cib *cib)
{
	VRMS_XML_FOR_EACH (at, vrms_cib_section(cib, "constraints"), "rsc_location") {
		if (vrms_starts_with(vrms_xml_get(at, "id") ?: "", VRMS_CIB_MOVE_PREFIX)) {
			return access(VRMS_LEFTOVER_MARK, F_OK) < 0;
		}
	}
	return false;
}

/* A row without a mark repairs the CIB itself, and returns whether it has to be called again.  Any
 * other row returns whether the job of vrmsd that watches its mark may have work. */
static const struct {
	bool (*run)(const struct vrms_cib *cib);
	const char *mark;
} repairs[] = {
    {sweep_holds},
    {probe_overlooked_targets},
    {sweep_crash_bans},
    {sweep_stale_actions},
    {delete_probe_copies},
    {may_need_retry, VRMS_RETRY_MARK},
    {has_new_moves, VRMS_LEFTOVER_MARK},
    {vrms_cib_sick_has_any, VRMS_CURE_MARK},
    {remind_of_probe},
};

bool vrms_cib_repairs_sweep(const xmlNode *root, const char *node)
{
	struct vrms_cib *cib VRMS_CLEANUP(vrms_cib_freep) = NULL;
	bool is_due_again = false;

	if (root == NULL || vrms_cib_from_tree(root, "CIB", &cib, NULL) < 0) {
		return false;
	}
	mark_needs(cib);
	if (vrms_cib_controller(cib) < 0 ||
	    vrms_cib_controller(cib) != vrms_cib_find_node(cib, node)) {
		return false;
	}
	for (size_t i = 0; i < VRMS_COUNT_OF(repairs); i++) {
		bool is_so = repairs[i].run(cib);

		if (is_so && repairs[i].mark != NULL) {
			(void)!vrms_file_write(repairs[i].mark, "", 0, 0644, NULL);
		}
		is_due_again |= is_so && repairs[i].mark == NULL;
	}
	return is_due_again;
}
