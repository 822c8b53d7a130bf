/* child.h - runs another program: to its end, with a time limit and its output captured, or in the
 * background.  One description of the child serves both.  Unless it says otherwise, the program
 * reads /dev/null, has a process group of its own and inherits none of our signal settings.
 *
 *	const struct vrms_child_spec spec = {.argv = argv, .timeout_ms = 5000};
 *	int rc = vrms_child_check(&spec, error);
 *
 *	const struct vrms_child_spec server = {.argv = argv, .errors_fd = log_fd,
 *					       .dies_with_parent = true};
 *	rc = vrms_child_start(&server, &pid);
 *	...
 *	vrms_fork_end(pid, 1000, VRMS_FORK_NO_LIMIT);
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_COMMON_CHILD_H
#define VRMS_COMMON_CHILD_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

#include "common/error.h"
#include "common/fork.h"

enum {
	VRMS_CHILD_DEV_NULL = INT32_MIN, /* for output_fd and errors_fd */
	VRMS_CHILD_KEPT_FD = 3,          /* the number that kept_fd has in the program */
};

enum vrms_child_group {
	VRMS_CHILD_OWN_GROUP,
	VRMS_CHILD_OWN_SESSION,
	/* The program stays in our process group, so that it can use the terminal and gets Ctrl-C.
	 * It inherits our standard input and our signal settings, except that SIGINT is never
	 * ignored.  Only vrms_child_start() accepts this. */
	VRMS_CHILD_FOREGROUND,
};

/* A NULL-terminated list of arguments, which lives until the end of the enclosing block. */
#define VRMS_ARGV(...) ((const char *const[]){__VA_ARGS__, NULL})

struct vrms_child_spec {
	const char *const *argv; /* NULL-terminated; argv[0] is looked up in PATH */
	const char *const *envp; /* NULL: this process's environment */
	const char *input;       /* written to standard input; NULL: /dev/null */
	int64_t timeout_ms; /* > 0; then TERM, and KILL one second later, to its process group */
	bool passthrough;   /* stdout and stderr are ours; nothing is captured */
	size_t output_max;  /* bytes of each stream that are kept; 0: 4 MiB */
	int input_fd;       /* above 0: standard input, in the place of .input */

	const char *program; /* the file to execute, if that is not argv[0] */
	enum vrms_child_group group;
	int kept_fd;           /* above 0: the program gets it as VRMS_CHILD_KEPT_FD */
	bool closes_other_fds; /* also those that lack the close-on-exec flag */
	bool dies_with_parent; /* see VRMS_FORK_DIE_WITH_PARENT */
	bool resets_nice;      /* see VRMS_FORK_RESET_NICE */
	/* Once this flag is set, the program is ended as after timeout_ms, with -ECANCELED. */
	const atomic_bool *stop;

	/* These are only for vrms_child_start(). */
	int output_fd;    /* above 0, or VRMS_CHILD_DEV_NULL: standard output; otherwise ours */
	int errors_fd;    /* standard error, likewise */
	bool is_detached; /* init adopts the program, so the caller need not reap it */
	/* The caller does not wait until the program has been executed, which takes as long as its
	 * disk hangs.  A failed exec shows only as the exit code 127, except that a program with
	 * a slash in its name is checked with access(2) first. */
	bool returns_before_exec;
};

struct vrms_child_result {
	int exit_code;      /* 0..255, or 128 + signal */
	char *output;       /* standard output, NUL-terminated and cut at output_max; NULL with
			       passthrough */
	size_t output_size; /* without that NUL: a program may print some itself */
	char *errors;       /* standard error, likewise */
};

void vrms_child_result_done(struct vrms_child_result *result); /* accepts a zeroed one */

/* Runs the program to its end; no process of its group is left behind on a timeout.
 *
 * Returns 0 when it ran (look at exit_code), -ENOENT when there is no such
 * program, -ETIMEDOUT when it was ended at its deadline, another -errno when it
 * could not be started.  `result` is valid (call _done) in every case.
 */
VRMS_MUST_CHECK int vrms_child_run(const struct vrms_child_spec *spec,
				   struct vrms_child_result *result, struct vrms_error *error);

/* As vrms_child_run(), and a non-zero exit is -EIO with the last line of its stderr as text. */
VRMS_MUST_CHECK int vrms_child_check(const struct vrms_child_spec *spec, struct vrms_error *error);

/* These are the short forms for a program that needs only arguments and a time limit:
 *
 *	rc = VRMS_CHILD_CHECK(10000, error, "systemctl", "reload", unit);
 *	rc = VRMS_CHILD_RUN(5000, &result, error, "crm_node", "--name");
 */
#define VRMS_CHILD_SPEC(limit_ms, ...) \
	(&(struct vrms_child_spec){.argv = VRMS_ARGV(__VA_ARGS__), .timeout_ms = (limit_ms)})
#define VRMS_CHILD_CHECK(limit_ms, error, ...) \
	vrms_child_check(VRMS_CHILD_SPEC(limit_ms, __VA_ARGS__), error)
#define VRMS_CHILD_RUN(limit_ms, result, error, ...) \
	vrms_child_run(VRMS_CHILD_SPEC(limit_ms, __VA_ARGS__), result, error)

/* Returns a descriptor that reads the text, or nothing for NULL.  Returns -1 and sets errno after a
 * failure. */
int vrms_child_open_input(const char *input);

/* Cuts the newlines off the end of a captured text, and returns its last line. */
const char *vrms_child_last_line(char *text);

/* Starts the program and returns once it has been executed.  timeout_ms, passthrough and
 * output_max do not count.  The caller reaps it with vrms_fork_wait() or vrms_fork_end().
 *
 * This uses posix_spawn(3), which does not copy this process's memory and so does not stall a
 * real-time thread.  Only dies_with_parent, resets_nice, is_detached and
 * returns_before_exec need a fork.
 *
 * ret_pid: may be NULL.
 * Returns 0, -ENOENT when there is no such program, or another negative errno.
 */
VRMS_MUST_CHECK int vrms_child_start(const struct vrms_child_spec *spec, pid_t *ret_pid);

/* Starts a program whose result nobody waits for, and which inherits no other descriptors than our
 * standard output and error. */
#define VRMS_CHILD_DETACH(arguments)                                         \
	vrms_child_start(&(struct vrms_child_spec){.argv = (arguments),      \
						   .closes_other_fds = true, \
						   .is_detached = true},     \
			 NULL)

#endif
