/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "quorum/daemon/checkup_child.h"

#include <signal.h>
#include <sys/param.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/log.h"
#include "quorum/daemon/daemon.h"
#include "quorum/api/vm_socket.h"

enum { CALM_MS = 60000 }; /* a fail-over has the hosts to itself */

static bool is_due(const struct vrms_checkup_child *child, const struct vrms_daemon *daemon,
		   int64_t now_ms)
{
	int64_t every_ms = daemon->settings->doctor_interval_ms;
	bool is_outdated = child->begun_ms != 0 && daemon->ring_ms > child->begun_ms;

	return every_ms > 0 && now_ms - daemon->ring_ms >= MIN(CALM_MS, every_ms) &&
	       (is_outdated || now_ms - child->rests_since_ms >= every_ms);
}

void vrms_checkup_child_tick(struct vrms_checkup_child *child, const struct vrms_daemon *daemon)
{
	int64_t now_ms = vrms_now_ms();
	struct vrms_error error;
	int fd;

	if (child->pid > 0 && waitpid(child->pid, NULL, WNOHANG) == 0) {
		return;
	}
	if (child->pid > 0 || child->rests_since_ms == 0) {
		child->pid = 0;
		child->rests_since_ms = now_ms;
	}
	if (!is_due(child, daemon, now_ms) || daemon->cluster == NULL || daemon->is_leaving ||
	    !vrms_daemon_is_first_of_group(daemon)) {
		return;
	}
	child->rests_since_ms = child->begun_ms = now_ms;
	if (vrms_vm_socket_start(VRMS_BINDIR "/vrms", "checkup", &child->pid, &fd, &error) < 0) {
		vrms_log(LOG_WARNING, "the doctor's checks are not run: %s", error.text);
		return;
	}
	close(fd);
}

void vrms_checkup_child_stop(struct vrms_checkup_child *child)
{
	if (child->pid > 0) {
		kill(child->pid, SIGTERM);
		child->pid = 0;
	}
}
