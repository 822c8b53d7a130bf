/* Plans the changes of "vrms setup" to the CIB: its record, the doctor's fixes, the sizes of hosts
 * and VMs, and the fail-over lists.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <errno.h>
#include <inttypes.h>
#include <sys/param.h>
#include <unistd.h>

#include "cli/base/command.h"
#include "cli/setup/editor.h"
#include "common/child.h"
#include "common/file.h"
#include "placement/io/cib_write.h"

enum {
	QUICK_RING_HOSTS = 4, /* a larger ring is still synchronising after 50 ms: vrmsd(8) */
	RESERVE_MIB = 1024,   /* the host keeps this much memory, or a sixteenth if that is more */
	PLAN_MS = 300000,
	CIB_BYTES_MAX = 1 << 30,
};

static bool has_lists(const struct vrms_editor *editor)
{
	return vrms_leave_find(&editor->edit, VRMS_CIB_PREFIX "tag") != NULL;
}

static void record_missing(struct vrms_editor *editor)
{
	static const char *const sections[] = {"fencing-topology", "rsc_defaults", "tags"};
	const char *missing = has_lists(editor) ? "record" : "record lists";

	for (size_t i = 0; i < VRMS_COUNT_OF(sections); i++) {
		if (vrms_cib_section(editor->cib, sections[i]) == NULL) {
			missing = VRMS_SETUP_TEXT("%s %s", missing, sections[i]);
		}
	}
	vrms_editor_record(editor, VRMS_SETUP_LACKED, missing);
}

static int update_record(struct vrms_editor *editor)
{
	struct vrms_setup *setup = editor->setup;
	const char *hosts = vrms_cib_property(editor->cib, VRMS_SETUP_HOSTS);

	if (hosts == NULL) {
		record_missing(editor);
	}
	if (setup->beats != NULL && vrms_cib_property(editor->cib, VRMS_SETUP_BEATS) == NULL) {
		hosts = NULL; /* hosts that were set up without a beat area must run setup again */
	}
	if (!vrms_setup_has_word(hosts, setup->host)) {
		hosts = hosts == NULL ? setup->host : VRMS_SETUP_TEXT("%s %s", hosts, setup->host);
		vrms_editor_record(editor, VRMS_SETUP_HOSTS, hosts);
	}
	if (setup->beats != NULL) {
		vrms_editor_record(editor, VRMS_SETUP_BEATS, setup->beats);
	}
	if (editor->edit.changed) {
		vrms_setup_step(setup,
				"The property set " VRMS_SETUP_RECORD
				" notes this host, and old values for --undo.",
				"", NULL);
	}
	for (int i = 0; i < vrms_cib_node_count(editor->cib); i++) {
		const struct vrms_cib_node *node = vrms_cib_node(editor->cib, i);

		if (node->kind == VRMS_CIB_NODE_MEMBER && !vrms_setup_has_word(hosts, node->name)) {
			json_array_append_new(setup->left, json_string(node->name));
		}
	}
	return 0;
}

/* ---- the doctor's fixes */

/* Adds an operation.  Returns NULL if the list of operations belongs to another resource, or if the
 * administrator has disabled such an operation. */
static xmlNode *add_op(struct vrms_editor *editor, const char *id, const char *name,
		       const char *interval)
{
	xmlNode *resource = vrms_editor_resource(editor, id);
	xmlNode *list = vrms_xml_child(resource, "operations");

	if (vrms_check_disabled_op(resource, name) != NULL ||
	    vrms_xml_get(list, "id-ref") != NULL) {
		return NULL;
	}
	if (list == NULL) {
		list = vrms_xml_add(resource, "operations", "id",
				    vrms_editor_id(editor, VRMS_SETUP_TEXT("%s-ops", id)), NULL);
	}
	return vrms_xml_add(list, "op", "id",
			    vrms_editor_id(editor, VRMS_SETUP_TEXT("%s-%s", id, name)), "name",
			    name, "interval", interval, NULL);
}

/* The step uses cibadmin, because crmsh adds operations only in its editor, and pcs drops the other
 * attributes of an existing operation. */
static bool fix_op(struct vrms_editor *editor, int resource, const json_t *change)
{
	const char *id = vrms_field_text(change, "resource"), *name = vrms_field_text(change, "op");
	const char *interval = vrms_field_text(change, "interval");
	const char *old = vrms_xml_get(vrms_cib_op(editor->cib, resource, name).element, "id");
	xmlNode *op =
	    old != NULL ? vrms_editor_resource(editor, old) : add_op(editor, id, name, interval);
	int64_t ms = vrms_field_int(change, "timeout_ms");
	const char *timeout = vrms_check_seconds(vrms_setup_pool(), ms);

	if (op == NULL || vrms_value_ms(vrms_xml_get(op, "timeout"), 0) >= ms) {
		return op != NULL; /* a template's operation may have been raised already */
	}
	vrms_editor_set(editor, op, "timeout", timeout);
	const char *xml = VRMS_SETUP_XML(op), *pcs = NULL;

	if (old == NULL) {
		xml =
		    VRMS_SETUP_TEXT("<primitive id=\"%s\"><operations>%s</operations></primitive>",
				    id, xml);
		pcs =
		    VRMS_SETUP_SHELL("pcs %s update %s op %s interval=%s timeout=%s",
				     vrms_cib_is_vm(editor->cib, resource) ? "resource" : "stonith",
				     id, name, interval, timeout);
	}
	vrms_setup_step(editor->setup, editor->why,
			VRMS_SETUP_SHELL("cibadmin -M -o resources -X %s", xml),
			vrms_cib_resource(editor->cib, resource)->template == NULL ? pcs : NULL);
	return true;
}

static bool apply_change(struct vrms_editor *editor, const json_t *change)
{
	const char *id = vrms_field_text(change, "resource"),
		   *value = vrms_field_text(change, "value");
	int resource = vrms_cib_find_resource(editor->cib, id);

	if (vrms_field_has(change, "op")) {
		return fix_op(editor, resource, change);
	}
	if (vrms_field_has(change, "property")) {
		vrms_editor_property(editor, vrms_field_text(change, "property"), value);
		return true;
	}
	if (vrms_field_has(change, "param")) {
		vrms_editor_attribute(editor, VRMS_EDITOR_PARAM, id,
				      vrms_field_text(change, "param"), value);
		return true;
	}
	if (vrms_cib_meta(editor->cib, resource, vrms_field_text(change, "meta")) != NULL) {
		return false; /* the administrator has set another value */
	}
	vrms_editor_attribute(editor, VRMS_EDITOR_META, id, vrms_field_text(change, "meta"), value);
	return true;
}

static void fix_findings(struct vrms_editor *editor, const json_t *findings)
{
	VRMS_EACH (finding, findings) {
		/* Somebody has chosen maintenance or stopped a VM on purpose, so setup does not
		 * revert that. */
		const json_t *changes = vrms_field_is(finding, "id", "vm.left")
					    ? NULL
					    : json_object_get(finding, "changes");
		bool is_fixed = changes != NULL;

		editor->why = VRMS_SETUP_TEXT("%s: %s.", vrms_field_text(finding, "id"),
					      vrms_field_text(finding, "text"));
		VRMS_EACH (change, changes) {
			is_fixed = apply_change(editor, change) && is_fixed;
		}
		if (is_fixed) {
			json_object_set_new(finding, "mended", json_true());
		}
	}
}

/* The earlier changes give the doctor more to fix: a VM that may now migrate needs time-outs for
 * that, and a new second opinion needs its settings in Pacemaker. */
static int apply_further_fixes(struct vrms_editor *editor)
{
	const struct vrms_doctor_facts facts = {editor->cib, editor->setup->facts.cluster,
						editor->setup->facts.hosts};
	json_auto_t *report = vrms_doctor_evaluate(&facts);

	fix_findings(editor, json_object_get(report, "findings"));
	return 0;
}

static int apply_fixes(struct vrms_editor *editor)
{
	fix_findings(editor, editor->setup->findings);
	if (vrms_value_ms(vrms_cib_property(editor->cib, "transition-delay"), 0) == 0) {
		editor->why =
		    "Pacemaker may otherwise sleep for a second between a loss and the fence.";
		vrms_editor_property(editor, "transition-delay",
				     vrms_check_count_nodes(editor->setup->facts.cib,
							    VRMS_CIB_NODE_MEMBER) > QUICK_RING_HOSTS
					 ? "300ms"
					 : "50ms");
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
 * `node` is VRMS_CIB_NONE.  The result belongs to setup's pool. */
static json_t *sizes_of(struct vrms_editor *editor, int node, int resource)
{
	json_t *names = json_object();

	json_array_append_new(vrms_setup_pool()->texts, names);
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
	return vrms_value_int(facts, "processors") *
	       (vrms_cib_property(editor->cib, "vrms-overcommit-cpu") != NULL
		    ? 1
		    : editor->setup->overcommit);
}

/* Both VM agents write these utilization attributes by default. */
static const char *const sizes[] = {"cpu", "hv_memory", "host_memory"};

static int size_hosts(struct vrms_editor *editor)
{
	const char *why =
	    VRMS_SETUP_TEXT("Room for VMs: %" PRId64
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
	const json_t *definition = json_object_get(json_object_get(host, "definitions"), id);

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

	for (int i = 0; i < vrms_cib_node_count(editor->cib); i++) {
		const struct vrms_cib_node *node = vrms_cib_node(editor->cib, i);

		if (node->kind == VRMS_CIB_NODE_GUEST) {
			continue;
		}
		declared = sizes_of(editor, i, VRMS_CIB_NONE);
		if (json_object_size(declared) == 0) {
			return vrms_error_set(editor->setup->error, -ENOTSUP,
					      "%s declares no size %s", node->name,
					      node->kind == VRMS_CIB_NODE_MEMBER
						  ? "before its own run"
						  : "(crm node utilization)");
		}
	}
	editor->why = "The sizes of VMs, from their definitions.";
	for (int i = 0; !has_lists(editor) && i < vrms_cib_resource_count(editor->cib); i++) {
		if (vrms_cib_is_vm(editor->cib, i) &&
		    json_object_size(sizes_of(editor, VRMS_CIB_NONE, i)) == 0) {
			size_vm(editor, vrms_cib_resource(editor->cib, i)->id, declared);
		}
	}
	return 0;
}

/* ---- lists */

/* Runs "vrms plan" on a copy of the CIB.  With the lists, Pacemaker begins to count sizes.  If the
 * loss of a host would then leave VMs down that start today, the lists are left to the
 * administrator. */
static int plan_in(struct vrms_setup *setup, const char *path, char **ret_cib)
{
	const char *const argv[] = {"/proc/self/exe", "plan", "--state", path,
				    "--write",        path,   NULL};
	struct vrms_child_result result VRMS_CLEANUP(vrms_child_result_done) = {0};
	int rc = vrms_file_write(path, setup->after, strlen(setup->after), 0600, setup->error);

	if (rc < 0) {
		return rc;
	}
	rc = vrms_child_run(&(struct vrms_child_spec){.argv = argv, .timeout_ms = PLAN_MS}, &result,
			    setup->error);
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
	return vrms_file_read(path, CIB_BYTES_MAX, ret_cib, NULL, setup->error);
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
	int rc = plan_in(setup, path, &cib);

	(void)unlink(path);
	(void)rmdir(folder);
	if (rc == 0 && cib != NULL && strcmp(cib, setup->after) != 0) {
		setup->after = VRMS_SETUP_TEXT("%s", cib);
		vrms_setup_step(setup,
				"Each VM gets a list of next hosts; Pacemaker counts sizes and "
				"leaves running VMs in place.",
				"vrms plan --apply", NULL);
	}
	return rc;
}

static int plan_lists(struct vrms_editor *editor)
{
	static vrms_editor_pass *const passes[] = {size_vms, add_lists, NULL};

	return vrms_check_count_vms(editor->cib) > 0
		   ? vrms_editor_try(editor->setup, passes, "No fail-over lists yet")
		   : 0;
}

int vrms_setup_plan_cluster(struct vrms_setup *setup)
{
	static vrms_editor_pass *const passes[] = {
	    update_record, apply_fixes, vrms_setup_plan_fencing, apply_further_fixes, size_hosts,
	    plan_lists,    NULL};
	int rc = vrms_editor_run(setup, passes);

	return rc < 0 || setup->after == setup->before
		   ? rc
		   : vrms_setup_simulate(setup, setup->before, setup->after);
}
