/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "placement/io/cib_write.h"

#include <jansson.h>
#include <stdio.h>
#include <string.h>

#include "common/alloc.h"
#include "pacemaker/cib.h"
#include "pacemaker/cib_edit.h"

#define STICKINESS "1000"
#define PROPERTIES VRMS_CIB_PREFIX "properties"
#define DEFAULTS   VRMS_CIB_PREFIX "defaults"

struct writer {
	struct vrms_cib_edit edit;
	const struct vrms_model *model;
	const struct vrms_failover *lists;
	const struct vrms_cib_write_config *config;
	struct vrms_error *error;
};

/* Rank of the node in the VM's list, 0 = first; -1 when it is not there. */
static int rank_of(const struct writer *writer, int vm, int node, int *ret_count)
{
	const int *list = vrms_failover_list(writer->lists, vm, ret_count);

	for (int i = 0; i < *ret_count; i++) {
		if (list[i] == node) {
			return i;
		}
	}
	return -1;
}

/* Pacemaker adds a VM's scores to those of the VM that it follows by a colocation (Red Hat's
 * manual, "Colocating cluster resources").  A leader that is stopped could then start on a host of
 * the follower's list, and pull the follower there.  So `leaders` gets each such VM, with the host
 * of its first follower. */
static int find_stopped_leaders(const struct writer *writer, xmlNode *constraints, json_t *leaders)
{
	struct vrms_cib *cib VRMS_CLEANUP(vrms_cib_freep) = NULL;
	xmlNode *at = vrms_xml_child(constraints, "rsc_colocation");

	if (at == NULL || writer->config->exclusive) { /* that would be the leader's only host */
		return 0;
	}
	int rc = vrms_cib_from_tree(xmlDocGetRootElement(at->doc), "the CIB", &cib, writer->error);

	for (; rc == 0 && at != NULL; at = vrms_xml_next(at, "rsc_colocation")) {
		const char *name = vrms_xml_get(at, "with-rsc");
		int leader = vrms_cib_find_resource(cib, name);
		int follower = vrms_model_find_vm(writer->model, vrms_xml_get(at, "rsc") ?: "");
		int host = follower < 0 ? -1 : vrms_model_vm_host(writer->model, follower);
		int64_t score;

		if (leader < 0 || host < 0 || json_object_get(leaders, name) != NULL ||
		    vrms_cib_score_parse(vrms_xml_get(at, "score") ?: "0", &score, NULL) < 0) {
			continue;
		}
		if (score > 0 && vrms_cib_is_vm(cib, leader) && vrms_cib_is_stopped(cib, leader) &&
		    vrms_cib_resource(cib, leader)->top == leader &&
		    vrms_model_find_vm(writer->model, name) < 0) {
			json_object_set_new(leaders, name, json_integer(host));
		}
	}
	return rc;
}

/* Returns the constraint's set, still empty. */
static xmlNode *add_location(const struct writer *writer, xmlNode *constraints, int node, int rank)
{
	const char *name = vrms_model_node_name(writer->model, node);
	const char *kind = rank < 0 ? "host" : "rank";
	char id[256], score[16];

	snprintf(id, sizeof(id), "%s%s-%s%d", VRMS_CIB_PREFIX, name, kind, rank + 1);
	snprintf(score, sizeof(score), "%d",
		 rank < 0 ? 0 : VRMS_CIB_SCORE_STEP * (VRMS_LIST_MAX - rank));
	xmlNode *location = vrms_xml_add(constraints, "rsc_location", "id", id, "node", name,
					 "score", score, "resource-discovery",
					 writer->config->exclusive ? "exclusive" : NULL, NULL);

	snprintf(id, sizeof(id), "%s%s-%s%d-vms", VRMS_CIB_PREFIX, name, kind, rank + 1);
	return vrms_xml_add(location, "resource_set", "id", id, NULL);
}

/* One constraint: all VMs that have the node at this rank (rank -1: that run there now). */
static void write_location(struct writer *writer, xmlNode *constraints, int node, int rank,
			   json_t *leaders)
{
	xmlNode *members = NULL;
	const char *leader;
	json_t *host;

	for (int vm = 0; vm < vrms_model_vm_count(writer->model); vm++) {
		int count, found = rank_of(writer, vm, node, &count);
		bool here = vrms_model_vm_host(writer->model, vm) == node;

		if (count == 0 || (rank < 0 ? !here : found != rank)) {
			continue;
		}
		members = members ?: add_location(writer, constraints, node, rank);
		vrms_xml_add(members, "resource_ref", "id", vrms_model_vm_name(writer->model, vm),
			     NULL);
	}
	json_object_foreach(leaders, leader, host)
	{
		if (rank == 0 && json_integer_value(host) == node) {
			members = members ?: add_location(writer, constraints, node, rank);
			vrms_xml_add(members, "resource_ref", "id", leader, NULL);
		}
	}
}

static int write_locations(struct writer *writer, xmlNode *constraints)
{
	json_auto_t *leaders = json_object();
	int rc = find_stopped_leaders(writer, constraints, leaders);

	for (int n = 0; rc == 0 && n < vrms_model_node_count(writer->model); n++) {
		/* In exclusive mode the host itself has to be named too. */
		for (int rank = writer->config->exclusive ? -1 : 0; rank < VRMS_LIST_MAX; rank++) {
			write_location(writer, constraints, n, rank, leaders);
		}
	}
	return rc;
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

/* Replaces our constraints and tag when they are not what they should be. */
static int write_lists(struct writer *writer)
{
	xmlNode *constraints =
	    vrms_cib_edit_section(&writer->edit, "constraints", "fencing-topology");
	char *before VRMS_CLEANUP(vrms_freep) =
	    VRMS_ALLOCATED(vrms_cib_edit_text_of(constraints, VRMS_CIB_PREFIX));

	vrms_cib_edit_remove(constraints, VRMS_CIB_PREFIX);
	vrms_cib_edit_remove(vrms_xml_child(writer->edit.configuration, "tags"), VRMS_CIB_PREFIX);
	if (!writer->config->clear) {
		int rc = write_locations(writer, constraints);

		if (rc < 0) {
			return rc;
		}
		write_tag(writer, constraints);
	}
	char *after VRMS_CLEANUP(vrms_freep) =
	    VRMS_ALLOCATED(vrms_cib_edit_text_of(constraints, VRMS_CIB_PREFIX));

	writer->edit.changed = writer->edit.changed || strcmp(before, after) != 0;
	return 0;
}

/* The pair that counts to Pacemaker; ours, in a set that comes last, only remembers. */
static xmlNode *find_strategy(xmlNode *config, bool ours)
{
	VRMS_XML_FOR_EACH (set, config, "cluster_property_set") {
		xmlNode *pair = vrms_xml_find(set, "nvpair", "name", "placement-strategy");

		if (pair != NULL && vrms_cib_edit_begins(set, VRMS_CIB_PREFIX) == ours) {
			return pair;
		}
	}
	return NULL;
}

/* What the admin had stays in a set of ours with the lowest score, where it means nothing as long
 * as there is another (source: Pacemaker Explained, sets of cluster properties).
 */
static void write_strategy(struct writer *writer)
{
	xmlNode *config = vrms_cib_edit_section(&writer->edit, "crm_config", "nodes");
	xmlNode *theirs = find_strategy(config, false), *ours = find_strategy(config, true);
	const char *before = theirs == NULL ? "utilization" : vrms_xml_get(theirs, "value") ?: "";

	if (theirs != NULL && vrms_xml_has(theirs, "value", "utilization")) {
		return;
	}
	if (ours == NULL) {
		xmlNode *set = vrms_xml_add(config, "cluster_property_set", "id", PROPERTIES,
					    "score", "-1000", NULL);

		vrms_cib_set_nvpair(set, NULL, "placement-strategy", before);
		writer->edit.changed = true;
	} else if (theirs != NULL) {
		vrms_xml_set(ours, "value", before);
	}
	if (theirs != NULL) {
		vrms_xml_set(theirs, "value", "utilization");
		writer->edit.changed = true;
	}
}

static void clear_strategy(struct writer *writer)
{
	xmlNode *config = vrms_xml_child(writer->edit.configuration, "crm_config");
	xmlNode *theirs = find_strategy(config, false), *ours = find_strategy(config, true);

	if (theirs != NULL && ours != NULL && vrms_xml_has(theirs, "value", "utilization")) {
		vrms_xml_set(theirs, "value", vrms_xml_get(ours, "value") ?: "");
	}
	if (vrms_cib_edit_remove(config, PROPERTIES) > 0) {
		writer->edit.changed = true;
	}
}

static void write_stickiness(struct writer *writer)
{
	xmlNode *defaults = vrms_cib_edit_section(&writer->edit, "rsc_defaults", NULL);

	if (vrms_cib_edit_find_pair(defaults, "meta_attributes", "resource-stickiness") == NULL) {
		vrms_cib_set_nvpair(vrms_xml_add(defaults, "meta_attributes", "id", DEFAULTS, NULL),
				    NULL, "resource-stickiness", STICKINESS);
		writer->edit.changed = true;
	}
}

static void clear_stickiness(struct writer *writer)
{
	xmlNode *defaults = vrms_xml_child(writer->edit.configuration, "rsc_defaults");

	if (!writer->config->keep_sticky && vrms_cib_edit_remove(defaults, DEFAULTS) > 0) {
		writer->edit.changed = true;
	}
}

static int write_all(struct writer *writer)
{
	if (writer->config->clear) {
		clear_stickiness(writer);
	} else {
		write_stickiness(writer);
	}
	if (writer->config->clear || writer->config->count_nothing) {
		clear_strategy(writer);
	} else {
		write_strategy(writer);
	}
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
	return rc;
}
