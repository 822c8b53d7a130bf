/* The commands about one node: exec, shell, power, freeze, thaw.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/file.h"
#include "common/fork.h"
#include "common/word_list.h"
#include "lab/node/command_rows.h"
#include "lab/node/internal.h"
#include "lab/node/network.h"
#include "lab/node/node.h"
#include "lab/node/powerd.h"

enum { ENVIRONMENT_MAX = 16, EXIT_NOT_FOUND = 127, EXIT_NOT_RUN = 126 };

/* ---- exec, shell ---- */

/* In the child: never returns. */
static void become_program(char **argv)
{
	const char *const *standard = vrms_lab_node_environment();
	const char *environment[ENVIRONMENT_MAX] = {NULL};
	char term[64];
	size_t count = 0;

	for (; standard[count] != NULL && count + 2 < ENVIRONMENT_MAX; count++) {
		environment[count] = standard[count];
	}
	if (getenv("TERM") != NULL) {
		snprintf(term, sizeof(term), "TERM=%.50s", getenv("TERM"));
		environment[count] = term;
	}
	signal(SIGPIPE, SIG_DFL);
	if (chdir("/root") == 0) {
		/* Looked up in the node's PATH, not in that of the caller. */
		environ = (char **)environment;
		execvp(argv[0], argv);
	}
	fprintf(stderr, "vrms-lab: %s: %s\n", argv[0], strerror(errno));
	_exit(errno == ENOENT ? EXIT_NOT_FOUND : EXIT_NOT_RUN);
}

/* Waits for the program, passing on the signals that end this one. */
static int wait_for_program(pid_t pid, const volatile sig_atomic_t *interrupted)
{
	int status = 0;
	int passed_on = 0;

	while (waitpid(pid, &status, 0) < 0 && errno == EINTR) {
		if (*interrupted != 0 && *interrupted != passed_on) {
			passed_on = *interrupted;
			kill(pid, passed_on);
		}
	}
	return WIFSIGNALED(status) ? 128 + WTERMSIG(status) : WEXITSTATUS(status);
}

/* -EBUSY for a frozen node: the program would run in it, but nothing would answer. */
static int check_awake(const struct vrms_lab *lab, int index, struct vrms_error *error)
{
	enum vrms_lab_node_state state;
	const char *name = vrms_lab_node_name(lab, index);
	int rc = vrms_lab_node_get_state(lab, index, &state, error);

	if (rc == 0 && state == VRMS_LAB_NODE_FROZEN) {
		rc = vrms_error_set(error, -EBUSY, "%s is frozen; \"vrms-lab thaw %s\" first", name,
				    name);
	}
	return rc;
}

/* In a child, because whoever has gone into a node does not come back: enters, starts the
 * program in the node's pid namespace and ends as it ends. */
static void go_in(int node_fd, char **argv, const volatile sig_atomic_t *interrupted)
{
	if (setns(node_fd, VRMS_LAB_NODE_NAMESPACES) < 0) {
		fprintf(stderr, "vrms-lab: the node cannot be entered: %s\n", strerror(errno));
		_exit(VRMS_LAB_EXIT_FAILED);
	}
	pid_t pid = vrms_fork(0, NULL, NULL);

	if (pid == 0) {
		become_program(argv);
	}
	if (pid < 0) {
		fprintf(stderr, "vrms-lab: fork: %s\n", strerror(-pid));
		_exit(VRMS_LAB_EXIT_FAILED);
	}
	_exit(wait_for_program(pid, interrupted));
}

static int run_in_node(const struct vrms_call *call, char **argv, struct vrms_error *error)
{
	const struct vrms_lab_context *context = vrms_lab_context_of(call);
	struct vrms_lab *lab VRMS_CLEANUP(vrms_lab_freep) = NULL;
	int index = 0;
	int rc = vrms_lab_open_node(call, &lab, &index, error);

	rc = rc < 0 ? rc : check_awake(lab, index, error);
	int fd VRMS_CLEANUP(vrms_closep) = rc < 0 ? rc : vrms_lab_node_open(lab, index, error);
	if (fd < 0) {
		return VRMS_LAB_EXIT_FAILED;
	}
	pid_t pid = vrms_fork(0, NULL, error);

	if (pid == 0) {
		go_in(fd, argv, context->interrupted);
	}
	return pid < 0 ? pid : wait_for_program(pid, context->interrupted);
}

static int run_exec(const struct vrms_call *call, struct vrms_error *error)
{
	return run_in_node(call, call->argv + 1, error);
}

static int run_shell(const struct vrms_call *call, struct vrms_error *error)
{
	const char *shell = access("/bin/bash", X_OK) == 0 ? "bash" : "sh";

	return run_in_node(call, (char **)VRMS_ARGV(shell, "-l"), error);
}

/* ---- power ---- */

/* The switch may have been killed, and then nothing in the lab can be fenced: somebody who
 * works the buttons by hand gets it back. */
static int revive_switch(const struct vrms_lab *lab, struct vrms_error *error)
{
	if (vrms_lab_powerd_is_running(lab) || !vrms_lab_network_is_there(lab)) {
		return 0;
	}
	fputs("vrms-lab: the power switch was not running and is started again\n", stderr);
	return vrms_lab_powerd_start(lab, error);
}

static int press(struct vrms_lab *lab, const char *name, enum vrms_lab_power action,
		 struct vrms_error *error)
{
	enum vrms_lab_node_state state;
	int index = 0;
	int rc = vrms_lab_node_index(lab, name, &index, error);

	rc = rc < 0 ? rc : vrms_lab_power(lab, index, action, &state, error);
	if (rc == 0 && action == VRMS_LAB_POWER_STATUS) {
		printf("%s %s\n", name, vrms_lab_node_state_name(state));
	}
	return rc;
}

static int run_power(const struct vrms_call *call, struct vrms_error *error)
{
	struct vrms_lab *lab VRMS_CLEANUP(vrms_lab_freep) = NULL;
	int action = vrms_word_list_find(vrms_lab_power_names, VRMS_COUNT_OF(vrms_lab_power_names),
					 call->argv[0]);

	if (action < 0) {
		vrms_error_set(error, -EINVAL,
			       "power \"%.32s\": it knows off, on, cycle and status",
			       call->argv[0]);
		return VRMS_LAB_EXIT_USAGE;
	}
	int rc = vrms_lab_open_as_root(call, &lab, error);

	rc = rc < 0 ? rc : revive_switch(lab, error);
	for (char **name = call->argv + 1; rc == 0 && *name != NULL; name++) {
		rc = press(lab, *name, (enum vrms_lab_power)action, error);
	}
	return rc;
}

/* ---- freeze, thaw ---- */

static int change_nodes(const struct vrms_call *call,
			int (*change)(struct vrms_lab *lab, int index, struct vrms_error *error),
			struct vrms_error *error)
{
	struct vrms_lab *lab VRMS_CLEANUP(vrms_lab_freep) = NULL;

	int rc = vrms_lab_open_as_root(call, &lab, error);

	for (int i = 0; rc == 0 && i < call->argc; i++) {
		int index = 0;

		rc = vrms_lab_node_index(lab, call->argv[i], &index, error);
		rc = rc < 0 ? rc : change(lab, index, error);
	}
	return rc;
}

static int run_freeze(const struct vrms_call *call, struct vrms_error *error)
{
	return change_nodes(call, vrms_lab_freeze, error);
}

static int run_thaw(const struct vrms_call *call, struct vrms_error *error)
{
	return change_nodes(call, vrms_lab_thaw, error);
}

const struct vrms_command *vrms_lab_node_rows(void)
{
	static const struct vrms_command rows[] = {
	    {
		.name = "exec",
		.arguments = "HOST PROGRAM [ARGUMENT...]",
		.summary = "Run a program on a host, and pass its exit status on",
		.example = "vrms-lab exec node1 vrms status",
		.run = run_exec,
		.ends_at_argument = true,
	    },
	    {
		.name = "shell",
		.arguments = "HOST",
		.summary = "Open a shell on a host",
		.example = "vrms-lab shell node1",
		.run = run_shell,
	    },
	    {
		.name = "power",
		.arguments = "off|on|cycle|status HOST...",
		.summary = "Switch the power of hosts, or show it",
		.example = "vrms-lab power off node2",
		.details = "\"off\" cuts the network, ends every process, and returns when none is "
			   "left.\n\"cycle\" waits for the lab's boot delay between off and on.",
		.run = run_power,
	    },
	    {
		.name = "freeze",
		.arguments = "HOST...",
		.summary = "Stop every process of a host, as if it hung",
		.example = "vrms-lab freeze node2",
		.run = run_freeze,
	    },
	    {
		.name = "thaw",
		.arguments = "HOST...",
		.summary = "Let a frozen host continue",
		.example = "vrms-lab thaw node2",
		.run = run_thaw,
	    },
	    {NULL},
	};

	return rows;
}
