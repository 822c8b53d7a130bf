/* Takes the cluster's part of "vrms setup" back, by the marks of cli/setup/ids.h.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <errno.h>

#include "cli/setup/editor.h"
#include "placement/io/cib_write.h"

static void add_step(struct vrms_editor *editor, const char *text)
{
	vrms_setup_step(editor->setup, text, "", NULL);
}

/* "stop of web", "no-quorum-policy of the cluster" */
static const char *name_of(struct vrms_editor *editor, const xmlNode *element)
{
	const xmlNode *owner = element->parent->parent;

	return VRMS_EDITOR_TEXT(editor, "%s of %s", vrms_xml_get(element, "name") ?: "?", vrms_xml_get(owner, "uname") ?: vrms_xml_get(owner, "id") ?: "the cluster");
}

/* key: "ATTRIBUTE.ID"; values: "NEW OLD" or "NEW". */
static void restore(struct vrms_editor *editor, const char *key, const char *values)
{
	const char *id = strchr(key, '.'), *old = strchrnul(values, ' ');
	xmlNode *element = id != NULL ? vrms_leave_find(&editor->edit, id + 1) : NULL;

	if (element == NULL) {
		return;
	}
	const char *name = VRMS_EDITOR_TEXT(editor, "%.*s", (int)(id - key), key);

	if (!vrms_xml_has(element, name,
			  VRMS_EDITOR_TEXT(editor, "%.*s", (int)(old - values), values))) {
		vrms_setup_note(editor->setup,
				VRMS_EDITOR_TEXT(editor, "%s was changed since, and stays.",
						 name_of(editor, element)));
	} else if (*old == '\0') {
		xmlUnsetProp(element, BAD_CAST name);
		add_step(editor, VRMS_EDITOR_TEXT(editor, "remove the %s of %s", name,
						  name_of(editor, element)));
	} else {
		vrms_cib_edit_set(element, name, old + 1);
		add_step(editor, VRMS_EDITOR_TEXT(editor, "set %s back to %s",
						  name_of(editor, element), old + 1));
	}
}

static int restore_values(struct vrms_editor *editor)
{
	xmlNode *record = vrms_leave_find(&editor->edit, VRMS_SETUP_RECORD);

	for (xmlNode *at = vrms_cib_child(record, "nvpair"); at != NULL;
	     at = vrms_cib_next(at, "nvpair")) {
		const char *name = vrms_xml_get(at, "name") ?: "";

		if (strstr(name, VRMS_SETUP_WAS) == name) {
			restore(editor, name + strlen(VRMS_SETUP_WAS),
				vrms_xml_get(at, "value") ?: "");
		}
	}
	if (record != NULL) {
		vrms_leave_drop(&editor->edit, record);
		add_step(editor, "remove the property set " VRMS_SETUP_RECORD);
	}
	return 0;
}

static int drop_fencing(struct vrms_editor *editor)
{
	char text[128] = "";
	FILE *out = fmemopen(text, sizeof(text), "w");

	if (out == NULL) {
		return vrms_error_set(editor->setup->error, -ENOMEM, "out of memory");
	}
	for (int i = 0; i < vrms_cib_resource_count(editor->cib); i++) {
		const struct vrms_cib_resource *device = vrms_cib_resource(editor->cib, i);

		if (vrms_cib_edit_begins(device->element, VRMS_SETUP_PREFIX) &&
		    vrms_value_is(device->class, "stonith")) {
			vrms_leave_drop(&editor->edit, vrms_editor_resource(editor, device->id));
			add_step(editor,
				 VRMS_EDITOR_TEXT(editor,
						  "remove %s, also from levels and constraints",
						  device->id));
		}
	}
	vrms_leave_levels(&editor->edit, out);
	fclose(out);
	if (text[0] != '\0') {
		add_step(editor, VRMS_EDITOR_TEXT(editor, "%.*s", (int)strcspn(text, "\n"), text));
	}
	return 0;
}

/* crm and pcs name a pair after its set, so what the admin has put into a set of ours is marked,
 * too. */
static bool is_ours(const xmlNode *element)
{
	static const char pairs[] =
	    "allow-migrate cpu hv_memory host_memory grace pcmk_off_timeout pcmk_reboot_timeout "
	    "pcmk_action_limit";
	const char *kind = (const char *)element->name;

	if (strcmp(kind, "nvpair") == 0 &&
	    !vrms_xml_is_named(element->parent, "cluster_property_set") &&
	    !vrms_setup_has_word(pairs, vrms_xml_get(element, "name") ?: "")) {
		return false;
	}
	return vrms_cib_edit_begins(element, VRMS_SETUP_PREFIX) &&
	       vrms_setup_has_word("nvpair op operations utilization meta_attributes "
				   "instance_attributes cluster_property_set",
				   kind);
}

/* From the leaves up: a set or section goes only when nothing is left in it. */
static void prune(struct vrms_editor *editor, xmlNode *parent, const char *sections)
{
	for (xmlNode *at = xmlFirstElementChild(parent), *next; at != NULL; at = next) {
		next = xmlNextElementSibling(at);
		prune(editor, at, NULL);
		if (xmlFirstElementChild(at) != NULL ||
		    !(is_ours(at) || vrms_setup_has_word(sections, (const char *)at->name))) {
			continue;
		}
		if (vrms_xml_get(at, "name") != NULL) {
			add_step(editor,
				 VRMS_EDITOR_TEXT(editor, "remove %s", name_of(editor, at)));
		}
		xmlUnlinkNode(at);
		xmlFreeNode(at);
		editor->edit.changed = true;
	}
}

static int drop_own_elements(struct vrms_editor *editor)
{
	prune(editor, editor->edit.configuration,
	      vrms_cib_property(editor->setup->facts.cib, VRMS_SETUP_LACKED));
	return 0;
}

static int plan_undo(struct vrms_setup *setup, bool keeps_stickiness)
{
	const struct vrms_cib_write_config config = {.clear = true,
						     .keep_sticky = keeps_stickiness};
	char *cleared VRMS_CLEANUP(vrms_freep) = NULL;
	int rc = 0;

	setup->after = setup->before;
	json_array_clear(setup->steps);
	json_array_clear(setup->notes);
	if (vrms_setup_has_word(vrms_cib_property(setup->facts.cib, VRMS_SETUP_LACKED), "lists")) {
		rc = vrms_cib_write(setup->before, NULL, NULL, &config, &cleared, setup->error);
	}
	if (cleared != NULL) {
		setup->after = VRMS_SETUP_TEXT(setup, "%s", cleared);
		vrms_setup_step(setup, "remove the fail-over lists", "", NULL);
	}
	rc = rc ?: vrms_editor_run(setup, restore_values);
	rc = rc ?: vrms_editor_run(setup, drop_fencing);
	rc = rc ?: vrms_editor_run(setup, drop_own_elements);
	return rc ?: vrms_setup_simulate(setup, setup->before, setup->after);
}

int vrms_setup_plan_cluster_undo(struct vrms_setup *setup)
{
	if (vrms_cib_property(setup->facts.cib, VRMS_SETUP_HOSTS) == NULL) {
		return 0;
	}
	int rc = plan_undo(setup, false);

	if (rc == -EBUSY) {
		const char *why =
		    VRMS_SETUP_TEXT(setup, "resource-stickiness stays: without it %s.",
				    setup->error->text);

		rc = plan_undo(setup, true);
		vrms_setup_note(setup, why);
	}
	return rc < 0 ? vrms_error_wrap(setup->error, rc, "nothing is taken back") : 0;
}
