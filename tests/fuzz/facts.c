/* The target for the texts inside a CIB and inside the hosts' facts, as "vrms doctor", "vrms leave"
 * and "vrms setup --undo" read them.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include "tests/fuzz/fuzz.h"

#include "cli/doctor/facts.h"

/* The public functions would write files, or ask the hosts and the scheduler. */
#include "cli/doctor/facts_folder.c"
#include "cli/setup/plan_undo.c"

static void undo_and_leave(const char *cib)
{
	struct vrms_task task VRMS_CLEANUP(vrms_task_done) = {0};

	vrms_task_init(&task, &(struct vrms_task_options){0}, fuzz_nowhere, &fuzz_error);
	struct vrms_setup setup = vrms_setup_begin(&task);
	struct vrms_editor editor = {&setup};

	if (fuzz_ok(vrms_cib_edit_open(&editor.edit, cib, &fuzz_error))) {
		restore_values(&editor);
		fuzz_ok(vrms_leave_verdicts(&editor.edit, fuzz_nowhere, &fuzz_error));
		fuzz_ok(vrms_leave_placement(&editor.edit, fuzz_nowhere, &fuzz_error));
		fuzz_ok(vrms_leave_agents(&editor.edit, fuzz_nowhere, &fuzz_error));
	}
	vrms_cib_edit_done(&editor.edit);
}

/* The parts are the files of "vrms doctor --facts-from". */
FUZZ(facts)
{
	static const char *const names[] = {"cluster.json", "a.json", "b.json", "corosync.conf"};
	struct vrms_doctor_facts facts VRMS_CLEANUP(vrms_facts_done) = {0};
	const char *cib = fuzz_part(in);

	fuzz_text_file("cib.xml", cib);
	for (size_t i = 0; i < VRMS_COUNT_OF(names); i++) {
		fuzz_text_file(names[i], fuzz_part(in));
	}
	if (fuzz_ok(vrms_facts_load(&facts, getenv("FUZZ_SCRATCH"), &fuzz_error))) {
		json_decref(vrms_doctor_evaluate(&facts));
		free(facts.cib != NULL ? without_secrets(facts.cib) : NULL);
		free(corosync_conf_of(json_object_get(facts.cluster, "ring")));
		undo_and_leave(cib);
	}
}
