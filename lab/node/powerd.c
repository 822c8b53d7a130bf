/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "lab/node/powerd.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/alloc.h"
#include "common/child.h"
#include "common/clock.h"
#include "common/file.h"
#include "common/format.h"
#include "lab/node/command_rows.h"
#include "lab/node/internal.h"
#include "lab/node/node.h"
#include "lab/node/power.h"
#include "lab/node/power_client.h"

enum {
	BACKLOG = 64,
	SERVANTS_MAX = 64,
	REQUEST_SIZE = 128,
	REQUEST_TIMEOUT_MS = 5000,
	START_TIMEOUT_MS = 10000,
	SHELL_TIMEOUT_MS = 900000,
	ACCEPT_POLL_MS = 1000,
};

static struct vrms_lab_path record_path(const struct vrms_lab *lab)
{
	return vrms_lab_path(lab, "run/powerd.json");
}

static struct vrms_lab_path socket_path(const struct vrms_lab *lab)
{
	return vrms_lab_path(lab, "san/%s", VRMS_LAB_POWER_SOCKET);
}

/* ---- one request ---- */

struct servant {
	const struct vrms_lab *lab;
	int fd;
	const char *asker; /* a node's name, or "admin" */
};

static void answer_ok(const struct servant *servant, const char *lines)
{
	dprintf(servant->fd, "ok\n%s", lines);
}

static int do_ping(const struct servant *servant, int index, struct vrms_error *error)
{
	(void)index;
	(void)error;
	answer_ok(servant, "");
	return 0;
}

static int do_list(const struct servant *servant, int index, struct vrms_error *error)
{
	char *lines VRMS_CLEANUP(vrms_freep) = NULL;

	(void)index;
	for (int i = 0; i < vrms_lab_node_count(servant->lab); i++) {
		enum vrms_lab_node_state state;
		int rc = vrms_lab_node_get_state(servant->lab, i, &state, error);

		if (rc < 0) {
			return rc;
		}
		vrms_xappendf(&lines, "%s %s\n", vrms_lab_node_name(servant->lab, i),
			      state == VRMS_LAB_NODE_OFF ? "off" : "on");
	}
	answer_ok(servant, lines);
	return 0;
}

static int do_status(const struct servant *servant, int index, struct vrms_error *error)
{
	enum vrms_lab_node_state state;
	int rc = vrms_lab_node_get_state(servant->lab, index, &state, error);

	if (rc == 0) {
		answer_ok(servant, state == VRMS_LAB_NODE_OFF ? "off\n" : "on\n");
	}
	return rc;
}

static struct vrms_lab_path delay_path(const struct vrms_lab *lab, int index)
{
	return vrms_lab_path(lab, "run/bmc-%s.delay", vrms_lab_node_name(lab, index));
}

static int cut_power(const struct vrms_lab *lab, int index, struct timespec *ret_moment,
		     struct vrms_error *error)
{
	char *text VRMS_CLEANUP(vrms_freep) = NULL;

	if (vrms_file_read(delay_path(lab, index).text, REQUEST_SIZE, &text, NULL, NULL) == 0) {
		vrms_sleep_ms(strtoll(text, NULL, 10));
	}
	return vrms_lab_power_off(lab, index, ret_moment, error);
}

static int do_off(const struct servant *servant, int index, struct vrms_error *error)
{
	int rc = cut_power(servant->lab, index, NULL, error);

	if (rc == 0) {
		answer_ok(servant, "");
	}
	return rc;
}

static int do_on(const struct servant *servant, int index, struct vrms_error *error)
{
	int rc = vrms_lab_power_on(servant->lab, index, error);

	if (rc == 0) {
		answer_ok(servant, "");
	}
	return rc;
}

/* The answer comes after the first half: a node that is back before its fencing is known
 * everywhere would shut its cluster software down for good. */
static int do_reboot(const struct servant *servant, int index, struct vrms_error *error)
{
	struct timespec moment;
	int rc = cut_power(servant->lab, index, &moment, error);

	if (rc < 0) {
		return rc;
	}
	answer_ok(servant, "");
	shutdown(servant->fd, SHUT_RDWR);
	vrms_lab_power_note(servant->lab, "%s off to reboot, asked by %s: done",
			    vrms_lab_node_name(servant->lab, index), servant->asker);
	rc = vrms_lab_power_on_later(servant->lab, index, &moment, error);
	vrms_lab_power_note(servant->lab, "%s on after reboot: %s",
			    vrms_lab_node_name(servant->lab, index), rc < 0 ? error->text : "done");
	return 0; /* it was answered */
}

/* The last step of a node's own shutdown.  The node does not live to hear an answer. */
static int do_halt(const struct servant *servant, int index, struct vrms_error *error)
{
	return vrms_lab_power_off(servant->lab, index, NULL, error);
}

static int do_restart(const struct servant *servant, int index, struct vrms_error *error)
{
	struct timespec moment;
	int rc = vrms_lab_power_off(servant->lab, index, &moment, error);

	return rc < 0 ? rc : vrms_lab_power_on_later(servant->lab, index, &moment, error);
}

static int do_shell(const struct servant *servant, int index, struct vrms_error *error)
{
	const struct vrms_child_spec spec = {.argv = VRMS_ARGV("sh", "-c",
							       "read -r line; eval \"$line\""),
					     .input_fd = servant->fd,
					     .timeout_ms = SHELL_TIMEOUT_MS};
	struct vrms_child_result result VRMS_CLEANUP(vrms_child_result_done) = {0};
	int node VRMS_CLEANUP(vrms_closep) = vrms_lab_node_open(servant->lab, index, error);

	if (node < 0) {
		return node;
	}
	answer_ok(servant, "");
	int rc = vrms_lab_node_run(servant->lab, index, &spec, &result, error);

	if (rc == 0) {
		dprintf(servant->fd, "%d %zu\n%s%s", result.exit_code, strlen(result.output),
			result.output, result.errors);
	}
	return rc;
}

struct verb {
	const char *name;
	bool needs_node;
	bool needs_controller; /* the node's power controller, which may be dead */
	bool is_noted;         /* by itself, at the right moments */
	int (*run)(const struct servant *servant, int index, struct vrms_error *error);
};

static const struct verb verbs[] = {
    {"ping", false, false, true, do_ping},
    {"list", false, false, true, do_list},
    {"status", true, true, true, do_status},
    {"off", true, true, false, do_off},
    {"on", true, true, false, do_on},
    {"reboot", true, true, true, do_reboot},
    {"shell", true, false, true, do_shell},
    {"halt", true, false, false, do_halt},
    {"restart", true, false, false, do_restart},
};

static const struct verb *find_verb(const char *name)
{
	for (size_t i = 0; i < VRMS_COUNT_OF(verbs); i++) {
		if (strcmp(verbs[i].name, name) == 0) {
			return &verbs[i];
		}
	}
	return NULL;
}

static struct vrms_lab_path dead_path(const struct vrms_lab *lab, int index)
{
	return vrms_lab_path(lab, "run/bmc-%s.dead", vrms_lab_node_name(lab, index));
}

/* A controller without power says nothing, until the asker gives up. */
static int stay_silent(const struct servant *servant, struct vrms_error *error)
{
	struct pollfd asker = {.fd = servant->fd, .events = POLLRDHUP};

	while (poll(&asker, 1, -1) < 0 && errno == EINTR) {
	}
	return vrms_error_set(error, -EHOSTDOWN, "its power controller is dead");
}

static int obey(const struct servant *servant, char *request, struct vrms_error *error)
{
	char *rest = NULL;
	const char *name = strtok_r(request, " \n", &rest);
	const char *node = strtok_r(NULL, " \n", &rest);
	const struct verb *verb = name != NULL ? find_verb(name) : NULL;
	int index = 0;

	if (verb == NULL) {
		return vrms_error_set(error, -EINVAL, "unknown request \"%.32s\"",
				      name != NULL ? name : "");
	}
	if (verb->needs_node && node == NULL) {
		return vrms_error_set(error, -EINVAL, "%s: which node?", name);
	}
	int rc = verb->needs_node ? vrms_lab_node_index(servant->lab, node, &index, error) : 0;
	int64_t start_ms = vrms_now_ms();
	if (rc == 0 && verb->needs_controller &&
	    access(dead_path(servant->lab, index).text, F_OK) == 0) {
		rc = stay_silent(servant, error);
	}
	rc = rc < 0 ? rc : verb->run(servant, index, error);
	if (rc < 0 || !verb->is_noted) {
		vrms_lab_power_note(servant->lab, "%s %s, asked by %s: %s (%lld ms)",
				    node != NULL ? node : "-", name, servant->asker,
				    rc < 0 ? error->text : "done",
				    (long long)(vrms_now_ms() - start_ms));
	}
	return rc;
}

/* Who is at the other end?  A node of this lab, or somebody on the machine itself. */
static int identify(struct servant *servant, struct vrms_error *error)
{
	struct ucred peer = {.pid = 0};
	socklen_t size = sizeof(peer);

	if (getsockopt(servant->fd, SOL_SOCKET, SO_PEERCRED, &peer, &size) < 0) {
		return vrms_error_errno(error, -errno, "who asks");
	}
	uint64_t pid_ns = peer.pid > 0 ? vrms_lab_process_pid_ns(peer.pid) : 0;
	if (pid_ns != 0 && pid_ns == vrms_lab_process_pid_ns(getpid())) {
		servant->asker = "admin";
		return 0;
	}
	for (int i = 0; pid_ns != 0 && i < vrms_lab_node_count(servant->lab); i++) {
		struct vrms_lab_process init;
		if (vrms_lab_node_find(servant->lab, i, &init, NULL) == 0 &&
		    init.pid_ns == pid_ns) {
			servant->asker = vrms_lab_node_name(servant->lab, i);
			return 0;
		}
	}
	return vrms_error_set(error, -EPERM, "process %d is in no node of this lab", (int)peer.pid);
}

static int read_request(int fd, char request[REQUEST_SIZE], struct vrms_error *error)
{
	struct pollfd poll_fd = {.fd = fd, .events = POLLIN};
	int rc = poll(&poll_fd, 1, REQUEST_TIMEOUT_MS);

	if (rc <= 0) {
		return vrms_error_set(error, -ETIMEDOUT, "nothing was asked");
	}
	ssize_t got = read(fd, request, REQUEST_SIZE - 1);
	if (got <= 0 || request[got - 1] != '\n') {
		return vrms_error_set(error, -EPROTO, "half a request");
	}
	request[got] = '\0';
	return 0;
}

static void serve(struct servant *servant)
{
	char request[REQUEST_SIZE];
	struct vrms_error error = {.text = ""};
	/* Read before anything is answered: a request left unread would reset the connection
	 * and take the answer with it. */
	int rc = read_request(servant->fd, request, &error);

	rc = rc < 0 ? rc : identify(servant, &error);
	rc = rc < 0 ? rc : obey(servant, request, &error);
	if (rc < 0) {
		dprintf(servant->fd, "error %s\n", error.text);
	}
}

/* ---- the daemon ---- */

/* The folder is entered first: a path of any length becomes a short one. */
static int listen_at(const struct vrms_lab *lab, struct vrms_error *error)
{
	const struct sockaddr_un address = {
	    .sun_family = AF_UNIX,
	    .sun_path = VRMS_LAB_POWER_SOCKET,
	};
	int fd VRMS_CLEANUP(vrms_closep) = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);

	if (fd < 0 || chdir(vrms_lab_san_path(lab)) < 0) {
		return vrms_error_errno(error, -errno, "%s", vrms_lab_san_path(lab));
	}
	if ((unlink(VRMS_LAB_POWER_SOCKET) < 0 && errno != ENOENT) ||
	    bind(fd, (const struct sockaddr *)&address, sizeof(address)) < 0 ||
	    chmod(VRMS_LAB_POWER_SOCKET, 0600) < 0 || listen(fd, BACKLOG) < 0 || chdir("/") < 0) {
		return vrms_error_errno(error, -errno, "%s", socket_path(lab).text);
	}
	int taken = fd;
	fd = -1; /* ownership leaves this function */
	return taken;
}

/* A process for each request, so that a slow boot does not hold up a fence. */
static void accept_one(const struct vrms_lab *lab, int listen_fd, int *servant_count)
{
	int fd VRMS_CLEANUP(vrms_closep) = accept4(listen_fd, NULL, NULL, SOCK_CLOEXEC);
	if (fd < 0) {
		return;
	}
	/* It ends with the daemon: "down" need look for one process only. */
	struct vrms_error error;
	pid_t pid = vrms_fork(VRMS_FORK_DIE_WITH_PARENT, NULL, &error);

	if (pid == 0) {
		struct servant servant = {.lab = lab, .fd = fd};

		close(listen_fd);
		serve(&servant);
		_exit(EXIT_SUCCESS);
	}
	if (pid > 0) {
		(*servant_count)++;
	} else {
		vrms_lab_power_note(lab, "%s", error.text);
	}
}

static void serve_all(const struct vrms_lab *lab, int listen_fd,
		      const volatile sig_atomic_t *interrupted)
{
	struct pollfd poll_fd = {.fd = listen_fd, .events = POLLIN};
	int servant_count = 0;

	while (*interrupted == 0) {
		/* With too many at work the next ones wait in the socket's queue. */
		poll_fd.fd = servant_count < SERVANTS_MAX ? listen_fd : -1;
		if (poll(&poll_fd, 1, ACCEPT_POLL_MS) > 0) {
			accept_one(lab, listen_fd, &servant_count);
		}
		while (waitpid(-1, NULL, WNOHANG) > 0) {
			servant_count--;
		}
	}
}

static int run_powerd(const struct vrms_call *call, struct vrms_error *error)
{
	const struct vrms_lab_context *context = vrms_lab_context_of(call);
	struct vrms_lab *lab VRMS_CLEANUP(vrms_lab_freep) = NULL;

	int rc = vrms_lab_open(&context->place, &lab, error);
	if (rc == 0 && vrms_lab_powerd_is_running(lab)) {
		rc = vrms_error_set(error, -EEXIST, "lab \"%s\" has its power switch already",
				    vrms_lab_name(lab));
	}
	rc = rc < 0 ? rc : vrms_lab_process_save_self(record_path(lab).text, error);
	/* Recorded first: whoever takes the lab down finds this process or is found by it. */
	rc = rc < 0 ? rc : vrms_lab_check_open(lab, error);
	int fd VRMS_CLEANUP(vrms_closep) = rc < 0 ? -1 : listen_at(lab, error);
	if (fd < 0) {
		return VRMS_LAB_EXIT_FAILED;
	}
	vrms_lab_power_note(lab, "power switch of lab %s begins", vrms_lab_name(lab));
	serve_all(lab, fd, context->interrupted);
	vrms_lab_power_note(lab, "power switch of lab %s ends", vrms_lab_name(lab));
	return VRMS_LAB_EXIT_OK;
}

const struct vrms_command *vrms_lab_powerd_rows(void)
{
	static const struct vrms_command rows[] = {
	    {
		.name = "powerd",
		.run = run_powerd,
	    },
	    {NULL},
	};

	return rows;
}

/* ---- starting and stopping it ---- */

int vrms_lab_powerd_set_dead(const struct vrms_lab *lab, int index, bool is_dead,
			     struct vrms_error *error)
{
	struct vrms_lab_path path = dead_path(lab, index);

	return is_dead ? vrms_file_write(path.text, "", 0, 0600, error)
		       : vrms_file_remove(path.text, error);
}

int vrms_lab_powerd_set_delay(const struct vrms_lab *lab, int index, int64_t delay_ms,
			      struct vrms_error *error)
{
	return vrms_file_write_text(delay_path(lab, index).text,
				    vrms_format("%lld", (long long)delay_ms).text, 0600, error);
}

bool vrms_lab_powerd_is_running(const struct vrms_lab *lab)
{
	struct vrms_lab_process record;

	return vrms_lab_process_load_live(record_path(lab).text, &record);
}

int vrms_lab_powerd_stop(const struct vrms_lab *lab, struct vrms_error *error)
{
	return vrms_lab_process_kill_recorded(record_path(lab).text, "power switch", error);
}

static int wait_until_it_answers(const struct vrms_lab *lab, struct vrms_error *error)
{
	struct vrms_deadline deadline = vrms_deadline_in(NULL, START_TIMEOUT_MS);
	char answer[VRMS_LAB_ANSWER_SIZE];

	while (vrms_lab_power_ask(socket_path(lab).text, "ping", NULL, START_TIMEOUT_MS, answer,
				  NULL) < 0) {
		if (!vrms_deadline_pause(&deadline, 10)) {
			return vrms_error_set(error, -ETIMEDOUT,
					      "the power switch does not start; see %s",
					      vrms_lab_path(lab, "log/powerd.log").text);
		}
	}
	return 0;
}

int vrms_lab_powerd_start(const struct vrms_lab *lab, struct vrms_error *error)
{
	const char *const argv[] = {"vrms-lab", "--lab",           vrms_lab_name(lab),
				    "--dir",    vrms_lab_dir(lab), "powerd",
				    NULL};
	int log VRMS_CLEANUP(vrms_closep) =
	    vrms_lab_process_open_log(vrms_lab_path(lab, "log/powerd.log").text);
	const struct vrms_child_spec spec = {.argv = argv,
					     .program = "/proc/self/exe",
					     .group = VRMS_CHILD_OWN_SESSION,
					     .output_fd = log,
					     .errors_fd = log,
					     .is_detached = true};
	int rc = log < 0 ? -errno : vrms_child_start(&spec, NULL);

	return rc < 0 ? vrms_error_errno(error, rc, "the power switch does not start")
		      : wait_until_it_answers(lab, error);
}
