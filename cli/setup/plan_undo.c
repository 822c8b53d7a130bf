/* Takes the cluster's part of "vrms setup" back, by the marks of cli/setup/ids.h.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <errno.h>

#include "cli/setup/editor.h"
#include "placement/io/cib_write.h"

static void say(struct vrms_pen *pen, const char *text)
{
	vrms_setup_step(pen->setup, text, "", NULL);
}

/* "stop of web", "no-quorum-policy of the cluster" */
static const char *name_of(struct vrms_pen *pen, const xmlNode *element)
{
	const xmlNode *owner = element->parent->parent;

	return VRMS_PEN_TEXT(pen, "%s of %s", vrms_xml_get(element, "name") ?: "?", vrms_xml_get(owner, "uname") ?: vrms_xml_get(owner, "id") ?: "the cluster");
}

/* key: "ATTRIBUTE.ID"; values: "NEW OLD" or "NEW". */
static void restore(struct vrms_pen *pen, const char *key, const char *values)
{
	const char *id = strchr(key, '.'), *old = strchrnul(values, ' ');
	xmlNode *element = id != NULL ? vrms_leave_find(&pen->edit, id + 1) : NULL;

	if (element == NULL) {
		return;
	}
	const char *name = VRMS_PEN_TEXT(pen, "%.*s", (int)(id - key), key);

	if (!vrms_xml_has(element, name, VRMS_PEN_TEXT(pen, "%.*s", (int)(old - values), values))) {
		vrms_setup_note(pen->setup, VRMS_PEN_TEXT(pen, "%s was changed since, and stays.",
							  name_of(pen, element)));
	} else if (*old == '\0') {
		xmlUnsetProp(element, BAD_CAST name);
		say(pen, VRMS_PEN_TEXT(pen, "remove the %s of %s", name, name_of(pen, element)));
	} else {
		vrms_cib_edit_set(element, name, old + 1);
		say(pen, VRMS_PEN_TEXT(pen, "set %s back to %s", name_of(pen, element), old + 1));
	}
}

static int restore_values(struct vrms_pen *pen)
{
	xmlNode *record = vrms_leave_find(&pen->edit, VRMS_SETUP_RECORD);

	for (xmlNode *at = vrms_cib_child(record, "nvpair"); at != NULL;
	     at = vrms_cib_next(at, "nvpair")) {
		const char *name = vrms_xml_get(at, "name") ?: "";

		if (strstr(name, VRMS_SETUP_WAS) == name) {
			restore(pen, name + strlen(VRMS_SETUP_WAS),
				vrms_xml_get(at, "value") ?: "");
		}
	}
	if (record != NULL) {
		vrms_leave_drop(&pen->edit, record);
		say(pen, "remove the property set " VRMS_SETUP_RECORD);
	}
	return 0;
}

static int drop_fencing(struct vrms_pen *pen)
{
	char text[128] = "";
	FILE *said = fmemopen(text, sizeof(text), "w");

	if (said == NULL) {
		return vrms_error_set(pen->setup->error, -ENOMEM, "out of memory");
	}
	for (int i = 0; i < vrms_cib_resource_count(pen->cib); i++) {
		const struct vrms_cib_resource *device = vrms_cib_resource(pen->cib, i);

		if (vrms_cib_edit_begins(device->element, VRMS_SETUP_PREFIX) &&
		    vrms_exam_is(device->class, "stonith")) {
			vrms_leave_drop(&pen->edit, vrms_pen_resource(pen, device->id));
			say(pen, VRMS_PEN_TEXT(pen, "remove %s, also from levels and constraints",
					       device->id));
		}
	}
	vrms_leave_levels(&pen->edit, said);
	fclose(said);
	if (text[0] != '\0') {
		say(pen, VRMS_PEN_TEXT(pen, "%.*s", (int)strcspn(text, "\n"), text));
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
static void prune(struct vrms_pen *pen, xmlNode *parent, const char *sections)
{
	for (xmlNode *at = xmlFirstElementChild(parent), *next; at != NULL; at = next) {
		next = xmlNextElementSibling(at);
		prune(pen, at, NULL);
		if (xmlFirstElementChild(at) != NULL ||
		    !(is_ours(at) || vrms_setup_has_word(sections, (const char *)at->name))) {
			continue;
		}
		if (vrms_xml_get(at, "name") != NULL) {
			say(pen, VRMS_PEN_TEXT(pen, "remove %s", name_of(pen, at)));
		}
		xmlUnlinkNode(at);
		xmlFreeNode(at);
		pen->edit.changed = true;
	}
}

static int drop_marked(struct vrms_pen *pen)
{
	prune(pen, pen->edit.configuration,
	      vrms_cib_property(pen->setup->facts.cib, VRMS_SETUP_LACKED));
	return 0;
}

static int draft(struct vrms_setup *setup, bool keeps_stickiness)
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
	rc = rc ?: vrms_pen_run(setup, restore_values);
	rc = rc ?: vrms_pen_run(setup, drop_fencing);
	rc = rc ?: vrms_pen_run(setup, drop_marked);
	return rc ?: vrms_setup_foresee(setup, setup->before, setup->after);
}

int vrms_setup_draft_undo(struct vrms_setup *setup)
{
	if (vrms_cib_property(setup->facts.cib, VRMS_SETUP_HOSTS) == NULL) {
		return 0;
	}
	int rc = draft(setup, false);

	if (rc == -EBUSY) {
		const char *why =
		    VRMS_SETUP_TEXT(setup, "resource-stickiness stays: without it %s.",
				    setup->error->text);

		rc = draft(setup, true);
		vrms_setup_note(setup, why);
	}
	return rc < 0 ? vrms_error_wrap(setup->error, rc, "nothing is taken back") : 0;
}
