/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "lab/node/node.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <string.h>
#include <unistd.h>

#include "common/clock.h"
#include "common/file.h"
#include "common/format.h"
#include "common/process.h"
#include "lab/node/enter.h"
#include "lab/node/internal.h"
#include "lab/node/network.h"
#include "lab/node/storage.h"

enum {
	DEATH_TIMEOUT_MS = 45000, /* A fence agent has its own limit for the answer. */
	LOCK_TIMEOUT_MS = 60000,  /* A start or a death that goes on is bounded by less. */
	FREEZE_ROUNDS_MAX = 50,
	MOUNTS_WAIT_MS = 5000,
	MOUNTS_POLL_MS = 10,
};

static struct vrms_lab_path record_path(const struct vrms_lab *lab, int index)
{
	return vrms_lab_path(lab, "run/%s.json", vrms_lab_node_name(lab, index));
}

/* Is `pid` pid 1 of this node by what its command line says? */
static bool is_init_of(const struct vrms_lab *lab, int index, pid_t pid)
{
	const char *wanted[] = {"vrms-lab", "node-init", lab->setup.id,
				vrms_lab_node_name(lab, index)};
	size_t size = 0;
	char *text VRMS_CLEANUP(vrms_freep) = vrms_process_read(pid, "cmdline", &size);

	if (text == NULL) {
		return false;
	}
	const char *at = text;
	for (size_t i = 0; i < VRMS_COUNT_OF(wanted); i++) {
		if (at >= text + size || strcmp(at, wanted[i]) != 0) {
			return false;
		}
		at += strlen(at) + 1;
	}
	return true;
}

/* -ESRCH when no process of the machine is pid 1 of this node. */
static int search_init(const struct vrms_lab *lab, int index, struct vrms_lab_process *ret_init,
		       struct vrms_error *error)
{
	struct vrms_process_walk walk VRMS_CLEANUP(vrms_process_walk_done) = {0};
	int rc;

	while ((rc = vrms_lab_process_next(&walk)) > 0) {
		/* The boot, a child of pid 1, has the same command line for a moment. */
		if (is_init_of(lab, index, walk.pid) && vrms_lab_process_is_ns_init(walk.pid) &&
		    vrms_lab_process_read(walk.pid, ret_init) == 0) {
			return 0;
		}
	}
	return rc < 0 ? vrms_error_errno(error, rc, "/proc")
		      : vrms_error_set(error, -ESRCH, "%s is off", vrms_lab_node_name(lab, index));
}

int vrms_lab_node_find(const struct vrms_lab *lab, int index, struct vrms_lab_process *ret_init,
		       struct vrms_error *error)
{
	struct vrms_lab_process init;

	if (!vrms_lab_process_load_live(record_path(lab, index).text, &init)) {
		return search_init(lab, index, ret_init, error);
	}
	*ret_init = init;
	return 0;
}

int vrms_lab_node_get_state(const struct vrms_lab *lab, int index,
			    enum vrms_lab_node_state *ret_state, struct vrms_error *error)
{
	struct vrms_lab_process init;
	int rc = vrms_lab_node_find(lab, index, &init, error);

	if (rc == -ESRCH) {
		vrms_error_clear(error);
		*ret_state = VRMS_LAB_NODE_OFF;
		return 0;
	}
	if (rc == 0) {
		*ret_state =
		    vrms_lab_process_is_stopped(init.pid) ? VRMS_LAB_NODE_FROZEN : VRMS_LAB_NODE_ON;
	}
	return rc;
}

const char *vrms_lab_node_state_name(enum vrms_lab_node_state state)
{
	static const char *const names[] = {[VRMS_LAB_NODE_OFF] = "off",
					    [VRMS_LAB_NODE_ON] = "on",
					    [VRMS_LAB_NODE_FROZEN] = "frozen"};

	return names[state];
}

/* A node is on before it has its own mounts, and a program that entered it then would work on the
 * files of the real machine.  Pid 1 gets its command line only after it has made the mounts. */
int vrms_lab_node_open(const struct vrms_lab *lab, int index, struct vrms_error *error)
{
	const struct vrms_deadline deadline = vrms_deadline_in(NULL, MOUNTS_WAIT_MS);
	struct vrms_lab_process init;
	int rc;

	while ((rc = vrms_lab_node_find(lab, index, &init, error)) == 0 &&
	       !is_init_of(lab, index, init.pid)) {
		if (!vrms_deadline_pause(&deadline, MOUNTS_POLL_MS)) {
			return vrms_error_set(error, -EHOSTDOWN, "%s is being switched on or off",
					      vrms_lab_node_name(lab, index));
		}
	}
	if (rc == 0) {
		rc = vrms_lab_process_open(&init);
	}
	if (rc == -ESRCH) {
		return vrms_error_set(error, -EHOSTDOWN, "%s is off",
				      vrms_lab_node_name(lab, index));
	}
	return rc;
}

int vrms_lab_node_run(const struct vrms_lab *lab, int index, const struct vrms_child_spec *spec,
		      struct vrms_child_result *result, struct vrms_error *error)
{
	struct vrms_child_spec inside = *spec;
	int fd VRMS_CLEANUP(vrms_closep) = vrms_lab_node_open(lab, index, error);

	*result = (struct vrms_child_result){0};
	if (fd < 0) {
		return fd;
	}
	if (inside.envp == NULL) {
		inside.envp = vrms_lab_node_environment();
	}
	return vrms_lab_enter_run(fd, VRMS_LAB_NODE_NAMESPACES, &inside, result, error);
}

int vrms_lab_node_lock(const struct vrms_lab *lab, int index, int *ret_fd, struct vrms_error *error)
{
	return vrms_lab_lock(vrms_lab_path(lab, "run/%s.lock", vrms_lab_node_name(lab, index)).text,
			     LOCK_TIMEOUT_MS, ret_fd, error);
}

/* The kernel reports the death of a namespace's pid 1 only after that of all others in it;
 * this looks again, because a fence must not rest on one witness. */
static int prove_death(const struct vrms_lab *lab, int index, uint64_t pid_ns,
		       struct vrms_error *error)
{
	struct vrms_lab_process init;
	struct vrms_process_walk walk VRMS_CLEANUP(vrms_process_walk_done) = {0};
	int rc;

	while ((rc = vrms_lab_process_next(&walk)) > 0) {
		if (vrms_lab_process_pid_ns(walk.pid) == pid_ns) {
			return vrms_error_set(error, -EBUSY, "process %d of %s still lives",
					      (int)walk.pid, vrms_lab_node_name(lab, index));
		}
	}
	if (rc == 0) {
		rc = search_init(lab, index, &init, error);
	}
	if (rc == 0) {
		return vrms_error_set(error, -EBUSY, "%s still lives as process %d",
				      vrms_lab_node_name(lab, index), (int)init.pid);
	}
	if (rc == -ESRCH) {
		vrms_error_clear(error);
		return 0;
	}
	return rc;
}

/* A process that waits for hung storage takes its SIGSTOP only when that call returns. */
static bool waits_for_storage(const struct vrms_lab *lab, pid_t pid)
{
	struct vrms_process_stat stat;

	return lab->setup.has_fuse && vrms_process_stat(NULL, pid, &stat, NULL) == 0 &&
	       stat.state == 'D';
}

/* Signals all processes, because SIGCONT also has to discard a SIGSTOP that is still pending.
 * Returns the number of those that were not in the wanted state, or -errno. */
static int signal_once(const struct vrms_lab *lab, uint64_t pid_ns, int signal)
{
	struct vrms_process_walk walk VRMS_CLEANUP(vrms_process_walk_done) = {0};
	int count = 0, rc;

	while ((rc = vrms_lab_process_next(&walk)) > 0) {
		if (vrms_lab_process_pid_ns(walk.pid) == pid_ns) {
			count += vrms_lab_process_is_stopped(walk.pid) != (signal == SIGSTOP) &&
				 !waits_for_storage(lab, walk.pid);
			kill(walk.pid, signal);
		}
	}
	return rc < 0 ? rc : count;
}

/* Some calls to a hung /srv end only with its server.  The host's processes are killed first, or
 * they could log the errors that follow. */
static int end_storage(const struct vrms_lab *lab, int index, uint64_t pid_ns,
		       struct vrms_error *error)
{
	int rc = signal_once(lab, pid_ns, SIGKILL);

	return rc < 0 ? vrms_error_errno(error, rc, "/proc")
		      : vrms_lab_storage_stop(lab, index, error);
}

/* The kernel gives the number of a namespace that has ended to the next one, which may be another
 * lab's.  While the namespace is held open, the number stays its own (namespaces(7)). */
static int end_all_processes(const struct vrms_lab *lab, int index,
			     const struct vrms_lab_process *init, struct vrms_error *error)
{
	int pin VRMS_CLEANUP(vrms_closep) =
	    open(vrms_format("/proc/%d/ns/pid", (int)init->pid).text, O_RDONLY | O_CLOEXEC);
	int rc = lab->setup.has_fuse && pin >= 0 ? end_storage(lab, index, init->pid_ns, error) : 0;

	if (rc == 0) {
		rc = vrms_lab_process_kill(init, DEATH_TIMEOUT_MS, error);
	}
	return rc < 0 ? rc : prove_death(lab, index, init->pid_ns, error);
}

int vrms_lab_node_kill(const struct vrms_lab *lab, int index, struct vrms_error *error)
{
	struct vrms_lab_process init = {.pid = 0};
	int rc = vrms_lab_node_find(lab, index, &init, error);

	if (rc < 0 && rc != -ESRCH) {
		return rc;
	}
	bool was_on = rc == 0;
	vrms_error_clear(error);
	/* Cables first, so that no last word of a dying process gets out.  That they cannot
	 * be cut, because the switch is gone, does not keep the node alive. */
	if (was_on && vrms_lab_network_is_there(lab)) {
		rc = vrms_lab_network_cut(lab, index, error);
		if (rc < 0) {
			return rc;
		}
	}
	if (was_on) {
		rc = end_all_processes(lab, index, &init, error);
		if (rc < 0) {
			return vrms_error_wrap(error, rc, "%s is not off",
					       vrms_lab_node_name(lab, index));
		}
	}
	if (vrms_lab_network_is_there(lab)) {
		rc = vrms_lab_network_unplug(lab, index, error);
		if (rc < 0) {
			return rc;
		}
	}
	return vrms_file_remove(record_path(lab, index).text, error);
}

/* Goes round until a round finds nothing to do: what runs may fork. */
static int signal_all(const struct vrms_lab *lab, int index, int signal, struct vrms_error *error)
{
	const char *name = vrms_lab_node_name(lab, index);
	struct vrms_lab_process init;
	int lock VRMS_CLEANUP(vrms_closep) = -1;
	int rc = vrms_lab_node_lock(lab, index, &lock, error);

	rc = rc < 0 ? rc : vrms_lab_node_find(lab, index, &init, error);
	if (rc < 0) {
		return rc == -ESRCH ? vrms_error_set(error, -EHOSTDOWN, "%s is off", name) : rc;
	}
	for (int round = 0; round < FREEZE_ROUNDS_MAX; round++) {
		rc = signal_once(lab, init.pid_ns, signal);
		if (rc <= 0) {
			return rc < 0 ? vrms_error_errno(error, rc, "/proc") : 0;
		}
		vrms_sleep_ms(2);
	}
	return vrms_error_set(error, -EBUSY, "%s: its processes keep changing state", name);
}

/* The kernel of a frozen machine answers no packet, but the lab's kernel would answer for the host.
 * That matters for a remote host, because vrmsd takes an answer of its kernel for a sign of life.
 */
static int mute_if_remote(const struct vrms_lab *lab, int index, bool is_muted,
			  struct vrms_error *error)
{
	return index < vrms_lab_ring_count(lab)
		   ? 0
		   : vrms_lab_network_mute(lab, index, is_muted, error);
}

int vrms_lab_freeze(struct vrms_lab *lab, int index, struct vrms_error *error)
{
	int rc = mute_if_remote(lab, index, true, error);

	return rc < 0 ? rc : signal_all(lab, index, SIGSTOP, error);
}

int vrms_lab_thaw(struct vrms_lab *lab, int index, struct vrms_error *error)
{
	int rc = mute_if_remote(lab, index, false, error);

	return rc < 0 ? rc : signal_all(lab, index, SIGCONT, error);
}
