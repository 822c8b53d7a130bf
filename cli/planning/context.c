/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/planning/context.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cli/planning/proof.h"
#include "common/printable.h"
#include "common/clock.h"
#include "common/text.h"
#include "pacemaker/cib.h"
#include "pacemaker/cib_change.h"
#include "placement/io/cib_write.h"
#include "placement/io/import.h"

enum {
	CIB_BYTES_MAX = 1 << 30,
	PATIENCE_MS = 20000, /* of who only looks at a plan, for one question to the scheduler */
};

void vrms_desk_options_init(struct vrms_desk_options *options, const struct vrms_call *call)
{
	*options = *(const struct vrms_desk_options *)call->settings;
	options->fail = options->failing.rows;
	options->fail_count = (int)options->failing.count;
	options->names = call->argv;
	options->name_count = call->argc;
	options->scene = &options->live;
	options->fixed = json_object();
	options->denied = json_object();
}

void vrms_desk_options_done(struct vrms_desk_options *options)
{
	json_decref(options->fixed);
	json_decref(options->load);
	json_decref(options->denied);
	options->fixed = options->denied = options->load = NULL;
}

void vrms_desk_close(struct vrms_desk *desk)
{
	vrms_failover_free(desk->lists);
	vrms_outcome_free(desk->outcome);
	vrms_outcome_free(desk->trim);
	vrms_planner_free(desk->planner);
	vrms_model_free(desk->model);
	free(desk->indices);
	free(desk->text);
	free(desk->file);
	free(desk->after);
	free(desk->unlisted);
	*desk = (struct vrms_desk){0};
}

/* The file's text, if it is XML: behind blanks it begins with '<'. */
static int keep_cib(struct vrms_desk *desk, const char *path, struct vrms_error *error)
{
	int rc = vrms_text_read(path, CIB_BYTES_MAX, &desk->file, NULL, error);

	if (rc == 0 && desk->file[strspn(desk->file, " \t\r\n")] == '<') {
		desk->cib = desk->file;
	}
	return rc;
}

static int load(struct vrms_desk *desk, const struct vrms_desk_options *options,
		struct vrms_error *error)
{
	struct vrms_cib *cib VRMS_CLEANUP(vrms_cib_freep) = NULL;
	int rc;

	if (options->state != NULL) {
		rc = vrms_import_file(options->state, &desk->notes, &desk->model, error);
		return rc < 0 ? rc : keep_cib(desk, options->state, error);
	}
	rc = vrms_scene_query(options->scene, &desk->text, error);
	desk->cib = desk->text;
	rc = rc < 0 ? rc : vrms_cib_facts_read(desk->text, &desk->facts, error);
	rc = rc < 0 ? rc : vrms_cib_read(desk->text, strlen(desk->text), "live CIB", &cib, error);
	return rc < 0 ? rc
		      : vrms_import_look(cib, options->load, options->denied, &desk->notes,
					 &desk->model, error);
}

int vrms_desk_open(struct vrms_desk *desk, const struct vrms_desk_options *options,
		   struct vrms_error *error)
{
	int rc = load(desk, options, error);
	size_t count;

	if (rc < 0) {
		return rc;
	}
	count = (size_t)options->fail_count + (size_t)options->name_count +
		(size_t)vrms_model_vm_count(desk->model) + 1;
	desk->planner = vrms_planner_new(desk->model);
	desk->outcome = vrms_outcome_new(desk->model);
	desk->trim = vrms_outcome_new(desk->model);
	desk->indices = calloc(count, sizeof(*desk->indices));
	desk->unlisted = calloc(count, sizeof(*desk->unlisted));
	if (desk->unlisted == NULL || desk->planner == NULL || desk->outcome == NULL ||
	    desk->trim == NULL || desk->indices == NULL) {
		return vrms_error_set(error, -ENOMEM, "out of memory");
	}
	return 0;
}

int vrms_desk_find(struct vrms_desk *desk, const char *what, const char *const *names, int count,
		   int (*find)(const struct vrms_model *, const char *), struct vrms_error *error)
{
	for (int i = 0; i < count; i++) {
		desk->indices[i] = find(desk->model, names[i]);
		if (desk->indices[i] < 0) {
			return vrms_error_set(error, -ENOENT, "unknown %s '%s'", what, names[i]);
		}
	}
	return 0;
}

static void choose_losses(const struct vrms_desk *desk, int k, bool next_only,
			  struct vrms_failover_config *config)
{
	vrms_failover_config_default(config, desk->model);
	config->losses = k >= 2 ? 2 : next_only ? 1 : config->losses;
}

int vrms_desk_list(struct vrms_desk *desk, int k, bool next_only, struct vrms_error *error)
{
	struct vrms_failover_config config;

	choose_losses(desk, k, next_only, &config);
	vrms_failover_free(desk->lists);
	desk->lists = vrms_planner_lists(desk->planner, &config);
	return desk->lists == NULL ? vrms_error_set(error, -ENOMEM, "out of memory") : 0;
}

void vrms_desk_note(struct vrms_desk *desk, const char *text)
{
	struct vrms_import_notes *notes = &desk->notes;

	if (notes->count < VRMS_IMPORT_NOTES_MAX) {
		snprintf(notes->text[notes->count], sizeof(notes->text[0]), "%.150s", text);
	}
	notes->count++;
}

/* The lists as Pacemaker would have them.  Who only looks at a plan gets one also when nothing
 * could be written, and is told.
 */
static int ask_scheduler(struct vrms_desk *desk, const struct vrms_desk_options *options,
			 struct vrms_report *report, struct vrms_error *error)
{
	bool writes = options->apply || options->keep || options->write != NULL;
	int rc =
	    !writes && vrms_proof_price_ms(desk->model) > PATIENCE_MS
		? vrms_error_set(&desk->why, -ETIMEDOUT,
				 "Pacemaker's scheduler: a cluster of this size takes it too long")
		: vrms_proof_write(desk, options, writes ? error : &desk->why);

	if (rc < 0 && writes) {
		return rc;
	}
	if (rc == -ECANCELED || rc == -EINVAL) { /* there would be no lists */
		report->reason = desk->why.text;
		memset(desk->unlisted, true, (size_t)vrms_model_vm_count(desk->model));
	} else if (rc < 0) {
		vrms_desk_note(desk, desk->why.text);
	}
	return vrms_proof_ask(desk, options,
			      rc == 0 && desk->after != NULL ? desk->after : desk->cib, error);
}

int vrms_desk_prove(struct vrms_desk *desk, const struct vrms_desk_options *options,
		    struct vrms_report *report, struct vrms_error *error)
{
	int k = options->survive >= 0 ? (int)options->survive : 1, rc;
	struct vrms_outcome *scratch VRMS_CLEANUP(vrms_outcome_freep) =
	    vrms_outcome_new(desk->model);
	struct vrms_failover_config config;

	choose_losses(desk, k, options->next_only, &config);
	if (scratch == NULL) {
		return vrms_error_set(error, -ENOMEM, "out of memory");
	}
	rc = vrms_desk_list(desk, k, options->next_only, error);
	if (rc == 0 && desk->cib != NULL && !options->clear) {
		rc = ask_scheduler(desk, options, report, error);
	}
	if (rc < 0) {
		return rc;
	}
	rc = vrms_survive(desk->planner, desk->lists, k > config.losses ? k : config.losses,
			  scratch, &desk->survival);
	if (rc < 0) {
		return vrms_error_set(error, rc, "--survive %d: more than %d losses to look at", k,
				      VRMS_SURVIVE_LOSSES);
	}
	report->lists = desk->lists;
	report->survival = &desk->survival;
	report->survive = k;
	report->holds = report->holds && desk->survival.survives >= k;
	return 0;
}

int vrms_desk_show(const struct vrms_desk_options *options, const struct vrms_report *report,
		   struct vrms_error *error)
{
	if (!options->json) {
		vrms_report_print(report);
		return 0;
	}
	return vrms_report_json(report, error);
}

int vrms_desk_conclude(int rc, bool holds, struct vrms_error *error)
{
	if (rc < 0) { /* names of others are in it */
		snprintf(error->text, sizeof(error->text), "%.511s", vrms_show(error->text).text);
		return rc;
	}
	vrms_error_clear(error); /* of a try before the one that was good */
	return holds ? VRMS_EXIT_OK : VRMS_EXIT_NOT_SO;
}

int vrms_desk_clear(struct vrms_desk *desk, struct vrms_error *error)
{
	const struct vrms_cib_steering none = {0};
	int rc = 0;

	/* Without the default of resource-stickiness VMs might set off at once. */
	for (int keep_sticky = 0; keep_sticky < 2; keep_sticky++) {
		const struct vrms_cib_write_config config = {.clear = true,
							     .keep_sticky = keep_sticky == 1};
		char *lists VRMS_CLEANUP(vrms_freep) = NULL;
		char *moves = NULL;

		free(desk->after);
		desk->after = NULL;
		rc = vrms_cib_write(desk->cib, desk->model, NULL, &config, &lists, error);
		rc = rc < 0
			 ? rc
			 : vrms_cib_steer(lists != NULL ? lists : desk->cib, &none, &moves, error);
		if (rc < 0) {
			return rc;
		}
		desk->after = moves != NULL ? moves : VRMS_TAKE(lists);
		rc = desk->after == NULL
			 ? 0
			 : vrms_scene_check(desk->cib, desk->after, desk->model, error);
		if (rc != -ECANCELED) {
			return rc;
		}
	}
	return rc;
}

int vrms_desk_refresh_lists(const struct vrms_desk_options *given, struct vrms_error *error)
{
	struct vrms_desk_options options = *given;
	int rc = -ESTALE;

	options.load = NULL; /* lists go by sizes, as those of "vrms plan" */
	options.denied = NULL;
	options.keep = true; /* in the form in which they are there */
	for (int tries = 0; rc == -ESTALE && tries < 2 * VRMS_DESK_TRIES; tries++) {
		struct vrms_desk desk = {0};

		vrms_clock_sleep_ms(vrms_clock_system(), tries > 0 ? VRMS_DESK_STALE_MS : 0);
		rc = vrms_desk_open(&desk, &options, error);
		if (rc == 0 && desk.facts.has_lists) {
			rc = vrms_desk_list(&desk, 1, false, error);
			rc = rc < 0 || !vrms_proof_has_lists(&desk)
				 ? rc
				 : vrms_proof_write(&desk, &options, error);
			if (rc == 0 && desk.after != NULL) {
				rc = vrms_cib_change(desk.text, desk.after, error);
			}
		}
		vrms_desk_close(&desk);
	}
	return rc < 0 ? vrms_error_wrap(error, rc, "fail-over lists") : 0;
}
