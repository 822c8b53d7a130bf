/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "backup/site/resource.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "backup/vm/cluster_config.h"
#include "backup/vm/config_file.h"
#include "common/alloc.h"
#include "common/xml_read.h"
#include "pacemaker/cib_allowed.h"
#include "pacemaker/cib_change.h"
#include "pacemaker/cib_definition.h"
#include "pacemaker/cib_edit.h"

#define CLAIMS "vrms-recover"

/* ---- Hosts */

static bool is_successor(const struct vrms_recovery_plan *plan, const char *host)
{
	for (size_t i = 0; i < plan->count; i++) {
		const struct vrms_recovery_section *section = plan->sections[i];

		if (section->kind == VRMS_RECOVERY_HOST && section->to != NULL &&
		    strcasecmp(section->to, host) == 0) {
			return true;
		}
	}
	return false;
}

static const char *guess_host(const struct vrms_recovery *recovery, const char *name)
{
	const struct vrms_cib *old = vrms_cluster_cib(recovery->site.cluster);
	const struct vrms_cib *cib = vrms_cluster_cib(recovery->cluster);

	if (cib == NULL || vrms_cib_find_node(cib, name) >= 0) {
		return name;
	}
	for (int i = 0; i < vrms_cib_node_count(cib); i++) {
		const char *host = vrms_cib_node(cib, i)->name;

		if (vrms_cib_find_node(old, host) < 0 && !is_successor(&recovery->plan, host)) {
			return host;
		}
	}
	return "";
}

static const char *map_host(struct vrms_recovery *recovery, const char *name)
{
	struct vrms_recovery_section *section =
	    vrms_recovery_plan_need(&recovery->plan, VRMS_RECOVERY_HOST, name);

	section->to = section->to ?: vrms_xstrdup(guess_host(recovery, name));
	return section->to;
}

void vrms_resource_guess_hosts(struct vrms_recovery *recovery)
{
	const struct vrms_cib *old = vrms_cluster_cib(recovery->site.cluster);

	for (int i = 0; i < vrms_cib_node_count(old); i++) {
		map_host(recovery, vrms_cib_node(old, i)->name);
	}
}

/* Returns false for a constraint that names hosts, none of which has a successor.  In a rule that
 * names several, the lost ones get a name that no host has. */
static bool map_hosts(struct vrms_recovery *recovery, xmlNode *constraint)
{
	bool names_host = false, has_successor = false;

	for (xmlNode *at = constraint; at != NULL; at = vrms_xml_walk(constraint, at)) {
		const char *attribute = vrms_xml_has(at, "attribute", "#uname") ? "value" : "node";
		const char *host = vrms_xml_get(at, attribute);

		if (host != NULL) {
			const char *to = map_host(recovery, host);

			names_host = true;
			has_successor = has_successor || to[0] != '\0';
			vrms_xml_set(at, attribute, to[0] != '\0' ? to : "lost.invalid");
		}
	}
	return has_successor || !names_host;
}

/* ---- Adapting */

static void take_constraints(struct vrms_recovery *recovery, struct vrms_recovery_vm *vm,
			     xmlNode *config)
{
	VRMS_XML_FOR_EACH (at, vrms_xml_child(config, "constraints"), NULL) {
		const char *id = vrms_xml_get(at, "id");

		if (id != NULL &&
		    vrms_recovery_plan_need(&recovery->plan, VRMS_RECOVERY_CONSTRAINT, id)
			->is_recovered &&
		    map_hosts(recovery, at)) {
			vrms_xml_add_copy(xmlDocGetRootElement(vm->constraints), at);
		}
		vrms_xml_remove(at);
	}
}

/* Returns what the old CIB says about a resource, and moves its constraints to vm->constraints. */
static int cut_out(struct vrms_recovery *recovery, struct vrms_recovery_vm *vm, const char *id,
		   xmlDoc **ret_config, struct vrms_error *error)
{
	char *text VRMS_CLEANUP(vrms_freep) =
	    vrms_cluster_config(recovery->site.cluster, vm->name, id);
	int rc = vrms_xml_read(text, strlen(text), "cib.xml", ret_config, error);

	if (rc == 0) {
		take_constraints(recovery, vm, xmlDocGetRootElement(*ret_config));
	}
	return rc;
}

/* The plan alone says whether the VM runs, and Pacemaker manages it in any case. */
static void set_role(const struct vrms_recovery_vm *vm, xmlNode *root)
{
	static const char *const replaced[] = {"target-role", "is-managed", "maintenance"};
	xmlNode *primitive = root;

	while (!vrms_xml_is_named(primitive, "primitive")) {
		primitive = vrms_xml_walk(root, primitive);
	}
	for (size_t i = 0; i < VRMS_COUNT_OF(replaced); i++) {
		xmlNode *pair;

		while (
		    (pair = vrms_cib_edit_find_pair(primitive, "meta_attributes", replaced[i]))) {
			vrms_xml_remove(pair);
		}
	}
	char *id VRMS_CLEANUP(vrms_freep) = vrms_xasprintf("%s-meta_attributes", vm->resource);
	xmlNode *set = vrms_xml_find(primitive, "meta_attributes", "id", id)
			   ?: vrms_xml_add(primitive, "meta_attributes", "id", id, NULL);

	vrms_cib_set_nvpair(set, NULL, "target-role",
			    vm->section->is_started ? "Started" : "Stopped");
}

int vrms_resource_adapt(struct vrms_recovery *recovery, struct vrms_recovery_vm *vm,
			struct vrms_error *error)
{
	const struct vrms_cib *old = vrms_cluster_cib(recovery->site.cluster);
	const struct vrms_cib_resource *resource =
	    vrms_cib_resource(old, vrms_cib_find_resource(old, vm->resource));
	xmlDoc *config VRMS_CLEANUP(xmlFreeDocp) = NULL;
	xmlDoc *group VRMS_CLEANUP(xmlFreeDocp) = NULL;

	vm->constraints = VRMS_ALLOCATED(vrms_xml_new("constraints"));
	int rc = cut_out(recovery, vm, vm->resource, &config, error);

	if (rc == 0 && resource->parent >= 0) {
		rc = cut_out(recovery, vm, vrms_cib_resource(old, resource->parent)->id, &group,
			     error);
	}
	if (rc < 0) {
		return rc;
	}
	set_role(vm, xmlDocGetRootElement(config));
	char *text VRMS_CLEANUP(vrms_freep) =
	    VRMS_ALLOCATED(vrms_xml_print(xmlDocGetRootElement(config), 0));

	rc = vrms_sanitize_cluster_config(&recovery->sanitizer,
					  vrms_cluster_cib(recovery->cluster) ?: old, text,
					  &vm->config, error);
	return rc < 0 ? rc : vrms_config_file_move(&vm->config, vm->definition_path, error);
}

/* ---- Writing */

/* A NULL host removes the claim. */
static void set_claim(struct vrms_cib_edit *edit, const struct vrms_recovery_vm *vm,
		      const char *host)
{
	char *name VRMS_CLEANUP(vrms_freep) = vrms_xasprintf(CLAIMS "-%s", vm->resource);

	vrms_cib_edit_property(edit, CLAIMS, name, name, host);
}

const char *vrms_resource_claimant(const struct vrms_cib *cib, const struct vrms_recovery_vm *vm)
{
	char *name VRMS_CLEANUP(vrms_freep) = vrms_xasprintf(CLAIMS "-%s", vm->resource);

	return vrms_cib_property(cib, name);
}

bool vrms_resource_exists(const struct vrms_cib *cib, const struct vrms_recovery_vm *vm)
{
	return vrms_cib_find_resource(cib, vm->resource) >= 0;
}

static int claim(const struct vrms_recovery *recovery, const struct vrms_cib *cib,
		 const struct vrms_recovery_vm *vm, struct vrms_cib_edit *edit,
		 struct vrms_error *error)
{
	const struct vrms_cib *checked = vrms_cluster_cib(recovery->cluster);

	if (strcmp(vrms_resource_claimant(cib, vm) ?: "",
		   vrms_resource_claimant(checked, vm) ?: "") != 0 ||
	    vrms_resource_exists(cib, vm) != vrms_resource_exists(checked, vm)) {
		return vrms_error_set(error, -EBUSY, "another host has begun to recover '%s'",
				      vm->name);
	}
	set_claim(edit, vm, recovery->here);
	return 0;
}

/* A constraint that names a missing resource is left for the VM that brings that resource.  One
 * that limits the probes has to wait until Pacemaker has found the guest. */
static void add_constraints(const struct vrms_cib *cib, const struct vrms_recovery_vm *vm,
			    bool is_last, struct vrms_cib_edit *edit)
{
	xmlNode *section = vrms_cib_edit_section(edit, "constraints", "fencing-topology");

	VRMS_XML_FOR_EACH (at, xmlDocGetRootElement(vm->constraints),
			   is_last ? NULL : "rsc_location") {
		if ((is_last || vrms_xml_get(at, "resource-discovery") == NULL) &&
		    vrms_xml_find(section, NULL, "id", vrms_xml_get(at, "id")) == NULL &&
		    vrms_cluster_config_missing_resource(cib, at, "") == NULL) {
			vrms_xml_add_copy(section, at);
			edit->changed = true;
		}
	}
}

/* Without a probe on the guest's host, Pacemaker would start it a second time. */
static int check_probed(const struct vrms_cib *cib, const struct vrms_recovery_vm *vm,
			struct vrms_error *error)
{
	int node = vrms_cib_find_node(cib, vm->section->host);

	if (vm->section->is_started && node >= 0 &&
	    !vrms_cib_is_discovered(cib, vrms_cib_find_resource(cib, vm->resource), node)) {
		return vrms_error_set(
		    error, -EPERM,
		    "Pacemaker would not look for '%s' on %s: check resource-discovery "
		    "and enable-startup-probes",
		    vm->name, vm->section->host);
	}
	return 0;
}

static void replace(char **text, char *changed)
{
	if (changed != NULL) {
		free(*text);
		*text = changed;
	}
}

static int add_resources(struct vrms_recovery_vm *const *vms, size_t count, char **cib,
			 struct vrms_error *error)
{
	for (size_t i = 0; i < count; i++) {
		char *merged = NULL;
		bool sets_managed;
		int rc =
		    vrms_cluster_config_merge(*cib, vms[i]->config, &merged, &sets_managed, error);

		if (rc < 0) {
			return vrms_error_wrap(error, rc, "%s", vms[i]->name);
		}
		replace(cib, merged);
	}
	return 0;
}

int vrms_resource_edit(const struct vrms_recovery *recovery, enum vrms_resource_step step,
		       struct vrms_recovery_vm *const *vms, size_t count, char **cib,
		       struct vrms_error *error)
{
	struct vrms_cib_edit edit VRMS_CLEANUP(vrms_cib_edit_done) = {0};
	struct vrms_cib *now VRMS_CLEANUP(vrms_cib_freep) = NULL;
	char *changed = NULL;
	int rc = step == VRMS_RESOURCE_ADD ? add_resources(vms, count, cib, error) : 0;

	if (rc < 0) {
		return rc;
	}
	rc = vrms_cib_read(*cib, strlen(*cib), "CIB", &now, error);
	if (rc == 0) {
		rc = vrms_cib_edit_open(&edit, *cib, error);
	}
	for (size_t i = 0; i < count && rc == 0; i++) {
		if (step == VRMS_RESOURCE_CLAIM) {
			rc = claim(recovery, now, vms[i], &edit, error);
		} else if (step == VRMS_RESOURCE_ADD) {
			rc = check_probed(now, vms[i], error);
			add_constraints(now, vms[i], false, &edit);
		} else {
			add_constraints(now, vms[i], true, &edit);
			set_claim(&edit, vms[i], NULL);
		}
	}
	if (rc < 0) {
		return rc;
	}
	rc = vrms_cib_edit_text(&edit, &changed, error);
	replace(cib, changed);
	return rc;
}

struct change {
	const struct vrms_recovery *recovery;
	enum vrms_resource_step step;
	struct vrms_recovery_vm *const *vms;
	size_t count;
};

static int edit_live(void *context, const char *before, char **ret_after, struct vrms_error *error)
{
	const struct change *change = context;
	struct vrms_cib *cib VRMS_CLEANUP(vrms_cib_freep) = NULL;
	char *text VRMS_CLEANUP(vrms_freep) = vrms_xstrdup(before);
	int rc = vrms_cib_read(before, strlen(before), "CIB", &cib, error);

	if (rc < 0) {
		return rc;
	}
	if (vrms_cib_definition_disturbs_migration(cib)) {
		return -EINPROGRESS;
	}
	rc = vrms_resource_edit(change->recovery, change->step, change->vms, change->count, &text,
				error);
	if (rc == 0 && strcmp(text, before) != 0) {
		*ret_after = VRMS_TAKE(text);
	}
	return rc;
}

int vrms_resource_write(const struct vrms_recovery *recovery, enum vrms_resource_step step,
			struct vrms_recovery_vm *const *vms, size_t count, struct vrms_error *error)
{
	struct change change = {recovery, step, vms, count};

	for (;;) {
		int rc = vrms_cib_commit(&(struct vrms_cib_commit){edit_live, &change}, error);

		if (rc != -EINPROGRESS) {
			return rc;
		}
		rc = vrms_recovery_pause(recovery, error);
		if (rc < 0) {
			return rc;
		}
	}
}
