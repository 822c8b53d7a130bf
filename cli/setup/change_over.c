/* Changes the agent of running VMs from ocf:heartbeat:VirtualDomain to ocf:vrms:VirtualMachine, and
 * back.
 *
 * Pacemaker restarts a resource whose agent differs from that in its history
 * (process_rsc_history() of Pacemaker).  So the agent changes in maintenance-mode, which ends
 * only after Pacemaker has probed the VMs anew and its scheduler would leave them alone.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <errno.h>

#include "cli/setup/leave_cib.h"
#include "cli/setup/setup.h"
#include "common/alloc.h"
#include "common/printable.h"
#include "common/text.h"
#include "hypervisor/domain_xml.h"
#include "hypervisor/inventory.h"
#include "lvm/group.h"
#include "pacemaker/cib_allowed.h"
#include "pacemaker/cib_definition.h"
#include "pacemaker/cib_vm_settings.h"

#define OLD "VirtualDomain"
#define NEW "VirtualMachine"
/* Until the probes have worked, this property lists what the current change-over has changed. */
#define UNTRIED VRMS_SETUP_CHANGE_OVER "-untried"

enum { OCF_SUCCESS = 0, OCF_NOT_RUNNING = 7 };

static bool has_agent(const xmlNode *element, const char *provider, const char *type)
{
	return (vrms_xml_is_named(element, "primitive") ||
		vrms_xml_is_named(element, "template")) &&
	       vrms_xml_has(element, "provider", provider) && vrms_xml_has(element, "type", type);
}

/* Returns the first primitive or template below the element that has the agent, or NULL. */
static xmlNode *find_agent(const xmlNode *root, const char *provider, const char *type)
{
	const xmlNode *at = root;

	while (at != NULL && !has_agent(at, provider, type)) {
		at = vrms_xml_walk(root, at);
	}
	return (xmlNode *)at;
}

bool vrms_setup_can_change_over(const struct vrms_cib *cib)
{
	return find_agent(vrms_cib_section(cib, "resources"), "heartbeat", OLD) != NULL;
}

/* ---- defaults that a rule chooses by the agent */

static bool is_open_or(const xmlNode *expression, const char *name, const char *value)
{
	return vrms_xml_get(expression, name) == NULL || vrms_xml_has(expression, name, value);
}

static bool chooses_only_old_agent(const xmlNode *at)
{
	return vrms_xml_is_named(at, "rsc_expression") &&
	       !vrms_cib_edit_begins(at->parent, VRMS_SETUP_CHANGE_OVER) &&
	       is_open_or(at, "class", "ocf") && is_open_or(at, "provider", "heartbeat") &&
	       is_open_or(at, "type", OLD) &&
	       (vrms_xml_get(at, "provider") != NULL || vrms_xml_get(at, "type") != NULL);
}

/* Replaces the expression by a rule that also holds for the new agent.  The expression itself
 * stays, because it may choose other resources too. */
static void widen(xmlNode *expression)
{
	const char *id =
	    VRMS_SETUP_TEXT(VRMS_SETUP_CHANGE_OVER "-%s", vrms_xml_get(expression, "id"));
	xmlNode *rule = vrms_xml_add(expression->parent, "rule", "id", id, "boolean-op", "or",
				     "score", vrms_xml_get(expression->parent, "score"), NULL);

	xmlAddChild(rule, xmlReplaceNode(expression, rule));
	vrms_xml_add(rule, "rsc_expression", "id", VRMS_SETUP_TEXT("%s-new", id), "class", "ocf",
		     "type", NEW, "provider",
		     vrms_xml_get(expression, "provider") != NULL ? "vrms" : NULL, NULL);
}

static void narrow_rules(xmlNode *parent)
{
	VRMS_XML_FOR_EACH (at, parent, NULL) {
		if (vrms_xml_is_named(at, "rule") &&
		    vrms_cib_edit_begins(at, VRMS_SETUP_CHANGE_OVER)) {
			xmlFreeNode(xmlReplaceNode(at, vrms_xml_child(at, NULL)));
		} else {
			narrow_rules(at);
		}
	}
}

/* ---- the changes of the CIB */

static const char *ids_in(const xmlNode *set, const char *name)
{
	return vrms_xml_get(vrms_cib_nvpair(set, name), "value") ?: "";
}

static void add_id(xmlNode *set, const char *name, const char *id)
{
	const char *ids = ids_in(set, name);

	vrms_cib_set_nvpair(set, VRMS_SETUP_TEXT("%s_ids", name), name,
			    VRMS_SETUP_TEXT("%s%s%s", ids, ids[0] != '\0' ? " " : "", id));
}

static int change_forward(struct vrms_cib_edit *edit, FILE *out, struct vrms_error *error)
{
	xmlNode *root = edit->configuration, *at;
	xmlNode *set = vrms_leave_find(edit, VRMS_SETUP_CHANGE_OVER);

	if (find_agent(root, "heartbeat", OLD) == NULL) {
		return 0;
	}
	int rc = vrms_leave_check_paused(edit, error);

	if (rc < 0) {
		return rc;
	}
	set = set
		  ?: vrms_xml_add(vrms_cib_edit_section(edit, "crm_config", "nodes"),
				  "cluster_property_set", "id", VRMS_SETUP_CHANGE_OVER, NULL);
	while ((at = find_agent(root, "heartbeat", OLD)) != NULL) {
		const char *id = vrms_xml_get(at, "id");

		fprintf(out, "%s: change to ocf:vrms:" NEW "\n", id);
		vrms_xml_set(at, "provider", "vrms");
		vrms_xml_set(at, "type", NEW);
		add_id(set, VRMS_SETUP_CHANGE_OVER, id);
		add_id(set, UNTRIED, id);
	}
	for (at = root; at != NULL; at = vrms_xml_walk(root, at)) {
		if (chooses_only_old_agent(at)) {
			fprintf(out, "%s: let the rule choose " NEW " too\n",
				vrms_xml_get(at, "id"));
			widen(at);
		}
	}
	edit->changed = true;
	return 0;
}

/* With VirtualDomain only the meta attribute can hold a setting (pacemaker/cib_vm_settings.h). */
static void keep_setting(xmlNode *resource, const char *attribute)
{
	xmlNode *pair = vrms_cib_edit_find_pair(resource, "instance_attributes",
						VRMS_CIB_SETTING_PARAM(attribute));

	if (pair == NULL) {
		return;
	}
	if (vrms_cib_edit_find_pair(resource, "meta_attributes", attribute) == NULL) {
		const xmlNode *role =
		    vrms_cib_edit_find_pair(resource, "meta_attributes", "target-role");
		xmlNode *set = role != NULL ? role->parent
					    : vrms_xml_add(resource, "meta_attributes", "id",
							   vrms_xml_get(pair, "id"), NULL);

		vrms_cib_set_nvpair(set, NULL, attribute, vrms_xml_get(pair, "value") ?: "");
	}
	vrms_xml_remove(pair);
}

/* `element` is a primitive or a template. */
static void keep_settings(const struct vrms_cib_edit *edit, const xmlNode *element)
{
	for (const xmlNode *at = edit->configuration; at != NULL;
	     at = vrms_xml_walk(edit->configuration, at)) {
		if (at == element || vrms_xml_has(at, "template", vrms_xml_get(element, "id"))) {
			keep_setting((xmlNode *)at, "vrms-backup");
			keep_setting((xmlNode *)at, "vrms-balance");
		}
	}
}

/* Gives the old agent back to the resources and templates that the property `name` lists. */
static int take_back(struct vrms_cib_edit *edit, const char *name, FILE *out,
		     struct vrms_error *error)
{
	xmlNode *set = vrms_leave_find(edit, VRMS_SETUP_CHANGE_OVER);
	int rc = set != NULL ? vrms_leave_check_paused(edit, error) : 0;

	if (rc < 0 || set == NULL) {
		return rc;
	}
	char *ids VRMS_CLEANUP(vrms_freep) = vrms_xstrdup(ids_in(set, name));
	bool is_all = strcmp(ids, ids_in(set, VRMS_SETUP_CHANGE_OVER)) == 0;

	for (char *rest = ids; rest != NULL;) {
		xmlNode *at = vrms_leave_find(edit, strsep(&rest, " "));

		if (has_agent(at, "vrms", NEW)) {
			keep_settings(edit, at);
			vrms_leave_agent(edit, at, out);
		}
	}
	/* VMs that were made with the new agent keep their defaults. */
	if (find_agent(edit->configuration, "vrms", NEW) == NULL) {
		narrow_rules(edit->configuration);
	}
	vrms_xml_remove(is_all ? set : vrms_cib_nvpair(set, name));
	edit->changed = true;
	return 0;
}

static int change_back(struct vrms_cib_edit *edit, FILE *out, struct vrms_error *error)
{
	return take_back(edit, VRMS_SETUP_CHANGE_OVER, out, error);
}

/* A failure leaves the VMs of an earlier change-over alone, which may rely on the new agent. */
static int change_untried_back(struct vrms_cib_edit *edit, FILE *out, struct vrms_error *error)
{
	return take_back(edit, UNTRIED, out, error);
}

static int accept_and_resume(struct vrms_cib_edit *edit, FILE *out, struct vrms_error *error)
{
	vrms_xml_remove(vrms_cib_nvpair(vrms_leave_find(edit, VRMS_SETUP_CHANGE_OVER), UNTRIED));
	return vrms_leave_resume(edit, out, error);
}

static int check_probe(const struct vrms_cib *cib, int vm, int node, struct vrms_error *error)
{
	VRMS_XML_FOR_EACH (op, vrms_cib_history(cib, vm, node), "lrm_rsc_op") {
		int64_t code = vrms_value_number(vrms_xml_get(op, "rc-code"), -1);

		if (code != OCF_SUCCESS && code != OCF_NOT_RUNNING &&
		    vrms_cib_may_run(cib, vm, node)) {
			return vrms_error_set(error, -EBUSY,
					      "the probe of %s has failed on %s (%s)",
					      vrms_cib_resource(cib, vm)->id,
					      vrms_cib_node(cib, node)->name,
					      vrms_xml_get(op, "exit-reason")
						  ?: "is vrms-agents installed there?");
		}
	}
	return 0;
}

/* A host on which the new agent fails would be lost for the fail-over, and nothing would show it.
 */
static int resume_if_probed(struct vrms_cib_edit *edit, FILE *out, struct vrms_error *error)
{
	struct vrms_cib *cib VRMS_CLEANUP(vrms_cib_freep) = NULL;
	int rc = vrms_cib_from_tree(edit->root, "CIB", &cib, error);

	for (int vm = 0; rc == 0 && vm < vrms_cib_resource_count(cib); vm++) {
		bool is_new = vrms_value_is(vrms_cib_resource(cib, vm)->type, NEW);

		for (int node = 0; rc == 0 && is_new && node < vrms_cib_node_count(cib); node++) {
			if (vrms_cib_node(cib, node)->kind != VRMS_CIB_NODE_GUEST) {
				rc = check_probe(cib, vm, node, error);
			}
		}
	}
	vrms_cib_free(VRMS_TAKE(cib));
	return rc < 0 ? rc : accept_and_resume(edit, out, error);
}

/* ---- planning */

/* Returns the name of a default that the resource has in only one of the CIBs, or NULL. */
static const char *find_other_default(const struct vrms_cib *before, const struct vrms_cib *after,
				      int resource)
{
	static const char *const ops[] = {"start", "stop", "monitor", "migrate_to", "migrate_from"};
	const xmlNode *root = vrms_cib_section(before, "rsc_defaults");

	for (const xmlNode *at = root; at != NULL; at = vrms_xml_walk(root, at)) {
		const char *name =
		    vrms_xml_is_named(at, "nvpair") ? vrms_xml_get(at, "name") : NULL;

		if (name != NULL && strcmp(vrms_cib_meta(before, resource, name) ?: "",
					   vrms_cib_meta(after, resource, name) ?: "") != 0) {
			return name;
		}
	}
	for (size_t i = 0; i < VRMS_COUNT_OF(ops); i++) {
		if (vrms_cib_op(before, resource, ops[i]).timeout_ms !=
		    vrms_cib_op(after, resource, ops[i]).timeout_ms) {
			return VRMS_SETUP_TEXT("time-out of %s", ops[i]);
		}
	}
	return NULL;
}

/* Returns a disk of the VM that only the new agent activates, or NULL. */
static const char *find_volume(const char *path)
{
	struct vrms_inventory inventory VRMS_CLEANUP(vrms_inventory_done) = {0};
	char *xml VRMS_CLEANUP(vrms_freep) = NULL;

	if (path == NULL || vrms_text_read(path, VRMS_DOMAIN_XML_BYTES_MAX, &xml, NULL, NULL) < 0 ||
	    vrms_inventory_read(&inventory, xml, path, NULL, NULL) < 0) {
		return NULL;
	}
	VRMS_EACH_ITEM (item, &inventory) {
		if (vrms_lv_is(item->name)) {
			return VRMS_SETUP_TEXT("%s", item->name);
		}
	}
	return NULL;
}

static int check_resource(struct vrms_setup *setup, const struct vrms_cib *after, int resource)
{
	const struct vrms_cib *before = setup->facts.cib;
	const struct vrms_cib_resource *of = vrms_cib_resource(after, resource);
	const char *name = find_other_default(before, after, resource);

	if (name != NULL) {
		return vrms_error_set(setup->error, -EBUSY,
				      "by an rsc_expression in the defaults, %s would get another "
				      "%s; set its present value on that resource first",
				      of->id, name);
	}
	const char *volume = vrms_value_is(of->type, OLD)
				 ? find_volume(vrms_cib_definition_path(before, resource))
				 : NULL;

	if (volume != NULL) {
		return vrms_error_set(setup->error, -EBUSY,
				      "%s uses the volume %s, which " OLD " does not activate; "
				      "move that disk into a file first",
				      of->id, vrms_printable(volume).text);
	}
	/* If the probes found a VM missing, the maintenance could not end. */
	const struct vrms_setup_vm vm = vrms_setup_locate(setup, of->id);

	if (vm.conflict != NULL && vrms_value_is(of->type, NEW) &&
	    !vrms_value_is(vrms_cib_resource(before, resource)->type, NEW)) {
		return vrms_error_set(setup->error, -EBUSY,
				      "Pacemaker has %s on %s, but %s; run \"%s\" first", of->id,
				      vm.host ?: "no host", vm.conflict,
				      VRMS_SETUP_SHELL("crm_resource --refresh -r %s", of->id));
	}
	return 0;
}

/* Checks each resource, and gives the history the agents that the probes will record. */
static int foresee(struct vrms_setup *setup, struct vrms_cib_edit *edit)
{
	struct vrms_cib *cib VRMS_CLEANUP(vrms_cib_freep) = NULL;
	const char *text = VRMS_SETUP_XML(edit->root);
	int rc = vrms_cib_read(text, strlen(text), "CIB", &cib, setup->error);

	for (int i = 0; rc == 0 && i < vrms_cib_resource_count(cib); i++) {
		rc = check_resource(setup, cib, i);
	}
	if (rc < 0) {
		return rc;
	}
	for (xmlNode *at = edit->root; at != NULL; at = vrms_xml_walk(edit->root, at)) {
		const char *id =
		    vrms_xml_is_named(at, "lrm_resource") ? vrms_xml_get(at, "id") : NULL;
		int vm = vrms_cib_find_resource(cib, id);

		if (vm >= 0 && vrms_cib_is_vm(cib, vm)) {
			vrms_xml_set(at, "provider", vrms_cib_resource(cib, vm)->provider);
			vrms_xml_set(at, "type", vrms_cib_resource(cib, vm)->type);
		}
	}
	return 0;
}

static int edit_copy(struct vrms_setup *setup, struct vrms_cib_edit *edit, bool is_back, FILE *out)
{
	vrms_leave_change *const changes[] = {vrms_leave_begin_maintenance,
					      is_back ? change_back : change_forward,
					      accept_and_resume};
	int rc = vrms_cib_edit_open(edit, setup->before, setup->error);

	for (size_t i = 0; rc == 0 && i < VRMS_COUNT_OF(changes); i++) {
		rc = changes[i](edit, out, setup->error);
	}
	return rc < 0 ? rc : foresee(setup, edit);
}

int vrms_setup_plan_change_over(struct vrms_setup *setup, bool is_back)
{
	struct vrms_cib_edit edit VRMS_CLEANUP(vrms_cib_edit_done) = {0};
	char *text VRMS_CLEANUP(vrms_freep) = NULL;
	bool has_work = is_back
			    ? vrms_cib_property(setup->facts.cib, VRMS_SETUP_CHANGE_OVER) != NULL
			    : vrms_setup_can_change_over(setup->facts.cib);
	size_t size;

	if (!has_work && !vrms_leave_is_paused(setup->before)) {
		return 0;
	}
	VRMS_EACH_NODE (node, setup->facts.cib) {
		if (!is_back && node->kind != VRMS_CIB_NODE_GUEST && !node->is_online) {
			return vrms_error_set(
			    setup->error, -EHOSTDOWN,
			    "%s is offline, so the new agent cannot be tried there", node->name);
		}
	}
	FILE *out = VRMS_ALLOCATED(open_memstream(&text, &size));
	int rc = edit_copy(setup, &edit, is_back, out);

	fclose(out);
	if (rc < 0) {
		return rc;
	}
	for (char *rest, *line = strtok_r(text, "\n", &rest); line != NULL;
	     line = strtok_r(NULL, "\n", &rest)) {
		VRMS_SETUP_DESCRIBE(setup, "%s", line);
	}
	setup->after = VRMS_SETUP_XML(edit.root);
	/* The way back may translate parameters, which only the real probes can put into the
	 * history. */
	return is_back ? 0 : vrms_setup_simulate(setup);
}

/* ---- applying */

static int take_steps(vrms_leave_change *change, bool *ret_is_paused, struct vrms_error *error)
{
	const struct vrms_leave_step steps[] = {
	    {vrms_leave_begin_maintenance},
	    {change},
	    {change == change_forward ? resume_if_probed : vrms_leave_resume, .probes_first = true},
	};

	return vrms_leave_take_steps(steps, VRMS_COUNT_OF(steps), ret_is_paused, error);
}

int vrms_setup_apply_change_over(struct vrms_setup *setup, bool is_back)
{
	struct vrms_error why;
	bool is_paused;
	int rc = take_steps(is_back ? change_back : change_forward, &is_paused, setup->error);

	if (rc < 0 && is_paused && !is_back) {
		printf("The change-over is taken back: %s.\n",
		       vrms_printable(setup->error->text).text);
		if (take_steps(change_untried_back, &is_paused, &why) == 0) {
			return vrms_error_wrap(setup->error, rc, "the VMs use " OLD " again");
		}
		*setup->error = why;
	}
	if (rc < 0 && is_paused) {
		return vrms_error_wrap(setup->error, rc,
				       "the cluster stays in maintenance-mode until "
				       "\"vrms setup --change-over --undo\" succeeds");
	}
	return rc;
}
