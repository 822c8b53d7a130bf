/* Plans how to revert the changes of "vrms setup" to the CIB.  It finds them by the ids and the
 * record of cli/setup/ids.h.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <errno.h>

#include "cli/setup/editor.h"
#include "pacemaker/cib_sick.h"
#include "placement/io/cib_write.h"

/* Returns a name such as "stop of web" or "no-quorum-policy of the cluster". */
static const char *name_of(const xmlNode *element)
{
	const xmlNode *owner = element->parent->parent;
	const char *whose = vrms_xml_get(owner, "uname") ?: vrms_xml_get(owner, "id") ?: "the cluster";

	return VRMS_SETUP_TEXT("%s of %s", vrms_xml_get(element, "name") ?: "?", whose);
}

/* Restores one saved value, unless somebody has changed it since.  `key` is "ATTRIBUTE.ID", and
 * `values` is "NEW OLD" or "NEW". */
static void restore(struct vrms_editor *editor, const char *key, const char *values)
{
	const char *id = strchr(key, '.'), *old = strchrnul(values, ' ');
	xmlNode *element = id != NULL ? vrms_leave_find(&editor->edit, id + 1) : NULL;

	if (element == NULL) {
		return;
	}
	const char *name = VRMS_SETUP_TEXT("%.*s", (int)(id - key), key);

	if (!vrms_xml_has(element, name, VRMS_SETUP_TEXT("%.*s", (int)(old - values), values))) {
		VRMS_SETUP_NOTE(editor->setup, "%s was changed since, and stays.",
				name_of(element));
	} else if (*old == '\0') {
		vrms_xml_set(element, name, NULL);
		VRMS_SETUP_DESCRIBE(editor->setup, "remove the %s of %s", name, name_of(element));
	} else {
		vrms_xml_set(element, name, old + 1);
		VRMS_SETUP_DESCRIBE(editor->setup, "set %s back to %s", name_of(element), old + 1);
	}
}

static int restore_values(struct vrms_editor *editor)
{
	xmlNode *record = vrms_leave_find(&editor->edit, VRMS_SETUP_RECORD);

	VRMS_XML_FOR_EACH (at, record, "nvpair") {
		const char *name = vrms_xml_get(at, "name") ?: "";

		if (vrms_starts_with(name, VRMS_SETUP_WAS)) {
			restore(editor, name + strlen(VRMS_SETUP_WAS),
				vrms_xml_get(at, "value") ?: "");
		}
	}
	if (record != NULL) {
		vrms_leave_drop(&editor->edit, record);
		VRMS_SETUP_DESCRIBE(editor->setup, "remove the property set " VRMS_SETUP_RECORD);
	}
	return 0;
}

static int drop_fencing(struct vrms_editor *editor)
{
	VRMS_EACH_RESOURCE (device, editor->cib) {
		if (vrms_cib_edit_begins(device->element, VRMS_SETUP_PREFIX) &&
		    vrms_value_is(device->class, "stonith")) {
			vrms_leave_drop(&editor->edit, vrms_leave_find(&editor->edit, device->id));
			VRMS_SETUP_DESCRIBE(editor->setup,
					    "remove %s, also from levels and constraints",
					    device->id);
		}
	}
	if (vrms_leave_levels(&editor->edit)) {
		VRMS_SETUP_DESCRIBE(editor->setup, VRMS_LEAVE_LEVELS_STEP);
	}
	return 0;
}

/* Returns true if setup has added the element.  The id is not enough for an nvpair: crm and pcs
 * derive it from the set's id, so a pair that the administrator adds to one of setup's sets has
 * setup's prefix too. */
static bool is_ours(const xmlNode *element)
{
	static const char pairs[] =
	    "allow-migrate cpu hv_memory host_memory grace pcmk_off_timeout pcmk_reboot_timeout "
	    "pcmk_on_timeout pcmk_list_timeout pcmk_status_timeout pcmk_off_retries "
	    "pcmk_action_limit power_wait";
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

/* Removes setup's elements from the leaves upwards, so that a set or section is removed only when
 * it has become empty. */
static void prune(struct vrms_editor *editor, xmlNode *parent, const char *sections)
{
	VRMS_XML_FOR_EACH (at, parent, NULL) {
		prune(editor, at, NULL);
		if (xmlFirstElementChild(at) != NULL ||
		    !(is_ours(at) || vrms_setup_has_word(sections, (const char *)at->name))) {
			continue;
		}
		if (vrms_xml_get(at, "name") != NULL) {
			VRMS_SETUP_DESCRIBE(editor->setup, "remove %s", name_of(at));
		}
		vrms_xml_remove(at);
		editor->edit.changed = true;
	}
}

/* Returns what the CIB lacked before setup.  A vrmsd that keeps the lists writes them again after
 * another host's undo has removed setup's record, so its host has a copy of that value. */
static const char *find_lacked(const struct vrms_setup *setup)
{
	return vrms_cib_property(setup->facts.cib, VRMS_SETUP_LACKED)
		   ?: json_string_value(json_object_get(setup->record, "lacked"));
}

static int drop_own_elements(struct vrms_editor *editor)
{
	prune(editor, editor->edit.configuration, find_lacked(editor->setup));
	/* No vrmsd will be left to lift these bans. */
	if (vrms_cib_edit_remove(vrms_xml_child(editor->edit.configuration, "constraints"),
				 VRMS_CIB_SICK_BAN) > 0) {
		editor->edit.changed = true;
		VRMS_SETUP_DESCRIBE(editor->setup, "remove the bans from sick hosts");
	}
	vrms_cib_edit_property(&editor->edit, VRMS_CIB_SICK_SET, NULL, VRMS_CIB_SICK_PROPERTY,
			       NULL);
	return 0;
}

static int plan_undo(struct vrms_setup *setup, bool keeps_stickiness)
{
	static vrms_editor_pass *const passes[] = {restore_values, drop_fencing, drop_own_elements,
						   NULL};
	const struct vrms_cib_write_config config = {.clear = true,
						     .keep_sticky = keeps_stickiness};
	const char *missing = find_lacked(setup);
	char *cleared VRMS_CLEANUP(vrms_freep) = NULL;

	setup->after = setup->before;
	json_array_clear(setup->steps);
	json_array_clear(setup->notes);
	if (vrms_setup_has_word(missing, "lists")) {
		int rc = vrms_cib_write(setup->before, NULL, NULL, &config, &cleared, setup->error);

		if (rc < 0) {
			return rc;
		}
	}
	if (cleared != NULL) {
		setup->after = VRMS_SETUP_TEXT("%s", cleared);
		VRMS_SETUP_DESCRIBE(setup, "remove the fail-over lists");
	}
	int rc = vrms_editor_run(setup, passes);

	return rc < 0 ? rc : vrms_setup_simulate(setup);
}

int vrms_setup_plan_cluster_undo(struct vrms_setup *setup)
{
	if (vrms_cib_property(setup->facts.cib, VRMS_SETUP_HOSTS) == NULL &&
	    find_lacked(setup) == NULL) {
		return 0;
	}
	int rc = plan_undo(setup, false);

	if (rc == -EBUSY) {
		const char *why = VRMS_SETUP_TEXT("resource-stickiness stays: without it %s.",
						  setup->error->text);

		rc = plan_undo(setup, true);
		vrms_setup_note(setup, why);
	}
	if (rc < 0) {
		return vrms_error_wrap(setup->error, rc, "nothing is taken back");
	}
	return 0;
}
