/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/maintenance/fence_luns.h"

#include "cli/doctor/facts.h"
#include "cli/domain/commit.h"
#include "cli/maintenance/unfence.h"
#include "cluster/devices.h"
#include "cluster/value.h"
#include "common/alloc.h"
#include "common/clock.h"
#include "common/device.h"
#include "lvm/call.h"
#include "lvm/group.h"
#include "pacemaker/cib_change.h"
#include "pacemaker/cib_edit.h"
#include "pacemaker/controller.h"
#include "quorum/fencing/host_policy.h"

#define FENCE_AGENT "fence_vrms_scsi"
#define LUN_AGENT   "SanLun"
#define BETWEEN     ", \t\n"

enum { POLL_MS = 500, UNFENCE_MS = 120000, MONITOR_MS = 60000, RESTART_S = 30 };

/* ---- lists of LUNs */

static json_t *split(struct vrms_task *task, const char *text, const char *between)
{
	char *rest = vrms_task_adopt(task, vrms_xstrdup(text ?: ""));
	json_t *words = vrms_task_own(task, json_array());

	for (const char *word; (word = strsep(&rest, between)) != NULL;) {
		if (word[0] != '\0') {
			vrms_field_append(words, word);
		}
	}
	return words;
}

/* Two entries mean the same LUN when they have a path or the identifier in common. */
static bool is_among(struct vrms_task *task, const json_t *lun, const json_t *luns)
{
	const json_t *paths = split(task, json_string_value(lun), "|#");

	VRMS_EACH (other, luns) {
		const json_t *other_paths = split(task, json_string_value(other), "|#");

		VRMS_EACH (path, paths) {
			VRMS_EACH (other_path, other_paths) {
				if (vrms_device_is_same(json_string_value(path),
							json_string_value(other_path))) {
					return true;
				}
			}
		}
	}
	return false;
}

static json_t *without(struct vrms_task *task, const json_t *luns, const json_t *unwanted)
{
	json_t *rest = vrms_task_own(task, json_array());

	VRMS_EACH (lun, luns) {
		if (!is_among(task, lun, unwanted)) {
			json_array_append(rest, (json_t *)lun);
		}
	}
	return rest;
}

static const char *join(struct vrms_task *task, const json_t *luns)
{
	return vrms_task_adopt(task, VRMS_ALLOCATED(vrms_lvm_join(luns, "", " ")));
}

/* Returns the parameters "luns" of an agent's resources and templates as {id of the nvpair: value}.
 */
static json_t *find_lists(struct vrms_task *task, const char *agent)
{
	const xmlNode *root = vrms_cib_section(task->cib, "resources");
	json_t *lists = vrms_task_own(task, json_object());

	for (const xmlNode *at = root; at != NULL; at = vrms_xml_walk(root, at)) {
		if (!vrms_xml_is_named(at->parent, "instance_attributes") ||
		    !vrms_xml_has(at, "name", "luns")) {
			continue;
		}
		const xmlNode *owner = at->parent->parent;
		int resource = vrms_cib_find_resource(task->cib, vrms_xml_get(owner, "id"));
		const char *type = resource >= 0 ? vrms_cib_resource(task->cib, resource)->type
						 : vrms_xml_get(owner, "type");

		if (type != NULL && strcmp(type, agent) == 0) {
			vrms_field_set_text(lists, vrms_xml_get(at, "id"),
					    vrms_xml_get(at, "value"));
		}
	}
	return lists;
}

/* ---- the CIB */

void vrms_fence_luns_hold(struct vrms_cib_edit *edit)
{
	xmlNode *defaults = vrms_cib_edit_section(edit, "rsc_defaults", NULL);

	vrms_cib_edit_remove(defaults, VRMS_DEVICES_LUN_CHANGE);
	vrms_cib_set_nvpair(vrms_xml_add(defaults, "meta_attributes", "id", VRMS_DEVICES_LUN_CHANGE,
					 "score", "INFINITY", NULL),
			    NULL, "requires", "fencing");
}

/* Makes the CIB with the new values, which are {id of the nvpair: value}, and with the default that
 * keeps the resources running.  If `values` is NULL, it removes that default. */
static int edit_cib(const json_t *values, const char *before, char **ret_after,
		    struct vrms_error *error)
{
	struct vrms_cib_edit edit VRMS_CLEANUP(vrms_cib_edit_done) = {0};
	int rc = vrms_cib_edit_open(&edit, before, error);

	if (rc < 0) {
		return rc;
	}
	VRMS_EACH_MEMBER (id, value, values) {
		vrms_xml_set(vrms_xml_search(edit.configuration, "nvpair", "id", id), "value",
			     json_string_value(value));
	}
	vrms_cib_edit_remove(vrms_xml_child(edit.configuration, "rsc_defaults"),
			     VRMS_DEVICES_LUN_CHANGE);
	if (values != NULL) {
		vrms_fence_luns_hold(&edit);
	}
	edit.changed = true;
	return vrms_cib_edit_text(&edit, ret_after, error);
}

/* A migration ends with a stop on its source. */
static bool stops_and_fences_nothing(void *context, const struct vrms_action *action)
{
	(void)context;
	return action->is_blocked ||
	       (action->kind != VRMS_ACTION_STOP && action->kind != VRMS_ACTION_MIGRATE &&
		action->kind != VRMS_ACTION_FENCE);
}

static bool stops_only_devices(void *cib, const struct vrms_action *action)
{
	return action->kind == VRMS_ACTION_FENCE || stops_and_fences_nothing(NULL, action) ||
	       vrms_devices_is_enabled(cib, vrms_cib_find_resource(cib, action->id));
}

struct update {
	struct vrms_task *task;
	const json_t *old, *values;
};

/* A list that was computed from an old value would drop the LUN that another command has added. */
static int set_values(void *context, const char *before, char **ret_after, struct vrms_error *error)
{
	const struct update *update = context;
	json_t *now = find_lists(update->task, FENCE_AGENT);

	json_object_update(now, find_lists(update->task, LUN_AGENT));
	VRMS_EACH_MEMBER (id, value, update->values) {
		if (!json_equal(json_object_get(now, id), json_object_get(update->old, id))) {
			return vrms_error_set(error, -EAGAIN,
					      "somebody else has changed the LUNs in %s meanwhile",
					      id);
		}
	}
	return edit_cib(update->values, before, ret_after, error);
}

static int write_values(struct vrms_task *task, const json_t *old, const json_t *values)
{
	const struct vrms_cib_commit commit = {set_values, &(struct update){task, old, values},
					       .read = vrms_commit_read, .reader = task};

	return vrms_cib_commit(&commit, task->error);
}

static int end_hold(void *context, const char *before, char **ret_after, struct vrms_error *error)
{
	const struct vrms_task *task = context;

	if (!vrms_devices_has_lun_change(task->cib)) {
		return VRMS_CIB_SKIP;
	}
	return edit_cib(NULL, before, ret_after, error);
}

/* The unfencing that this waits for is pending with and without the default.  The wait does not
 * look past a maintenance, because the default must not stay for as long as that may last. */
static int try_release(struct vrms_task *task)
{
	const struct vrms_effect_policy policy = {stops_and_fences_nothing,
						  .depth = VRMS_SCHEDULER_STEP,
						  .keeps_probes = true, .counts_pending = true,
						  .ignores_maintenance = true};
	const struct vrms_cib_commit commit = {end_hold,       task,
					       &policy,        .read = vrms_commit_read,
					       .reader = task, .tries = 1};

	return vrms_cib_commit(&commit, task->error);
}

/* While no resource requires unfencing, Pacemaker compares a node's unfencing with the device's
 * parameters only before it starts or probes the device there (pcmk__order_vs_unfence()). */
static int probe_devices(struct vrms_task *task)
{
	int rc = 0;

	/* New parameters restart a device.  A controller exits if a resource is refreshed while it
	 * fetches the metadata for its start (metadata_complete() in controld_execd.c).  A cluster
	 * that stays busy is refreshed too, because that repeats an unfencing that was given up. */
	(void)!vrms_controller_wait_idle(RESTART_S, 2 * RESTART_S, NULL);
	for (int i = 0; rc == 0 && i < vrms_cib_resource_count(task->cib); i++) {
		const struct vrms_cib_resource *device = vrms_cib_resource(task->cib, i);

		if (vrms_value_is(device->type, FENCE_AGENT) ||
		    vrms_devices_unfences(task->cib, i)) {
			rc = vrms_task_call(task, VRMS_ARGV("crm_resource", "--refresh", "--force",
							    "--resource", device->id));
		}
	}
	return rc;
}

/* Has the hosts unfenced, and deletes the default as soon as that restarts nothing. */
static int release(struct vrms_task *task)
{
	int rc = probe_devices(task);

	if (rc < 0) {
		return rc;
	}
	struct vrms_deadline deadline =
	    vrms_deadline_in(NULL, task->is_undoing ? UNFENCE_MS : task->options.timeout_ms ?: UNFENCE_MS);

	for (;;) {
		rc = try_release(task);
		if (rc != -EBUSY && rc != -ESTALE) {
			return rc;
		}
		if (vrms_deadline_has_passed(&deadline)) {
			return vrms_error_wrap(task->error, -ETIMEDOUT,
					       "the hosts have not all taken the LUNs (does each "
					       "of them reach every LUN?)");
		}
		vrms_task_progress(task, "waiting for Pacemaker to unfence the hosts");
		if (vrms_task_sleep(task, POLL_MS) == -EINTR) {
			return -EINTR;
		}
	}
}

int vrms_fence_luns_release(struct vrms_task *task)
{
	int rc = vrms_task_refresh(task);

	return rc < 0 || !vrms_devices_has_lun_change(task->cib) ? rc : release(task);
}

static int restore_values(struct vrms_task *task, const char *what, const char *text)
{
	const json_t *both = vrms_task_own(task, json_loads(text, 0, NULL));
	int rc = write_values(task, json_object_get(both, "new"), json_object_get(both, "old"));

	(void)what;
	return rc < 0 ? rc : release(task);
}

/* ---- the change */

struct change {
	bool adds;
	const json_t *luns;
	json_t *devices, *watchers; /* the new values for the two agents */
	json_t *old;                /* the values that they replace */
};

static int apply(struct vrms_task *task, const struct change *change, const char *agent,
		 json_t *values)
{
	if (json_object_size(values) == 0) {
		return 0;
	}
	int rc = write_values(task, change->old, values);

	if (rc < 0) {
		return rc;
	}
	json_t *both =
	    vrms_task_own(task, json_pack("{sOso}", "new", values, "old", json_copy(values)));

	json_object_update_existing(json_object_get(both, "old"), change->old);
	vrms_task_push_undo(task, restore_values, vrms_task_text(task, "the LUNs of %s", agent),
			    vrms_task_adopt(task, VRMS_ALLOCATED(json_dumps(both, 0))),
			    "vrms fence %s %s", change->adds ? "remove-lun" : "add-lun",
			    vrms_task_quote(task, join(task, change->luns)));
	return release(task);
}

/* A resource of SanLun that watches only some of a device's LUNs gets no new one. */
static bool has_all_of_a_device(struct vrms_task *task, const json_t *watched, const json_t *added)
{
	json_t *devices = find_lists(task, FENCE_AGENT);

	VRMS_EACH_MEMBER (id, list, devices) {
		const json_t *old =
		    without(task, split(task, json_string_value(list), BETWEEN), added);

		if (json_array_size(without(task, old, watched)) == 0) {
			return true;
		}
	}
	return false;
}

static int plan(struct vrms_task *task, const struct change *change, const char *agent,
		json_t *values)
{
	json_t *lists = find_lists(task, agent);

	VRMS_EACH_MEMBER (id, list, lists) {
		json_t *old = split(task, json_string_value(list), BETWEEN);
		json_t *new = without(task, old, change->adds ? NULL : change->luns);

		if (change->adds && has_all_of_a_device(task, old, change->luns)) {
			json_array_extend(new, without(task, change->luns, old));
		}
		if (json_array_size(new) == 0) {
			return vrms_error_set(task->error, -EINVAL,
					      "no LUN would be left in %s: delete that resource",
					      id);
		}
		if (!json_equal(old, new)) {
			vrms_field_set_text(values, id, join(task, new));
			json_object_set(change->old, id, (json_t *)list);
		}
	}
	return 0;
}

/* A LUN without reservations, or with the key of a stranger, would make every fence fail. */
static int check_fenceable(struct vrms_task *task, const char *text)
{
	struct vrms_cib *cib VRMS_CLEANUP(vrms_cib_freep) = NULL;
	struct vrms_child_result result VRMS_CLEANUP(vrms_child_result_done) = {0};
	int rc = vrms_cib_read(text, strlen(text), "the changed CIB", &cib, task->error);

	if (rc < 0) {
		return rc;
	}
	const char *input =
	    vrms_task_adopt(task, vrms_host_policy_storage_input(cib, vrms_own_name(NULL)));

	if (input == NULL) {
		return 0;
	}
	const struct vrms_child_spec spec = {.argv = VRMS_ARGV(FENCE_AGENT),
					     .input =
						 vrms_task_text(task, "%saction=monitor\n", input),
					     .timeout_ms = MONITOR_MS};

	rc = vrms_child_run(&spec, &result, task->error);
	if (rc < 0 || result.exit_code == 0) {
		return rc;
	}
	return vrms_error_set(task->error, -ENOTSUP, "%s", vrms_child_last_line(result.errors));
}

static int check_change(struct vrms_task *task, const struct change *change)
{
	json_t *values = vrms_task_own(task, json_copy(change->devices));

	json_object_update(values, change->watchers);
	if (json_object_size(values) == 0) {
		return 0;
	}
	/* Pending stops count, because try_release() would have to wait for them. */
	const struct vrms_effect_policy policy = {stops_only_devices, .context = task->cib,
						  .depth = VRMS_SCHEDULER_STEP,
						  .keeps_probes = true, .counts_pending = true};
	char *after VRMS_CLEANUP(vrms_freep) = NULL;
	int rc = edit_cib(values, task->cib_text, &after, task->error);

	if (rc == 0) {
		rc = vrms_effects_check(task->cib_text, after, &policy, task->error);
	}
	if (rc < 0) {
		return vrms_error_wrap(
		    task->error, rc,
		    "the fence device's LUNs cannot be changed now (vrms_luns(7), "
		    "\"Adding and removing LUNs\")");
	}
	return change->adds ? check_fenceable(task, after) : 0;
}

static int change_luns(struct vrms_task *task, bool adds, const json_t *luns)
{
	const struct change change = {adds, luns, vrms_task_own(task, json_object()),
				      vrms_task_own(task, json_object()),
				      vrms_task_own(task, json_object())};
	int rc = task->cib == NULL ? 0 : vrms_task_refresh(task);

	if (rc < 0 || task->cib == NULL || json_object_size(find_lists(task, FENCE_AGENT)) == 0) {
		return rc;
	}
	if (plan(task, &change, FENCE_AGENT, change.devices) < 0 ||
	    plan(task, &change, LUN_AGENT, change.watchers) < 0) {
		return -EINVAL;
	}
	bool was_held = vrms_devices_has_lun_change(task->cib);

	rc = check_change(task, &change);
	if (rc < 0) {
		return rc;
	}
	/* The devices come first, because a monitor of SanLun fails on a LUN without the host's
	 * key. */
	rc = apply(task, &change, FENCE_AGENT, change.devices);
	if (rc == 0 && adds) {
		rc = vrms_unfence_late_hosts(task);
	}
	if (rc < 0) {
		return rc;
	}
	rc = apply(task, &change, LUN_AGENT, change.watchers);
	if (rc < 0) {
		return rc;
	}
	/* An earlier command may have been killed while it waited. */
	return was_held ? release(task) : 0;
}

int vrms_fence_luns_add(struct vrms_task *task, const json_t *luns)
{
	return change_luns(task, true, luns);
}

int vrms_fence_luns_remove(struct vrms_task *task, const json_t *luns)
{
	return change_luns(task, false, luns);
}

/* ---- the commands */

static int read_arguments(struct vrms_task *task, json_t *luns)
{
	for (int i = 0; i < task->arg_count; i++) {
		if (!vrms_delta_is_storable(task->args[i])) {
			return vrms_error_set(task->error, -EINVAL, "'%s' is not printable ASCII",
					      task->args[i]);
		}
		json_t *words = split(task, task->args[i], BETWEEN);

		json_array_extend(luns, without(task, words, luns));
	}
	int rc = vrms_task_refresh(task);

	if (rc < 0 || json_object_size(find_lists(task, FENCE_AGENT)) > 0) {
		return rc;
	}
	return vrms_error_set(task->error, -ENOENT,
			      "the cluster has no fence device of the type " FENCE_AGENT);
}

static int work_add(struct vrms_task *task)
{
	json_auto_t *luns = json_array();
	int rc = read_arguments(task, luns);

	return rc < 0 ? rc : vrms_fence_luns_add(task, luns);
}

static int refuse_luns_of_groups(struct vrms_task *task, const json_t *luns)
{
	json_auto_t *groups = vrms_vg_names();

	VRMS_EACH (group, groups) {
		json_auto_t *devices = json_array();
		int rc = vrms_vg_devices(json_string_value(group), devices, task->error);

		if (rc < 0) {
			return rc;
		}
		VRMS_EACH (device, devices) {
			if (is_among(task, device, luns)) {
				return vrms_error_set(
				    task->error, -EBUSY,
				    "%s belongs to the volume group %s: take it out "
				    "with \"vrms storage reduce\"",
				    json_string_value(device), json_string_value(group));
			}
		}
	}
	return 0;
}

static int work_remove(struct vrms_task *task)
{
	json_auto_t *luns = json_array();
	int rc = read_arguments(task, luns);

	if (rc < 0) {
		return rc;
	}
	rc = refuse_luns_of_groups(task, luns);
	if (rc < 0) {
		return rc;
	}
	rc = vrms_task_confirm(task,
			       "a fence will no longer keep a host from writing to these LUNs");
	return rc < 0 ? rc : vrms_fence_luns_remove(task, luns);
}

static const struct vrms_param options[] = {
    VRMS_OPTION_TIMEOUT(1000, "how long to wait for the hosts to be unfenced, by default 2min"),
    VRMS_OPTION_YES,
    VRMS_OPTION_JSON,
};

const struct vrms_command *vrms_fence_luns_rows(void)
{
	static const struct vrms_command rows[] = {
	    {"add-lun", "LUN...", "add LUNs to the storage fence, without restarting the VMs",
	     VRMS_COMMON_OPTIONS(options), .takes = "timeout json", VRMS_TASK(work_add),
	     .example = "vrms fence add-lun /dev/mapper/lun2"},
	    {"remove-lun", "LUN...",
	     "remove LUNs from the storage fence, without restarting the VMs",
	     VRMS_COMMON_OPTIONS(options), VRMS_TASK(work_remove),
	     .example = "vrms fence remove-lun /dev/mapper/lun2"},
	    {0},
	};

	return rows;
}
