/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/vm/vm_obstacle.h"

#include <errno.h>
#include <strings.h>

#include "common/xml.h"

enum { CLONE_DEPTH_MAX = 8 }; /* ends a loop of constraints */

/* A top-level resource, and the node that is the source of the migration. */
struct subject {
	const struct vrms_cib *cib;
	int resource, node;
};

static const xmlNode *constraints_of(const struct subject *subject)
{
	return vrms_cib_section(subject->cib, "constraints");
}

static int find_subject(void *context, int resource)
{
	const struct subject *subject = context;

	return vrms_cib_resource(subject->cib, resource)->top == subject->resource ? -EEXIST : 0;
}

/* Does the attribute name the resource or a member of it, be it through a tag or a template? */
static bool names(struct subject *subject, const xmlNode *element, const char *attribute)
{
	return vrms_cib_each_named(subject->cib, vrms_xml_get(element, attribute), find_subject,
				   subject) < 0;
}

static bool is_in_set(struct subject *subject, const xmlNode *constraint)
{
	for (const xmlNode *at = constraint; at != NULL; at = vrms_xml_walk(constraint, at)) {
		if (vrms_xml_is_named(at, "resource_ref") && names(subject, at, "id")) {
			return true;
		}
	}
	return false;
}

static int64_t score_of(const xmlNode *element, int64_t fallback)
{
	return vrms_cib_score_or(vrms_xml_get(element, "score"), fallback);
}

/* ---- location constraints */

/* Can this location constraint apply to the resource?  Every rsc-pattern is assumed to match. */
static bool may_locate(struct subject *subject, const xmlNode *constraint)
{
	return vrms_xml_is_named(constraint, "rsc_location") &&
	       (vrms_xml_get(constraint, "rsc-pattern") != NULL ||
		names(subject, constraint, "rsc") || is_in_set(subject, constraint));
}

static bool names_source(const struct subject *subject, const xmlNode *location)
{
	return vrms_cib_find_node(subject->cib, vrms_xml_get(location, "node")) == subject->node;
}

/* Can the constraint give the source a score below the limit?  A rule that cannot be evaluated is
 * taken to hold. */
static bool may_score_below(const struct subject *subject, const xmlNode *location, int64_t limit)
{
	VRMS_XML_FOR_EACH (rule, location, "rule") {
		bool holds;

		if (score_of(rule, -VRMS_CIB_INFINITY) < limit &&
		    (vrms_cib_rule_holds(subject->cib, rule, subject->node, &holds) < 0 || holds)) {
			return true;
		}
	}
	return names_source(subject, location) && score_of(location, -VRMS_CIB_INFINITY) < limit;
}

/* Is the constraint, or one of its sets or rules, limited to a role or to a time? */
static bool is_conditional(const xmlNode *location)
{
	for (const xmlNode *at = location; at != NULL; at = vrms_xml_walk(location, at)) {
		if (vrms_xml_get(at, "role") != NULL || vrms_xml_is_named(at, "lifetime")) {
			return true;
		}
	}
	return false;
}

static bool surely_covers_source(struct subject *subject, const xmlNode *location)
{
	if (vrms_xml_get(location, "rsc-pattern") != NULL || is_conditional(location)) {
		return false;
	}
	VRMS_XML_FOR_EACH (rule, location, "rule") {
		bool holds;

		if (vrms_cib_rule_holds(subject->cib, rule, subject->node, &holds) == 0 && holds) {
			return true;
		}
	}
	return names_source(subject, location);
}

/* See pcmk__probe_rsc_on_node() in Pacemaker's lib/pacemaker/pcmk_sched_probes.c. */
static bool is_discovered(struct subject *subject)
{
	bool is_exclusive = false, is_source_listed = false;

	VRMS_XML_FOR_EACH (at, constraints_of(subject), NULL) {
		const char *discovery = vrms_xml_get(at, "resource-discovery") ?: "always";

		if (strcasecmp(discovery, "always") == 0 || !may_locate(subject, at)) {
			continue;
		}
		if (strcasecmp(discovery, "exclusive") == 0) {
			is_exclusive = true;
			is_source_listed = is_source_listed || surely_covers_source(subject, at);
		} else if (may_score_below(subject, at, INT64_MAX)) {
			return false;
		}
	}
	return !is_exclusive || is_source_listed;
}

bool vrms_vm_is_probe_certain(const struct vrms_cib *cib, int resource, int node)
{
	return resource != VRMS_CIB_NONE && node != VRMS_CIB_NONE &&
	       vrms_cib_is_true(vrms_cib_property(cib, "enable-startup-probes"), true) &&
	       is_discovered(&(struct subject){cib, vrms_cib_resource(cib, resource)->top, node});
}

/* ---- what the VM depends on */

static bool is_optional_order(const xmlNode *constraint)
{
	return vrms_xml_is_named(constraint, "rsc_order") &&
	       (vrms_xml_has(constraint, "kind", "Optional") ||
		(vrms_xml_get(constraint, "kind") == NULL && score_of(constraint, 1) == 0));
}

static bool are_members_healthy(const struct subject *clone)
{
	for (int i = clone->resource; i < vrms_cib_resource_count(clone->cib) &&
				      vrms_cib_resource(clone->cib, i)->top == clone->resource;
	     i++) {
		if (vrms_cib_resource(clone->cib, i)->kind != VRMS_CIB_PRIMITIVE) {
			continue;
		}
		struct vrms_cib_run run = vrms_cib_run(clone->cib, i, clone->node);

		if (!run.is_running || run.is_busy || run.is_stuck ||
		    vrms_cib_is_stopped(clone->cib, i) ||
		    vrms_cib_failures(clone->cib, i, clone->node) > 0) {
			return false;
		}
	}
	return true;
}

/* Does nothing but a constraint threaten the clone's instance on the source? */
static bool is_steady_clone(const struct subject *clone)
{
	const struct vrms_cib *cib = clone->cib;
	const struct vrms_cib_node *source = vrms_cib_node(cib, clone->node);

	return vrms_cib_resource(cib, clone->resource)->kind == VRMS_CIB_CLONE &&
	       !source->is_standby && !source->is_unhealthy &&
	       vrms_cib_is_true(vrms_cib_property(cib, "symmetric-cluster"), true) &&
	       !vrms_cib_is_promotable(cib, clone->resource) &&
	       vrms_cib_meta(cib, clone->resource, "clone-max") == NULL &&
	       vrms_cib_meta(cib, clone->resource, "clone-min") == NULL &&
	       !vrms_cib_is_true(vrms_cib_meta(cib, clone->resource, "globally-unique"), false) &&
	       are_members_healthy(clone);
}

/* The name of what the constraint makes the resource wait for or run with, or NULL. */
static const char *needed_by(struct subject *subject, const xmlNode *constraint)
{
	if (names(subject, constraint, "then")) {
		return vrms_xml_get(constraint, "first");
	}
	return names(subject, constraint, "rsc") ? vrms_xml_get(constraint, "with-rsc") : NULL;
}

/* Resource sets and tickets are not analysed, so a constraint that names the resource in one of
 * these ways counts as an obstacle. */
static bool is_opaque(struct subject *subject, const xmlNode *constraint)
{
	return !vrms_xml_is_named(constraint, "rsc_location") &&
	       (is_in_set(subject, constraint) ||
		(vrms_xml_is_named(constraint, "rsc_ticket") && names(subject, constraint, "rsc")));
}

/* Is this the id of a clone whose instance stays on the source, together with all that it depends
 * on? */
static bool stays(const struct subject *dependent, const char *id, int depth)
{
	const struct vrms_cib *cib = dependent->cib;
	struct subject clone = {cib, vrms_cib_find_resource(cib, id), dependent->node};

	if (clone.resource == VRMS_CIB_NONE || depth == CLONE_DEPTH_MAX ||
	    !is_steady_clone(&clone) || !is_discovered(&clone)) {
		return false;
	}
	/* A clone that is not interleaved restarts whenever a clone that it depends on starts on
	 * any node. */
	bool is_interleaved =
	    vrms_cib_is_true(vrms_cib_meta(cib, clone.resource, "interleave"), false);

	VRMS_XML_FOR_EACH (at, constraints_of(&clone), NULL) {
		const char *needed = needed_by(&clone, at);

		if (is_optional_order(at)) {
			continue;
		}
		if (is_opaque(&clone, at) ||
		    (may_locate(&clone, at) && may_score_below(&clone, at, 0))) {
			return false;
		}
		if (needed != NULL &&
		    (!is_interleaved || score_of(at, 0) < 0 || !stays(&clone, needed, depth + 1))) {
			return false;
		}
	}
	return true;
}

/* ---- the VM */

static const char *check_constraint(struct subject *vm, const xmlNode *constraint)
{
	bool is_primary = names(vm, constraint, "with-rsc") || names(vm, constraint, "first");
	const char *needed = needed_by(vm, constraint);

	if (is_optional_order(constraint) && names(vm, constraint, "first") && needed == NULL) {
		return NULL;
	}
	if (is_opaque(vm, constraint)) {
		return "a resource set or a ticket constraint names it";
	}
	if (!is_primary && needed == NULL) {
		return NULL;
	}
	if (vrms_xml_is_named(constraint, "rsc_colocation") && score_of(constraint, 0) < 0) {
		/* Before the probe, Pacemaker could start the other resource beside the VM. */
		bool is_source_closed = vrms_cib_node(vm->cib, vm->node)->is_standby &&
					vrms_xml_get(constraint, "node-attribute") == NULL;

		return score_of(constraint, 0) > -VRMS_CIB_INFINITY || is_source_closed
			   ? NULL
			   : "a resource that must not run beside it could be started here";
	}
	if (is_primary) {
		return "another resource depends on it";
	}
	return stays(vm, needed, 0) ? NULL : "a resource that it depends on may be stopped here";
}

static bool is_container(const struct subject *vm, const char *id)
{
	for (int i = 0; i < vrms_cib_resource_count(vm->cib); i++) {
		if (strcmp(vrms_cib_meta(vm->cib, i, "container") ?: "", id) == 0) {
			return true;
		}
	}
	return vrms_cib_meta(vm->cib, vm->resource, "remote-node") != NULL;
}

static const char *find_obstacle(struct subject *vm)
{
	const struct vrms_cib_node *source = vrms_cib_node(vm->cib, vm->node);
	const struct vrms_cib_resource *resource = vrms_cib_resource(vm->cib, vm->resource);

	/* A remote host that loses its connection is fenced, or probed after the next connection.
	 * A planned stop of the connection waits for the probe (apply_remote_ordering() in
	 * lib/pacemaker/pcmk_sched_remote.c). */
	if (source->kind == VRMS_CIB_NODE_GUEST) {
		return "this host is a guest node";
	}
	if (source->state == NULL || !source->is_online || source->is_leaving) {
		return "this host is leaving the cluster";
	}
	if (resource->parent != VRMS_CIB_NONE || is_container(vm, resource->id)) {
		return "it is a guest node, or a member of a group or clone";
	}
	if (!vrms_vm_is_probe_certain(vm->cib, vm->resource, vm->node)) {
		return "Pacemaker might not probe it on this host";
	}
	VRMS_XML_FOR_EACH (at, constraints_of(vm), NULL) {
		const char *obstacle = check_constraint(vm, at);

		if (obstacle != NULL) {
			return obstacle;
		}
	}
	return NULL;
}

const char *vrms_vm_hold_obstacle_in(const struct vrms_cib *cib, int resource, int node)
{
	if (resource == VRMS_CIB_NONE || node == VRMS_CIB_NONE) {
		return "the CIB lacks the resource or this host";
	}
	return find_obstacle(&(struct subject){cib, resource, node});
}

const char *vrms_vm_hold_obstacle(const char *cib_text, const char *resource, const char *node)
{
	struct vrms_cib *cib VRMS_CLEANUP(vrms_cib_freep) = NULL;

	if (cib_text == NULL ||
	    vrms_cib_read(cib_text, strlen(cib_text), "cibadmin", &cib, NULL) < 0) {
		return "the CIB cannot be read";
	}
	return vrms_vm_hold_obstacle_in(cib, vrms_cib_find_resource(cib, resource),
					vrms_cib_find_node(cib, node));
}
