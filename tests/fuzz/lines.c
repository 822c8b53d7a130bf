/* The target for readers that work line by line: on records, settings, LVM's output and logs.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include "tests/fuzz/fuzz.h"

#include "cli/doctor/probe.h"
#include "cli/domain/backups.h"
#include "cli/setup/conf_edit.h"
#include "cli/setup/report.h"
#include "cli/setup/setup.h"
#include "common/log_reader.h"
#include "lab/chaos/history.h"
#include "lab/command/log_line.h"
#include "lab/demo/timeline.h"
#include "lab/node/partition.h"
#include "quorum/daemon/pauses.h"

/* Their readers are static. */
#include "agents/vm/disks/devices.c"
#include "backup/site/site_save.c"

/* The real function would open a path of the input. */
int __wrap_vrms_device_await_writes(const char *path, bool (*may_share)(pid_t),
				    const struct vrms_deadline *deadline, struct vrms_error *error)
{
	return 0;
}

/* The doctor asks LVM only on a host that has volume groups and mapped devices. */
bool __wrap_vrms_vg_is_any(void)
{
	return true;
}

typeof(glob) __real_glob;

int __wrap_glob(const char *pattern, int flags, int (*on_error)(const char *, int), glob_t *found)
{
	return __real_glob(strcmp(pattern, "/sys/block/dm-*") == 0 ? "." : pattern, flags, on_error,
			   found);
}

static void take_pause(void *context, int64_t age_ms, uint32_t us)
{
	assert(age_ms >= 0 && us > 0);
}

static void follow_log(const char *path)
{
	struct vrms_log_reader lines VRMS_CLEANUP(vrms_log_reader_done) = {fopen(path, "re"),
									   .follows = true};

	for (const char *line; (line = vrms_log_reader_next(&lines)) != NULL;) {
		assert(strchr(line, '\n') == line + strlen(line) - 1);
	}
}

/* The editors keep a copy of the text for each line or word, so a long one would fill the memory.
 */
static void edit_settings(const char *text)
{
	struct vrms_task task VRMS_CLEANUP(vrms_task_done) = {0};

	if (strlen(text) > 4096) {
		return;
	}
	vrms_task_init(&task, &(struct vrms_task_options){.dry_run = true}, fuzz_nowhere,
		       &fuzz_error);
	vrms_setup_begin(&task);
	const char *edited = vrms_setup_conf_set(text, "a", "b c");

	assert(vrms_setup_has_word(vrms_setup_conf_names(edited), "a"));
	assert(strstr(vrms_setup_conf_undo(edited), VRMS_SETUP_MARK) == NULL);
	fuzz_ok(vrms_backups_name_in_section(&task, "a", "b c", true));
	fuzz_ok(vrms_backups_name_in_section(&task, "a", "d", false));
}

static void read_lab_logs(char *text)
{
	struct vrms_lab_log_lines lines VRMS_CLEANUP(vrms_lab_log_lines_done) = {0};
	struct vrms_lab_history history = {.host_count = 4, .ring_count = 3, .token_ms = 3000};
	struct vrms_timeline timeline;

	fuzz_ok(vrms_lab_partition_parse(text, 4, 0, &(struct vrms_lab_partition){0}, &fuzz_error));
	vrms_timeline_init(&timeline, &(struct tm){.tm_year = 126, .tm_mday = 1}, 0, "node1");
	vrms_lab_log_lines_add(&lines, "a", text);
	vrms_lab_log_lines_sort(&lines);
	for (size_t i = 0; i < lines.count; i++) {
		const struct vrms_lab_log_line *line = &lines.items[i];

		vrms_timeline_read(&timeline, line->text);
		vrms_lab_history_take_power(&history, line->text, line->moment_ms);
		vrms_lab_history_take_corosync(&history, 1, line->text, line->moment_ms);
	}
}

/* Each reader gets the whole input. */
FUZZ(lines)
{
	json_auto_t *facts = json_object(), *digest = NULL;
	const struct vrms_probe_call probe = {.facts = facts, .error = &fuzz_error};
	const struct vrms_vm vm = {.call = &(struct vrms_ocf_call){.clock = vrms_clock_system()}};
	char *open_text VRMS_CLEANUP(vrms_freep) = redact_settings(in->text);
	const char *path = fuzz_file("pauses.jsonl", in->data, in->size); /* also the journal */

	assert(strcasestr(open_text, "password=") == NULL);
	fuzz_child_output = fuzz_file_content = in->text;
	fuzz_ok(vrms_setup_report_digest(path, true, &digest, &fuzz_error));
	vrms_pauses_free(vrms_pauses_open(path, "a", take_pause, NULL));
	follow_log(path);
	fuzz_ok(vrms_probe_mappings(&probe));
	fuzz_ok(vrms_probe_lvm_settings(&probe));
	fuzz_ok(await_recorded(&vm, strdupa(in->text), 0, &fuzz_error));
	edit_settings(in->text);
	read_lab_logs(in->text);
}
