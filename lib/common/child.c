/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "common/child.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <spawn.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/param.h>
#include <unistd.h>

#include "common/clock.h"
#include "common/file.h"
#include "common/array.h"
#include "common/pidfd.h"
#include "common/trace.h"

enum {
	CAPTURE_BYTES_MAX = 4 * 1024 * 1024,
	STOP_POLL_MS = 50,
	TERM_GRACE_MS = 1000, /* between TERM and KILL */
	KILL_GRACE_MS = 2000, /* a process in an uninterruptible sleep outlives even KILL */
};

/* One captured stream.  fd: our end of its pipe, -1 after its end. */
struct stream {
	int fd;
	char *text;
	size_t size;
};

struct child {
	pid_t pid;
	int pidfd;                /* readable once the program has ended */
	struct stream streams[2]; /* stdout, stderr */
	size_t output_max;
};

void vrms_child_result_done(struct vrms_child_result *result)
{
	free(result->output);
	free(result->errors);
	memset(result, 0, sizeof(*result));
}

/* Standard input of the program.  A file in memory rather than a pipe: a program that
 * does not read cannot block us, and one that ends early cannot raise SIGPIPE here.
 */
int vrms_child_open_input(const char *input)
{
	if (input == NULL) {
		return open("/dev/null", O_RDONLY | O_CLOEXEC);
	}
	int fd VRMS_CLEANUP(vrms_closep) = memfd_create("child-input", MFD_CLOEXEC);
	if (fd < 0 || dprintf(fd, "%s", input) < 0 || lseek(fd, 0, SEEK_SET) < 0) {
		return -1;
	}
	int taken = fd;
	fd = -1;
	return taken;
}

/* The descriptors that become 0, 1, 2 and VRMS_CHILD_KEPT_FD in the program; -1 leaves ours. */
enum { FD_COUNT = VRMS_CHILD_KEPT_FD + 1 };

static int first_fd_to_close(const struct vrms_child_spec *spec)
{
	return spec->kept_fd > 0 ? VRMS_CHILD_KEPT_FD + 1 : STDERR_FILENO + 1;
}

/* Returns 0 or a positive errno, as does the next function. */
static int set_attributes(posix_spawnattr_t *attributes, enum vrms_child_group group)
{
	static const short flags[] = {
	    [VRMS_CHILD_OWN_GROUP] = POSIX_SPAWN_SETPGROUP | POSIX_SPAWN_SETSIGMASK,
	    [VRMS_CHILD_OWN_SESSION] = POSIX_SPAWN_SETSID | POSIX_SPAWN_SETSIGMASK,
	    [VRMS_CHILD_FOREGROUND] = 0,
	};
	sigset_t signals;

	sigemptyset(&signals);
	posix_spawnattr_setsigmask(attributes, &signals);
	if (group == VRMS_CHILD_FOREGROUND) {
		sigaddset(&signals, SIGINT);
	} else {
		sigfillset(&signals);
	}
	posix_spawnattr_setsigdefault(attributes, &signals);
	return posix_spawnattr_setflags(attributes, (short)(flags[group] | POSIX_SPAWN_SETSIGDEF));
}

static int set_actions(posix_spawn_file_actions_t *actions, const struct vrms_child_spec *spec,
		       const int fds[FD_COUNT])
{
	for (int i = 0; i < FD_COUNT; i++) {
		int rc = fds[i] >= 0 ? posix_spawn_file_actions_adddup2(actions, fds[i], i) : 0;

		if (rc != 0) {
			return rc;
		}
	}
	return spec->closes_other_fds
		   ? posix_spawn_file_actions_addclosefrom_np(actions, first_fd_to_close(spec))
		   : 0;
}

static int spawn(const struct vrms_child_spec *spec, const int fds[FD_COUNT], pid_t *ret_pid)
{
	posix_spawn_file_actions_t actions;
	posix_spawnattr_t attributes;

	/* In glibc these two only clear the structures. */
	posix_spawn_file_actions_init(&actions);
	posix_spawnattr_init(&attributes);
	int rc = set_actions(&actions, spec, fds);

	if (rc == 0) {
		rc = set_attributes(&attributes, spec->group);
	}
	if (rc == 0) {
		rc = posix_spawnp(ret_pid, spec->program, &actions, &attributes,
				  (char *const *)spec->argv, (char *const *)spec->envp);
	}
	posix_spawnattr_destroy(&attributes);
	posix_spawn_file_actions_destroy(&actions);
	return -rc;
}

/* Runs in the forked child, and returns only after a failure, with errno set. */
static void execute(const struct vrms_child_spec *spec, const int fds[FD_COUNT])
{
	for (int i = 0; i < FD_COUNT; i++) {
		/* A dup2() onto the same number would keep the close-on-exec flag. */
		if (fds[i] >= 0 && (fds[i] == i ? fcntl(i, F_SETFD, 0) : dup2(fds[i], i)) < 0) {
			return;
		}
	}
	if (spec->closes_other_fds) {
		/* A child whose exec hangs must not keep the sockets and locks of a parent that
		 * goes on.  A parent that waits still needs the pipe for the report. */
		close_range((unsigned)first_fd_to_close(spec), ~0U,
			    spec->returns_before_exec ? 0 : CLOSE_RANGE_CLOEXEC);
	}
	if (spec->group == VRMS_CHILD_FOREGROUND) {
		signal(SIGINT, SIG_DFL);
	}
	execvpe(spec->program, (char *const *)spec->argv, (char *const *)spec->envp);
}

/* Does what spawn() does, for the options that posix_spawn(3) lacks.  The child reports a failure
 * through a pipe, which a successful exec closes.  With returns_before_exec there is no pipe. */
static int fork_and_execute(const struct vrms_child_spec *spec, const int fds[FD_COUNT],
			    pid_t *ret_pid)
{
	static const unsigned group_flags[] = {
	    [VRMS_CHILD_OWN_GROUP] = VRMS_FORK_NEW_GROUP | VRMS_FORK_RESET_SIGNALS,
	    [VRMS_CHILD_OWN_SESSION] = VRMS_FORK_NEW_SESSION | VRMS_FORK_RESET_SIGNALS,
	    [VRMS_CHILD_FOREGROUND] = 0,
	};
	bool waits = !spec->returns_before_exec;

	if (!waits && strchr(spec->program, '/') != NULL && access(spec->program, X_OK) < 0) {
		return -errno;
	}
	unsigned flags = group_flags[spec->group] | (waits ? VRMS_FORK_PIPE_FROM_CHILD : 0) |
			 (spec->dies_with_parent ? VRMS_FORK_DIE_WITH_PARENT : 0) |
			 (spec->resets_nice ? VRMS_FORK_RESET_NICE : 0) |
			 (spec->is_detached ? VRMS_FORK_DETACH : 0);
	int report VRMS_CLEANUP(vrms_closep) = -1;
	pid_t pid = vrms_fork(flags, &report, NULL);
	int failure;

	if (pid < 0) {
		return pid;
	}
	if (pid == 0) {
		report = waits ? fcntl(report, F_DUPFD_CLOEXEC, FD_COUNT) : -1;
		execute(spec, fds);
		failure = errno;
		if (waits) {
			(void)!write(report, &failure, sizeof(failure));
		}
		_exit(127);
	}
	if (waits &&
	    TEMP_FAILURE_RETRY(read(report, &failure, sizeof(failure))) == sizeof(failure)) {
		vrms_fork_wait(pid, VRMS_FORK_NO_LIMIT);
		return -failure;
	}
	*ret_pid = pid;
	return 0;
}

static int choose_fd(int wanted, int null)
{
	return wanted == VRMS_CHILD_DEV_NULL ? null : wanted > 0 ? wanted : -1;
}

int vrms_child_start(const struct vrms_child_spec *spec, pid_t *ret_pid)
{
	bool needs_input =
	    spec->input_fd <= 0 && (spec->input != NULL || spec->group != VRMS_CHILD_FOREGROUND);
	int input VRMS_CLEANUP(vrms_closep) = needs_input ? vrms_child_open_input(spec->input) : -1;

	if (needs_input && input < 0) {
		return -errno;
	}
	bool needs_null =
	    spec->output_fd == VRMS_CHILD_DEV_NULL || spec->errors_fd == VRMS_CHILD_DEV_NULL;
	int null VRMS_CLEANUP(vrms_closep) =
	    needs_null ? open("/dev/null", O_WRONLY | O_CLOEXEC) : -1;

	if (needs_null && null < 0) {
		return -errno;
	}
	const int fds[FD_COUNT] = {spec->input_fd > 0 ? spec->input_fd : input,
				   choose_fd(spec->output_fd, null),
				   choose_fd(spec->errors_fd, null), choose_fd(spec->kept_fd, -1)};
	struct vrms_child_spec full = *spec;
	pid_t unwanted = 0;

	vrms_trace_program(spec->argv);
	full.program = spec->program != NULL ? spec->program : spec->argv[0];
	full.envp = spec->envp != NULL ? spec->envp : (const char *const *)environ;
	ret_pid = ret_pid != NULL ? ret_pid : &unwanted;
	return spec->dies_with_parent || spec->resets_nice || spec->is_detached ||
		       spec->returns_before_exec
		   ? fork_and_execute(&full, fds, ret_pid)
		   : spawn(&full, fds, ret_pid);
}

/* Starts the program with its pipes; the far ends are closed here. */
static int start(struct child *child, const struct vrms_child_spec *spec)
{
	int far_output VRMS_CLEANUP(vrms_closep) = -1;
	int far_errors VRMS_CLEANUP(vrms_closep) = -1;

	assert(spec->group != VRMS_CHILD_FOREGROUND && !spec->is_detached);
	if (!spec->passthrough) {
		int pair[2];

		if (pipe2(pair, O_CLOEXEC) < 0) {
			return -errno;
		}
		child->streams[0].fd = pair[0];
		far_output = pair[1];
		if (pipe2(pair, O_CLOEXEC) < 0) {
			return -errno;
		}
		child->streams[1].fd = pair[0];
		far_errors = pair[1];
	}
	struct vrms_child_spec piped = *spec;

	piped.output_fd = far_output;
	piped.errors_fd = far_errors;
	int rc = vrms_child_start(&piped, &child->pid);
	if (rc < 0) {
		return rc;
	}
	child->pidfd = vrms_pidfd_open(child->pid);
	if (child->pidfd < 0) {
		rc = -errno;
		vrms_fork_end(-child->pid, 0, VRMS_FORK_NO_LIMIT);
	}
	return rc;
}

/* Takes what one read(2) gives; what is beyond the limit is read and dropped. */
static int take_output(struct stream *stream, size_t bytes_max)
{
	char block[16384];
	ssize_t got = read(stream->fd, block, sizeof(block));

	if (got < 0) {
		return errno == EINTR ? 0 : -errno;
	}
	if (got == 0) {
		vrms_closep(&stream->fd);
		return 0;
	}
	size_t room = bytes_max - stream->size;
	size_t keep = (size_t)got < room ? (size_t)got : room;
	if (VRMS_TRY_RESERVE(stream->text, stream->size + keep + 1) < 0) {
		return -ENOMEM;
	}
	memcpy(stream->text + stream->size, block, keep);
	stream->size += keep;
	stream->text[stream->size] = '\0';
	return 0;
}

/* Waits at most until `until_ms` for output or the end of the program.
 *
 * Returns 1 when the program has ended and its pipes are empty (a daemon that
 * it left behind may hold them open for ever), 0 to go on, or a negative errno.
 */
static int pump_once(struct child *child, int64_t until_ms)
{
	struct pollfd polls[3] = {
	    {.fd = child->streams[0].fd, .events = POLLIN},
	    {.fd = child->streams[1].fd, .events = POLLIN},
	    {.fd = child->pidfd, .events = POLLIN},
	};
	int64_t left_ms = until_ms - vrms_now_ms();
	int wait_ms = left_ms < 0 ? 0 : left_ms > 60000 ? 60000 : (int)left_ms;
	bool read_something = false;

	if (poll(polls, 3, wait_ms) < 0) {
		return errno == EINTR ? 0 : -errno;
	}
	for (int i = 0; i < 2; i++) {
		if (polls[i].revents != 0) {
			int rc = take_output(&child->streams[i], child->output_max);
			if (rc < 0) {
				return rc;
			}
			read_something = true;
		}
	}
	return polls[2].revents != 0 && !read_something;
}

static int pump_until(struct child *child, int64_t until_ms, const atomic_bool *stop)
{
	int rc;

	do {
		rc = pump_once(child, stop == NULL ? until_ms
						   : MIN(until_ms, vrms_now_ms() + STOP_POLL_MS));
		if (rc == 0 && stop != NULL && atomic_load(stop)) {
			return -ECANCELED;
		}
		if (rc == 0 && vrms_now_ms() >= until_ms) {
			return -ETIMEDOUT;
		}
	} while (rc == 0);
	return rc < 0 ? rc : 0;
}

/* Asks, then forces, the whole group to end.  The leader is not reaped yet, so
 * its id cannot belong to anybody else.
 */
static void end_group(struct child *child)
{
	kill(-child->pid, SIGTERM);
	(void)!pump_until(child, vrms_now_ms() + TERM_GRACE_MS, NULL);
	kill(-child->pid, SIGKILL);
	(void)!pump_until(child, vrms_now_ms() + KILL_GRACE_MS, NULL);
}

/* An unkillable process is left to init.  One that has ended is waited for, because its parent gets
 * the status only after a tracer such as strace has seen it ("Death under ptrace" in ptrace(2)). */
static int reap(pid_t pid, bool has_ended)
{
	int exit_code = vrms_fork_wait(pid, has_ended ? KILL_GRACE_MS : 0);

	return exit_code < 0 ? 128 + SIGKILL : exit_code;
}

/* A captured stream is a text even when the program said nothing. */
static char *take_text(struct stream *stream)
{
	return stream->text != NULL ? VRMS_TAKE(stream->text) : strdup("");
}

int vrms_child_run(const struct vrms_child_spec *spec, struct vrms_child_result *result,
		   struct vrms_error *error)
{
	struct child child = {.pidfd = -1, .streams = {{.fd = -1}, {.fd = -1}}};
	const char *name = spec->argv[0];

	child.output_max = spec->output_max > 0 ? spec->output_max : CAPTURE_BYTES_MAX;
	memset(result, 0, sizeof(*result));
	int rc = start(&child, spec);
	if (rc == 0) {
		rc = pump_until(&child, vrms_now_ms() + spec->timeout_ms, spec->stop);
		if (rc < 0) {
			end_group(&child);
		}
		result->exit_code = reap(child.pid, rc == 0);
		vrms_trace("%s has exited with %d %s", name, result->exit_code,
			   child.streams[1].text ?: "");
	}
	if (!spec->passthrough) {
		result->output_size = child.streams[0].text != NULL ? child.streams[0].size : 0;
		result->output = take_text(&child.streams[0]);
		result->errors = take_text(&child.streams[1]);
		if (rc == 0 && (result->output == NULL || result->errors == NULL)) {
			rc = -ENOMEM;
		}
	}
	vrms_closep(&child.streams[0].fd);
	vrms_closep(&child.streams[1].fd);
	vrms_closep(&child.pidfd);
	if (rc == -ETIMEDOUT) {
		return vrms_error_set(error, rc, "%s: not finished after %lld ms", name,
				      (long long)spec->timeout_ms);
	}
	return rc < 0 ? vrms_error_errno(error, rc, "%s", name) : 0;
}

const char *vrms_child_last_line(char *text)
{
	size_t length = strlen(text);

	while (length > 0 && text[length - 1] == '\n') {
		text[--length] = '\0';
	}
	char *newline = strrchr(text, '\n');
	return newline != NULL ? newline + 1 : text;
}

int vrms_child_check(const struct vrms_child_spec *spec, struct vrms_error *error)
{
	struct vrms_child_result result VRMS_CLEANUP(vrms_child_result_done);
	int rc = vrms_child_run(spec, &result, error);

	if (rc < 0 || result.exit_code == 0) {
		return rc;
	}
	const char *line = result.errors != NULL ? vrms_child_last_line(result.errors) : "";
	if (*line == '\0') {
		return vrms_error_set(error, -EIO, "%s: exit code %d", spec->argv[0],
				      result.exit_code);
	}
	return vrms_error_set(error, -EIO, "%s: %s", spec->argv[0], line);
}
