/* qemu_process.h - find, watch and end the QEMU process of a domain without libvirt.
 *
 * For the time when libvirtd is down or stuck: the process is the truth, libvirtd only its clerk.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_HYPERVISOR_QEMU_PROCESS_H
#define VRMS_HYPERVISOR_QEMU_PROCESS_H

#include <stdbool.h>
#include <sys/types.h>
#include <time.h>

#include "common/clock.h"
#include "common/error.h"

/* Where to look; vrms_qemu_roots_system() in production, folders of a test otherwise. */
struct vrms_qemu_roots {
	const char *proc; /* "/proc" */
	const char *run;  /* "/run/libvirt/qemu": NAME.pid, written by libvirt */
	const char *lib;  /* "/var/lib/libvirt/qemu": its owner is whom libvirt runs QEMU as */
	const char *log;  /* "/var/log/libvirt/qemu": NAME.log, written by libvirt */
};

const struct vrms_qemu_roots *vrms_qemu_roots_system(void);

/* A pidfd pins the process: its number can be reused, the descriptor cannot be misled. */
struct vrms_qemu_process {
	pid_t pid;
	int pidfd;
};

/* A process that is not there. */
#define VRMS_QEMU_PROCESS_NONE ((struct vrms_qemu_process){.pid = 0, .pidfd = -1})

enum vrms_qemu_process_state {
	VRMS_QEMU_RUNNING,
	VRMS_QEMU_STOPPED, /* by SIGSTOP or a debugger: alive, holds its disks, does not serve */
	VRMS_QEMU_DEAD,    /* every thread has ended; an unreaped zombie counts as dead */
};

/* Finds the process that runs a domain: a QEMU whose arguments hold "-name guest=NAME", as libvirt
 * writes them (source: qemuBuildNameCommandLine(); it is on every QEMU that libvirt starts).
 *
 * Arguments are everybody's to choose.  A QEMU is what libvirt has put into a machine's control
 * group, or a program of that name that runs as root or as the user that libvirt gives to QEMU.
 * First the process that NAME.pid names, then every process.  A process whose first thread has
 * ended while others still hang in the kernel is found too: it may yet write.
 *
 * name:        the domain's name; with a '/' no pid file is tried; NULL: any domain will do.
 * ret_process: call _done() on it; untouched on failure.
 * Returns 0, -ESRCH (there is none: certain), or another -errno: cannot tell.
 */
VRMS_MUST_CHECK int vrms_qemu_process_find(const struct vrms_qemu_roots *roots, const char *name,
					   struct vrms_qemu_process *ret_process,
					   struct vrms_error *error);

/* True while libvirt runs a domain of this name: it writes the file at the start and removes it at
 * the end.  A look that costs nothing; what the process is like it does not say. */
bool vrms_qemu_has_pid_file(const struct vrms_qemu_roots *roots, const char *name);

/* True when libvirt has noted something about the running domain after this time of day: a
 * snapshot, a new device, a pause.  Source: qemuDomainSaveStatus(). */
bool vrms_qemu_has_changed(const struct vrms_qemu_roots *roots, const char *name,
			   const struct timespec *since);

/* Returns whether the domain's last QEMU on this host has ended because it migrated away.  libvirt
 * forgets a transient domain, but it logs the reason before it ends QEMU (qemuProcessStop()). */
bool vrms_qemu_has_migrated(const struct vrms_qemu_roots *roots, const char *name);

/* Says how the process is now.  Errors: -errno when the kernel does not say. */
VRMS_MUST_CHECK int vrms_qemu_process_state(const struct vrms_qemu_roots *roots,
					    const struct vrms_qemu_process *process,
					    enum vrms_qemu_process_state *ret_state,
					    struct vrms_error *error);

/* Ends the process: TERM, up to grace_ms for a clean end, KILL, then waits for its death.
 *
 * grace_ms:    0 kills at once.  A stopped process is continued so that it can act on TERM.
 * deadline_ms: on `clock`; KILL is sent before it even if the grace is longer.
 * Returns 0 when every thread of it has ended, -ETIMEDOUT when it outlives the
 * deadline (it hangs in the kernel), -EPERM etc. when it may not be signalled.
 * There may be a second process of the same domain: find again after success.
 */
VRMS_MUST_CHECK int vrms_qemu_process_end(const struct vrms_qemu_process *process,
					  const struct vrms_clock *clock, int64_t grace_ms,
					  int64_t deadline_ms, struct vrms_error *error);

/* Closes the pidfd; accepts VRMS_QEMU_PROCESS_NONE.  Shape fits VRMS_CLEANUP. */
void vrms_qemu_process_done(struct vrms_qemu_process *process);

#endif
