/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/setup/editor.h"

#include <ctype.h>
#include <errno.h>

static void editor_done(struct vrms_editor *editor)
{
	vrms_cib_free(editor->cib);
	vrms_cib_edit_done(&editor->edit);
}

int vrms_editor_run(struct vrms_setup *setup, vrms_editor_pass *pass)
{
	struct vrms_editor editor VRMS_CLEANUP(editor_done) = {.setup = setup};
	int rc =
	    vrms_cib_read(setup->after, strlen(setup->after), "CIB", &editor.cib, setup->error);

	rc = rc ?: vrms_cib_edit_open(&editor.edit, setup->after, setup->error);
	rc = rc ?: pass(&editor);
	if (rc == 0 && editor.edit.changed) {
		setup->after = vrms_check_xml(&setup->ctx, editor.edit.root);
	}
	return rc;
}

int vrms_editor_try(struct vrms_setup *setup, vrms_editor_pass *const *passes, const char *failure)
{
	const char *before = setup->after;
	size_t count = json_array_size(setup->steps);
	int rc = 0;

	while (rc == 0 && *passes != NULL) {
		rc = vrms_editor_run(setup, *passes++);
	}
	if (rc != -ENOTSUP) {
		return rc;
	}
	setup->after = before;
	while (json_array_size(setup->steps) > count) {
		json_array_remove(setup->steps, count);
	}
	vrms_setup_note(setup, VRMS_SETUP_TEXT(setup, "%s: %s.", failure, setup->error->text));
	return 0;
}

xmlNode *vrms_editor_add(struct vrms_editor *editor, xmlNode *parent, const char *kind,
			 const char *word)
{
	char base[256];

	snprintf(base, sizeof(base), "%s%s",
		 strstr(word, VRMS_SETUP_PREFIX) == word ? "" : VRMS_SETUP_PREFIX, word);
	for (char *at = base; *at != '\0'; at++) {
		*at = (isascii(*at) && isalnum(*at)) || *at == '_' || *at == '.' ? *at : '-';
	}
	const char *id = base;

	for (int n = 2; vrms_leave_find(&editor->edit, id) != NULL; n++) {
		id = VRMS_EDITOR_TEXT(editor, "%s-%d", base, n);
	}
	editor->edit.changed = true;
	return vrms_cib_edit_add(parent, kind, id);
}

xmlNode *vrms_editor_resource(const struct vrms_editor *editor, const char *id)
{
	const struct vrms_cib_edit inside = {
	    .configuration = vrms_cib_child(editor->edit.configuration, "resources")};

	return vrms_leave_find(&inside, id);
}

static xmlNode *find_pair(const xmlNode *set, const char *name)
{
	xmlNode *pair = vrms_cib_child(set, "nvpair");

	while (pair != NULL && !vrms_xml_has(pair, "name", name)) {
		pair = vrms_cib_next(pair, "nvpair");
	}
	return pair;
}

static bool put_pair(struct vrms_editor *editor, xmlNode *set, const char *name, const char *value)
{
	xmlNode *pair = find_pair(set, name);

	if (pair == NULL) {
		pair = vrms_editor_add(editor, set, "nvpair",
				       VRMS_EDITOR_TEXT(editor, "%s-%s",
							vrms_xml_get(set, "id") ?: "", name));
		vrms_cib_edit_set(pair, "name", name);
	}
	return vrms_editor_set(editor, pair, "value", value);
}

void vrms_editor_record(struct vrms_editor *editor, const char *name, const char *value)
{
	xmlNode *set = vrms_leave_find(&editor->edit, VRMS_SETUP_RECORD);

	if (set == NULL) {
		set = vrms_editor_add(editor,
				      vrms_cib_edit_section(&editor->edit, "crm_config", "nodes"),
				      "cluster_property_set", VRMS_SETUP_RECORD);
	}
	put_pair(editor, set, name, value);
}

/* After several changes in a row, the value before the first one counts. */
static void remember(struct vrms_editor *editor, const xmlNode *element, const char *name,
		     const char *value)
{
	const char *key = VRMS_EDITOR_TEXT(editor, VRMS_SETUP_WAS "%s.%s", name,
					   vrms_xml_get(element, "id") ?: "");
	const char *known =
	    vrms_xml_get(find_pair(vrms_leave_find(&editor->edit, VRMS_SETUP_RECORD), key),
			 "value");
	const char *now = vrms_xml_get(element, name);
	const char *old = now != NULL ? VRMS_EDITOR_TEXT(editor, " %s", now) : "";

	if (known != NULL &&
	    vrms_xml_has(element, name,
			 VRMS_EDITOR_TEXT(editor, "%.*s", (int)strcspn(known, " "), known))) {
		old = strchrnul(known, ' ');
	}
	vrms_editor_record(editor, key, VRMS_EDITOR_TEXT(editor, "%s%s", value, old));
}

bool vrms_editor_set(struct vrms_editor *editor, xmlNode *element, const char *name,
		     const char *value)
{
	if (vrms_xml_has(element, name, value)) {
		return false;
	}
	if (!vrms_cib_edit_begins(element, VRMS_SETUP_PREFIX)) {
		remember(editor, element, name, value);
	}
	vrms_cib_edit_set(element, name, value);
	editor->edit.changed = true;
	return true;
}

/* Not one with a rule, another resource's, or one that another command of ours will take away. */
static bool is_editable(const xmlNode *set)
{
	return vrms_xml_get(set, "id") != NULL && vrms_xml_child(set, "rule") == NULL &&
	       !vrms_xml_has(set, "id", VRMS_SETUP_RECORD) &&
	       (!vrms_cib_edit_begins(set, "vrms-") ||
		vrms_cib_edit_begins(set, VRMS_SETUP_PREFIX));
}

bool vrms_editor_pair(struct vrms_editor *editor, xmlNode *owner, const char *sets,
		      const char *name, const char *value)
{
	xmlNode *first = NULL;
	bool is_there = false, is_new = false;

	for (xmlNode *set = vrms_cib_child(owner, sets); set != NULL;
	     set = vrms_cib_next(set, sets)) {
		if (!is_editable(set)) {
			continue;
		}
		if (first == NULL || vrms_xml_has(set, "id", "cib-bootstrap-options")) {
			first = set;
		}
		if (find_pair(set, name) != NULL) {
			is_there = true;
			is_new = put_pair(editor, set, name, value) || is_new;
		}
	}
	if (first == NULL) {
		first = vrms_editor_add(editor, owner, sets,
					VRMS_EDITOR_TEXT(editor, "%s-%s",
							 vrms_xml_get(owner, "id") ?: "all", sets));
	}
	return is_there ? is_new : put_pair(editor, first, name, value);
}

/* --force: pcs 0.11 knows no milliseconds. */
void vrms_editor_property(struct vrms_editor *editor, const char *name, const char *value)
{
	if (vrms_editor_pair(editor, vrms_cib_edit_section(&editor->edit, "crm_config", "nodes"),
			     "cluster_property_set", name, value)) {
		vrms_setup_step(editor->setup, editor->why,
				VRMS_EDITOR_SHELL(editor, "crm configure property %s=%s", name,
						  value),
				VRMS_EDITOR_SHELL(editor, "pcs property set --force %s=%s", name,
						  value));
	}
}

void vrms_editor_attribute(struct vrms_editor *editor, enum vrms_editor_kind kind,
			   const char *resource, const char *name, const char *value)
{
	static const struct {
		const char *sets, *crm, *pcs[2];
	} forms[] = {
	    [VRMS_EDITOR_PARAM] = {"instance_attributes", "param", {"stonith", "update"}},
	    [VRMS_EDITOR_META] = {"meta_attributes", "meta", {"resource", "meta"}},
	    [VRMS_EDITOR_SIZE] = {"utilization", "utilization", {"resource", "utilization"}},
	};

	if (vrms_editor_pair(editor, vrms_editor_resource(editor, resource), forms[kind].sets, name,
			     value)) {
		vrms_setup_step(editor->setup, editor->why,
				VRMS_EDITOR_SHELL(editor, "crm resource %s %s set %s %s",
						  forms[kind].crm, resource, name, value),
				VRMS_EDITOR_SHELL(editor, "pcs %s %s %s %s=%s", forms[kind].pcs[0],
						  forms[kind].pcs[1], resource, name, value));
	}
}
