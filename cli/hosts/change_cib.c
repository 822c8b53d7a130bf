/* The part of change.h that edits the CIB, after the scheduler has shown that no resource stops.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include "cli/hosts/change.h"
#include "cli/maintenance/fence_luns.h"
#include "pacemaker/scheduler.h"
#include "cluster/value.h"
#include "common/alloc.h"
#include "pacemaker/cib_change.h"

enum { TRIES = 60, STALE_MS = 200 };

static bool is_migrated(const xmlNode *transition, const char *resource)
{
	VRMS_XML_FOR_EACH (action, transition, NULL) {
		if (vrms_xml_has(action, "op", "migrate_to") &&
		    vrms_xml_has(action, "resource", resource)) {
			return true;
		}
	}
	return false;
}

/* The host's connection and the instances of a clone on the host itself do not count, because they
 * go with the host. */
static int check_nothing_stops(struct vrms_change *change, const char *after)
{
	struct vrms_task *task = change->task;
	struct vrms_simulation simulation VRMS_CLEANUP(vrms_simulation_done) = {0};
	int rc = vrms_scheduler_step(after, VRMS_SCHEDULER_MS, &simulation, task->error);
	const xmlNode *transition =
	    vrms_xml_child(xmlDocGetRootElement(simulation.before), "transition");

	VRMS_XML_FOR_EACH (action, transition, "rsc_action") {
		const char *name = vrms_xml_get(action, "resource") ?: "";
		int resource = vrms_cib_find_resource(
		    task->cib, vrms_task_text(task, "%.*s", (int)strcspn(name, ":"), name));

		if (vrms_xml_has(action, "op", "stop") && resource >= 0 &&
		    !vrms_value_is(vrms_cib_resource(task->cib, resource)->class, "stonith") &&
		    !vrms_xml_has(action, "node", change->host) &&
		    !(change->is_remote && vrms_value_is(change->host, name)) &&
		    !is_migrated(transition, name)) {
			return vrms_error_set(task->error, -EBUSY, "Pacemaker would stop %s on %s",
					      name, vrms_xml_get(action, "node"));
		}
	}
	return rc;
}

static bool has_unfencing(const xmlNode *resources)
{
	for (const xmlNode *at = resources; at != NULL; at = vrms_xml_walk(resources, at)) {
		if (vrms_xml_has(at, "name", "provides") &&
		    vrms_xml_has(at, "value", "unfencing")) {
			return true;
		}
	}
	return false;
}

/* A change of a device that unfences would restart all VMs (cli/maintenance/fence_luns.h). */
static void hold_if_needed(struct vrms_host_edit *host)
{
	const xmlNode *now = vrms_xml_child(host->edit.configuration, "resources");
	char *before VRMS_CLEANUP(vrms_freep) =
	    VRMS_ALLOCATED(vrms_xml_print(vrms_cib_section(host->cib, "resources"), 0));
	char *after VRMS_CLEANUP(vrms_freep) = VRMS_ALLOCATED(vrms_xml_print(now, 0));

	if (host->edit.changed && has_unfencing(now) && strcmp(before, after) != 0) {
		vrms_fence_luns_hold(&host->edit);
	}
}

int vrms_change_preview(struct vrms_change *change, vrms_host_editor *editor,
			const char **ret_after, json_t **ret_changes)
{
	struct vrms_task *task = change->task;
	struct vrms_host_edit host = {.cib = task->cib,
				      .host = change->host,
				      .id = change->id,
				      .is_remote = change->is_remote,
				      .address = change->address,
				      .changes = vrms_task_own(task, json_array())};
	char *after = NULL;
	int rc = vrms_cib_edit_open(&host.edit, task->cib_text, task->error);

	rc = rc < 0 ? rc : editor(&host, task->error);
	if (rc == 0) {
		hold_if_needed(&host);
		rc = vrms_cib_edit_text(&host.edit, &after, task->error);
	}
	vrms_cib_edit_done(&host.edit);
	*ret_after = vrms_task_adopt(task, after) ?: task->cib_text;
	*ret_changes = host.changes;
	return rc < 0 || after == NULL || change->skips_scheduler
		   ? rc
		   : check_nothing_stops(change, after);
}

static int try_commit(struct vrms_change *change, vrms_host_editor *editor)
{
	struct vrms_task *task = change->task;
	const char *after;
	json_t *changes;
	int rc = vrms_task_refresh(task);

	if (rc < 0) {
		return rc;
	}
	rc = vrms_change_preview(change, editor, &after, &changes);
	return rc < 0 || after == task->cib_text
		   ? rc
		   : vrms_cib_change(task->cib_text, after, task->error);
}

int vrms_change_commit(struct vrms_change *change, vrms_host_editor *editor)
{
	struct vrms_cib_retry retry = {.tries = TRIES, .pause_ms = STALE_MS};
	int rc;

	do {
		rc = try_commit(change, editor);
	} while (vrms_cib_should_retry(&retry, rc));
	return rc < 0 ? rc : vrms_fence_luns_release(change->task);
}
