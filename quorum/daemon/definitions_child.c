/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "quorum/daemon/definitions_child.h"

#include <signal.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/log.h"
#include "common/utf8.h"
#include "quorum/daemon/daemon.h"
#include "quorum/api/vm_socket.h"

enum {
	COROSYNC_MS = 1500, /* two attempts to connect */
	ALONE_MS = 10000,
	READY_MS = 60000, /* systemd gives a start 90 s */
	EVERY_MS = 60000,
	JOIN_MS = 500, /* a daemon joins the group for questions a tick after the first one */
	AGAIN_MS = 2000,
};

static void reap(struct vrms_definitions_child *child, struct vrms_daemon *daemon, int64_t now_ms)
{
	char said[sizeof(child->said)];
	int status = 0;

	if (child->pid == 0 || waitpid(child->pid, &status, WNOHANG) == 0) {
		return;
	}
	ssize_t bytes = read(child->fd, said, sizeof(said) - 1);

	said[bytes > 0 ? bytes : 0] = '\0';
	vrms_utf8_mend(said);
	close(child->fd);
	child->pid = 0;
	if (status != 0) {
		child->due_ms = now_ms + (strcmp(said, child->said) != 0 ? AGAIN_MS : EVERY_MS);
	}
	if (said[0] != '\0' && strcmp(said, child->said) != 0) {
		vrms_log(LOG_WARNING, "definitions of VMs: %s", said);
		vrms_daemon_record(daemon, "definitions", json_pack("{s:s}", "text", said));
	}
	strcpy(child->said, said);
	child->is_ready = child->is_ready || status == 0 || now_ms - child->born_ms > ALONE_MS;
}

static bool is_due(struct vrms_definitions_child *child, const struct vrms_daemon *daemon,
		   int64_t now_ms)
{
	bool is_first = daemon->group_count > 1 && vrms_daemon_is_first_of_group(daemon);

	if (daemon->quorate && !child->was_quorate) {
		child->due_ms = now_ms;
	} else if (is_first && daemon->group_count > child->group_count && child->begun_ms != 0) {
		child->due_ms = now_ms + JOIN_MS;
	}
	child->was_quorate = daemon->quorate;
	child->group_count = daemon->group_count;
	if (child->begun_ms == 0) {
		/* One of two hosts may have quorum before it has heard the other. */
		bool has_company =
		    daemon->ring_count > 1 || vrms_corosync_conf(daemon->cluster)->host_count <= 1;

		return (daemon->quorate && has_company) || now_ms - child->born_ms >= ALONE_MS;
	}
	return (child->due_ms != 0 && now_ms >= child->due_ms) ||
	       (is_first && now_ms - child->begun_ms >= EVERY_MS);
}

static void begin(struct vrms_definitions_child *child, int64_t now_ms)
{
	struct vrms_error error;

	child->begun_ms = now_ms;
	child->due_ms = 0;
	if (vrms_vm_socket_start(VRMS_BINDIR "/vrms", "compare-definitions", &child->pid,
				 &child->fd, &error) < 0) {
		vrms_log(LOG_WARNING, "definitions of VMs are not spread: %s", error.text);
		child->is_ready = true;
	}
}

bool vrms_definitions_child_tick(struct vrms_definitions_child *child, struct vrms_daemon *daemon)
{
	int64_t now_ms = vrms_now_ms();
	bool was_ready = child->is_ready;

	child->born_ms = child->born_ms != 0 ? child->born_ms : now_ms;
	reap(child, daemon, now_ms);
	if (daemon->cluster != NULL && is_due(child, daemon, now_ms) && child->pid == 0 &&
	    !daemon->is_leaving) {
		begin(child, now_ms);
	}
	if (now_ms - child->born_ms >= (daemon->cluster == NULL ? COROSYNC_MS : READY_MS)) {
		child->is_ready = true;
	}
	return child->is_ready && !was_ready;
}

void vrms_definitions_child_stop(struct vrms_definitions_child *child)
{
	if (child->pid > 0) {
		kill(child->pid, SIGTERM);
		close(child->fd);
		child->pid = 0;
	}
}
