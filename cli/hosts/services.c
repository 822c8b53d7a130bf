/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/hosts/services.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include "common/child.h"
#include "common/clock.h"
#include "common/file.h"
#include "common/format.h"
#include "common/host.h"
#include "common/process.h"
#include "common/remote_hosts.h"
#include "pacemaker/ipc_buffer.h"

#define NOTIFY_PATH  "/run/vrms-node-add.sock"
#define QDEVICE_COMM "corosync-qdevic"

enum { WAIT_MS = 300000, POLL_MS = 200 };

int vrms_services_stop_daemon(const char *name, struct vrms_error *error)
{
	struct vrms_deadline deadline = vrms_deadline_in(NULL, WAIT_MS);

	for (pid_t pid, told = 0; (pid = vrms_process_find_daemon(name)) != 0; told = pid) {
		if (pid != told) {
			kill(pid, SIGTERM);
		}
		if (!vrms_deadline_pause(&deadline, POLL_MS)) {
			return vrms_error_set(error, -ETIMEDOUT, "%s does not stop", name);
		}
	}
	return 0;
}

static int stop_service(const char *unit, const char *daemon, bool disables,
			struct vrms_error *error)
{
	int rc = 0;

	if (vrms_host_has_systemd() &&
	    VRMS_CHILD_CHECK(WAIT_MS, NULL, "systemctl", "cat", unit) == 0) {
		rc = disables
			 ? VRMS_CHILD_CHECK(WAIT_MS, error, "systemctl", "disable", "--now", unit)
			 : VRMS_CHILD_CHECK(WAIT_MS, error, "systemctl", "stop", unit);
	}
	return rc < 0 || daemon == NULL ? rc : vrms_services_stop_daemon(daemon, error);
}

int vrms_services_stop(bool disables, struct vrms_error *error)
{
	static const char *const services[][2] = {{"pacemaker", "pacemakerd"},
						  {"pacemaker_remote", VRMS_REMOTED_COMM},
						  {"vrmsd", "vrmsd"},
						  {"corosync-qdevice", QDEVICE_COMM},
						  {"corosync", "corosync"}};
	int rc = vrms_services_stop_daemon(VRMS_SERVICES_LISTENER, error);

	for (size_t i = 0; rc == 0 && i < VRMS_COUNT_OF(services); i++) {
		rc = stop_service(services[i][0], services[i][1], disables, error);
	}
	return rc;
}

int vrms_services_stop_timers(struct vrms_error *error)
{
	static const char *const units[] = {"vrms-backup.timer", "vrms-backup.service",
					    "vrms-metrics.timer", "vrms-metrics.service"};
	int rc = 0;

	for (size_t i = 0; rc == 0 && i < VRMS_COUNT_OF(units); i++) {
		rc = stop_service(units[i], NULL, strstr(units[i], ".timer") != NULL, error);
	}
	return rc;
}

static int start_daemon(const char *const *argv, struct vrms_error *error)
{
	const struct vrms_child_spec spec = {.argv = argv,
					     .group = VRMS_CHILD_OWN_SESSION,
					     .output_fd = VRMS_CHILD_DEV_NULL,
					     .errors_fd = VRMS_CHILD_DEV_NULL,
					     .closes_other_fds = true,
					     .is_detached = true};
	int rc = vrms_child_start(&spec, NULL);

	if (rc < 0) {
		return vrms_error_errno(error, rc, "%s", argv[0]);
	}
	return 0;
}

/* Under systemd, a drop-in file sets the buffer.  env(1) would hide that the program cannot run. */
static int start_pacemaker(const char *const *argv, struct vrms_error *error)
{
	static char setting[] = VRMS_IPC_BUFFER_SETTING;

	return putenv(setting) != 0 ? vrms_error_errno(error, -errno, "%s", setting)
				    : start_daemon(argv, error);
}

/* vrmsd reports that it is ready, as it does to systemd (sd_notify(3)), when this host has the VMs'
 * definitions.  Pacemaker must not probe the VMs before that. */
static int start_vrmsd(struct vrms_error *error)
{
	static const struct sockaddr_un address = {AF_UNIX, NOTIFY_PATH};
	int fd VRMS_CLEANUP(vrms_closep) = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	struct pollfd ready = {.fd = fd, .events = POLLIN};

	unlink(NOTIFY_PATH);
	if (fd < 0 || bind(fd, (const struct sockaddr *)&address, sizeof(address)) < 0) {
		return vrms_error_errno(error, -errno, NOTIFY_PATH);
	}
	int rc = start_daemon(VRMS_ARGV("env", "NOTIFY_SOCKET=" NOTIFY_PATH, "vrmsd"), error);

	if (rc == 0 && poll(&ready, 1, WAIT_MS) <= 0) {
		rc = vrms_error_set(error, -ETIMEDOUT, "vrmsd does not get ready: see its log");
	}
	unlink(NOTIFY_PATH);
	return rc;
}

/* corosync detaches before it accepts clients (corosync_tty_detach() in its main.c), and
 * corosync-qdevice does not try again. */
static int start_corosync(struct vrms_error *error)
{
	struct vrms_deadline deadline = vrms_deadline_in(NULL, WAIT_MS);
	int rc = vrms_process_find_daemon("corosync") != 0
		     ? 0
		     : VRMS_CHILD_CHECK(WAIT_MS, error, "corosync");

	while (rc == 0 &&
	       VRMS_CHILD_CHECK(WAIT_MS, NULL, "corosync-cmapctl", "totem.version") < 0) {
		if (vrms_process_find_daemon("corosync") == 0 ||
		    !vrms_deadline_pause(&deadline, POLL_MS)) {
			return vrms_error_set(error, -EIO,
					      "corosync does not get ready: see its log");
		}
	}
	return rc;
}

int vrms_services_start_device(struct vrms_error *error)
{
	if (vrms_host_has_systemd()) {
		return VRMS_CHILD_CHECK(WAIT_MS, error, "systemctl", "enable", "--now", "corosync",
					"corosync-qdevice");
	}
	int rc = start_corosync(error);

	if (rc < 0 || vrms_process_find_daemon(QDEVICE_COMM) != 0) {
		return rc;
	}
	rc = vrms_file_mkdir_all("/run/corosync-qdevice", 0770, error);
	return rc < 0 ? rc : start_daemon(VRMS_ARGV("corosync-qdevice", "-f"), error);
}

int vrms_services_start(bool with_vrmsd, struct vrms_error *error)
{
	if (vrms_host_has_systemd()) {
		return VRMS_CHILD_CHECK(WAIT_MS, error, "systemctl", "enable", "--now", "corosync",
					"pacemaker", with_vrmsd ? "vrmsd" : NULL);
	}
	int rc = start_corosync(error);

	if (rc == 0 && with_vrmsd && vrms_process_find_daemon("vrmsd") == 0) {
		rc = start_vrmsd(error);
	}
	if (rc < 0 || vrms_process_find_daemon("pacemakerd") != 0) {
		return rc;
	}
	return start_pacemaker(VRMS_ARGV("pacemakerd", "-f"), error);
}

int vrms_services_start_remote(bool with_vrmsd, bool restarts_vrmsd, struct vrms_error *error)
{
	int rc = with_vrmsd && restarts_vrmsd ? stop_service("vrmsd", "vrmsd", false, error) : 0;

	if (rc == 0 && vrms_host_has_systemd()) {
		return VRMS_CHILD_CHECK(WAIT_MS, error, "systemctl", "enable", "--now",
					"pacemaker_remote", with_vrmsd ? "vrmsd" : NULL);
	}
	if (rc == 0 && with_vrmsd && vrms_process_find_daemon("vrmsd") == 0) {
		rc = start_vrmsd(error);
	}
	if (rc < 0 || vrms_services_runs_remote()) {
		return rc;
	}
	return start_pacemaker(VRMS_ARGV("pacemaker-remoted"), error);
}

bool vrms_services_is_installed(const char *program)
{
	return VRMS_CHILD_CHECK(WAIT_MS, NULL, "sh", "-c", "command -v \"$0\"", program) == 0;
}

bool vrms_services_runs_remote(void)
{
	return vrms_remote_find_remoted() != 0;
}

bool vrms_services_is_disabled(const char *unit)
{
	return vrms_host_has_systemd() &&
	       VRMS_CHILD_CHECK(WAIT_MS, NULL, "systemctl", "is-enabled", unit) < 0;
}
