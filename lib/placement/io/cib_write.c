/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "placement/io/cib_write.h"

#include <jansson.h>
#include <string.h>
#include <sys/param.h>

#include "common/alloc.h"
#include "common/field.h"
#include "pacemaker/cib.h"
#include "pacemaker/cib_edit.h"
#include "placement/io/cib_exclusive.h"
#include "placement/io/cib_settings.h"
#include "placement/io/cib_unfit.h"

struct writer {
	struct vrms_cib_edit edit;
	const struct vrms_model *model;
	const struct vrms_failover *lists;
	const struct vrms_cib_write_config *config;
	json_t *extra;   /* from vrms_cib_extra_hosts(), for exclusive lists */
	json_t *able;    /* from find_able_hosts() */
	int *top_scores; /* [vm] */
	bool lists_own_host;
	struct vrms_error *error;
};

/* Pacemaker adds a VM's scores to those of the VM that it follows by a colocation (Red Hat's
 * manual, "Colocating cluster resources").  A leader that is stopped could then start on a host of
 * the follower's list, and pull the follower there.  So `leaders` gets each such VM, with the host
 * of its first follower. */
static void find_stopped_leaders(const struct writer *writer, const struct vrms_cib *cib,
				 json_t *leaders)
{
	VRMS_XML_FOR_EACH (at, vrms_cib_section(cib, "constraints"), "rsc_colocation") {
		const char *name = vrms_xml_get(at, "with-rsc");
		int leader = vrms_cib_find_resource(cib, name);
		int follower = vrms_model_find_vm(writer->model, vrms_xml_get(at, "rsc") ?: "");
		int host = follower < 0 ? -1 : vrms_model_vm_host(writer->model, follower);
		int64_t score = vrms_cib_score_or(vrms_xml_get(at, "score"), 0);

		if (leader < 0 || host < 0 || json_object_get(leaders, name) != NULL) {
			continue;
		}
		if (score > 0 && vrms_cib_is_vm(cib, leader) && vrms_cib_is_stopped(cib, leader) &&
		    vrms_cib_resource(cib, leader)->top == leader &&
		    vrms_model_find_vm(writer->model, name) < 0) {
			json_object_set_new(leaders, name, json_integer(host));
		}
	}
}

/* A stopped VM has no list, so Pacemaker might start it on an unfit host.  It therefore gets one
 * point on all others, unless it lacks the stickiness that keeps this point from ever moving it.
 * Returns {VM: [node, ...]}. */
static json_t *find_able_hosts(const struct writer *writer, const struct vrms_cib *cib)
{
	json_auto_t *unfit = vrms_cib_unfit_read(cib);
	json_t *able = json_object();
	int count = vrms_model_node_count(writer->model);

	VRMS_EACH_RESOURCE (vm, cib) {
		if (vm->top != vm_at || !vrms_cib_is_stopped(cib, vm_at) ||
		    vrms_cib_score_or(vrms_cib_meta(cib, vm_at, "resource-stickiness"), 0) < 1) {
			continue;
		}
		for (int node = 0; node < count; node++) {
			const char *host = vrms_model_node_name(writer->model, node);

			if (vrms_field_inner(unfit, host, vm->id) == NULL) {
				vrms_field_push(able, vm->id, json_integer(node));
			}
		}
		if (vrms_field_count(able, vm->id) == (size_t)count) {
			json_object_del(able, vm->id);
		}
	}
	return able;
}

/* The ids of the resources of each constraint, as arrays at [node][1 + rank]. */
static json_t **members_of(json_t **members, int node, int rank)
{
	return &members[(size_t)node * (VRMS_LIST_MAX + 1) + (size_t)(rank + 1)];
}

static void add_member(json_t **members, int node, int rank, const char *id)
{
	json_t **ids = members_of(members, node, rank);

	*ids = *ids ?: json_array();
	json_array_append_new(*ids, json_string(id));
}

/* Returns whether a resource follows the VM by a finite colocation.  That adds one point to each
 * host on which the follower has any score (add_node_scores_matching_attr() in 2.1.5), so the
 * follower's list hides its stickiness.  At a tie, a restart of the VM could then move both. */
static bool has_loose_follower(const struct writer *writer, const char *name)
{
	VRMS_XML_FOR_EACH (at, vrms_xml_child(writer->edit.configuration, "constraints"),
			   "rsc_colocation") {
		int64_t score = vrms_cib_score_or(vrms_xml_get(at, "score"), 0);

		if (score > 0 && score < VRMS_CIB_INFINITY && vrms_xml_has(at, "with-rsc", name)) {
			return true;
		}
	}
	return false;
}

/* A VM with a lower top score begins at a later rank, and its last hosts share the score 0. */
static void add_list(const struct writer *writer, int vm, json_t **members)
{
	const char *name = vrms_model_vm_name(writer->model, vm);
	int first = VRMS_CIB_TOP_SCORE - writer->top_scores[vm];
	int host = vrms_failover_host(writer->lists, vm), count;
	const int *list = vrms_failover_list(writer->lists, vm, &count);

	if (count == 0 || (writer->config->exclusive && !vrms_field_has(writer->extra, name))) {
		return;
	}
	if (host >= 0 && writer->lists_own_host) {
		add_member(members, host, first, name);
		json_object_del(json_object_get(writer->extra, name),
				vrms_model_node_name(writer->model, host));
		first += writer->top_scores[vm] > 1 && has_loose_follower(writer, name);
	}
	for (int i = 0; i < count; i++) {
		add_member(members, list[i], MIN(first + i, VRMS_CIB_TOP_SCORE), name);
	}
}

static void add_members(const struct writer *writer, json_t *leaders, json_t **members)
{
	for (int vm = 0; vm < vrms_model_vm_count(writer->model); vm++) {
		add_list(writer, vm, members);
	}
	VRMS_EACH_MEMBER (leader, host, leaders) {
		add_member(members, (int)json_integer_value(host), 0, leader);
	}
	VRMS_EACH_MEMBER (id, nodes, writer->able) {
		VRMS_EACH (node, nodes) {
			add_member(members, (int)json_integer_value(node), VRMS_CIB_TOP_SCORE - 1,
				   id);
		}
	}
	VRMS_EACH_MEMBER (id, hosts, writer->extra) {
		VRMS_EACH_MEMBER (host, value, hosts) {
			int node = vrms_model_find_node(writer->model, host);

			if (node >= 0) {
				add_member(members, node, -1, id);
			}
		}
	}
}

static void write_locations(const struct writer *writer, xmlNode *constraints, json_t *leaders)
{
	int nodes = vrms_model_node_count(writer->model);
	json_t **members VRMS_CLEANUP(vrms_freep) =
	    vrms_xcalloc((size_t)nodes + 1, (VRMS_LIST_MAX + 1) * sizeof(json_t *));

	add_members(writer, leaders, members);
	for (int node = 0; node < nodes; node++) {
		for (int rank = -1; rank < VRMS_LIST_MAX; rank++) {
			json_auto_t *ids = *members_of(members, node, rank);
			xmlNode *set =
			    ids == NULL
				? NULL
				: vrms_cib_add_rank(constraints,
						    vrms_model_node_name(writer->model, node), rank,
						    writer->config->exclusive);

			VRMS_EACH (id, ids) {
				vrms_xml_add(set, "resource_ref", "id", json_string_value(id),
					     NULL);
			}
		}
	}
}

static void write_tag(struct writer *writer, xmlNode *constraints)
{
	xmlNode *tag = NULL;

	VRMS_XML_FOR_EACH (at, constraints, "rsc_location") {
		if (!vrms_cib_edit_begins(at, VRMS_CIB_PREFIX)) {
			continue;
		}
		if (tag == NULL) {
			tag = vrms_xml_add(vrms_cib_edit_section(&writer->edit, "tags", "alerts"),
					   "tag", "id", VRMS_CIB_PREFIX "tag", NULL);
		}
		vrms_xml_add(tag, "obj_ref", "id", vrms_xml_get(at, "id"), NULL);
	}
}

/* Reads what the new lists depend on, while the old ones are still there. */
static int read_cib(struct writer *writer, json_t *leaders)
{
	struct vrms_cib *cib VRMS_CLEANUP(vrms_cib_freep) = NULL;
	int rc = vrms_cib_from_tree(writer->edit.root, "the CIB", &cib, writer->error);

	if (rc < 0) {
		return rc;
	}
	writer->top_scores = vrms_cib_top_scores(cib, writer->model);
	writer->lists_own_host = vrms_cib_lists_own_host(cib);
	if (writer->config->exclusive) {
		writer->extra = vrms_cib_extra_hosts(cib, writer->model, writer->lists);
	} else {
		find_stopped_leaders(writer, cib, leaders);
		writer->able = writer->lists_own_host ? find_able_hosts(writer, cib) : NULL;
	}
	return 0;
}

/* Replaces our constraints and tag when they are not what they should be. */
static int write_lists(struct writer *writer)
{
	xmlNode *constraints =
	    vrms_cib_edit_section(&writer->edit, "constraints", "fencing-topology");
	char *before VRMS_CLEANUP(vrms_freep) =
	    VRMS_ALLOCATED(vrms_cib_edit_text_of(constraints, VRMS_CIB_PREFIX));
	json_auto_t *leaders = json_object();
	int rc = writer->config->clear ? 0 : read_cib(writer, leaders);

	if (rc < 0) {
		return rc;
	}
	vrms_cib_edit_remove(constraints, VRMS_CIB_PREFIX);
	vrms_cib_edit_remove(vrms_xml_child(writer->edit.configuration, "tags"), VRMS_CIB_PREFIX);
	if (!writer->config->clear) {
		write_locations(writer, constraints, leaders);
		write_tag(writer, constraints);
	}
	char *after VRMS_CLEANUP(vrms_freep) =
	    VRMS_ALLOCATED(vrms_cib_edit_text_of(constraints, VRMS_CIB_PREFIX));

	if (strcmp(before, after) != 0) {
		vrms_cib_forget_probes(writer->edit.root);
		writer->edit.changed = true;
	}
	return 0;
}

static int write_all(struct writer *writer)
{
	if (!writer->config->clear) {
		vrms_cib_write_stickiness(&writer->edit);
	} else if (!writer->config->keep_sticky) {
		vrms_cib_clear_stickiness(&writer->edit);
	}
	if (writer->config->clear || writer->config->count_nothing) {
		vrms_cib_clear_strategy(&writer->edit);
	} else {
		vrms_cib_write_strategy(&writer->edit);
	}
	if (writer->config->clear) {
		vrms_cib_unfit_write(&writer->edit, NULL, false);
	}
	vrms_cib_edit_property(&writer->edit, VRMS_CIB_UNFIT_SET, NULL, VRMS_CIB_LISTS_OUTDATED,
			       NULL);
	return write_lists(writer);
}

int vrms_cib_write(const char *cib_text, const struct vrms_model *model,
		   const struct vrms_failover *lists, const struct vrms_cib_write_config *config,
		   char **ret_text, struct vrms_error *error)
{
	struct writer writer = {.model = model, .lists = lists, .config = config, .error = error};
	int rc = vrms_cib_edit_open(&writer.edit, cib_text, error);

	rc = rc < 0 ? rc : write_all(&writer);
	rc = rc < 0 ? rc : vrms_cib_edit_text(&writer.edit, ret_text, error);
	vrms_cib_edit_done(&writer.edit);
	json_decref(writer.extra);
	json_decref(writer.able);
	free(writer.top_scores);
	return rc;
}
