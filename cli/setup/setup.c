/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/setup/setup.h"

#include <errno.h>
#include <unistd.h>

#include "cli/doctor/facts.h"
#include "cli/setup/leave_cib.h"
#include "pacemaker/cib_change.h"

enum { ATTEMPTS = 20 };

int vrms_setup_open(struct vrms_setup *setup, const char *folder)
{
	setup->ctx.texts = json_array();
	setup->steps = json_array();
	setup->notes = json_array();
	setup->left = json_array();
	int rc = folder != NULL ? vrms_facts_load(&setup->facts, folder, setup->error)
				: vrms_facts_gather(&setup->facts, setup->error);

	if (rc < 0) {
		return rc;
	}
	json_auto_t *report = vrms_doctor_evaluate(&setup->facts);

	setup->findings = json_incref(json_object_get(report, "findings"));
	setup->host = vrms_field_text(setup->facts.cluster, "asker");
	setup->ctx.cib = setup->facts.cib;
	setup->ctx.ring = json_object_get(setup->facts.cluster, "ring");
	if (setup->facts.cib != NULL) {
		setup->before = vrms_check_xml(&setup->ctx, vrms_cib_root(setup->facts.cib));
		setup->after = setup->before;
	}
	return 0;
}

void vrms_setup_done(struct vrms_setup *setup)
{
	json_t *all[] = {setup->ctx.texts, setup->findings, setup->steps,
			 setup->notes,     setup->left,     setup->record};

	for (size_t i = 0; i < VRMS_COUNT_OF(all); i++) {
		json_decref(all[i]);
	}
	vrms_facts_done(&setup->facts);
}

json_t *vrms_setup_step(struct vrms_setup *setup, const char *why, const char *crm, const char *pcs)
{
	json_t *step = json_pack("{s:s, s:s, s:s}", "why", why, "crm", crm, "pcs", pcs ?: crm);

	return json_array_append_new(setup->steps, step) == 0 ? step : NULL;
}

void vrms_setup_note(struct vrms_setup *setup, const char *text)
{
	json_array_append_new(setup->notes, json_string(text));
}

bool vrms_setup_has_word(const char *words, const char *word)
{
	for (const char *at = words ?: ""; *at != '\0'; at += strspn(at, " ")) {
		size_t length = strcspn(at, " ");

		if (length == strlen(word) && strncasecmp(at, word, length) == 0) {
			return true;
		}
		at += length;
	}
	return false;
}

int vrms_setup_simulate(struct vrms_setup *setup, const char *before, const char *after)
{
	struct vrms_cib_edit edit VRMS_CLEANUP(vrms_cib_edit_done) = {0};
	json_auto_t *anyway = NULL, *actions = NULL, *notes = json_array();
	int rc = vrms_cib_edit_open(&edit, after, setup->error);

	rc = rc ?: vrms_leave_simulate(&edit, after, &actions, setup->error);
	if (rc < 0 || json_array_size(actions) == 0) {
		return rc;
	}
	rc = vrms_leave_simulate(&edit, before, &anyway, setup->error);
	VRMS_EACH (action, rc == 0 ? actions : NULL) {
		const char *text = vrms_field_text(action, "text");

		if (vrms_field_find(anyway, "text", text) != NULL) {
			continue;
		}
		if (!vrms_setup_has_word("migrate start", vrms_field_text(action, "action"))) {
			return vrms_error_set(setup->error, -EBUSY, "Pacemaker would %s", text);
		}
		json_array_append_new(notes, json_sprintf("Pacemaker will %s.", text));
	}
	json_array_extend(setup->notes, notes);
	return rc;
}

/* The status goes on changing while the admin reads, so the new configuration is put into the CIB
 * of this moment.  -EAGAIN: that moment has passed too. */
static int replace_configuration(struct vrms_setup *setup, const char *seen, xmlNode *wanted)
{
	struct vrms_cib_edit now VRMS_CLEANUP(vrms_cib_edit_done) = {0};
	char *before VRMS_CLEANUP(vrms_freep) = NULL;
	char *after VRMS_CLEANUP(vrms_freep) = NULL;
	int rc = vrms_cib_fetch(&before, setup->error);

	rc = rc ?: vrms_cib_edit_open(&now, before, setup->error);
	if (rc < 0) {
		return rc;
	}
	if (strcmp(seen, vrms_check_xml(&setup->ctx, now.configuration)) != 0) {
		return vrms_error_set(
		    setup->error, -ESTALE,
		    "somebody has changed the configuration meanwhile: repeat the command");
	}
	xmlFreeNode(xmlReplaceNode(now.configuration, xmlDocCopyNode(wanted, now.document, 1)));
	now.changed = true;
	rc = vrms_cib_edit_text(&now, &after, setup->error);
	rc = rc ?: vrms_setup_simulate(setup, before, after);
	rc = rc ?: vrms_cib_change(before, after, setup->error);
	return rc == -ESTALE ? -EAGAIN : rc;
}

int vrms_setup_commit(struct vrms_setup *setup)
{
	struct vrms_cib_edit wanted VRMS_CLEANUP(vrms_cib_edit_done) = {0};

	if (setup->after == setup->before) {
		return 0;
	}
	const char *seen =
	    vrms_check_xml(&setup->ctx,
			   vrms_xml_child(vrms_cib_root(setup->facts.cib), "configuration"));
	int rc = vrms_cib_edit_open(&wanted, setup->after, setup->error);

	rc = rc ?: replace_configuration(setup, seen, wanted.configuration);
	for (int attempt = 1; rc == -EAGAIN && attempt < ATTEMPTS; attempt++) {
		sleep(1);
		rc = replace_configuration(setup, seen, wanted.configuration);
	}
	return rc < 0 ? vrms_error_wrap(setup->error, rc, "the CIB was not changed") : 0;
}
