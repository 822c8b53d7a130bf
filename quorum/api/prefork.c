/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "quorum/api/prefork.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/child.h"
#include "common/file.h"
#include "common/pidfd.h"
#include "common/socket_fd.h"
#include "common/socket_peer.h"

/* A request consists of two messages with the question.  They carry the input and the output. */
enum { MESSAGE_BYTES = sizeof(VRMS_PREFORK_ARGUMENT) };

/* ---- in vrmsd */

static uint64_t changed_ns(const char *path)
{
	struct stat status = {0};

	(void)stat(path, &status);
	return (uint64_t)status.st_ctim.tv_sec * 1000000000 + (uint64_t)status.st_ctim.tv_nsec;
}

void vrms_prefork_stop(struct vrms_prefork *prefork)
{
	if (prefork->server == 0) {
		return;
	}
	vrms_closep(&prefork->fd);
	if (vrms_fork_end(prefork->server, 0, 0) != -ETIMEDOUT) {
		prefork->server = 0;
	}
}

static void start_server(struct vrms_prefork *prefork, const char *const *argv)
{
	int ends[2];

	if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC | SOCK_NONBLOCK, 0, ends) < 0) {
		return;
	}
	const struct vrms_child_spec spec = {.argv = argv,
					     .input_fd = ends[1],
					     .closes_other_fds = true};

	prefork->fd = ends[0];
	if (vrms_child_start(&spec, &prefork->server) < 0) {
		prefork->server = 0;
		vrms_closep(&prefork->fd);
	}
	close(ends[1]);
}

/* Returns the socket of the waiting worker, or a negative errno.  The upgrade of any library makes
 * ldconfig(8) replace its cache. */
static int take_offer(struct vrms_prefork *prefork, const char *const *argv)
{
	uint64_t version = changed_ns(argv[0]) + changed_ns("/etc/ld.so.cache");
	int worker = -1, rc = -ESRCH;

	if (prefork->server != 0 && version == prefork->version) {
		rc = vrms_socket_receive_fd(prefork->fd, &(char){0}, 1, &worker);
	}
	if (rc < 0 && rc != -EAGAIN) {
		vrms_prefork_stop(prefork);
	}
	if (prefork->server == 0) {
		prefork->version = version;
		start_server(prefork, argv);
	}
	return rc < 0 ? rc : worker;
}

pid_t vrms_prefork_run(struct vrms_prefork *prefork, const char *program, const char *command,
		       const char *question, const char *input, int output_fd, int *ret_pidfd)
{
	int worker VRMS_CLEANUP(vrms_closep) =
	    take_offer(prefork, VRMS_ARGV(program, command, VRMS_PREFORK_ARGUMENT));
	char message[MESSAGE_BYTES] = "";

	if (worker < 0 || snprintf(message, sizeof(message), "%s", question) >= MESSAGE_BYTES) {
		return -EAGAIN;
	}
	pid_t pid = vrms_ipc_peer(worker).pid;
	int pidfd = vrms_pidfd_open(pid);
	int input_fd VRMS_CLEANUP(vrms_closep) = vrms_child_open_input(input);

	/* Only a living worker takes a message, so the pid has not passed to another process. */
	if (pidfd < 0 || input_fd < 0 ||
	    vrms_socket_send_fd(worker, message, sizeof(message), input_fd) < 0 ||
	    vrms_socket_send_fd(worker, message, sizeof(message), output_fd) < 0) {
		vrms_closep(&pidfd);
		return -EAGAIN;
	}
	*ret_pidfd = pidfd;
	return pid;
}

/* ---- in the server */

/* The worker is still a zombie at the kill, so the id of its group cannot have been reused. */
static void reap_workers(int number)
{
	int saved = errno;
	siginfo_t info;

	(void)number;
	while (waitid(P_ALL, 0, &info, WEXITED | WNOHANG | WNOWAIT) == 0 && info.si_pid != 0) {
		if (info.si_code != CLD_EXITED) {
			kill(-info.si_pid, SIGKILL);
		}
		waitpid(info.si_pid, NULL, 0);
	}
	errno = saved;
}

/* Runs in the worker, and returns whether a whole request has come. */
static bool await_request(char *argument)
{
	int ends[2];

	if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends) < 0 ||
	    vrms_socket_send_fd(STDIN_FILENO, "", 1, ends[0]) < 0) {
		return false;
	}
	close(ends[0]);
	for (int stream = STDIN_FILENO; stream <= STDOUT_FILENO; stream++) {
		int fd VRMS_CLEANUP(vrms_closep) = -1;

		if (vrms_socket_receive_fd(ends[1], argument, MESSAGE_BYTES, &fd) < 0 ||
		    dup2(fd, stream) < 0) {
			return false;
		}
	}
	close(ends[1]);
	return true;
}

/* The server ends when a worker does so without a request, as it does when vrmsd has gone. */
void vrms_prefork_serve(char *argument)
{
	signal(SIGCHLD, reap_workers);
	for (;;) {
		int taken VRMS_CLEANUP(vrms_closep) = -1;
		pid_t pid =
		    vrms_fork(VRMS_FORK_PIPE_FROM_CHILD | VRMS_FORK_NEW_GROUP, &taken, NULL);

		if (pid == 0 && await_request(argument)) {
			/* The worker answers even if the server has died. */
			signal(SIGPIPE, SIG_IGN);
			(void)!write(taken, "", 1);
			signal(SIGPIPE, SIG_DFL);
			signal(SIGCHLD, SIG_DFL);
			return;
		}
		if (pid <= 0 || TEMP_FAILURE_RETRY(read(taken, &(char){0}, 1)) != 1) {
			_exit(EXIT_FAILURE);
		}
	}
}
