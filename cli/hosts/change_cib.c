/* The part of change.h that edits the CIB, after the scheduler has shown that no resource stops.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include "cli/domain/commit.h"
#include "cli/hosts/change.h"
#include "cli/maintenance/fence_luns.h"
#include "cluster/value.h"
#include "common/alloc.h"
#include "pacemaker/cib_change.h"

/* The host's connection and the instances of a clone on the host itself do not count, because they
 * go with the host. */
static bool is_allowed(void *context, const struct vrms_action *action)
{
	const struct vrms_change *change = context;

	return action->kind != VRMS_ACTION_STOP || action->is_device || action->is_blocked ||
	       action->is_guest || vrms_value_is(change->host, action->host) ||
	       (change->is_remote && vrms_value_is(change->host, action->id));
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

struct request {
	struct vrms_change *change;
	vrms_host_editor *editor;
	const char *after;
	json_t *changes;
};

static int edit_host(void *context, const char *before, char **ret_after, struct vrms_error *error)
{
	struct request *request = context;
	const struct vrms_change *change = request->change;
	struct vrms_task *task = change->task;
	struct vrms_host_edit host = {.cib = task->cib,
				      .host = change->host,
				      .id = change->id,
				      .is_remote = change->is_remote,
				      .address = change->address,
				      .before = change->cib_before,
				      .after = change->cib_after,
				      .changes = vrms_task_own(task, json_array())};
	int rc = vrms_cib_edit_open(&host.edit, before, error);

	if (rc == 0) {
		rc = request->editor(&host, error);
	}
	if (rc == 0) {
		hold_if_needed(&host);
		rc = vrms_cib_edit_text(&host.edit, ret_after, error);
	}
	vrms_cib_edit_done(&host.edit);
	request->after = vrms_task_adopt(task, vrms_xstrdup(*ret_after)) ?: before;
	request->changes = host.changes;
	return rc == 0 && *ret_after == NULL ? VRMS_CIB_SKIP : rc;
}

static int submit(struct request *request, bool is_preview)
{
	struct vrms_change *change = request->change;
	const struct vrms_effect_policy policy = {is_allowed, .context = change,
						  .depth = VRMS_SCHEDULER_STEP,
						  .keeps_probes = true};
	const struct vrms_cib_commit commit = {edit_host,
					       request,
					       .policy = change->skips_scheduler ? NULL : &policy,
					       .is_dry_run = is_preview,
					       .before = is_preview ? change->task->cib_text : NULL,
					       .read = vrms_commit_read,
					       .reader = change->task,
					       .pause_ms = 200};

	return vrms_cib_commit(&commit, change->task->error);
}

int vrms_change_preview(struct vrms_change *change, vrms_host_editor *editor,
			const char **ret_after, json_t **ret_changes)
{
	struct request request = {change, editor};
	int rc = submit(&request, true);

	*ret_after = request.after;
	*ret_changes = request.changes;
	return rc;
}

int vrms_change_write(struct vrms_change *change, vrms_host_editor *editor)
{
	return submit(&(struct request){change, editor}, false);
}

int vrms_change_commit(struct vrms_change *change, vrms_host_editor *editor)
{
	int rc = vrms_change_write(change, editor);

	return rc < 0 ? rc : vrms_fence_luns_release(change->task);
}

static int hold(struct vrms_host_edit *host, struct vrms_error *error)
{
	(void)error;
	if (has_unfencing(vrms_cib_section(host->cib, "resources"))) {
		vrms_fence_luns_hold(&host->edit);
		VRMS_HOST_CHANGE(host, "keep the VMs running while the hosts are unfenced");
	}
	return 0;
}

int vrms_change_run_held(struct vrms_change *change, vrms_change_step *step)
{
	int rc = vrms_change_write(change, hold);

	if (rc == 0) {
		rc = step(change);
	}
	const struct vrms_error cause = *change->task->error;
	int released = vrms_fence_luns_release(change->task);

	if (rc < 0) {
		*change->task->error = cause;
	}
	return rc < 0 ? rc : released;
}
