/* The part of change.h that shows the steps, runs them, and undoes them after a failure.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <assert.h>

#include "cli/hosts/change.h"

void vrms_change_plan(struct vrms_change *change, vrms_change_step *run, const json_t *details,
		      const char *format, ...)
{
	va_list values;

	assert(change->step_count < VRMS_CHANGE_STEPS_MAX);
	va_start(values, format);
	json_t *text = vrms_task_own(change->task, json_vsprintf(format, values));

	va_end(values);
	change->steps[change->step_count].run = run;
	change->steps[change->step_count].text = json_string_value(text) ?: "";
	change->steps[change->step_count++].details = details;
}

static int fail(struct vrms_change *change, int step, int rc)
{
	struct vrms_task *task = change->task;
	const struct vrms_error cause = *task->error;
	const char *state = "the same command continues once the cause is fixed";

	if (change->undo != NULL) {
		task->is_undoing = true;
		vrms_task_progress(task, "step %d has failed; undoing the changes", step);
		if (change->undo(change) < 0) {
			VRMS_SAY(task, "Not everything was undone: %s.", task->error->text);
		} else {
			state = "the changes were undone";
		}
	}
	return vrms_error_set(task->error, rc, "step %d has failed, and %s: %s", step, state,
			      cause.text);
}

static int run_steps(struct vrms_change *change)
{
	struct vrms_task *task = change->task;

	for (int i = 0; i < change->step_count; i++) {
		vrms_task_progress(task, "step %d: %s", i + 1, change->steps[i].text);
		int rc = vrms_task_sleep(task, 0);

		if (rc == 0) {
			rc = change->steps[i].run(change);
		}
		if (rc < 0) {
			return fail(change, i + 1, rc);
		}
		vrms_task_report(task, "done", vrms_json_message("Step %d is done.", i + 1));
	}
	if (change->closing != NULL) {
		vrms_task_print(task, "notes", "%s", change->closing);
	}
	vrms_error_clear(task->error);
	return 0;
}

int vrms_change_run(struct vrms_task *task, vrms_change_step *plan)
{
	struct vrms_change change = {.task = task};

	vrms_task_end_at_once(task);
	int rc = plan(&change);

	vrms_interrupt_defer();
	if (rc < 0) {
		return rc;
	}
	vrms_error_clear(task->error);
	for (int i = 0; i < change.step_count; i++) {
		vrms_task_print(task, "steps", "%d. %s", i + 1, change.steps[i].text);
		VRMS_EACH (line, change.steps[i].details) {
			vrms_task_print(task, "steps", "   - %s", json_string_value(line));
		}
	}
	if (task->options.dry_run) {
		return 0;
	}
	rc = vrms_task_confirm(task, "these steps change the cluster");
	return rc < 0 ? rc : run_steps(&change);
}
