/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "placement/io/cib_moves.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "common/alloc.h"
#include "common/format.h"
#include "common/word_list.h"
#include "pacemaker/cib.h"
#include "pacemaker/cib_edit.h"
#include "placement/io/cib_exclusive.h"
#include "placement/io/cib_write.h"

xmlNode *vrms_cib_add_move(xmlNode *constraints, const struct vrms_cib_move *move,
			   const struct vrms_cib_moves *steering)
{
	char id[512];

	snprintf(id, sizeof(id), "%s%s", VRMS_CIB_MOVE_PREFIX, move->vm);
	xmlNode *location =
	    vrms_xml_add(constraints, "rsc_location", "id", id, "rsc", move->vm, NULL);

	snprintf(id, sizeof(id), "%s%s-%s%s", VRMS_CIB_MOVE_PREFIX, move->vm,
		 steering->mover != NULL ? "by-" : "rule", steering->mover ?: "");
	xmlNode *rule = vrms_xml_add(location, "rule", "id", id, "score", "INFINITY", "boolean-op",
				     "and", NULL);

	snprintf(id, sizeof(id), "%s%s-%s", VRMS_CIB_MOVE_PREFIX, move->vm,
		 steering->is_automatic ? "auto" : "node");
	vrms_xml_add(rule, "expression", "id", id, "operation", "eq", "attribute", "#uname",
		     "value", move->node, NULL);
	snprintf(id, sizeof(id), "%s%s-end", VRMS_CIB_MOVE_PREFIX, move->vm);
	vrms_xml_add(rule, "date_expression", "id", id, "operation", "lt", "end", steering->until,
		     NULL);
	return rule;
}

/* With the ids of crm_attribute, so that it and crm_standby find the attribute again. */
static void close_node(struct vrms_cib_edit *edit, xmlNode *node)
{
	xmlNode *pair = vrms_cib_edit_find_pair(node, "instance_attributes", "standby");
	xmlNode *set = pair != NULL ? pair->parent : vrms_xml_child(node, "instance_attributes");
	char id[256];

	if (set == NULL) {
		snprintf(id, sizeof(id), "nodes-%s", vrms_xml_get(node, "id"));
		set = vrms_xml_add(node, "instance_attributes", "id", id, NULL);
	}
	edit->changed = vrms_cib_set_nvpair(set, NULL, "standby", "on") || edit->changed;
}

/* A remote host may also have a ban of its connection left from a reboot. */
static void reopen_node(struct vrms_cib_edit *edit, xmlNode *node)
{
	char id[512];
	xmlNode *pair;

	snprintf(id, sizeof(id), VRMS_CIB_OFF_PREFIX "%s", vrms_xml_get(node, "uname"));
	xmlNode *ban = vrms_xml_find(vrms_xml_child(edit->configuration, "constraints"),
				     "rsc_location", "id", id);

	if (ban != NULL && vrms_xml_has(node, "type", "remote")) {
		vrms_xml_remove(ban);
		edit->changed = true;
	}
	while ((pair = vrms_cib_edit_find_pair(node, "instance_attributes", "standby")) != NULL) {
		vrms_xml_remove(pair);
		edit->changed = true;
	}
}

/* A remote host has no <node> until it gets its first attribute. */
static int write_node(struct vrms_cib_edit *edit, const char *uname,
		      void (*change)(struct vrms_cib_edit *, xmlNode *), struct vrms_error *error)
{
	struct vrms_cib *cib VRMS_CLEANUP(vrms_cib_freep) = NULL;
	int rc = uname == NULL ? 0 : vrms_cib_from_tree(edit->root, "the CIB", &cib, error);

	if (rc < 0 || uname == NULL) {
		return rc;
	}
	int number = vrms_cib_find_node(cib, uname);

	if (number < 0) {
		return vrms_error_set(error, -ENOENT, "unknown node '%s'", uname);
	}
	const struct vrms_cib_node *node = vrms_cib_node(cib, number);

	change(edit,
	       (xmlNode *)node->element
		   ?: vrms_xml_add(vrms_cib_edit_section(edit, "nodes", "resources"), "node", "id",
				   node->name, "uname", node->name, "type", "remote", NULL));
	return 0;
}

static void write_moves(struct vrms_cib_edit *edit, const struct vrms_cib_moves *steering)
{
	xmlNode *constraints = vrms_cib_edit_section(edit, "constraints", "fencing-topology");
	char *before VRMS_CLEANUP(vrms_freep) =
	    VRMS_ALLOCATED(vrms_cib_edit_text_of(constraints, VRMS_CIB_MOVE_PREFIX));

	if (!steering->keeps_others) {
		vrms_cib_edit_remove(constraints, VRMS_CIB_MOVE_PREFIX);
	}
	for (int i = 0; i < steering->move_count; i++) {
		const struct vrms_cib_move *move = &steering->moves[i];

		vrms_xml_remove(
		    vrms_xml_find(constraints, "rsc_location", "id",
				  vrms_format(VRMS_CIB_MOVE_PREFIX "%s", move->vm).text));
		edit->changed = vrms_cib_admit(constraints, move->vm, move->node) || edit->changed;
		vrms_cib_add_move(constraints, move, steering);
	}
	char *after VRMS_CLEANUP(vrms_freep) =
	    VRMS_ALLOCATED(vrms_cib_edit_text_of(constraints, VRMS_CIB_MOVE_PREFIX));

	edit->changed = edit->changed || strcmp(before, after) != 0;
}

int vrms_cib_write_moves(const char *cib_text, const struct vrms_cib_moves *steering,
			 char **ret_text, struct vrms_error *error)
{
	struct vrms_cib_edit edit VRMS_CLEANUP(vrms_cib_edit_done) = {0};
	int rc = vrms_cib_edit_open(&edit, cib_text, error);

	if (rc < 0) {
		return rc;
	}
	write_moves(&edit, steering);
	rc = write_node(&edit, steering->close, close_node, error);
	rc = rc < 0 ? rc : write_node(&edit, steering->reopen, reopen_node, error);
	return rc < 0 ? rc : vrms_cib_edit_text(&edit, ret_text, error);
}

/* ---- what it says */

/* Release 0.4 has written the id vrms-mover-NUMBER-NODE, and takes ours for one without an owner.
 */
const char *vrms_cib_mover(const xmlNode *location)
{
	const char *rule = vrms_xml_get(vrms_xml_child(location, "rule"), "id") ?: "";
	const struct vrms_format prefix = vrms_format("%s-by-", vrms_xml_get(location, "id"));
	int length = 0;

	if (vrms_starts_with(rule, prefix.text)) {
		return rule + strlen(prefix.text);
	}
	(void)sscanf(rule, "vrms-mover-%*d-%n", &length);
	return length > 0 ? rule + length : NULL;
}

static void read_location(const xmlNode *location, struct vrms_cib_facts *facts)
{
	const char *until =
	    vrms_xml_get(vrms_xml_child(vrms_xml_child(location, "rule"), "date_expression"),
			 "end");

	if (vrms_cib_edit_begins(location, VRMS_CIB_PREFIX)) {
		facts->has_lists = true;
		facts->has_exclusive = vrms_xml_has(location, "resource-discovery", "exclusive");
	}
	if (!vrms_cib_edit_begins(location, VRMS_CIB_MOVE_PREFIX)) {
		return;
	}
	facts->moves++;
	if (until != NULL && strcmp(until, facts->until) > 0) {
		snprintf(facts->until, sizeof(facts->until), "%s", until);
	}
}

struct vrms_cib_facts vrms_cib_facts_read(const struct vrms_cib *cib)
{
	struct vrms_cib_facts facts = {.has_quorum = vrms_cib_has_quorum(cib, false)};
	int controller = vrms_cib_controller(cib);

	VRMS_XML_FOR_EACH (at, vrms_cib_section(cib, "constraints"), "rsc_location") {
		read_location(at, &facts);
	}
	if (controller >= 0) {
		snprintf(facts.controller, sizeof(facts.controller), "%s",
			 vrms_cib_node(cib, controller)->name);
	}
	return facts;
}
