/* Plans the doctor's fixes that are changes of the CIB, and leaves out those that could do harm.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include "cli/setup/editor.h"
#include "pacemaker/cib_sick.h"

enum { QUICK_RING_HOSTS = 4 /* a larger ring is still synchronising after 50 ms: vrmsd(8) */ };

/* Returns true if libvirt agrees with Pacemaker about where the VM runs, and otherwise adds a note.
 * A monitor on the wrong host would find the VM missing, and Pacemaker would start a second copy.
 */
static bool is_confirmed(struct vrms_editor *editor, const char *id)
{
	const struct vrms_setup_vm vm = vrms_setup_locate(editor->setup, id);

	if (vm.conflict != NULL) {
		VRMS_SETUP_NOTE(editor->setup,
				"%s gets neither a monitor nor allow-migrate: Pacemaker has it "
				"on %s, but %s. Run \"%s\" and repeat the command.",
				id, vm.host ?: "no host", vm.conflict,
				VRMS_SETUP_SHELL("crm_resource --refresh -r %s", id));
	} else if (!vm.is_known) {
		VRMS_SETUP_NOTE(editor->setup,
				"VMs get a monitor and allow-migrate only in a run that sees "
				"their definitions and libvirt on %s.",
				vm.host ?: editor->setup->host);
	}
	return vm.conflict == NULL && vm.is_known;
}

/* ---- operations */

/* Returns true if a finding asks for a change of the resource's operation. */
static bool is_named(const json_t *findings, const char *id, const char *name)
{
	VRMS_EACH (finding, findings) {
		VRMS_EACH (change, json_object_get(finding, "changes")) {
			if (vrms_field_is(change, "resource", id) &&
			    vrms_field_is(change, "op", name)) {
				return true;
			}
		}
	}
	return false;
}

/* Resources share an operation through a template or an id-ref.  Returns one of them that no
 * finding names, or NULL. */
static const char *find_bystander(const struct vrms_editor *editor, const json_t *findings,
				  const xmlNode *op, const char *name)
{
	if (!vrms_xml_is_named(op->parent->parent, "template") &&
	    !vrms_editor_is_shared(editor, op->parent)) {
		return NULL;
	}
	VRMS_EACH_RESOURCE (of, editor->cib) {
		if (vrms_cib_op(editor->cib, of_at, name).element == op &&
		    !is_named(findings, of->id, name)) {
			return of->id;
		}
	}
	return NULL;
}

/* Adds an operation.  Returns NULL if the resource shares its list of operations, or if the
 * administrator has disabled such an operation. */
static xmlNode *add_op(struct vrms_editor *editor, int resource, const char *name,
		       const char *interval)
{
	const struct vrms_cib_resource *of = vrms_cib_resource(editor->cib, resource);
	xmlNode *element = vrms_editor_resource(editor, of->id);
	xmlNode *list = vrms_xml_child(element, "operations");

	/* An own list would replace a template's reference (unpack_template() of Pacemaker). */
	if (vrms_check_disabled_op(element, name) != NULL ||
	    vrms_check_disabled_op(of->template, name) != NULL ||
	    vrms_xml_get(vrms_xml_child(of->template, "operations"), "id-ref") != NULL ||
	    vrms_editor_is_shared(editor, list)) {
		VRMS_SETUP_NOTE(editor->setup,
				"%s gets no operation %s: it shares its operations, "
				"or has that one disabled.",
				of->id, name);
		return NULL;
	}
	if (list == NULL) {
		list =
		    vrms_xml_add(element, "operations", "id",
				 vrms_editor_id(editor, VRMS_SETUP_TEXT("%s-ops", of->id)), NULL);
	}
	return vrms_xml_add(list, "op", "id",
			    vrms_editor_id(editor, VRMS_SETUP_TEXT("%s-%s", of->id, name)), "name",
			    name, "interval", interval, NULL);
}

/* Returns the operation that a change may edit, which may be a new one, or else NULL. */
static xmlNode *find_op(struct vrms_editor *editor, const json_t *findings, int resource,
			const json_t *change)
{
	const char *id = vrms_field_text(change, "resource"), *name = vrms_field_text(change, "op");
	const xmlNode *old = vrms_cib_op(editor->cib, resource, name).element;
	const char *other = old != NULL ? find_bystander(editor, findings, old, name) : NULL;

	if (other != NULL) {
		VRMS_SETUP_NOTE(editor->setup,
				"The operation %s of %s stays, because %s shares it.", name, id,
				other);
		return NULL;
	}
	if (old != NULL) {
		return vrms_editor_resource(editor, vrms_xml_get(old, "id"));
	}
	if (strcmp(name, "monitor") == 0 && vrms_cib_is_vm(editor->cib, resource) &&
	    !is_confirmed(editor, id)) {
		return NULL;
	}
	return add_op(editor, resource, name, vrms_field_text(change, "interval"));
}

/* The step uses cibadmin, because crmsh adds operations only in its editor, and pcs drops the other
 * attributes of an existing operation. */
static bool fix_op(struct vrms_editor *editor, const json_t *findings, int resource,
		   const json_t *change)
{
	const char *id = vrms_field_text(change, "resource"), *name = vrms_field_text(change, "op");
	xmlNode *op = find_op(editor, findings, resource, change);
	int64_t ms = vrms_field_int(change, "timeout_ms");
	const char *timeout = vrms_check_seconds(vrms_setup_pool(), ms);

	if (op == NULL || vrms_value_ms(vrms_xml_get(op, "timeout"), 0) >= ms) {
		return op != NULL; /* a template's operation may have been raised already */
	}
	vrms_editor_set(editor, op, "timeout", timeout);
	const char *xml = VRMS_SETUP_XML(op), *pcs = NULL;

	if (vrms_cib_op(editor->cib, resource, name).element == NULL) {
		xml =
		    VRMS_SETUP_TEXT("<primitive id=\"%s\"><operations>%s</operations></primitive>",
				    id, xml);
		pcs =
		    VRMS_SETUP_SHELL("pcs %s update %s op %s interval=%s timeout=%s",
				     vrms_cib_is_vm(editor->cib, resource) ? "resource" : "stonith",
				     id, name, vrms_field_text(change, "interval"), timeout);
	}
	vrms_setup_step(editor->setup, editor->why,
			VRMS_SETUP_SHELL("cibadmin -M -o resources -X %s", xml),
			vrms_cib_resource(editor->cib, resource)->template == NULL ? pcs : NULL);
	return true;
}

/* ---- the other changes */

static bool apply_change(struct vrms_editor *editor, const json_t *findings, const json_t *change)
{
	const char *id = vrms_field_text(change, "resource");
	const char *value = vrms_field_text(change, "value");
	const char *meta = vrms_field_text(change, "meta");
	int resource = vrms_cib_find_resource(editor->cib, id);

	if (vrms_field_has(change, "op")) {
		return fix_op(editor, findings, resource, change);
	}
	if (vrms_field_has(change, "element")) {
		xmlNode *element =
		    vrms_leave_find(&editor->edit, vrms_field_text(change, "element"));

		if (vrms_editor_set(editor, element, vrms_field_text(change, "attribute"), value)) {
			vrms_setup_step(editor->setup, editor->why, vrms_field_text(change, "line"),
					NULL);
		}
		return true;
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
	if (vrms_cib_meta(editor->cib, resource, meta) != NULL) {
		return false; /* the administrator has set another value */
	}
	if (strcmp(meta, "allow-migrate") == 0 && !is_confirmed(editor, id)) {
		return false;
	}
	vrms_editor_attribute(editor, VRMS_EDITOR_META, id, meta, value);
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

		editor->why = VRMS_SETUP_TEXT("Fix %s: %s.", vrms_field_text(finding, "id"),
					      vrms_field_text(finding, "text"));
		VRMS_EACH (change, changes) {
			is_fixed = apply_change(editor, findings, change) && is_fixed;
		}
		if (is_fixed) {
			vrms_field_set_bool(finding, "mended", true);
		}
	}
}

int vrms_setup_plan_further_fixes(struct vrms_editor *editor)
{
	const struct vrms_doctor_facts facts = {editor->cib, editor->setup->facts.cluster,
						editor->setup->facts.hosts};
	json_auto_t *report = vrms_doctor_evaluate(&facts);

	fix_findings(editor, json_object_get(report, "findings"));
	return 0;
}

/* The DC calls itself idle during the transition-delay, so "crm resource restart" could take its
 * stop back before it has begun.  crmsh 4.4 waits only for the whole seconds of the property's old
 * name (wait4dc() in utils.py), which Pacemaker 2 ignores beside the new one.  The upgrade to
 * schema 4 gives it the new name (upgrade-3.10-1.xsl), and crm_attribute refuses to change a
 * property that exists twice. */
static void make_crm_wait(struct vrms_editor *editor)
{
	const char *schema = vrms_xml_get(editor->edit.root, "validate-with") ?: "";
	xmlNode *own = vrms_leave_find(&editor->edit, VRMS_SETUP_RECORD "-crmd-transition-delay");

	if (vrms_xml_has(own, "name", "transition-delay")) {
		vrms_xml_remove(own);
		editor->edit.changed = true;
		VRMS_SETUP_DESCRIBE(editor->setup, "Remove the second transition-delay, which the "
						   "schema's upgrade has made.");
	}
	if (strverscmp(schema, "pacemaker-4") < 0 &&
	    vrms_cib_property(editor->cib, "crmd-transition-delay") == NULL) {
		vrms_editor_record(editor, "crmd-transition-delay", "1s");
		VRMS_SETUP_DESCRIBE(editor->setup, "crmd-transition-delay in " VRMS_SETUP_RECORD
						   " makes crm wait for its changes.");
	}
}

int vrms_setup_plan_fixes(struct vrms_editor *editor)
{
	int members = vrms_cib_count_nodes(editor->setup->facts.cib, VRMS_CIB_NODE_MEMBER);

	fix_findings(editor, editor->setup->findings);
	if (vrms_cib_transition_delay_ms(editor->cib) == 0) {
		editor->why =
		    "Keep Pacemaker from sleeping for a second between a loss and the fence.";
		vrms_editor_property(editor, "transition-delay",
				     members > QUICK_RING_HOSTS ? "300ms" : "50ms");
	}
	make_crm_wait(editor);
	if (editor->setup->leaves_sick_hosts) {
		vrms_cib_edit_property(&editor->edit, VRMS_CIB_SICK_SET, NULL,
				       VRMS_CIB_SICK_PROPERTY, "true");
		vrms_setup_step(
		    editor->setup,
		    "Let VMs leave a host that has lost its storage or the guests' network.",
		    VRMS_CIB_SICK_SWITCH_ON, NULL);
	}
	if (vrms_cib_property(editor->cib, "migration-limit") == NULL) {
		editor->why = "Limit the migrations that share a host's link after a standby.";
		vrms_editor_property(editor, "migration-limit", "2");
	}
	return 0;
}
