/* vm_wait_main.c - vm-wait DOMAIN: runs the waiter (guest/wait.h) in a detached process, unless the
 * resource has one already.  The resource and its parameters come from the agent's environment.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "agents/vm/guest/wait.h"
#include "common/log.h"
#include "hypervisor/libvirt/hypervisor_libvirt.h"

static const char *lookup_parameter(void *context, const char *name)
{
	char variable[128];

	(void)context;
	(void)snprintf(variable, sizeof(variable), "OCF_RESKEY_%s", name);
	return getenv(variable);
}

static bool is_dismissed(int lock_fd)
{
	struct stat status;

	return fstat(lock_fd, &status) < 0 || status.st_nlink == 0;
}

static int run_waiter(const char *instance, const char *domain, int lock_fd)
{
	struct vrms_ocf_call call = {.action = "wait",
				     .instance = instance,
				     .clock = vrms_clock_system(),
				     .lookup = lookup_parameter};
	struct vrms_vm_config config;
	struct vrms_vm vm = {.call = &call, .config = &config, .host = vrms_vm_host_system()};
	struct vrms_vm_wait wait = {.domain = domain};
	struct vrms_error error;
	int64_t pause_ms;

	vrms_log_open("vm-wait", false);
	vrms_vm_config_read_leniently(&call, &config, &error);
	if (vrms_hypervisor_libvirt_new(config.hypervisor, call.clock, &vm.hypervisor, &error) <
	    0) {
		vrms_log(LOG_ERR, "%s: %s", domain, error.text);
		return 1;
	}
	do {
		call.deadline_ms = vrms_now_ms() + VRMS_VM_WAIT_STEP_MS;
		pause_ms = vrms_vm_wait_step(&vm, &wait);
		vrms_vm_wait_stamp(lock_fd, wait.seen_ms);
		vrms_sleep_ms(pause_ms);
	} while (pause_ms > 0 && !is_dismissed(lock_fd));
	return 0;
}

int main(int argc, char **argv)
{
	const char *instance = getenv("OCF_RESOURCE_INSTANCE");
	char path[PATH_MAX];

	if (argc != 2 || instance == NULL ||
	    vrms_vm_cache_path(instance, VRMS_VM_WAITER_FILE, path, sizeof(path)) < 0) {
		fputs("vm-wait is a part of ocf:vrms:VirtualMachine, which runs it\n", stderr);
		return 2;
	}
	int fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);

	if (fd < 0 || flock(fd, LOCK_EX | LOCK_NB) < 0) {
		if (errno == EWOULDBLOCK) {
			return 0;
		}
		perror(path);
		return 1;
	}
	/* An earlier stamp stays, so that waiters that die one after another count as hung. */
	if (lseek(fd, 0, SEEK_END) == 0) {
		vrms_vm_wait_stamp(fd, vrms_now_ms());
	}
	pid_t pid = vrms_fork(VRMS_FORK_NEW_SESSION | VRMS_FORK_NULL_STDIO | VRMS_FORK_CLOSE_FDS,
			      &fd, NULL);

	if (pid != 0) {
		return pid < 0;
	}
	(void)signal(SIGPIPE, SIG_IGN); /* libvirtd may be restarted */
	/* A thread may still hang in libvirt, so no atexit functions are run.  The next monitor
	 * deletes the file. */
	_exit(run_waiter(instance, argv[1], fd));
}
