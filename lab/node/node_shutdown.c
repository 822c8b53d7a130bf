/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "lab/node/node_shutdown.h"

#include <stdio.h>

#include "common/child.h"
#include "common/file.h"
#include "common/process.h"
#include "lab/node/power_client.h"

enum { POLL_MS = 50, ASK_MS = 60000 };

int vrms_lab_shutdown_prepare(struct vrms_error *error)
{
	/* The daemon has its own session before systemctl returns.  With "setsid -f" it could still
	 * be in the caller's, and would get SIGHUP when the caller's terminal closes. */
	static const char script[] =
	    "#!/bin/sh\n"
	    "case $(cat /proc/1/comm):$* in\n"
	    "vrms-lab-init:reboot) kill -s USR1 1 ;;\n"
	    "vrms-lab-init:poweroff | vrms-lab-init:start?poweroff.target*) kill -s USR2 1 ;;\n"
	    "*:reboot | *:*poweroff*) exit 1 ;;\n"
	    "*:is-active?pacemaker.service) pidof -q pacemakerd ;;\n"
	    "*:*start?corosync-qdevice | *:*--now?corosync-qdevice | *:stop?corosync-qdevice)\n"
	    "	case $1 in restart | stop | disable)\n"
	    "		while pkill -ox corosync-qdevic; do sleep 0.3; done ;;\n"
	    "	esac\n"
	    "	case $1 in *start | enable)\n"
	    "		pidof -q corosync-qdevice ||\n"
	    "		setsid -w sh -c '" VRMS_LAB_QDEVICE_UNIT " &' ;;\n"
	    "	esac ;;\n"
	    "*) exec /bin/systemctl \"$@\" ;;\n"
	    "esac\n";
	int rc = vrms_file_mkdir_all(VRMS_LAB_STAND_INS, 0755, error);

	if (rc < 0) {
		return rc;
	}
	return vrms_file_write_text(VRMS_LAB_STAND_INS "/systemctl", script, 0755, error);
}

/* Returns the first process of this name, which is older than the children that it has forked. */
static pid_t find_daemon(const char *name)
{
	struct vrms_process_walk walk VRMS_CLEANUP(vrms_process_walk_done) = {0};

	while (vrms_process_next(&walk) > 0) {
		if (vrms_process_is_named(walk.pid, name) && vrms_process_is_alive(walk.pid)) {
			return walk.pid;
		}
	}
	return 0;
}

void vrms_lab_shutdown(const char *node, bool reboots)
{
	/* The order, the limits and corosync's ExecStop are those of the daemons' systemd units. */
	const struct {
		const char *name;
		int64_t limit_ms;
		const char *const *stop;
	} daemons[] = {
	    {"pacemakerd", 1800000, NULL},
	    {"pacemaker-remot", 1800000, NULL}, /* The kernel keeps 15 bytes of a name. */
	    {"vrmsd", 30000, NULL},
	    {"corosync-qdevic", 90000, NULL},
	    {"corosync", 90000, VRMS_ARGV("corosync-cfgtool", "-H", "--force")},
	    {"libvirtd", 90000, NULL},
	};
	char answer[VRMS_LAB_ANSWER_SIZE];
	struct vrms_error error;

	for (size_t i = 0; i < VRMS_COUNT_OF(daemons); i++) {
		struct vrms_deadline deadline = vrms_deadline_in(NULL, daemons[i].limit_ms);
		const struct vrms_child_spec stop = {.argv = daemons[i].stop, .timeout_ms = ASK_MS};
		pid_t pid = find_daemon(daemons[i].name);

		if (pid == 0) {
			continue;
		}
		fprintf(stderr, "shutdown: stopping %s\n", daemons[i].name);
		if (stop.argv == NULL || vrms_child_check(&stop, NULL) < 0) {
			kill(pid, SIGTERM);
		}
		while (vrms_process_is_alive(pid) && vrms_deadline_pause(&deadline, POLL_MS)) {
		}
	}
	if (vrms_lab_power_ask(VRMS_LAB_POWER_PATH, reboots ? "restart" : "halt", node, ASK_MS,
			       answer, &error) < 0) {
		fprintf(stderr, "shutdown: %s\n", error.text);
	}
}
