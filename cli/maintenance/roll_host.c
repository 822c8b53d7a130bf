/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/maintenance/roll_host.h"

#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <limits.h>
#include <sys/utsname.h>
#include <unistd.h>

#include "cluster/cache.h"
#include "cluster/roll_record.h"
#include "common/alloc.h"
#include "common/child.h"
#include "common/field.h"
#include "common/file.h"
#include "common/host.h"
#include "common/parse.h"

#define ORDER_PATH  VRMS_STATEDIR "/roll.json"
#define RESULT_PATH VRMS_STATEDIR "/roll-result.json"
#define LOG_PATH    VRMS_LOGDIR "/roll.log"
#define KERNELS     "/boot/vmlinuz-"

/* ---- whether the host needs a reboot */

/* Debian writes /run/reboot-required only if an optional package is installed. */
static bool has_newer_kernel(void)
{
	struct utsname running;
	glob_t found VRMS_CLEANUP(globfree) = vrms_glob(0, KERNELS "[0-9]*");

	if (uname(&running) < 0) {
		return false;
	}
	for (size_t i = 0; i < found.gl_pathc; i++) {
		const char *version = found.gl_pathv[i] + strlen(KERNELS);

		if (strverscmp(version, running.release) > 0 &&
		    strncmp(version, running.release, strlen(running.release)) != 0) {
			return true;
		}
	}
	return false;
}

/* Linux appends " (deleted)" to /proc/PID/exe when the file has been replaced (proc(5)). */
static bool runs_deleted_qemu(void)
{
	glob_t found VRMS_CLEANUP(globfree) = vrms_glob(0, "/run/libvirt/qemu/*.pid");

	for (size_t i = 0; i < found.gl_pathc; i++) {
		char *pid VRMS_CLEANUP(vrms_freep) = NULL;
		char program[PATH_MAX] = "";

		if (vrms_file_read(found.gl_pathv[i], 64, &pid, NULL, NULL) == 0 &&
		    readlink(vrms_format("/proc/%ld/exe", strtol(pid, NULL, 10)).text, program,
			     sizeof(program) - 1) > 0 &&
		    strstr(program, "/qemu") != NULL && strstr(program, " (deleted)") != NULL) {
			return true;
		}
	}
	return false;
}

/* ---- the order */

static int store(const char *path, const json_t *content, struct vrms_error *error)
{
	int rc = vrms_file_mkdir_all(VRMS_STATEDIR, 0755, error);

	return rc < 0 ? rc : vrms_cache_save(path, content, error);
}

static int store_order(const json_t *arguments, struct vrms_error *error)
{
	bool takes_part = vrms_roll_find(arguments, "hosts", vrms_own_name(NULL)) >= 0;
	json_auto_t *order = json_pack("{s:s, s:b, s:O*}", "id", vrms_field_text(arguments, "id"),
				       "takes_part", takes_part, "command",
				       takes_part ? json_object_get(arguments, "command") : NULL);

	return store(ORDER_PATH, order, error);
}

int vrms_roll_answer(const json_t *arguments, json_t **ret_answer, struct vrms_error *error)
{
	int rc = vrms_field_has(arguments, "id") ? store_order(arguments, error) : 0;

	if (rc < 0) {
		return rc;
	}
	json_auto_t *order = vrms_roll_order_read();

	*ret_answer = json_pack("{s:s, s:s}", "order", vrms_field_text(order, "id"), "need",
				has_newer_kernel()    ? "a newer kernel is installed"
				: runs_deleted_qemu() ? "VMs run a deleted QEMU"
						      : "");
	if (vrms_field_has(arguments, "attempt")) {
		enum vrms_roll_command state =
		    vrms_roll_command_state(order, vrms_field_int(arguments, "attempt"), NULL);

		vrms_field_set_bool(*ret_answer, "has_run",
				    state == VRMS_ROLL_COMMAND_DONE ||
					state == VRMS_ROLL_COMMAND_FAILED);
	}
	return 0;
}

json_t *vrms_roll_order_read(void)
{
	return json_load_file(ORDER_PATH, 0, NULL);
}

void vrms_roll_order_drop(const json_t *order)
{
	json_auto_t *now = vrms_roll_order_read();

	if (now == NULL || json_equal(now, order)) {
		unlink(ORDER_PATH);
	}
}

/* ---- the command */

int vrms_roll_lock(const char *name, bool waits, struct vrms_error *error)
{
	return vrms_file_lock(vrms_format("/run/vrms/%s.lock", name).text, waits, error);
}

/* The caller holds the lock, so a result without an exit status is that of a run that has died. */
static enum vrms_roll_command read_result(const json_t *order, json_int_t attempt,
					  struct vrms_error *failure)
{
	json_auto_t *result = json_load_file(RESULT_PATH, 0, NULL);
	bool is_ours = vrms_field_is(result, "id", vrms_field_text(order, "id"));
	bool has_ended = vrms_field_has(result, "status");

	if (vrms_field_count(order, "command") == 0 ||
	    (is_ours && has_ended && vrms_field_int(result, "status") == 0)) {
		return VRMS_ROLL_COMMAND_DONE;
	}
	if (!is_ours || vrms_field_int(result, "attempt") != attempt) {
		return VRMS_ROLL_COMMAND_DUE;
	}
	vrms_error_set(
	    failure, -EIO, "the command %s on %s; its output is in " LOG_PATH " there",
	    has_ended
		? vrms_format("has ended with status %lld", vrms_field_int(result, "status")).text
		: "was interrupted",
	    vrms_own_name(NULL));
	return VRMS_ROLL_COMMAND_FAILED;
}

enum vrms_roll_command vrms_roll_command_state(const json_t *order, json_int_t attempt,
					       struct vrms_error *failure)
{
	int lock VRMS_CLEANUP(vrms_closep) = vrms_roll_lock("roll-command", false, failure);

	return lock == -EWOULDBLOCK ? VRMS_ROLL_COMMAND_RUNNING
	       : lock < 0           ? VRMS_ROLL_COMMAND_FAILED
				    : read_result(order, attempt, failure);
}

bool vrms_roll_command_is_running(void)
{
	int lock VRMS_CLEANUP(vrms_closep) = vrms_roll_lock("roll-command", false, NULL);

	return lock == -EWOULDBLOCK;
}

int vrms_roll_command_start(json_int_t attempt, struct vrms_error *error)
{
	struct vrms_format number = vrms_format("%lld", attempt);
	char *self VRMS_CLEANUP(vrms_freep) = realpath("/proc/self/exe", NULL);

	if (self == NULL) {
		return vrms_error_errno(error, -errno, "/proc/self/exe");
	}
	if (getenv("INVOCATION_ID") != NULL && vrms_host_has_systemd()) {
		return VRMS_CHILD_CHECK(VRMS_ROLL_CALL_MS, error, "systemd-run", "--quiet",
					"--collect",
					vrms_format("--unit=vrms-roll-command-%d", getpid()).text,
					"--", self, "roll-command", number.text);
	}
	const struct vrms_child_spec spec = {.argv = VRMS_ARGV(self, "roll-command", number.text),
					     .group = VRMS_CHILD_OWN_SESSION,
					     .closes_other_fds = true,
					     .is_detached = true};
	int rc = vrms_child_start(&spec, NULL);

	if (rc < 0) {
		return vrms_error_errno(error, rc, "%s", spec.argv[0]);
	}
	return 0;
}

/* Returns the exit status.  The command has no time limit, because an upgrade that is killed
 * halfway does more harm than one that is slow. */
static int run_logged(const json_t *words, int log)
{
	const char **argv VRMS_CLEANUP(vrms_freep) =
	    vrms_xcalloc(json_array_size(words) + 1, sizeof(*argv));
	pid_t pid;

	VRMS_EACH (word, words) {
		argv[word_at] = json_string_value(word) ?: "";
	}
	int rc = vrms_child_start(
	    &(struct vrms_child_spec){.argv = argv, .output_fd = log, .errors_fd = log}, &pid);

	if (rc < 0) {
		dprintf(log, "%s: %s\n", argv[0], strerror(-rc));
		return 127;
	}
	return vrms_fork_wait(pid, VRMS_FORK_NO_LIMIT);
}

int vrms_command_roll_command(const struct vrms_call *call, struct vrms_error *error)
{
	int64_t attempt = 0;
	int rc = vrms_int_parse(call->argv[0], 0, INT64_MAX, &attempt, error);

	if (rc < 0) {
		return rc;
	}
	int lock VRMS_CLEANUP(vrms_closep) = vrms_roll_lock("roll-command", true, error);
	json_auto_t *order = vrms_roll_order_read();

	if (lock < 0 || read_result(order, attempt, NULL) != VRMS_ROLL_COMMAND_DUE) {
		return lock < 0 ? lock : 0;
	}
	json_auto_t *result = json_pack("{s:s, s:I}", "id", vrms_field_text(order, "id"), "attempt",
					(json_int_t)attempt);

	rc = store(RESULT_PATH, result, error);
	if (rc < 0) {
		return rc;
	}
	rc = vrms_file_mkdir_all(VRMS_LOGDIR, 0755, error);
	if (rc < 0) {
		return rc;
	}
	int log VRMS_CLEANUP(vrms_closep) =
	    open(LOG_PATH, O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW | O_CLOEXEC, 0600);

	if (log < 0) {
		return vrms_error_errno(error, -errno, LOG_PATH);
	}
	vrms_field_set_int(result, "status", run_logged(json_object_get(order, "command"), log));
	return store(RESULT_PATH, result, error);
}
