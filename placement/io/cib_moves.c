/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "placement/io/cib_moves.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "pacemaker/cib.h"
#include "pacemaker/cib_edit.h"
#include "placement/io/cib_write.h"

/* The rule of a move that is vouched for has the id PREFIX NUMBER-NODE. */
#define MOVER_PREFIX "vrms-mover-"

static void set_expression(xmlNode *rule, const char *kind, const char *id, const char *operation)
{
	xmlNode *expression = vrms_cib_edit_add(rule, kind, id);

	vrms_cib_edit_set(expression, "operation", operation);
}

static void write_move(xmlNode *constraints, const struct vrms_cib_move *move,
		       const struct vrms_cib_moves *steering)
{
	char id[512];
	xmlNode *location, *rule;

	snprintf(id, sizeof(id), "%s%s", VRMS_CIB_MOVE_PREFIX, move->vm);
	location = vrms_cib_edit_add(constraints, "rsc_location", id);
	vrms_cib_edit_set(location, "rsc", move->vm);
	snprintf(id, sizeof(id), "%s%s-rule", VRMS_CIB_MOVE_PREFIX, move->vm);
	if (steering->mover != NULL) {
		snprintf(id, sizeof(id), MOVER_PREFIX "%td-%s", move - steering->moves,
			 steering->mover);
	}
	rule = vrms_cib_edit_add(location, "rule", id);
	vrms_cib_edit_set(rule, "score", "INFINITY");
	vrms_cib_edit_set(rule, "boolean-op", "and");
	snprintf(id, sizeof(id), "%s%s-node", VRMS_CIB_MOVE_PREFIX, move->vm);
	set_expression(rule, "expression", id, "eq");
	vrms_cib_edit_set(rule->last, "attribute", "#uname");
	vrms_cib_edit_set(rule->last, "value", move->node);
	snprintf(id, sizeof(id), "%s%s-end", VRMS_CIB_MOVE_PREFIX, move->vm);
	set_expression(rule, "date_expression", id, "lt");
	vrms_cib_edit_set(rule->last, "end", steering->until);
}

static xmlNode *find_node(struct vrms_cib_edit *edit, const char *uname)
{
	xmlNode *node = vrms_cib_child(vrms_cib_child(edit->configuration, "nodes"), "node");

	while (node != NULL && !vrms_cib_is(node, "uname", uname)) {
		node = vrms_cib_next(node, "node");
	}
	return node;
}

/* With the ids of crm_attribute, so that it and crm_standby find the attribute again. */
static void close_node(struct vrms_cib_edit *edit, xmlNode *node)
{
	xmlNode *pair = vrms_cib_edit_find_pair(node, "instance_attributes", "standby");
	char id[256];

	if (pair != NULL && vrms_cib_is(pair, "value", "on")) {
		return;
	}
	edit->changed = true;
	if (pair == NULL) {
		xmlNode *set = vrms_cib_child(node, "instance_attributes");

		if (set == NULL) {
			snprintf(id, sizeof(id), "nodes-%s", vrms_cib_peek(node, "id"));
			set = vrms_cib_edit_add(node, "instance_attributes", id);
		}
		snprintf(id, sizeof(id), "%s-standby", vrms_cib_peek(set, "id"));
		pair = vrms_cib_edit_add(set, "nvpair", id);
		vrms_cib_edit_set(pair, "name", "standby");
	}
	vrms_cib_edit_set(pair, "value", "on");
}

static void reopen_node(struct vrms_cib_edit *edit, xmlNode *node)
{
	xmlNode *pair;

	while ((pair = vrms_cib_edit_find_pair(node, "instance_attributes", "standby")) != NULL) {
		xmlUnlinkNode(pair);
		xmlFreeNode(pair);
		edit->changed = true;
	}
}

static int write_node(struct vrms_cib_edit *edit, const char *uname,
		      void (*change)(struct vrms_cib_edit *, xmlNode *), struct vrms_error *error)
{
	xmlNode *node = uname == NULL ? NULL : find_node(edit, uname);

	if (uname != NULL && node == NULL) {
		return vrms_error_set(error, -ENOENT, "unknown node '%s'", uname);
	}
	if (node != NULL) {
		change(edit, node);
	}
	return 0;
}

static int write_moves(struct vrms_cib_edit *edit, const struct vrms_cib_moves *steering,
		       struct vrms_error *error)
{
	xmlNode *constraints = vrms_cib_edit_section(edit, "constraints", "fencing-topology");
	char *before VRMS_CLEANUP(vrms_freep) =
	    vrms_cib_edit_text_of(constraints, VRMS_CIB_MOVE_PREFIX);
	char *after VRMS_CLEANUP(vrms_freep) = NULL;

	vrms_cib_edit_remove(constraints, VRMS_CIB_MOVE_PREFIX);
	for (int i = 0; i < steering->move_count; i++) {
		write_move(constraints, &steering->moves[i], steering);
	}
	after = vrms_cib_edit_text_of(constraints, VRMS_CIB_MOVE_PREFIX);
	if (before == NULL || after == NULL) {
		return vrms_error_set(error, -ENOMEM, "out of memory");
	}
	edit->changed = edit->changed || strcmp(before, after) != 0;
	return 0;
}

int vrms_cib_write_moves(const char *cib_text, const struct vrms_cib_moves *steering,
			 char **ret_text, struct vrms_error *error)
{
	struct vrms_cib_edit edit;
	int rc = vrms_cib_edit_open(&edit, cib_text, error);

	rc = rc < 0 ? rc : write_moves(&edit, steering, error);
	rc = rc < 0 ? rc : write_node(&edit, steering->close, close_node, error);
	rc = rc < 0 ? rc : write_node(&edit, steering->reopen, reopen_node, error);
	rc = rc < 0 ? rc : vrms_cib_edit_text(&edit, ret_text, error);
	vrms_cib_edit_done(&edit);
	return rc;
}

/* ---- what it says */

static void read_location(const xmlNode *location, struct vrms_cib_facts *facts)
{
	const char *until =
	    vrms_xml_get(vrms_xml_child(vrms_xml_child(location, "rule"), "date_expression"),
			 "end");

	if (vrms_cib_edit_begins(location, VRMS_CIB_PREFIX)) {
		facts->has_lists = true;
		facts->has_exclusive = vrms_cib_is(location, "resource-discovery", "exclusive");
	}
	if (!vrms_cib_edit_begins(location, VRMS_CIB_MOVE_PREFIX)) {
		return;
	}
	facts->moves++;
	if (until != NULL && strcmp(until, facts->until) > 0) {
		snprintf(facts->until, sizeof(facts->until), "%s", until);
		const char *rule = vrms_xml_get(vrms_xml_child(location, "rule"), "id");

		if (rule == NULL || sscanf(rule, MOVER_PREFIX "%*d-%255s", facts->mover) != 1) {
			facts->mover[0] = '\0';
		}
	}
}

int vrms_cib_facts_read(const char *cib_text, struct vrms_cib_facts *ret_facts,
			struct vrms_error *error)
{
	struct vrms_cib *cib VRMS_CLEANUP(vrms_cib_freep) = NULL;
	struct vrms_cib_facts facts = {0};
	int rc = vrms_cib_read(cib_text, strlen(cib_text), "CIB", &cib, error), controller;

	if (rc < 0) {
		return rc;
	}
	facts.has_quorum = vrms_cib_is_true(vrms_xml_get(vrms_cib_root(cib), "have-quorum"), false);
	for (const xmlNode *at =
		 vrms_xml_child(vrms_cib_section(cib, "constraints"), "rsc_location");
	     at != NULL; at = vrms_xml_next(at, "rsc_location")) {
		read_location(at, &facts);
	}
	controller = vrms_cib_controller(cib);
	if (controller >= 0) {
		snprintf(facts.controller, sizeof(facts.controller), "%s",
			 vrms_cib_node(cib, controller)->name);
	}
	*ret_facts = facts;
	return 0;
}
