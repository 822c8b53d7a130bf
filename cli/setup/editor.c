/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/setup/editor.h"

#include <ctype.h>
#include <errno.h>

#include "common/alloc.h"
#include "pacemaker/cib_versions.h"

static void drop_reading(struct vrms_editor *editor)
{
	vrms_cib_free(VRMS_TAKE(editor->cib));
	xmlHashFree(VRMS_TAKE(editor->resources), NULL);
	json_decref(VRMS_TAKE(editor->ids));
	json_decref(VRMS_TAKE(editor->references));
}

static void editor_done(struct vrms_editor *editor)
{
	drop_reading(editor);
	vrms_cib_edit_done(&editor->edit);
}

static void add_name(json_t *names, const char *name)
{
	if (name != NULL && json_object_set_new(names, name, json_true()) < 0) {
		vrms_out_of_memory();
	}
}

static void index_ids(struct vrms_editor *editor)
{
	const xmlNode *all = editor->edit.configuration;
	const xmlNode *resources = vrms_xml_child(all, "resources");

	editor->ids = json_object();
	editor->references = json_object();
	for (const xmlNode *at = all; at != NULL; at = vrms_xml_walk(all, at)) {
		add_name(editor->ids, vrms_xml_get(at, "id"));
		add_name(editor->references, vrms_xml_get(at, "id-ref"));
	}
	editor->resources = VRMS_ALLOCATED(xmlHashCreate((int)json_object_size(editor->ids)));
	for (const xmlNode *at = resources; at != NULL; at = vrms_xml_walk(resources, at)) {
		/* libxml2 refuses a missing id, and the second element with an id. */
		(void)xmlHashAddEntry(editor->resources, BAD_CAST vrms_xml_get(at, "id"),
				      (void *)at);
	}
}

/* Brings the editor up to setup->after, and parses only what is out of date. */
static int catch_up(struct vrms_editor *editor)
{
	const char *text = editor->setup->after;
	struct vrms_error *error = editor->setup->error;

	if (editor->edited != text) {
		vrms_cib_edit_done(&editor->edit);
		int rc = vrms_cib_edit_open(&editor->edit, text, error);

		if (rc < 0) {
			return rc;
		}
	} else if (!editor->edit.changed) {
		return 0;
	}
	editor->edited = text;
	editor->edit.changed = false;
	drop_reading(editor);
	index_ids(editor);
	return vrms_cib_read(text, strlen(text), "CIB", &editor->cib, error);
}

static int run_pass(struct vrms_editor *editor, vrms_editor_pass *pass)
{
	int rc = catch_up(editor);

	if (rc < 0) {
		return rc;
	}
	unsigned long sections = xmlChildElementCount(editor->edit.configuration);

	editor->why = NULL;
	rc = pass(editor);
	if (rc == 0 && editor->edit.changed) {
		editor->edited = editor->setup->after = VRMS_SETUP_XML(editor->edit.root);
	} else if (xmlChildElementCount(editor->edit.configuration) != sections) {
		/* The pass has made an empty section only to look into it. */
		editor->edited = NULL;
	}
	return rc;
}

int vrms_editor_run(struct vrms_setup *setup, vrms_editor_pass *const *passes)
{
	struct vrms_editor editor VRMS_CLEANUP(editor_done) = {.setup = setup};
	int rc = 0;

	for (; rc == 0 && *passes != NULL; passes++) {
		rc = run_pass(&editor, *passes);
	}
	return rc;
}

static int run_and_check(struct vrms_setup *setup, vrms_editor_pass *const *passes)
{
	const char *before = setup->after;
	int rc = vrms_editor_run(setup, passes);

	if (rc < 0 || setup->after == before) {
		return rc;
	}
	rc = vrms_setup_validate(setup);
	return rc < 0 ? rc : vrms_setup_simulate(setup);
}

static void restore(json_t *array, json_t *saved)
{
	json_array_clear(array);
	json_array_extend(array, saved);
}

int vrms_editor_try(struct vrms_setup *setup, vrms_editor_pass *const *passes, const char *failure)
{
	const char *before = setup->after;
	json_auto_t *steps = json_copy(setup->steps), *notes = json_copy(setup->notes);
	json_auto_t *findings = json_deep_copy(setup->findings);
	int rc = run_and_check(setup, passes);

	if (rc != -ENOTSUP && rc != -EBUSY) {
		return rc;
	}
	setup->after = before;
	restore(setup->steps, steps);
	restore(setup->notes, notes);
	restore(setup->findings, findings);
	VRMS_SETUP_NOTE(setup, "%s: %s.", failure, setup->error->text);
	return 0;
}

const char *vrms_editor_id(struct vrms_editor *editor, const char *word)
{
	char base[256];

	snprintf(base, sizeof(base), "%s%s",
		 vrms_starts_with(word, VRMS_SETUP_PREFIX) ? "" : VRMS_SETUP_PREFIX, word);
	for (char *at = base; *at != '\0'; at++) {
		*at = (isascii(*at) && isalnum(*at)) || *at == '_' || *at == '.' ? *at : '-';
	}
	const char *id = VRMS_SETUP_TEXT("%s", base);

	/* The table still has the ids that the pass has removed. */
	for (int n = 2;
	     vrms_field_has(editor->ids, id) && vrms_leave_find(&editor->edit, id) != NULL; n++) {
		id = VRMS_SETUP_TEXT("%s-%d", base, n);
	}
	add_name(editor->ids, id);
	editor->edit.changed = true;
	return id;
}

xmlNode *vrms_editor_resource(const struct vrms_editor *editor, const char *id)
{
	return xmlHashLookup(editor->resources, BAD_CAST id);
}

static bool put_pair(struct vrms_editor *editor, xmlNode *set, const char *name, const char *value)
{
	const char *word = VRMS_SETUP_TEXT("%s-%s", vrms_xml_get(set, "id") ?: "", name);
	xmlNode *pair = vrms_cib_nvpair(set, name);

	if (pair == NULL) {
		return vrms_cib_set_nvpair(set, vrms_editor_id(editor, word), name, value);
	}
	return vrms_editor_set(editor, pair, "value", value);
}

void vrms_editor_record(struct vrms_editor *editor, const char *name, const char *value)
{
	xmlNode *set = vrms_leave_find(&editor->edit, VRMS_SETUP_RECORD);

	if (set == NULL) {
		set = vrms_xml_add(vrms_cib_edit_section(&editor->edit, "crm_config", "nodes"),
				   "cluster_property_set", "id",
				   vrms_editor_id(editor, VRMS_SETUP_RECORD), NULL);
	}
	put_pair(editor, set, name, value);
}

/* Saves an attribute's old value in setup's record.  After several changes in a row, the value
 * before the first one is kept. */
static void remember(struct vrms_editor *editor, const xmlNode *element, const char *name,
		     const char *value)
{
	const char *key =
	    VRMS_SETUP_TEXT(VRMS_SETUP_WAS "%s.%s", name, vrms_xml_get(element, "id") ?: "");
	const char *known =
	    vrms_xml_get(vrms_cib_nvpair(vrms_leave_find(&editor->edit, VRMS_SETUP_RECORD), key),
			 "value");
	const char *now = vrms_xml_get(element, name);
	const char *old = now != NULL ? VRMS_SETUP_TEXT(" %s", now) : "";

	if (known != NULL &&
	    vrms_xml_has(element, name, VRMS_SETUP_TEXT("%.*s", (int)strcspn(known, " "), known))) {
		old = strchrnul(known, ' ');
	}
	vrms_editor_record(editor, key, VRMS_SETUP_TEXT("%s%s", value, old));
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
	vrms_xml_set(element, name, value);
	editor->edit.changed = true;
	return true;
}

bool vrms_editor_is_shared(const struct vrms_editor *editor, const xmlNode *element)
{
	const char *id = vrms_xml_get(element, "id");

	return vrms_xml_get(element, "id-ref") != NULL ||
	       (id != NULL && vrms_field_has(editor->references, id));
}

/* Returns true if setup may write the name into the set.  It leaves alone a set that has a rule,
 * one that it shares with another resource, and one that another vrms command will remove. */
static bool is_editable(const struct vrms_editor *editor, const xmlNode *set, const char *name)
{
	return vrms_xml_child(set, "rule") == NULL && !vrms_editor_is_shared(editor, set) &&
	       !vrms_editor_is_shared(editor, vrms_cib_nvpair(set, name)) &&
	       !vrms_xml_has(set, "id", VRMS_SETUP_RECORD) &&
	       (!vrms_cib_edit_begins(set, "vrms-") ||
		vrms_cib_edit_begins(set, VRMS_SETUP_PREFIX));
}

/* Returns true if a set that setup leaves alone gives the name a value. */
static bool is_set_elsewhere(const struct vrms_editor *editor, const xmlNode *owner,
			     const char *sets, const char *name)
{
	VRMS_XML_FOR_EACH (set, owner, sets) {
		const xmlNode *original =
		    vrms_leave_find(&editor->edit, vrms_xml_get(set, "id-ref"));

		if (vrms_cib_nvpair(original ?: set, name) != NULL &&
		    !is_editable(editor, set, name)) {
			return true;
		}
	}
	return false;
}

bool vrms_editor_pair(struct vrms_editor *editor, xmlNode *owner, const char *sets,
		      const char *name, const char *value)
{
	/* The set with the highest score wins (Pacemaker Explained, "Using Rules to Control
	 * Resource Options"). */
	const char *score = is_set_elsewhere(editor, owner, sets, name) ? "INFINITY" : NULL;
	xmlNode *chosen = NULL;
	bool is_new = false;

	VRMS_XML_FOR_EACH (set, owner, sets) {
		if (!is_editable(editor, set, name)) {
			continue;
		}
		bool has_name = vrms_cib_nvpair(set, name) != NULL;
		bool is_first = vrms_xml_has(set, "id", "cib-bootstrap-options");

		is_new = (has_name && put_pair(editor, set, name, value)) || is_new;
		if ((score == NULL || is_first || vrms_xml_has(set, "score", score)) &&
		    (chosen == NULL || has_name || (is_first && !vrms_cib_nvpair(chosen, name)))) {
			chosen = set;
		}
	}
	if (chosen == NULL) {
		const char *word =
		    VRMS_SETUP_TEXT("%s-%s", vrms_xml_get(owner, "id") ?: "all", sets);

		chosen = vrms_xml_add(owner, sets, "id", vrms_editor_id(editor, word), "score",
				      score, NULL);
	}
	return put_pair(editor, chosen, name, value) || is_new;
}

/* pcs needs --force, because its version 0.11 does not accept milliseconds. */
void vrms_editor_property(struct vrms_editor *editor, const char *name, const char *value)
{
	name = vrms_cib_property_name(editor->cib, name);
	if (vrms_editor_pair(editor, vrms_cib_edit_section(&editor->edit, "crm_config", "nodes"),
			     "cluster_property_set", name, value)) {
		vrms_setup_step(editor->setup, editor->why,
				VRMS_SETUP_SHELL("crm configure property %s=%s", name, value),
				VRMS_SETUP_SHELL("pcs property set --force %s=%s", name, value));
	}
}

/* Returns the command that writes the owner's editable sets with that name, or NULL if all its sets
 * are editable.  crm and pcs could choose one of the others. */
static const char *command_for_own_sets(const struct vrms_editor *editor, const xmlNode *owner,
					const char *sets, const char *name)
{
	const char *own = "";
	bool has_other = false;

	VRMS_XML_FOR_EACH (set, owner, sets) {
		if (!is_editable(editor, set, name)) {
			has_other = true;
		} else if (vrms_cib_nvpair(set, name) != NULL) {
			own = VRMS_SETUP_TEXT("%s%s", own, VRMS_SETUP_XML(set));
		}
	}
	return has_other ? VRMS_SETUP_SHELL("cibadmin -M -o resources -X %s",
					    VRMS_SETUP_TEXT("<primitive id=\"%s\">%s</primitive>",
							    vrms_xml_get(owner, "id"), own))
			 : NULL;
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
	xmlNode *owner = vrms_editor_resource(editor, resource);

	if (!vrms_editor_pair(editor, owner, forms[kind].sets, name, value)) {
		return;
	}
	const char *exact = command_for_own_sets(editor, owner, forms[kind].sets, name);
	const char *crm = VRMS_SETUP_SHELL("crm resource %s %s set %s %s", forms[kind].crm,
					   resource, name, value);
	const char *pcs = VRMS_SETUP_SHELL("pcs %s %s %s %s=%s", forms[kind].pcs[0],
					   forms[kind].pcs[1], resource, name, value);

	vrms_setup_step(editor->setup, editor->why, exact ?: crm, exact ?: pcs);
}
