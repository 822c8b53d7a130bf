/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "lab/node/switch_daemon.h"

#include <errno.h>
#include <fcntl.h>
#include <sched.h>
#include <signal.h>
#include <stdlib.h>
#include <unistd.h>

#include "common/clock.h"
#include "common/file.h"
#include "lab/node/internal.h"
#include "lab/node/process.h"

enum { START_TIMEOUT_MS = 20000, POLL_MS = 50, QNETD_STARTS_MAX = 5 };

static struct vrms_lab_path record_path(const struct vrms_lab *lab, const char *daemon)
{
	return vrms_lab_path(lab, "run/%s.json", daemon);
}

void vrms_lab_daemon_become(const struct vrms_lab *lab, const char *daemon)
{
	int network = open(vrms_lab_path(lab, "run/switch.net").text, O_RDONLY | O_CLOEXEC);

	/* Recorded first: whoever takes the lab down finds this process. */
	if (vrms_lab_process_save_self(record_path(lab, daemon).text, NULL) < 0 ||
	    setns(network, CLONE_NEWNET) < 0 ||
	    !vrms_lab_process_print_to(vrms_lab_path(lab, "log/%s.log", daemon).text) ||
	    chdir("/") < 0) {
		_exit(EXIT_FAILURE);
	}
}

bool vrms_lab_daemon_is_running(const struct vrms_lab *lab, const char *daemon)
{
	struct vrms_lab_process record;

	return vrms_lab_process_load_live(record_path(lab, daemon).text, &record);
}

int vrms_lab_daemon_kill(const struct vrms_lab *lab, const char *daemon, struct vrms_error *error)
{
	return vrms_lab_process_kill_recorded(record_path(lab, daemon).text, daemon, error);
}

/* The paths are relative, because that of a socket may have only 107 bytes. */
static void become_qnetd(const struct vrms_lab *lab)
{
	vrms_lab_daemon_become(lab, "qnetd");
	closefrom(STDERR_FILENO + 1);
	if (chdir(vrms_lab_path(lab, "run").text) == 0) {
		execlp("corosync-qnetd", "corosync-qnetd", "-f", "-d", "-s", "off", "-4", "-l",
		       VRMS_LAB_QNETD_ADDRESS, "-S",
		       "lock_file=./qnetd.pid,local_socket_file=qnetd.sock", (char *)NULL);
	}
	_exit(EXIT_FAILURE);
}

/* Starts the daemon again after a crash, as corosync-qnetd.service does (Restart=on-abnormal).
 * Version 3.0.3 crashes if one host's old connection times out while the other host has connected
 * but has not sent its node list (qnetd_algo_ffsplit_is_preferred_partition()). */
static void supervise_qnetd(const struct vrms_lab *lab)
{
	for (int starts = 0; starts < QNETD_STARTS_MAX; starts++) {
		pid_t pid = vrms_fork(0, NULL, NULL);

		if (pid == 0) {
			become_qnetd(lab);
		}
		int status = pid < 0 ? pid : vrms_fork_wait(pid, VRMS_FORK_NO_LIMIT);

		if (status != 128 + SIGSEGV && status != 128 + SIGABRT) {
			break;
		}
	}
	_exit(EXIT_SUCCESS);
}

int vrms_lab_qnetd_start(const struct vrms_lab *lab, struct vrms_error *error)
{
	struct vrms_deadline deadline = vrms_deadline_in(NULL, START_TIMEOUT_MS);
	struct vrms_lab_path socket = vrms_lab_path(lab, "run/qnetd.sock");

	if (vrms_lab_daemon_is_running(lab, "qnetd")) {
		return 0;
	}
	int rc = vrms_file_remove(socket.text, error);
	unsigned flags = VRMS_LAB_DAEMON_FLAGS | VRMS_FORK_CLOSE_FDS | VRMS_FORK_NULL_OUTPUT;
	pid_t pid = rc < 0 ? rc : vrms_fork(flags, NULL, error);

	if (pid < 0) {
		return pid;
	}
	if (pid == 0) {
		supervise_qnetd(lab);
	}
	while (access(socket.text, F_OK) < 0) {
		if (!vrms_deadline_pause(&deadline, POLL_MS)) {
			return vrms_error_set(error, -ETIMEDOUT,
					      "corosync-qnetd does not start; see %s",
					      vrms_lab_path(lab, "log/qnetd.log").text);
		}
	}
	return 0;
}
