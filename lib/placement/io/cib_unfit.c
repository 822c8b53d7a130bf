/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "placement/io/cib_unfit.h"

#include "common/alloc.h"
#include "common/field.h"
#include "common/format.h"
#include "common/word_list.h"
#include "placement/io/cib_exclusive.h"

#define PROPERTY "vrms-unfit-"

static const char RULE[] = "the host lacks something that the VM needs";

static json_t *read_record(const xmlNode *config)
{
	const xmlNode *set =
	    vrms_xml_find(config, "cluster_property_set", "id", VRMS_CIB_UNFIT_SET);
	json_t *unfit = json_object();

	VRMS_XML_FOR_EACH (pair, set, "nvpair") {
		const char *name = vrms_xml_get(pair, "name");
		char *ids VRMS_CLEANUP(vrms_freep) = vrms_xstrdup(vrms_xml_get(pair, "value"));
		char *rest = vrms_starts_with(name, PROPERTY) ? ids : NULL;

		while (rest != NULL) {
			json_t *vms = vrms_field_need(unfit, name + strlen(PROPERTY), json_object);

			vrms_field_set_bool(vms, strsep(&rest, " "), true);
		}
	}
	return unfit;
}

json_t *vrms_cib_unfit_read(const struct vrms_cib *cib)
{
	return read_record(vrms_cib_section(cib, "crm_config"));
}

bool vrms_cib_unfit_is_listed(const struct vrms_cib *cib)
{
	json_auto_t *unfit = vrms_cib_unfit_read(cib);

	VRMS_XML_FOR_EACH (location, vrms_cib_section(cib, "constraints"), "rsc_location") {
		const char *host = vrms_xml_get(location, "node") ?: "";
		json_t *vms = vrms_cib_is_rank(location) ? json_object_get(unfit, host) : NULL;

		VRMS_EACH_MEMBER (id, value, vms) {
			int vm = vrms_cib_find_resource(cib, id);
			int home = vm >= 0 ? vrms_cib_host(cib, vm) : VRMS_CIB_NONE;

			if (home >= 0 && home != vrms_cib_find_node(cib, host) &&
			    vrms_xml_search(location, "resource_ref", "id", id) != NULL) {
				return true;
			}
		}
	}
	return false;
}

void vrms_cib_unfit_write(struct vrms_cib_edit *edit, const json_t *unfit, bool has_lists)
{
	xmlNode *config = vrms_xml_child(edit->configuration, "crm_config");

	edit->changed |= vrms_cib_edit_remove(config, VRMS_CIB_UNFIT_SET) > 0;
	VRMS_EACH_MEMBER (host, vms, unfit) {
		char *ids VRMS_CLEANUP(vrms_freep) = NULL;
		size_t bytes;
		FILE *out = VRMS_ALLOCATED(open_memstream(&ids, &bytes));

		VRMS_EACH_MEMBER (id, value, vms) {
			fprintf(out, "%s%s", ftell(out) > 0 ? " " : "", id);
		}
		fclose(out);
		vrms_cib_edit_property(edit, VRMS_CIB_UNFIT_SET, NULL,
				       vrms_format(PROPERTY "%s", host).text, ids);
	}
	if (has_lists) {
		vrms_cib_edit_property(edit, VRMS_CIB_UNFIT_SET, NULL, VRMS_CIB_LISTS_OUTDATED,
				       "true");
	}
}

static void soften(struct vrms_draft_rule *rule)
{
	rule->spec.kind = VRMS_RULE_PREFER;
	rule->spec.score = -VRMS_CIB_INFINITY;
}

/* Adds one rule for those of the VMs that run, or for those that do not.  It may return NULL. */
static struct vrms_draft_rule *add_rule(struct vrms_draft *draft, const char *host,
					const json_t *vms, bool are_running)
{
	struct vrms_draft_rule *rule = NULL;

	VRMS_EACH_IN (vm, draft->vm, draft->vm_count) {
		if (!vrms_field_has(vms, vm->name) || vm->host == host) {
			continue;
		}
		bool runs = vm->host != NULL &&
			    vrms_draft_find_node(draft, vm->host)->state != VRMS_NODE_OFFLINE;

		if (runs != are_running) {
			continue;
		}
		if (rule == NULL) {
			rule = vrms_draft_add_rule(draft, RULE, 0, VRMS_RULE_DENY);
			vrms_draft_list_add(&rule->nodes, host);
		}
		vrms_draft_list_add(&rule->vms, vm->name);
	}
	return rule;
}

void vrms_draft_add_unfit(struct vrms_draft *draft, const struct vrms_cib *cib)
{
	json_auto_t *unfit = vrms_cib_unfit_read(cib);

	VRMS_EACH_IN (node, draft->node, draft->node_count) {
		const json_t *vms = json_object_get(unfit, node->name);
		struct vrms_draft_rule *rule = add_rule(draft, node->name, vms, false);

		if (rule != NULL) {
			soften(rule);
		}
		rule = add_rule(draft, node->name, vms, true);
		if (rule != NULL) {
			vrms_draft_note(draft, node->line,
					"%s as a host for %s%s; \"vrms doctor\" says what it lacks",
					node->name, rule->vms.name[0],
					rule->vms.count > 1 ? " and other VMs" : "");
		}
	}
}

bool vrms_draft_soften_unfit(struct vrms_draft *draft)
{
	bool has_any = false;

	VRMS_EACH_IN (rule, draft->rule, draft->rule_count) {
		if (rule->name == RULE) {
			soften(rule);
			has_any = true;
		}
	}
	return has_any;
}

static xmlNode *add_ban(struct vrms_cib_edit *edit, const char *host)
{
	xmlNode *ban = vrms_xml_add(vrms_cib_edit_section(edit, "constraints", "fencing-topology"),
				    "rsc_location", "id", vrms_format(PROPERTY "%s-ban", host).text,
				    "node", host, "score", "-INFINITY", NULL);

	edit->changed = true;
	return vrms_xml_add(ban, "resource_set", "id", vrms_format(PROPERTY "%s-vms", host).text,
			    NULL);
}

int vrms_cib_unfit_ban(char **text, const struct vrms_model *model, struct vrms_error *error)
{
	struct vrms_cib_edit edit VRMS_CLEANUP(vrms_cib_edit_done) = {0};

	if (strstr(*text, PROPERTY) == NULL) { /* This saves parsing a large CIB. */
		return 0;
	}
	int rc = vrms_cib_edit_open(&edit, *text, error);

	if (rc < 0) {
		return rc;
	}
	json_auto_t *unfit = read_record(vrms_xml_child(edit.configuration, "crm_config"));

	VRMS_EACH_MEMBER (host, vms, unfit) {
		int node = vrms_model_find_node(model, host);
		xmlNode *set = NULL;

		VRMS_EACH_MEMBER (id, value, vms) {
			int vm = vrms_model_find_vm(model, id);

			if (node >= 0 && vm >= 0 && !vrms_model_vm_is_allowed(model, vm, node)) {
				set = set ?: add_ban(&edit, host);
				vrms_xml_add(set, "resource_ref", "id", id, NULL);
			}
		}
	}
	if (!edit.changed) {
		return 0;
	}
	free(VRMS_TAKE(*text));
	return vrms_cib_edit_text(&edit, text, error);
}
