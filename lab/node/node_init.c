/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <errno.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/clock.h"
#include "common/file.h"
#include "common/fork.h"
#include "common/format.h"
#include "common/parse.h"
#include "common/process.h"
#include "common/shut_out_marks.h"
#include "lab/node/command_rows.h"
#include "lab/node/cpu_affinity.h"
#include "lab/node/mounts.h"
#include "lab/node/internal.h"
#include "lab/node/lvm.h"
#include "lab/node/node_shutdown.h"
#include "lab/node/power_client.h"
#include "lab/node/config_files.h"

enum {
	SERVICE_TIMEOUT_MS = 60000,
	PROBE_TIMEOUT_MS = 5000,
	PROBE_POLL_MS = 50,
	REMOTE_PORT = 3121
};

struct order {
	int index;
	bool with_libvirt, with_vrmsd, with_san, with_lvm, with_locks;
	const char *remote_hosts; /* their names, separated by blanks */
	bool is_crowded;          /* lab/node/config_files.h */
};

struct service {
	const char *name;
	const char *const *argv;
	/* Is it ready?  NULL: it is ready once started. */
	bool (*is_ready)(void);
	/* Where many nodes share the machine: */
	enum vrms_lab_share crowd_share;
	int crowd_nice; /* of its session */
	pid_t pid;
};

static bool is_corosync_ready(void)
{
	return VRMS_CHILD_CHECK(PROBE_TIMEOUT_MS, NULL, "corosync-cfgtool", "-s") == 0;
}

static bool is_listening(const char *path)
{
	struct sockaddr_un address = {.sun_family = AF_UNIX};

	snprintf(address.sun_path, sizeof(address.sun_path), "%s", path);
	int fd VRMS_CLEANUP(vrms_closep) = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);

	return fd >= 0 && connect(fd, (const struct sockaddr *)&address, sizeof(address)) == 0;
}

static bool is_libvirtd_ready(void)
{
	return is_listening("/run/libvirt/libvirt-sock");
}

static bool is_virtlockd_ready(void)
{
	return is_listening("/run/libvirt/virtlockd-sock");
}

/* pacemaker-remoted generates its Diffie-Hellman parameters before it listens, which can take many
 * seconds.  Pacemaker fences a remote host that refuses its first connection. */
static bool is_remoted_ready(void)
{
	const struct sockaddr_in address = {.sin_family = AF_INET,
					    .sin_port = htons(REMOTE_PORT),
					    .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
	int fd VRMS_CLEANUP(vrms_closep) = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);

	return fd >= 0 && connect(fd, (const struct sockaddr *)&address, sizeof(address)) == 0;
}

static int set_addresses(const struct order *order, struct vrms_error *error)
{
	static const char *const argv[] = {"ip", "-batch", "-", NULL};
	char *batch VRMS_CLEANUP(vrms_freep) =
	    vrms_lab_render_addresses(&(struct vrms_lab_setup){.has_iscsi = order->with_san},
				      order->index);
	struct vrms_child_spec spec = {.argv = argv,
				       .input = batch,
				       .timeout_ms = SERVICE_TIMEOUT_MS};

	return vrms_child_check(&spec, error);
}

/* Starts a daemon in the foreground of its own session; pid 1 inherits it. */
static int start(const struct order *order, struct service *service, struct vrms_error *error)
{
	service->pid = vrms_fork(VRMS_FORK_NEW_SESSION | VRMS_FORK_RESET_SIGNALS, NULL, NULL);
	if (service->pid < 0) {
		return vrms_error_errno(error, service->pid, "%s", service->name);
	}
	if (service->pid == 0) {
		if (order->is_crowded) {
			vrms_lab_crowd_join(service->crowd_share, service->crowd_nice);
		}
		execvp(service->argv[0], (char *const *)service->argv);
		dprintf(STDERR_FILENO, "%s: %s\n", service->name, strerror(errno));
		_exit(127);
	}
	return 0;
}

static int wait_ready(const struct service *service, struct vrms_error *error)
{
	struct vrms_deadline deadline = vrms_deadline_in(NULL, SERVICE_TIMEOUT_MS);

	while (service->is_ready != NULL && !service->is_ready()) {
		if (vrms_fork_wait(service->pid, 0) >= 0) {
			return vrms_error_set(error, -ECHILD,
					      "%s ended while it started; its log and boot.log "
					      "tell why",
					      service->name);
		}
		if (!vrms_deadline_pause(&deadline, PROBE_POLL_MS)) {
			return vrms_error_set(error, -ETIMEDOUT, "%s is not ready after %d s",
					      service->name, SERVICE_TIMEOUT_MS / 1000);
		}
	}
	return 0;
}

/* The first node makes the beat area; the others' daemons find it as soon as it is there. */
static int prepare_vrmsd(const struct order *order, struct vrms_error *error)
{
	/* The area gets its name last, because no vrmsd may write to it before the upgrade.
	 * No host has yet shown that it reads the new version, so the upgrade needs --force. */
	static const char script[] =
	    "set -e; rm -f $0.new; vrms san init $0.new\n"
	    "[ -z \"$1\" ] || { vrms san upgrade --force $0.new; vrms san assign $0.new $1; }\n"
	    "mv $0.new $0";
	const char *const argv[] = {"sh", "-c", script, VRMS_LAB_BEAT_AREA, order->remote_hosts,
				    NULL};
	struct vrms_child_spec spec = {.argv = argv, .timeout_ms = SERVICE_TIMEOUT_MS};

	if (order->index != 0 ||
	    access(VRMS_LAB_DIRECT_SAN VRMS_LAB_BEAT_AREA_BELOW_SAN, F_OK) == 0) {
		return 0;
	}
	int rc = vrms_file_mkdir_all("/srv/beat", 0755, error);
	return rc < 0 ? rc : vrms_child_check(&spec, error);
}

/* As systemd does for a unit of Type=notify: Pacemaker starts when vrmsd says that it may, which is
 * when the node has the newest definitions of VMs.  A vrmsd that has ended holds nothing up. */
static int start_vrmsd(const struct order *order, struct service *service, struct vrms_error *error)
{
	static const struct sockaddr_un address = {AF_UNIX, "/run/vrms-lab/notify"};
	int fd VRMS_CLEANUP(vrms_closep) = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	struct pollfd told = {.fd = fd, .events = POLLIN};

	if (fd < 0 || bind(fd, (const struct sockaddr *)&address, sizeof(address)) < 0) {
		return vrms_error_errno(error, -errno, "%s", address.sun_path);
	}
	setenv("NOTIFY_SOCKET", address.sun_path, 1);
	int rc = start(order, service, error);

	unsetenv("NOTIFY_SOCKET");
	for (int waited_ms = 0; rc == 0 && waited_ms < SERVICE_TIMEOUT_MS;
	     waited_ms += PROBE_POLL_MS) {
		if (poll(&told, 1, PROBE_POLL_MS) > 0 ||
		    vrms_fork_wait(service->pid, 0) != -ETIMEDOUT) {
			break;
		}
	}
	return rc;
}

/* corosync-qdevice ends by itself when Corosync does. */
static int start_qdevice(const struct order *order, struct vrms_error *error)
{
	static const char script[] =
	    "grep -q '^[[:space:]]*model:' /etc/corosync/corosync.conf && " VRMS_LAB_QDEVICE_UNIT;
	struct service service = {
	    "corosync-qdevice", VRMS_ARGV("sh", "-c", script), NULL, VRMS_LAB_SHARE_RING, -20, 0};

	return start(order, &service, error);
}

static int start_services(const struct order *order, struct vrms_error *error)
{
	bool with_libvirt = order->with_libvirt;
	static const char *const remoted[] = {"pacemaker-remoted", NULL};
	/* Two start side by side; Pacemaker needs both. */
	struct service services[] = {
	    {"corosync", VRMS_ARGV("corosync", "-f"), is_corosync_ready, VRMS_LAB_SHARE_RING, -20,
	     0},
	    {"libvirtd", VRMS_ARGV("libvirtd", "--listen"), is_libvirtd_ready, VRMS_LAB_SHARE_ALL,
	     -10, 0},
	    {"pacemakerd", VRMS_ARGV("pacemakerd", "-f"), NULL, VRMS_LAB_SHARE_REST, -10, 0},
	    /* It measures what corosync gets. */
	    {"vrmsd", VRMS_ARGV("vrmsd", "-c", VRMS_LAB_VRMSD_SETTINGS), NULL, VRMS_LAB_SHARE_RING,
	     -20, 0},
	    {"virtlockd", VRMS_ARGV("virtlockd"), is_virtlockd_ready, VRMS_LAB_SHARE_ALL, -10, 0},
	};
	/* The disk says what a node is.  A blank one runs only libvirt, until "vrms node add"
	 * starts the rest. */
	bool is_in_ring = access("/etc/corosync/corosync.conf", F_OK) == 0;
	bool is_blank = !is_in_ring && access("/etc/pacemaker/authkey", F_OK) < 0;
	int rc = is_in_ring ? start(order, &services[0], error) : 0;

	if (rc == 0 && with_libvirt && order->with_locks) {
		rc = start(order, &services[4], error);
		rc = rc < 0 ? rc : wait_ready(&services[4], error);
	}
	if (rc == 0 && with_libvirt) {
		rc = start(order, &services[1], error);
	}
	rc = rc < 0 || !is_in_ring ? rc : wait_ready(&services[0], error);
	rc = rc < 0 || !is_in_ring ? rc : start_qdevice(order, error);
	if (rc == 0 && with_libvirt) {
		rc = wait_ready(&services[1], error);
	}
	if (is_blank) {
		return rc;
	}
	if (rc == 0 && order->with_vrmsd) {
		rc = prepare_vrmsd(order, error);
		rc = rc < 0 ? rc : start_vrmsd(order, &services[3], error);
	} else if (rc == 0 && access(VRMS_STATEDIR "/setup.json", F_OK) == 0) {
		/* In place of the unit that "vrms setup" enables on a host. */
		static const char *const plain[] = {"vrmsd", NULL};

		services[3].argv = plain;
		rc = start_vrmsd(order, &services[3], error);
	}
	if (!is_in_ring) {
		services[2].name = remoted[0];
		services[2].argv = remoted;
		services[2].is_ready = is_remoted_ready;
	} else if (access(VRMS_STATEDIR "/site-off.json", F_OK) == 0 ||
		   access("/run/vrms/vrmsd.sock", F_OK) == 0) {
		/* In place of vrms-site.service, which has the same conditions. */
		static const char *const after_wait[] = {"sh", "-c",
							 "vrms site wait; exec pacemakerd -f",
							 NULL};

		services[2].argv = after_wait;
	}
	rc = rc < 0 ? rc : start(order, &services[2], error);
	return rc < 0 ? rc : wait_ready(&services[2], error);
}

static void tell(const char *state)
{
	struct vrms_error error;

	if (vrms_file_write_text(VRMS_LAB_BOOT_STATE, state, 0644, &error) < 0) {
		fprintf(stderr, "%s\n", error.text);
	}
}

/* The boot, in a child of pid 1. */
static int boot(const struct order *order)
{
	struct vrms_error error = {.text = ""};
	int rc = set_addresses(order, &error);

	if (rc == 0 && order->with_lvm) {
		rc = vrms_lab_lvm_attach(&error);
	}
	if (rc == 0) {
		rc = start_services(order, &error);
	}
	if (rc < 0) {
		fprintf(stderr, "boot failed: %s\n", error.text);
		tell(vrms_format("failed: %s", error.text).text);
		return EXIT_FAILURE;
	}
	tell("booted");
	return EXIT_SUCCESS;
}

/* As systemd does.  Other daemons stay dead, so that tests can see what follows from that. */
static void restart_pacemaker(void)
{
	if (vrms_fork(VRMS_FORK_NEW_SESSION | VRMS_FORK_RESET_SIGNALS, NULL, NULL) == 0) {
		sleep(1);
		execlp("pacemakerd", "pacemakerd", "-f", (char *)NULL);
		_exit(127);
	}
}

/* A shutdown ends a boot that is still going on.  boot_pid is 0 if there is none. */
static void begin_shutdown(const char *node, bool reboots, pid_t boot_pid)
{
	if (boot_pid > 0) {
		kill(boot_pid, SIGKILL);
	}
	if (vrms_fork(VRMS_FORK_NEW_SESSION | VRMS_FORK_RESET_SIGNALS, NULL, NULL) == 0) {
		vrms_lab_shutdown(node, reboots);
		_exit(EXIT_SUCCESS);
	}
}

/* What pid 1 is for: it takes in orphans and buries them, and never ends by itself. */
static void reap_for_ever(const sigset_t *signals, const char *node, pid_t boot_pid)
{
	for (bool shuts_down = false;;) {
		siginfo_t child;
		int signal = sigwaitinfo(signals, NULL);

		if (!shuts_down &&
		    (signal == VRMS_LAB_SIGNAL_REBOOT || signal == VRMS_LAB_SIGNAL_POWEROFF)) {
			shuts_down = true;
			begin_shutdown(node, signal == VRMS_LAB_SIGNAL_REBOOT, boot_pid);
		}
		while (waitid(P_ALL, 0, &child, WEXITED | WNOHANG | WNOWAIT) == 0 &&
		       child.si_pid > 0) {
			if (child.si_code == CLD_KILLED && access(VRMS_SHUT_OUT_MARK, F_OK) == 0 &&
			    vrms_process_is_named(child.si_pid, "pacemakerd")) {
				/* vrmsd has killed it, because the storage has fenced this node. */
				restart_pacemaker();
			}
			waitpid(child.si_pid, NULL, 0);
			if (child.si_pid == boot_pid && child.si_code != CLD_EXITED) {
				tell("failed: the boot was killed");
			}
			boot_pid = child.si_pid == boot_pid ? 0 : boot_pid;
		}
	}
}

static int run_init(const struct vrms_call *call, struct vrms_error *error)
{
	char **argv = call->argv;
	int64_t number = 0;
	sigset_t all;

	if (getpid() != 1 || vrms_int_parse(argv[2], 1, VRMS_LAB_NODES_MAX, &number, error) < 0) {
		vrms_error_set(error, -EPERM,
			       "only the lab itself starts this, as pid 1 of a node");
		return VRMS_LAB_EXIT_FAILED;
	}
	prctl(PR_SET_NAME, "vrms-lab-init");
	sigfillset(&all);
	sigprocmask(SIG_SETMASK, &all, NULL);
	pid_t boot_pid = vrms_fork(0, NULL, NULL);

	if (boot_pid == 0) {
		sigprocmask(SIG_UNBLOCK, &all, NULL);
		const struct order order = {
		    .index = (int)number - 1,
		    .with_libvirt = call->argc > 3 && strcmp(argv[3], "libvirt") == 0,
		    .with_vrmsd = call->argc > 4 && strcmp(argv[4], "vrmsd") == 0,
		    .with_san = call->argc > 5 && strcmp(argv[5], "san") == 0,
		    .with_lvm = call->argc > 5 && strcmp(argv[5], "lvm") == 0,
		    .with_locks = call->argc > 6 && strcmp(argv[6], "locks") == 0,
		    .is_crowded = call->argc > 7 && strcmp(argv[7], "crowded") == 0,
		    .remote_hosts = call->argc > 8 ? argv[8] : "",
		};

		_exit(boot(&order));
	}
	if (boot_pid < 0) {
		tell("failed: the boot could not be started");
	}
	reap_for_ever(&all, argv[1], boot_pid);
	return VRMS_LAB_EXIT_FAILED;
}

const struct vrms_command *vrms_lab_init_rows(void)
{
	static const struct vrms_command rows[] = {
	    {
		.name = "node-init",
		.arguments = "LAB-ID NODE NUMBER [libvirt|- [vrmsd|- [san|lvm|- [locks|- "
			     "[crowded|- [REMOTES]]]]]]",
		.run = run_init,
		.ends_at_argument = true,
	    },
	    {NULL},
	};

	return rows;
}
