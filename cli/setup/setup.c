/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/setup/setup.h"

#include <ctype.h>
#include <malloc.h>
#include <unistd.h>

#include "cli/doctor/facts.h"
#include "cli/status/answers.h"
#include "common/clock.h"
#include "common/printable.h"
#include "common/remote_hosts.h"
#include "common/word_list.h"

enum { RING_MS = 15000, POLL_MS = 200 };

struct vrms_check_ctx *vrms_setup_pool(void)
{
	static struct vrms_check_ctx pool;

	return &pool;
}

struct vrms_setup vrms_setup_begin(struct vrms_task *task)
{
	vrms_setup_pool()->texts = task->owned;
	return (struct vrms_setup){.task = task,
				   .error = task->error,
				   .steps = vrms_task_own(task, json_array()),
				   .notes = vrms_task_own(task, json_array()),
				   .left = vrms_task_own(task, json_array())};
}

static bool is_looking_for_ring(void)
{
	json_auto_t *status = vrms_answer_ask_daemon("status");

	return status != NULL && !vrms_field_true(status, "attached");
}

/* A remote host gets the facts of the other hosts through the ring.  The vrmsd of a new remote host
 * learns of the ring only some seconds after Pacemaker has connected. */
static int gather(struct vrms_setup *setup)
{
	struct vrms_deadline deadline = vrms_deadline_in(NULL, RING_MS);

	while (vrms_remote_is_this_host() && is_looking_for_ring() &&
	       vrms_deadline_pause(&deadline, POLL_MS)) {
	}
	return vrms_facts_gather(&setup->facts, setup->error);
}

int vrms_setup_open(struct vrms_setup *setup, const char *folder)
{
	/* Setup parses and frees the CIB many times.  glibc would spend a fifth of that time on
	 * merging its fast bins: mallopt(3). */
	(void)mallopt(M_MXFAST, 0);
	int rc =
	    folder != NULL ? vrms_facts_load(&setup->facts, folder, setup->error) : gather(setup);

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

int vrms_setup_restart(struct vrms_setup *setup, const char *cib)
{
	struct vrms_cib *fresh = NULL;
	int rc = cib != NULL ? vrms_cib_read(cib, strlen(cib), "CIB", &fresh, setup->error)
			     : vrms_facts_read_cib(NULL, &fresh, setup->error);

	if (rc < 0) {
		return rc;
	}
	setup->beats = setup->beats != NULL ? VRMS_SETUP_TEXT("%s", setup->beats) : NULL;
	setup->repository = setup->plan = NULL;
	vrms_cib_free((struct vrms_cib *)setup->facts.cib);
	setup->facts.cib = fresh;
	setup->before = setup->after = VRMS_SETUP_XML(vrms_cib_root(fresh));
	json_array_clear(setup->steps);
	json_array_clear(setup->notes);
	json_object_clear(setup->effects);
	return 0;
}

void vrms_setup_done(struct vrms_setup *setup)
{
	json_decref(setup->findings);
	json_decref(setup->effects);
	json_decref(setup->record);
	vrms_facts_done(&setup->facts);
}

json_t *vrms_setup_step(struct vrms_setup *setup, const char *why, const char *crm, const char *pcs)
{
	json_t *step = json_pack("{s:s, s:s, s:s}", "why", why, "crm", crm, "pcs", pcs ?: crm);

	return json_array_append_new(setup->steps, step) == 0 ? step : NULL;
}

void vrms_setup_note(struct vrms_setup *setup, const char *text)
{
	if (!vrms_field_lists(setup->notes, text)) {
		vrms_field_append(setup->notes, text);
	}
}

static void print_line(const char *before, const char *text)
{
	fputs(before, stdout);
	vrms_printable_line(text, stdout);
}

/* Prints each change once, in words.  A step's line is printed only if it is a comment, which
 * shows a setting, or if it completes a description that ends in a colon. */
static void print_summary(const struct vrms_setup *setup)
{
	json_auto_t *changes = json_object();

	VRMS_EACH (step, setup->steps) {
		const char *why = vrms_field_text(step, "why"),
			   *line = vrms_field_text(step, "crm");
		json_t *lines = vrms_field_need(changes, why, json_array);

		if (line[0] == '#' || vrms_text_is(strrchr(why, ':'), ":")) {
			vrms_field_append(lines, line + strspn(line, "# "));
		}
	}
	VRMS_EACH_MEMBER (why, lines, changes) {
		print_line("- ", why);
		VRMS_EACH (line, lines) {
			print_line("    ", json_string_value(line));
		}
	}
}

static void print_script(const struct vrms_setup *setup, bool is_undo)
{
	bool has_only_pcs = access("/usr/sbin/crm", X_OK) < 0 && access("/usr/sbin/pcs", X_OK) == 0;
	bool is_pcs = vrms_value_is(setup->task->options.script_tool, "pcs") ||
		      (has_only_pcs && !vrms_value_is(setup->task->options.script_tool, "crm"));
	const char *why = "";
	/* The steps of an undo or a change-over have no empty lines between them. */
	bool is_list = true;

	VRMS_EACH (step, setup->steps) {
		if (!vrms_field_is(step, "why", why)) {
			why = vrms_field_text(step, "why");
			print_line(is_list ? "# " : "\n# ", why);
		}
		is_list = is_undo || (is_list && vrms_field_is(step, "crm", ""));
		if (!vrms_field_is(step, "crm", "")) {
			print_line("", vrms_field_text(step, is_pcs ? "pcs" : "crm"));
		}
	}
}

void vrms_setup_print(const struct vrms_setup *setup, bool is_undo)
{
	bool is_script = vrms_task_is_verbose(setup->task);
	const char *comment = is_script ? "# " : "";

	if (json_array_size(setup->steps) == 0) {
		print_line(comment, is_undo ? "Nothing to take back." : "Nothing to change.");
	} else if (is_script) {
		print_script(setup, is_undo);
	} else {
		print_summary(setup);
	}
	VRMS_EACH (note, setup->notes) {
		fputs(note_at == 0 ? "\n" : "", stdout);
		print_line(comment, json_string_value(note));
	}
	VRMS_EACH_MEMBER (action, text, setup->effects) {
		print_line(comment, json_string_value(text));
	}
}

const char *vrms_setup_pending(const struct vrms_setup *setup, const char *property)
{
	const char *value = json_string_value(vrms_field_inner(setup->record, "pending", property));

	if (value == NULL || vrms_cib_property(setup->facts.cib, property) != NULL) {
		return NULL;
	}
	return VRMS_SETUP_TEXT("%s", value);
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

bool vrms_setup_is_plain_path(const char *path)
{
	for (const char *at = path; *at != '\0'; at++) {
		if (!isascii(*at) || !isprint(*at)) {
			return false;
		}
	}
	return path[0] == '/' && strlen(path) < 256;
}
