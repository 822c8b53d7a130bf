/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The command "vrms undrain". */
#include "cli/domain/explain.h"
#include "cli/domain/turn.h"
#include "cli/maintenance/remote_host.h"
#include "cli/planning/lists_write.h"
#include "cli/planning/relocate.h"
#include "common/xml.h"
#include "pacemaker/cib_in_force.h"
#include "pacemaker/cib_send.h"
#include "pacemaker/cib_site.h"

/* Returns the attribute that keeps the host in standby, or NULL. */
static const xmlNode *find_standby(const struct vrms_cib *cib, int node)
{
	const xmlNode *pair =
	    node < 0 ? NULL : vrms_cib_node_pair(cib, vrms_cib_node(cib, node), "standby");

	return vrms_cib_is_true(vrms_xml_get(pair, "value"), true) ? pair : NULL;
}

enum { DELETE_MS = 30000 };

/* pacemaker-attrd has to forget the attribute, or it would write it again.  But it does not know
 * one that "crm node standby HOST reboot" has written straight into the CIB (do_standby() in
 * crmsh's ui_node.py), so the attribute is deleted there too. */
static int delete_transient_standby(struct vrms_task *task, const struct vrms_cib_node *host)
{
	const char *xpath =
	    vrms_task_text(task, "//node_state[@uname='%s']//nvpair[@name='standby']", host->name);

	if (vrms_xml_search(host->state, "nvpair", "name", "standby") == NULL) {
		return 0;
	}
	int rc = vrms_task_call(task, VRMS_ARGV("crm_attribute", "--lifetime", "reboot", "--name",
						"standby", "--delete", "--node", host->name));

	if (rc == 0) {
		rc = vrms_cib_send_delete(xpath, DELETE_MS, task->error);
	}
	return rc < 0 ? rc : vrms_planning_refresh_lists(task->settings, task->error);
}

/* Follows the end of the permanent standby, and reads the result back.  The transient standby of
 * "vrms site off" and that of a host without its storage have to stay. */
static int finish_undrain(struct vrms_task *task, const struct vrms_cib *before, int node)
{
	const struct vrms_cib_node *host = vrms_cib_node(before, node);

	if (vrms_cib_site_has_standby(before, node) ||
	    vrms_explain_waits_for_storage(before, node)) {
		return vrms_error_set(task->error, -EBUSY, "%s still takes no VMs: %s", host->name,
				      vrms_explain_sentence(vrms_explain_host(before, node)).text);
	}
	if (task->options.dry_run) {
		return 0;
	}
	int rc = delete_transient_standby(task, host);

	if (rc == 0) {
		rc = vrms_task_refresh(task);
	}
	const xmlNode *left =
	    rc < 0 ? NULL : find_standby(task->cib, vrms_cib_find_node(task->cib, host->name));

	if (left != NULL) {
		const struct vrms_cause cause = vrms_explain_pair("is still in standby", left);

		return vrms_error_set(task->error, -EBUSY, "%s %s", host->name,
				      vrms_explain_sentence(cause).text);
	}
	return rc;
}

static void print_undrained(struct vrms_task *task, bool was_standby)
{
	const char *host = task->args[0];
	bool has_changed = was_standby && !task->options.dry_run;

	task->result = json_pack("{s:s, s:b, s:b, s:b}", "host", host, "was_drained", was_standby,
				 "changed", has_changed, "holds", true);
	if (has_changed) {
		VRMS_SAY(task, "%s has left standby. \"vrms rebalance --fill %s\" moves VMs back.",
			 host, host);
	} else {
		VRMS_SAY(task, "%s %s.", host,
			 was_standby ? "would leave standby" : "is not in standby");
	}
}

int vrms_command_undrain(struct vrms_task *task)
{
	const struct vrms_planning_options *options = vrms_planning_options_of(task);
	const struct vrms_relocation steer = {.options = options, .reopen = options->names[0]};
	struct vrms_planning before VRMS_CLEANUP(vrms_planning_close) = {0};
	int rc = vrms_turn_take_one(task, VRMS_TURN_PLAN, steer.reopen, true);

	if (rc == 0 && !options->common.dry_run) {
		rc = vrms_remote_host_unpark(steer.reopen, task->error);
	}
	if (rc >= 0) {
		rc = vrms_planning_open(&before, options, task->error);
	}
	if (rc == 0) {
		rc = vrms_planning_find(&before, "node", &steer.reopen, 1, vrms_model_find_node,
					task->error);
	}
	if (rc == 0 && !options->common.dry_run) {
		rc = vrms_relocate_run(&steer, task->error);
	}
	int node = rc < 0 ? VRMS_CIB_NONE : vrms_cib_find_node(before.live, steer.reopen);

	if (rc == 0) {
		rc = finish_undrain(task, before.live, node);
	}
	if (rc == 0) {
		print_undrained(task, find_standby(before.live, node) != NULL);
	}
	return vrms_planning_conclude(rc, true, task->error);
}
