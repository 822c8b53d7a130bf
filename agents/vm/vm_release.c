/* vm_release.c - vm-release RESOURCE NODE: refreshes a resource whose migrate_to is about to fail,
 * and removes its hold after the probe, when the cluster is idle (see vm_hold.h).
 *
 * The program returns as soon as the controller has the request.  The rest has to outlast the
 * action, and runs in a detached process.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <fcntl.h>
#include <stdio.h>
#include <unistd.h>

#include "agents/libexec.h"
#include "agents/vm/vm_hold.h"
#include "agents/vm/vm_obstacle.h"
#include "common/child.h"
#include "common/clock.h"
#include "common/log.h"
#include "pacemaker/cib_change.h"
#include "pacemaker/controller.h"

enum {
	PROGRAM_MS = 10000,
	POLL_MS = 1000,
	SHUTDOWN_POLL_MS = 200,
	HOLD_MS_MIN = 3000, /* a command that polls the CIB has to see the hold and its reason */
	HOLD_MS = VRMS_VM_HOLD_S * 1000,
	WAIT_MS = HOLD_MS / 2,            /* for an idle cluster */
	REFRESH_MS_MAX = HOLD_MS * 3 / 4, /* leaves time for a probe before the hold expires */
	TEXT_BYTES = 1024,
};

#define REFRESH(resource, node) \
	"crm_resource", "--refresh", "--force", "--resource", resource, "--node", node

/* part: an XPath below the hold, or "" for all of it. */
static bool delete_from_hold(const char *resource, const char *part)
{
	char xpath[TEXT_BYTES];

	(void)snprintf(xpath, sizeof(xpath),
		       "/cib/configuration//meta_attributes[@id='" VRMS_CIB_ABORT_PREFIX "%s']%s",
		       resource, part);
	return VRMS_CHILD_CHECK(PROGRAM_MS, NULL, "cibadmin", "--delete", "--xpath", xpath) == 0;
}

/* crm_resource prints "Cleaned up" when it has sent the request, and then waits for a reply that
 * comes only after migrate_to has ended.  The pipe stays open for what it prints then. */
static bool request_refresh(const char *resource, const char *node)
{
	int ends[2];
	char first;

	if (pipe2(ends, O_CLOEXEC) < 0) {
		return false;
	}
	const struct vrms_child_spec spec = {.argv = VRMS_ARGV("stdbuf", "-oL",
							       REFRESH(resource, node)),
					     .output_fd = ends[1]};
	int rc = vrms_child_start(&spec, NULL);

	close(ends[1]);
	return rc == 0 && read(ends[0], &first, 1) == 1;
}

static bool is_cluster_idle(void)
{
	bool is_idle = false;

	return vrms_controller_is_idle(NULL, PROGRAM_MS, &is_idle, NULL) == 0 && is_idle;
}

/* Only while the hold exists.  A pending operation has the status -1. */
static bool is_failure_recorded(const char *resource, const char *node)
{
	return vrms_cibadmin_has(
		   PROGRAM_MS,
		   "/cib[configuration//meta_attributes[@id='" VRMS_CIB_ABORT_PREFIX "%s']]"
		   "/status/node_state[@uname='%s']//lrm_resource[@id='%s']"
		   "/lrm_rsc_op[@operation='migrate_to'][@rc-code!='0'][@op-status!='-1']",
		   resource, node, resource) > 0;
}

/* A probe beside a migrate_to dates from before the refresh. */
static bool is_probed(const char *resource, const char *node)
{
	return vrms_cibadmin_has(
		   PROGRAM_MS,
		   "/cib/status/node_state[@uname='%s']//lrm_resource[@id='%s']"
		   "[not(lrm_rsc_op[@operation='migrate_to'])]"
		   "/lrm_rsc_op[@operation='monitor'][@interval='0'][@op-status!='-1']",
		   node, resource) > 0;
}

static bool is_leaving(const char *node)
{
	return vrms_cibadmin_has(PROGRAM_MS,
				 "/cib/status/node_state[@uname='%s']/transient_attributes/*"
				 "/nvpair[@name='shutdown'][@value!='0']",
				 node) > 0;
}

/* The configuration may have changed since the agent has asked. */
static bool may_refresh(const char *resource, const char *node)
{
	const struct vrms_cibadmin_query query = {.timeout_ms = PROGRAM_MS};
	struct vrms_child_result result VRMS_CLEANUP(vrms_child_result_done) = {0};

	return vrms_cibadmin_query(&query, &result, NULL) == 0 &&
	       vrms_vm_hold_obstacle(result.output, resource, node) == NULL;
}

/* The refresh erases the migrate_from with which the VM once came here.  Pacemaker would take
 * the migrate_to that belongs to it for a partial migration, and restart the VM at its next move
 * (unpack_migrate_to_success() in lib/pengine/unpack.c).  A record that a stop has superseded says
 * nothing else, and Pacemaker itself drops it at the next election. */
static void delete_old_migrations(const char *resource, const char *node)
{
	char xpath[TEXT_BYTES], program[PATH_MAX];

	vrms_libexec_path("vm-cib-status", program);
	(void)
	    snprintf(xpath, sizeof(xpath),
		     "/cib/status//lrm_resource[@id='%s']"
		     "/lrm_rsc_op[@operation='migrate_to'][@migrate_target='%s'][@op-status!='-1']"
		     "[../lrm_rsc_op[@operation='stop'][@rc-code='0']/@call-id > @call-id]",
		     resource, node);
	if (VRMS_CHILD_CHECK(PROGRAM_MS, NULL, program, "--delete-all", xpath) < 0) {
		vrms_log(LOG_WARNING, "%s: the records of its earlier migrations cannot be deleted",
			 resource);
	}
}

/* Returns whether Pacemaker knows that the VM is on the node, from a probe or from the failure. */
static bool settle(const char *resource, const char *node, bool is_late)
{
	if (!is_failure_recorded(resource, node)) {
		return is_probed(resource, node);
	}
	if (is_late || !may_refresh(resource, node)) {
		return true;
	}
	vrms_log(LOG_NOTICE, "%s: its failed migration was recorded; refreshing it", resource);
	(void)!VRMS_CHILD_CHECK(PROGRAM_MS, NULL, REFRESH(resource, node));
	return false;
}

/* A node that shuts down needs the VM managed at once, or Pacemaker leaves without it.  But it may
 * also leave before the probe, and would then start a second copy at the end of the hold.  So the
 * hold loses its end until the probe has been seen. */
static bool await_probe_at_shutdown(const char *resource, const char *node)
{
	struct vrms_deadline deadline = vrms_deadline_in(NULL, HOLD_MS);

	(void)delete_from_hold(resource, "/rule");
	while (!settle(resource, node, true)) {
		if (!vrms_deadline_pause(&deadline, SHUTDOWN_POLL_MS)) {
			return false;
		}
	}
	return true;
}

/* Returns false when no probe has come during the whole hold. */
static bool await_release(const char *resource, const char *node)
{
	int64_t began_ms = vrms_now_ms(), due_ms = HOLD_MS_MIN;

	while (!is_leaving(node)) {
		int64_t held_ms = vrms_now_ms() - began_ms;

		if (held_ms >= HOLD_MS) {
			return false;
		}
		if (held_ms >= due_ms) {
			if ((held_ms >= WAIT_MS || is_cluster_idle()) &&
			    settle(resource, node, held_ms >= REFRESH_MS_MAX)) {
				return true;
			}
			due_ms = held_ms + POLL_MS;
		}
		vrms_sleep_ms(SHUTDOWN_POLL_MS);
	}
	return settle(resource, node, true) || await_probe_at_shutdown(resource, node);
}

static void release(const char *resource, const char *node)
{
	if (!await_release(resource, node)) {
		vrms_log(LOG_ERR, "%s: no probe on host %s was seen, so its hold is not removed",
			 resource, node);
		return;
	}
	vrms_log(LOG_NOTICE, "%s: %s", resource,
		 delete_from_hold(resource, "") ? "Pacemaker manages it again"
						: "its hold cannot be removed, and will expire");
}

int main(int argc, char **argv)
{
	if (argc != 3) {
		fputs("vm-release is a part of ocf:vrms:VirtualMachine, which runs it\n", stderr);
		return 2;
	}
	/* The agent reads both streams, and would wait for the processes that outlast this one. */
	int null = open("/dev/null", O_WRONLY | O_CLOEXEC);

	if (null < 0 || dup2(null, STDOUT_FILENO) < 0 || dup2(null, STDERR_FILENO) < 0) {
		return 1;
	}
	vrms_log_open("vm-release", false);
	delete_old_migrations(argv[1], argv[2]);

	bool is_requested = request_refresh(argv[1], argv[2]);
	pid_t pid = vrms_fork(VRMS_FORK_NEW_SESSION, NULL, NULL);

	if (pid != 0) {
		return pid > 0 && is_requested ? 0 : 1;
	}
	release(argv[1], argv[2]);
	return 0;
}
