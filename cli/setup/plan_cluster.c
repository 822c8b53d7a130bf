/* Plans the changes of "vrms setup" to the CIB: its record, the sizes of hosts and VMs,
 * and the fail-over lists.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <errno.h>
#include <inttypes.h>
#include <sys/param.h>
#include <unistd.h>

#include "cli/base/command.h"
#include "cli/doctor/facts.h"
#include "cli/doctor/guards.h"
#include "cli/planning/refresh.h"
#include "cli/setup/editor.h"
#include "common/child.h"
#include "common/file.h"
#include "pacemaker/cib_allowed.h"
#include "placement/io/cib_write.h"

enum {
	RESERVE_MIB = 1024, /* the host keeps this much memory, or a sixteenth if that is more */
	PLAN_MS = 300000,
	CIB_BYTES_MAX = 1 << 30,
};

static bool has_lists(const struct vrms_editor *editor)
{
	return vrms_leave_find(&editor->edit, VRMS_CIB_PREFIX "tag") != NULL;
}

static const char *record_missing(struct vrms_editor *editor)
{
	static const char *const sections[] = {"fencing-topology", "rsc_defaults", "tags"};
	const char *missing = has_lists(editor) ? "record" : "record lists";

	for (size_t i = 0; i < VRMS_COUNT_OF(sections); i++) {
		if (vrms_cib_section(editor->cib, sections[i]) == NULL) {
			missing = VRMS_SETUP_TEXT("%s %s", missing, sections[i]);
		}
	}
	/* The vrmsd that an unfinished run has started may have written lists since. */
	const char *lacked = vrms_setup_pending(editor->setup, VRMS_SETUP_LACKED) ?: missing;

	vrms_editor_record(editor, VRMS_SETUP_LACKED, lacked);
	vrms_field_set_text(editor->setup->pending, VRMS_SETUP_LACKED, lacked);
	return lacked;
}

/* Records a choice that each host has to follow, and returns true if it is a new one. */
static bool record_choice(struct vrms_editor *editor, const char *name, const char *value)
{
	if (value == NULL || strcmp(vrms_cib_property(editor->cib, name) ?: "", value) == 0) {
		return false;
	}
	vrms_editor_record(editor, name, value);
	vrms_field_set_text(editor->setup->pending, name, value);
	return true;
}

static int update_record(struct vrms_editor *editor)
{
	struct vrms_setup *setup = editor->setup;
	const char *hosts = vrms_cib_property(editor->cib, VRMS_SETUP_HOSTS);

	setup->pending = vrms_task_own(setup->task, json_object());
	setup->lacked =
	    hosts == NULL
		? record_missing(editor)
		: VRMS_SETUP_TEXT("%s", vrms_cib_property(editor->cib, VRMS_SETUP_LACKED) ?: "");
	bool is_new = record_choice(editor, VRMS_SETUP_BEATS, setup->beats);

	is_new = record_choice(editor, VRMS_SETUP_PLAN, setup->plan) || is_new;
	is_new = record_choice(editor, VRMS_SETUP_BACKUPS, setup->repository) || is_new;
	(void)record_choice(editor, VRMS_SETUP_PRUNE, setup->prune_hosts);
	if (is_new) {
		hosts = NULL; /* the hosts that were set up before must run setup again */
	}
	if (!vrms_setup_has_word(hosts, setup->host)) {
		hosts = hosts == NULL ? setup->host : VRMS_SETUP_TEXT("%s %s", hosts, setup->host);
		vrms_editor_record(editor, VRMS_SETUP_HOSTS, hosts);
	}
	if (editor->edit.changed) {
		VRMS_SETUP_DESCRIBE(setup, "The property set " VRMS_SETUP_RECORD
					   " notes this host, and old values for --undo.");
	}
	VRMS_EACH_NODE (node, editor->cib) {
		if (node->kind == VRMS_CIB_NODE_MEMBER && !vrms_setup_has_word(hosts, node->name)) {
			vrms_field_append(setup->left, node->name);
		}
	}
	return 0;
}

/* ---- sizes */

static int note_name(void *names, const char *name, const char *value, int line)
{
	(void)value;
	(void)line;
	return json_object_set_new(names, name, json_true());
}

/* Returns the names of a node's utilization attributes as {name: true}, or those of a resource if
 * `node` is VRMS_CIB_NONE.  The result belongs to the task. */
static json_t *sizes_of(struct vrms_editor *editor, int node, int resource)
{
	json_t *names = vrms_task_own(editor->setup->task, json_object());
	int rc = node >= 0 ? vrms_cib_node_sizes(editor->cib, node, note_name, names)
			   : vrms_cib_resource_sizes(editor->cib, resource, note_name, names);

	return rc == 0 ? names : NULL;
}

/* Pacemaker has no overcommit, so the host declares a multiple of its processors.  If the planner
 * has its own ratio, the host declares the real number. */
static int64_t host_size(const struct vrms_editor *editor, const json_t *facts, const char *name)
{
	int64_t mib = vrms_value_int(json_object_get(facts, "memory"), "total_mib");

	if (strcmp(name, "cpu") != 0) {
		return mib - MAX(RESERVE_MIB, mib / 16);
	}
	bool has_ratio = vrms_cib_property(editor->cib, "vrms-overcommit-cpu") != NULL;

	return vrms_value_int(facts, "processors") * (has_ratio ? 1 : editor->setup->overcommit);
}

/* Both VM agents write these utilization attributes by default. */
static const char *const sizes[] = {"cpu", "hv_memory", "host_memory"};

static int size_hosts(struct vrms_editor *editor)
{
	const char *why =
	    VRMS_SETUP_TEXT("Declare the room for VMs: %" PRId64
			    " virtual processors for each real one, memory less a reserve.",
			    editor->setup->overcommit);

	VRMS_XML_FOR_EACH (at, vrms_xml_child(editor->edit.configuration, "nodes"), "node") {
		const char *host = vrms_xml_get(at, "uname") ?: "";
		const json_t *facts = vrms_field_find(editor->setup->facts.hosts, "host", host);
		int node = vrms_cib_find_node(editor->cib, host);

		/* Sizes that the administrator has declared are left alone. */
		if (node < 0 || json_object_size(sizes_of(editor, node, VRMS_CIB_NONE)) > 0 ||
		    host_size(editor, facts, "cpu") <= 0 ||
		    host_size(editor, facts, "hv_memory") <= 0) {
			continue;
		}
		for (size_t i = 0; i < VRMS_COUNT_OF(sizes); i++) {
			const char *size =
			    VRMS_SETUP_TEXT("%" PRId64, host_size(editor, facts, sizes[i]));

			vrms_editor_pair(editor, at, "utilization", sizes[i], size);
			vrms_setup_step(editor->setup, why,
					VRMS_SETUP_SHELL("crm node utilization %s set %s %s", host,
							 sizes[i], size),
					VRMS_SETUP_SHELL("pcs node utilization %s %s=%s", host,
							 sizes[i], size));
		}
	}
	return 0;
}

static void size_vm(struct vrms_editor *editor, const char *id, const json_t *declared)
{
	const json_t *host =
	    vrms_field_find(editor->setup->facts.hosts, "host", editor->setup->host);
	const json_t *definition = vrms_field_inner(host, "definitions", id);

	for (size_t i = 0; i < VRMS_COUNT_OF(sizes); i++) {
		int64_t size = vrms_value_int(definition, i == 0 ? "cpus" : "memory_mib");

		if (size > 0 && vrms_field_has(declared, sizes[i])) {
			vrms_editor_attribute(editor, VRMS_EDITOR_SIZE, id, sizes[i],
					      VRMS_SETUP_TEXT("%" PRId64, size));
		}
	}
}

static int size_vms(struct vrms_editor *editor)
{
	const json_t *declared = NULL;

	VRMS_EACH_NODE (node, editor->cib) {
		if (node->kind == VRMS_CIB_NODE_GUEST ||
		    vrms_cib_only_votes(editor->cib, node_at)) {
			continue;
		}
		declared = sizes_of(editor, node_at, VRMS_CIB_NONE);
		if (json_object_size(declared) == 0) {
			return vrms_error_set(
			    editor->setup->error, -ENOTSUP, "%s declares no size %s", node->name,
			    node->kind == VRMS_CIB_NODE_MEMBER
				? "before its own run"
				: "(vrms node add --remote, or crm node utilization)");
		}
	}
	if (has_lists(editor)) {
		return 0;
	}
	editor->why = "Declare the sizes of the VMs, as their definitions give them.";
	VRMS_EACH_VM (vm, editor->cib) {
		if (json_object_size(sizes_of(editor, VRMS_CIB_NONE, vm)) == 0) {
			size_vm(editor, vrms_cib_resource(editor->cib, vm)->id, declared);
		}
	}
	return 0;
}

/* ---- lists */

/* Runs "vrms plan" on a copy of the CIB.  With the lists, Pacemaker begins to count sizes.  If the
 * loss of a host would then leave VMs down that start today, the lists are left to the
 * administrator. */
static int plan_in(struct vrms_setup *setup, const char *cib, const char *path)
{
	struct vrms_child_result result VRMS_CLEANUP(vrms_child_result_done) = {0};
	int rc = vrms_file_write_text(path, cib, 0600, setup->error);

	if (rc < 0) {
		return rc;
	}
	rc = VRMS_CHILD_RUN(vrms_facts_limit_ms(setup->facts.cib, PLAN_MS), &result, setup->error,
			    "/proc/self/exe", "plan", "--state", path, "--write", path);
	if (rc < 0) {
		return rc;
	}
	if (result.exit_code == VRMS_EXIT_NOT_SO) {
		return vrms_error_set(
		    setup->error, -ENOTSUP,
		    "by these sizes the loss of a host leaves VMs down; see \"vrms plan\"");
	}
	if (result.exit_code != 0) {
		return vrms_error_set(setup->error, -ENOTSUP, "%.*s",
				      (int)strcspn(result.errors, "\n"), result.errors);
	}
	return 0;
}

/* The plan does not move VMs that are in maintenance, so it also has to hold without that. */
static int make_lists(struct vrms_setup *setup, const char *path, char **ret_cib)
{
	char *managed VRMS_CLEANUP(vrms_freep) = vrms_scheduler_end_maintenance(setup->after);
	int rc = managed != NULL ? plan_in(setup, managed, path) : 0;

	if (rc < 0) {
		return rc;
	}
	rc = plan_in(setup, setup->after, path);
	return rc < 0 ? rc : vrms_file_read(path, CIB_BYTES_MAX, ret_cib, NULL, setup->error);
}

static int add_lists(struct vrms_editor *editor)
{
	struct vrms_setup *setup = editor->setup;
	char *cib VRMS_CLEANUP(vrms_freep) = NULL;
	char folder[] = "/tmp/vrms-setup.XXXXXX";

	if (has_lists(editor)) {
		return 0;
	}
	if (mkdtemp(folder) == NULL) {
		return vrms_error_errno(setup->error, -errno, "%s", folder);
	}
	const char *path = VRMS_SETUP_TEXT("%s/cib.xml", folder);
	int rc = make_lists(setup, path, &cib);

	(void)unlink(path);
	(void)rmdir(folder);
	if (rc == 0 && cib != NULL && strcmp(cib, setup->after) != 0) {
		setup->after = VRMS_SETUP_TEXT("%s", cib);
		vrms_setup_step(setup,
				"Each VM gets a fail-over list; Pacemaker counts sizes and leaves "
				"running VMs in place.",
				"vrms plan --apply", NULL);
	}
	return rc;
}

static int plan_lists(struct vrms_editor *editor)
{
	static vrms_editor_pass *const passes[] = {size_vms, add_lists, NULL};

	if (vrms_check_count_vms(editor->cib) == 0) {
		return 0;
	}
	return vrms_editor_try(editor->setup, passes, "No fail-over lists yet");
}

/* A vrmsd that keeps the lists would otherwise write those that plan_lists() has left out. */
static int hold_lists(struct vrms_editor *editor)
{
	xmlNode *held =
	    vrms_cib_nvpair(vrms_leave_find(&editor->edit, VRMS_SETUP_RECORD), VRMS_REFRESH_HELD);

	if (vrms_value_is(editor->setup->plan, "keep") && !has_lists(editor) &&
	    vrms_check_count_vms(editor->cib) > 0) {
		vrms_editor_record(editor, VRMS_REFRESH_HELD, "true");
		vrms_setup_note(editor->setup, "vrmsd keeps the lists only after a later run or "
					       "\"vrms plan --apply\" has written the first ones.");
	} else if (held != NULL) {
		vrms_xml_remove(held);
		editor->edit.changed = true;
	}
	return 0;
}

static int plan_fixes(struct vrms_editor *editor)
{
	static vrms_editor_pass *const passes[] = {vrms_setup_plan_fixes,
						   vrms_setup_plan_further_fixes, size_hosts, NULL};

	return vrms_editor_try(editor->setup, passes,
			       "No fixes of the doctor, and no sizes of hosts");
}

/* Only the first run is refused, because a later one may be the repair of a host. */
static int require_guards(struct vrms_editor *editor)
{
	if (vrms_cib_property(editor->setup->facts.cib, VRMS_SETUP_HOSTS) != NULL) {
		return 0;
	}
	return vrms_guards_require(editor->setup->after, editor->setup->error);
}

int vrms_setup_plan_cluster(struct vrms_setup *setup)
{
	static vrms_editor_pass *const passes[] = {
	    update_record, plan_fixes, require_guards, vrms_setup_plan_fencing, plan_lists,
	    hold_lists,    NULL};

	return vrms_editor_run(setup, passes);
}
