/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/setup/editor.h"

#include <ctype.h>
#include <errno.h>

static void put_down(struct vrms_pen *pen)
{
	vrms_cib_free(pen->cib);
	vrms_cib_edit_done(&pen->edit);
}

int vrms_pen_run(struct vrms_setup *setup, vrms_pen_part *part)
{
	struct vrms_pen pen VRMS_CLEANUP(put_down) = {.setup = setup};
	int rc = vrms_cib_read(setup->after, strlen(setup->after), "CIB", &pen.cib, setup->error);

	rc = rc ?: vrms_cib_edit_open(&pen.edit, setup->after, setup->error);
	rc = rc ?: part(&pen);
	if (rc == 0 && pen.edit.changed) {
		setup->after = vrms_exam_xml(&setup->pool, pen.edit.root);
	}
	return rc;
}

int vrms_pen_try(struct vrms_setup *setup, vrms_pen_part *const *parts, const char *lack)
{
	const char *before = setup->after;
	size_t count = json_array_size(setup->steps);
	int rc = 0;

	while (rc == 0 && *parts != NULL) {
		rc = vrms_pen_run(setup, *parts++);
	}
	if (rc != -ENOTSUP) {
		return rc;
	}
	setup->after = before;
	while (json_array_size(setup->steps) > count) {
		json_array_remove(setup->steps, count);
	}
	vrms_setup_note(setup, VRMS_SETUP_TEXT(setup, "%s: %s.", lack, setup->error->text));
	return 0;
}

xmlNode *vrms_pen_add(struct vrms_pen *pen, xmlNode *parent, const char *kind, const char *word)
{
	char plain[256];

	snprintf(plain, sizeof(plain), "%s%s",
		 strstr(word, VRMS_SETUP_PREFIX) == word ? "" : VRMS_SETUP_PREFIX, word);
	for (char *at = plain; *at != '\0'; at++) {
		*at = (isascii(*at) && isalnum(*at)) || *at == '_' || *at == '.' ? *at : '-';
	}
	const char *id = plain;

	for (int n = 2; vrms_leave_find(&pen->edit, id) != NULL; n++) {
		id = VRMS_PEN_TEXT(pen, "%s-%d", plain, n);
	}
	pen->edit.changed = true;
	return vrms_cib_edit_add(parent, kind, id);
}

xmlNode *vrms_pen_resource(const struct vrms_pen *pen, const char *id)
{
	const struct vrms_cib_edit inside = {
	    .configuration = vrms_cib_child(pen->edit.configuration, "resources")};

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

static bool put_pair(struct vrms_pen *pen, xmlNode *set, const char *name, const char *value)
{
	xmlNode *pair = find_pair(set, name);

	if (pair == NULL) {
		pair =
		    vrms_pen_add(pen, set, "nvpair",
				 VRMS_PEN_TEXT(pen, "%s-%s", vrms_xml_get(set, "id") ?: "", name));
		vrms_cib_edit_set(pair, "name", name);
	}
	return vrms_pen_set(pen, pair, "value", value);
}

void vrms_pen_record(struct vrms_pen *pen, const char *name, const char *value)
{
	xmlNode *set = vrms_leave_find(&pen->edit, VRMS_SETUP_RECORD);

	if (set == NULL) {
		set = vrms_pen_add(pen, vrms_cib_edit_section(&pen->edit, "crm_config", "nodes"),
				   "cluster_property_set", VRMS_SETUP_RECORD);
	}
	put_pair(pen, set, name, value);
}

/* After several changes in a row, the value before the first one counts. */
static void remember(struct vrms_pen *pen, const xmlNode *element, const char *name,
		     const char *value)
{
	const char *key =
	    VRMS_PEN_TEXT(pen, VRMS_SETUP_WAS "%s.%s", name, vrms_xml_get(element, "id") ?: "");
	const char *known =
	    vrms_xml_get(find_pair(vrms_leave_find(&pen->edit, VRMS_SETUP_RECORD), key), "value");
	const char *now = vrms_xml_get(element, name);
	const char *old = now != NULL ? VRMS_PEN_TEXT(pen, " %s", now) : "";

	if (known != NULL &&
	    vrms_xml_has(element, name,
			 VRMS_PEN_TEXT(pen, "%.*s", (int)strcspn(known, " "), known))) {
		old = strchrnul(known, ' ');
	}
	vrms_pen_record(pen, key, VRMS_PEN_TEXT(pen, "%s%s", value, old));
}

bool vrms_pen_set(struct vrms_pen *pen, xmlNode *element, const char *name, const char *value)
{
	if (vrms_xml_has(element, name, value)) {
		return false;
	}
	if (!vrms_cib_edit_begins(element, VRMS_SETUP_PREFIX)) {
		remember(pen, element, name, value);
	}
	vrms_cib_edit_set(element, name, value);
	pen->edit.changed = true;
	return true;
}

/* Not one with a rule, another resource's, or one that another command of ours will take away. */
static bool is_plain(const xmlNode *set)
{
	return vrms_xml_get(set, "id") != NULL && vrms_xml_child(set, "rule") == NULL &&
	       !vrms_xml_has(set, "id", VRMS_SETUP_RECORD) &&
	       (!vrms_cib_edit_begins(set, "vrms-") ||
		vrms_cib_edit_begins(set, VRMS_SETUP_PREFIX));
}

bool vrms_pen_pair(struct vrms_pen *pen, xmlNode *owner, const char *sets, const char *name,
		   const char *value)
{
	xmlNode *first = NULL;
	bool is_there = false, is_new = false;

	for (xmlNode *set = vrms_cib_child(owner, sets); set != NULL;
	     set = vrms_cib_next(set, sets)) {
		if (!is_plain(set)) {
			continue;
		}
		if (first == NULL || vrms_xml_has(set, "id", "cib-bootstrap-options")) {
			first = set;
		}
		if (find_pair(set, name) != NULL) {
			is_there = true;
			is_new = put_pair(pen, set, name, value) || is_new;
		}
	}
	if (first == NULL) {
		first = vrms_pen_add(pen, owner, sets,
				     VRMS_PEN_TEXT(pen, "%s-%s", vrms_xml_get(owner, "id") ?: "all",
						   sets));
	}
	return is_there ? is_new : put_pair(pen, first, name, value);
}

/* --force: pcs 0.11 knows no milliseconds. */
void vrms_pen_property(struct vrms_pen *pen, const char *name, const char *value)
{
	if (vrms_pen_pair(pen, vrms_cib_edit_section(&pen->edit, "crm_config", "nodes"),
			  "cluster_property_set", name, value)) {
		vrms_setup_step(pen->setup, pen->why,
				VRMS_PEN_LINE(pen, "crm configure property %s=%s", name, value),
				VRMS_PEN_LINE(pen, "pcs property set --force %s=%s", name, value));
	}
}

void vrms_pen_attribute(struct vrms_pen *pen, enum vrms_pen_kind kind, const char *resource,
			const char *name, const char *value)
{
	static const struct {
		const char *sets, *crm, *pcs[2];
	} forms[] = {
	    [VRMS_PEN_FENCE_PARAM] = {"instance_attributes", "param", {"stonith", "update"}},
	    [VRMS_PEN_META] = {"meta_attributes", "meta", {"resource", "meta"}},
	    [VRMS_PEN_SIZE] = {"utilization", "utilization", {"resource", "utilization"}},
	};

	if (vrms_pen_pair(pen, vrms_pen_resource(pen, resource), forms[kind].sets, name, value)) {
		vrms_setup_step(pen->setup, pen->why,
				VRMS_PEN_LINE(pen, "crm resource %s %s set %s %s", forms[kind].crm,
					      resource, name, value),
				VRMS_PEN_LINE(pen, "pcs %s %s %s %s=%s", forms[kind].pcs[0],
					      forms[kind].pcs[1], resource, name, value));
	}
}
