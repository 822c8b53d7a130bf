/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/setup/setup.h"

#include <errno.h>

#include "cli/doctor/facts.h"
#include "cli/setup/leave_cib.h"
#include "pacemaker/cib_change.h"

struct vrms_check_ctx *vrms_setup_pool(void)
{
	static struct vrms_check_ctx pool;

	pool.texts = pool.texts ?: json_array();
	return &pool;
}

int vrms_setup_open(struct vrms_setup *setup, const char *folder)
{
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
	setup->ring = json_object_get(setup->facts.cluster, "ring");
	if (setup->facts.cib != NULL) {
		setup->before = VRMS_SETUP_XML(vrms_cib_root(setup->facts.cib));
		setup->after = setup->before;
	}
	return 0;
}

void vrms_setup_done(struct vrms_setup *setup)
{
	json_t *all[] = {setup->findings, setup->steps, setup->notes, setup->left, setup->record};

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

	if (rc < 0) {
		return rc;
	}
	rc = vrms_leave_simulate(&edit, after, &actions, setup->error);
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

/* Puts the planned configuration into the current CIB, whose status has gone on changing while the
 * administrator read the steps. */
static int replace_configuration(void *context, const char *before, char **ret_after,
				 struct vrms_error *error)
{
	struct vrms_setup *setup = context;
	const xmlNode *seen = vrms_xml_child(vrms_cib_root(setup->facts.cib), "configuration");
	struct vrms_cib_edit now VRMS_CLEANUP(vrms_cib_edit_done) = {0};
	int rc = vrms_cib_edit_open(&now, before, error);

	if (rc < 0) {
		return rc;
	}
	if (strcmp(VRMS_SETUP_XML(seen), VRMS_SETUP_XML(now.configuration)) != 0) {
		return vrms_error_set(
		    error, -ESTALE,
		    "somebody has changed the configuration meanwhile: repeat the command");
	}
	rc = vrms_leave_replace(&now, setup->after, error);
	if (rc < 0) {
		return rc;
	}
	rc = vrms_cib_edit_text(&now, ret_after, error);
	return rc < 0 ? rc : vrms_setup_simulate(setup, before, *ret_after);
}

int vrms_setup_commit(struct vrms_setup *setup)
{
	const struct vrms_cib_retry retry = {.tries = 20, .pause_ms = 1000};

	if (setup->after == setup->before) {
		return 0;
	}
	int rc = vrms_cib_update(retry, replace_configuration, setup, setup->error);

	return rc < 0 ? vrms_error_wrap(setup->error, rc, "the CIB was not changed") : 0;
}
