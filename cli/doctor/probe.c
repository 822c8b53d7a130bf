/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/doctor/probe.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/child.h"
#include "common/clock.h"
#include "common/utf8.h"

enum { POLL_MS = 10, TO_END_MS = 2000, OUTPUT_BYTES_MAX = 256 << 20 };

struct running {
	pid_t pid;
	FILE *file; /* gets its facts, or as a JSON string why it has none */
};

void vrms_probe_unseen(json_t *facts, const char *what, const char *why)
{
	struct vrms_error copy;

	vrms_error_set(&copy, -EIO, "%s", why);
	vrms_utf8_mend(copy.text);
	json_array_append_new(vrms_field_need(facts, "unseen", json_array),
			      json_pack("{s:s, s:s}", "what", what, "why", copy.text));
}

static _Noreturn void run(const struct vrms_probe *probe, struct vrms_probe_call call, FILE *file)
{
	struct vrms_error error = {""};
	int nothing = open("/dev/null", O_RDWR);

	/* One that hangs in the kernel must not hold the pipe of whoever reads our output. */
	for (int fd = STDIN_FILENO; fd <= STDERR_FILENO; fd++) {
		dup2(nothing, fd);
	}
	setpgid(0, 0);
	prctl(PR_SET_PDEATHSIG, SIGKILL);
	call.what = probe->what;
	call.facts = json_object();
	call.error = &error;
	int rc = probe->run(&call);

	vrms_utf8_mend(error.text);
	json_dumpf(rc < 0 ? json_string(error.text) : call.facts, file, JSON_ENCODE_ANY);
	_exit(fflush(file) == 0 ? EXIT_SUCCESS : EXIT_FAILURE);
}

static json_t *wait_for(const struct running *running, int64_t until_ms)
{
	if (running->pid < 0) {
		return json_string("no process could be started");
	}
	while (waitpid(running->pid, NULL, WNOHANG) == 0) {
		if (vrms_clock_now_ms(vrms_clock_system()) >= until_ms) {
			kill(-running->pid, SIGKILL);
			return json_string("no answer in time");
		}
		vrms_clock_sleep_ms(vrms_clock_system(), POLL_MS);
	}
	rewind(running->file);
	return json_loadf(running->file, JSON_DECODE_ANY, NULL);
}

void vrms_probes_run(const struct vrms_probe *probes, size_t count, struct vrms_probe_call call,
		     json_t *facts)
{
	int64_t until_ms = vrms_clock_now_ms(vrms_clock_system()) + call.limit_ms;
	struct running *all VRMS_CLEANUP(vrms_freep) = calloc(count + 1, sizeof(*all));

	if (all == NULL) {
		vrms_probe_unseen(facts, "anything", "out of memory");
		return;
	}
	for (size_t i = 0; i < count; i++) {
		all[i].file = fdopen(memfd_create("facts", MFD_CLOEXEC), "w+");
		all[i].pid = all[i].file != NULL ? fork() : -1;
		if (all[i].pid == 0) {
			run(&probes[i], call, all[i].file);
		}
	}
	for (size_t i = 0; i < count; i++) {
		json_auto_t *got = wait_for(&all[i], until_ms);

		if (json_object_update(facts, got) < 0) {
			vrms_probe_unseen(facts, probes[i].what,
					  json_is_string(got) ? json_string_value(got)
							      : "the probe's process has died");
		}
		if (all[i].file != NULL) {
			fclose(all[i].file);
		}
	}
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
		return result.errors[0] != '\0'
			   ? vrms_error_set(call->error, -EIO, "%.*s",
					    (int)strcspn(result.errors, "\n"), result.errors)
			   : vrms_error_set(call->error, -EIO, "%s: exit status %d", argv[0],
					    result.exit_code);
	}
	*ret_output = VRMS_TAKE(result.output);
	return 0;
}
