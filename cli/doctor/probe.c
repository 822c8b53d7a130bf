/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/doctor/probe.h"

#include <errno.h>
#include <sys/mman.h>
#include <unistd.h>

#include "common/alloc.h"
#include "common/clock.h"
#include "common/utf8.h"

enum { TO_END_MS = 2000, OUTPUT_BYTES_MAX = 256 << 20 };

struct running {
	const char *what;
	pid_t pid;
	FILE *file; /* receives the probe's facts, or its error as a JSON string */
};

struct vrms_probes {
	struct vrms_deadline deadline;
	size_t count;
	struct running rows[];
};

void vrms_probe_unseen(json_t *facts, const char *what, const char *why)
{
	struct vrms_error copy;

	vrms_error_set(&copy, -EIO, "%s", why);
	vrms_utf8_mend(copy.text);
	vrms_field_push(facts, "unseen", json_pack("{s:s, s:s}", "what", what, "why", copy.text));
}

static _Noreturn void run(const struct vrms_probe *probe, struct vrms_probe_call call, FILE *file)
{
	struct vrms_error error = {""};

	call.what = probe->what;
	call.facts = json_object();
	call.error = &error;
	int rc = probe->run(&call);

	vrms_utf8_mend(error.text);
	json_dumpf(rc < 0 ? json_string(error.text) : call.facts, file, JSON_ENCODE_ANY);
	_exit(fflush(file) == 0 ? EXIT_SUCCESS : EXIT_FAILURE);
}

static json_t *wait_for(const struct running *running, const struct vrms_deadline *deadline)
{
	if (running->pid < 0) {
		return json_string("no process could be started");
	}
	if (vrms_fork_wait(running->pid, vrms_deadline_left_ms(deadline)) == -ETIMEDOUT) {
		(void)vrms_fork_end(-running->pid, 0, 0);
		return json_string("no answer in time");
	}
	rewind(running->file);
	return json_loadf(running->file, JSON_DECODE_ANY, NULL);
}

struct vrms_probes *vrms_probes_start(const struct vrms_probe *probes, size_t count,
				      struct vrms_probe_call call)
{
	/* A probe that hangs in the kernel must not keep the pipe of our output open. */
	const unsigned flags =
	    VRMS_FORK_NULL_STDIO | VRMS_FORK_NEW_GROUP | VRMS_FORK_DIE_WITH_PARENT;
	struct vrms_probes *all = vrms_xcalloc(1, sizeof(*all) + count * sizeof(all->rows[0]));

	all->deadline = vrms_deadline_in(NULL, call.limit_ms);
	all->count = count;
	for (size_t i = 0; i < count; i++) {
		struct running *row = &all->rows[i];

		row->what = probes[i].what;
		row->file = fdopen(memfd_create("facts", MFD_CLOEXEC), "w+");
		row->pid = row->file != NULL ? vrms_fork(flags, NULL, NULL) : -1;
		if (row->pid == 0) {
			run(&probes[i], call, row->file);
		}
	}
	return all;
}

void vrms_probes_collect(struct vrms_probes *all, json_t *facts)
{
	for (size_t i = 0; i < all->count; i++) {
		const struct running *row = &all->rows[i];
		json_auto_t *got = wait_for(row, &all->deadline);

		if (json_object_update(facts, got) < 0) {
			vrms_probe_unseen(facts, row->what,
					  json_string_value(got) ?: "the probe's process has died");
		}
		if (row->file != NULL) {
			fclose(row->file);
		}
	}
	free(all);
}

void vrms_probes_run(const struct vrms_probe *probes, size_t count, struct vrms_probe_call call,
		     json_t *facts)
{
	vrms_probes_collect(vrms_probes_start(probes, count, call), facts);
}

int vrms_probe_output(const struct vrms_probe_call *call, const char *const *argv, int also,
		      char **ret_output)
{
	struct vrms_child_result result VRMS_CLEANUP(vrms_child_result_done) = {0};
	const struct vrms_child_spec spec = {.argv = argv,
					     .timeout_ms = call->limit_ms - TO_END_MS,
					     .output_max = OUTPUT_BYTES_MAX};
	int rc = vrms_child_run(&spec, &result, call->error);

	if (rc < 0) {
		return rc;
	}
	if (result.exit_code != 0 && result.exit_code != also) {
		if (result.errors[0] != '\0') {
			return vrms_error_set(call->error, -EIO, "%.*s",
					      (int)strcspn(result.errors, "\n"), result.errors);
		}
		return vrms_error_set(call->error, -EIO, "%s: exit status %d", argv[0],
				      result.exit_code);
	}
	*ret_output = VRMS_TAKE(result.output);
	return 0;
}
