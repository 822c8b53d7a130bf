/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "placement/io/cib_exclusive.h"

#include "common/field.h"
#include "common/format.h"
#include "pacemaker/cib_edit.h"
#include "pacemaker/cib_hold.h"
#include "placement/io/cib_write.h"

enum { FORGET_MAX = 5000 }; /* keeps the patch below the size of one message of Pacemaker */

static struct vrms_format name_rank(const char *host, int rank)
{
	return vrms_format(VRMS_CIB_PREFIX "%s-%s%d", host, rank < 0 ? "host" : "rank", rank + 1);
}

xmlNode *vrms_cib_add_rank(xmlNode *constraints, const char *host, int rank, bool is_exclusive)
{
	const struct vrms_format id = name_rank(host, rank);
	int score = rank < 0 ? 0 : VRMS_CIB_TOP_SCORE - rank;
	xmlNode *location =
	    vrms_xml_add(constraints, "rsc_location", "id", id.text, "node", host, "score",
			 vrms_format("%d", score).text, "resource-discovery",
			 is_exclusive ? "exclusive" : NULL, NULL);

	return vrms_xml_add(location, "resource_set", "id", vrms_format("%s-vms", id.text).text,
			    NULL);
}

bool vrms_cib_is_rank(const xmlNode *location)
{
	return vrms_cib_edit_begins(location, VRMS_CIB_PREFIX) &&
	       !vrms_xml_has(location, "id",
			     name_rank(vrms_xml_get(location, "node") ?: "", -1).text);
}

/* Returns {resource: {host: true}} for all resources that the lists confine. */
static json_t *read_confined(const xmlNode *constraints)
{
	json_t *confined = json_object();

	VRMS_XML_FOR_EACH (at, constraints, "rsc_location") {
		if (!vrms_cib_edit_begins(at, VRMS_CIB_PREFIX) ||
		    !vrms_xml_has(at, "resource-discovery", "exclusive")) {
			continue;
		}
		VRMS_XML_FOR_EACH (ref, vrms_xml_child(at, "resource_set"), "resource_ref") {
			json_object_set_new(vrms_field_need(confined, vrms_xml_get(ref, "id") ?: "",
							    json_object),
					    vrms_xml_get(at, "node") ?: "", json_true());
		}
	}
	return confined;
}

static bool is_kept_from(const json_t *confined, const char *vm, const char *host)
{
	return vrms_field_has(confined, vm) && !vrms_field_has(json_object_get(confined, vm), host);
}

const char *vrms_cib_listed_id(const xmlNode *configuration, const char *resource)
{
	VRMS_XML_FOR_EACH (group, vrms_xml_child(configuration, "resources"), "group") {
		if (vrms_xml_find(group, "primitive", "id", resource) != NULL) {
			return vrms_xml_get(group, "id") ?: resource;
		}
	}
	return resource;
}

bool vrms_cib_admit(xmlNode *constraints, const char *resource, const char *host)
{
	const char *vm = vrms_cib_listed_id(constraints->parent, resource);
	json_auto_t *confined = read_confined(constraints);

	if (!is_kept_from(confined, vm, host)) {
		return false;
	}
	xmlNode *rank = vrms_xml_find(constraints, "rsc_location", "id", name_rank(host, -1).text);
	xmlNode *set = vrms_xml_child(rank, "resource_set");

	vrms_xml_add(set ?: vrms_cib_add_rank(constraints, host, -1, true), "resource_ref", "id",
		     vm, NULL);
	return true;
}

/* ---- the hosts besides a new list */

static void add_host(json_t *hosts, const char *name)
{
	if (name != NULL) {
		json_object_set_new(hosts, name, json_true());
	}
}

/* Adds the target that a move's constraint names.  See write_move() in cib_moves.c. */
static void add_target(const struct vrms_cib *cib, int resource, json_t *hosts)
{
	const struct vrms_format id =
	    vrms_format(VRMS_CIB_MOVE_PREFIX "%s", vrms_cib_resource(cib, resource)->id);
	xmlNode *move =
	    vrms_xml_find(vrms_cib_section(cib, "constraints"), "rsc_location", "id", id.text);

	add_host(hosts,
		 vrms_xml_get(vrms_xml_child(vrms_xml_child(move, "rule"), "expression"), "value"));
}

/* Adds each host on which the resource, or a member of its group, is or may be active, or to which
 * it is on its way.  Pacemaker restarts a VM that arrives on a host where it may not run. */
static void add_active(const struct vrms_cib *cib, int top, json_t *hosts)
{
	int count = vrms_cib_resource_count(cib);

	for (int i = top; i < count && vrms_cib_resource(cib, i)->top == top; i++) {
		add_target(cib, i, hosts);
		for (int node = 0; node < vrms_cib_node_count(cib); node++) {
			struct vrms_cib_run run = vrms_cib_run(cib, i, node);

			if (run.is_running || run.is_busy || run.is_leaving) {
				add_host(hosts, vrms_cib_node(cib, node)->name);
			}
			VRMS_XML_FOR_EACH (at,
					   run.is_moving ? vrms_cib_history(cib, i, node) : NULL,
					   "lrm_rsc_op") {
				add_host(hosts, vrms_xml_get(at, "migrate_target"));
			}
		}
	}
}

/* A group's members run in one place, but a member that is down may hide on any of its hosts. */
static bool runs_online(const struct vrms_cib *cib, int top)
{
	int count = vrms_cib_resource_count(cib);

	for (int i = top; i < count && vrms_cib_resource(cib, i)->top == top; i++) {
		int host = vrms_cib_host(cib, i);

		if (host < 0 || !vrms_cib_node(cib, host)->is_online ||
		    vrms_cib_run(cib, i, host).is_leaving) {
			return false;
		}
	}
	return true;
}

/* Returns true if a colocation draws the resource to a VM of the model.  Pacemaker keeps that VM on
 * the hosts of its follower even while the follower is stopped (pcmk__primitive_assign()). */
static bool follows_vm(const struct vrms_cib *cib, int top, const struct vrms_model *model)
{
	VRMS_XML_FOR_EACH (at, vrms_cib_section(cib, "constraints"), "rsc_colocation") {
		if (vrms_xml_has(at, "rsc", vrms_cib_resource(cib, top)->id) &&
		    (vrms_xml_get(at, "score") ?: "")[0] != '-' &&
		    vrms_model_find_vm(model, vrms_xml_get(at, "with-rsc") ?: "") >= 0) {
			return true;
		}
	}
	return false;
}

/* Returns a new object with the extra hosts of one resource, or NULL if it stays free. */
static json_t *find_extra(const struct vrms_cib *cib, int top, json_t *old,
			  const struct vrms_model *model, const struct vrms_failover *lists)
{
	int vm = vrms_model_find_vm(model, vrms_cib_resource(cib, top)->id), count = 0;
	const int *list = vm < 0 ? NULL : vrms_failover_list(lists, vm, &count);
	int planned = vm < 0 ? VRMS_NODE_NONE : vrms_failover_host(lists, vm);

	if (vm < 0 && old != NULL && follows_vm(cib, top, model)) {
		return NULL;
	}
	json_t *hosts = count > 0 && runs_online(cib, top) ? json_object() : json_copy(old);

	if (hosts == NULL) {
		return NULL;
	}
	add_active(cib, top, hosts);
	if (planned >= 0) {
		add_host(hosts, vrms_model_node_name(model, planned));
	}
	for (int i = 0; i < count; i++) {
		json_object_del(hosts, vrms_model_node_name(model, list[i]));
	}
	return hosts;
}

json_t *vrms_cib_extra_hosts(const struct vrms_cib *cib, const struct vrms_model *model,
			     const struct vrms_failover *lists)
{
	json_auto_t *confined = read_confined(vrms_cib_section(cib, "constraints"));
	json_t *extra = json_object();

	VRMS_EACH_RESOURCE (resource, cib) {
		if (resource->top == resource_at) {
			json_object_set_new(extra, resource->id,
					    find_extra(cib, resource_at,
						       json_object_get(confined, resource->id),
						       model, lists));
		}
	}
	return extra;
}

/* ---- old probes */

/* The controller of a ring host would send its history again, so that is left alone. */
void vrms_cib_forget_probes(xmlNode *root)
{
	json_auto_t *confined =
	    read_confined(vrms_xml_child(vrms_xml_child(root, "configuration"), "constraints"));
	int left = FORGET_MAX;

	VRMS_XML_FOR_EACH (state, vrms_xml_child(root, "status"), "node_state") {
		xmlNode *list = vrms_xml_child(vrms_xml_child(state, "lrm"), "lrm_resources");

		VRMS_XML_FOR_EACH (at, vrms_cib_state_is_remote(state) ? list : NULL,
				   "lrm_resource") {
			if (vrms_cib_is_empty_probe(at) &&
			    is_kept_from(confined, vrms_xml_get(at, "id") ?: "",
					 vrms_xml_get(state, "uname") ?: "") &&
			    left-- > 0) {
				vrms_xml_remove(at);
			}
		}
	}
}
