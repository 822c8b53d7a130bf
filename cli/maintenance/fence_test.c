/* The command "vrms fence test" fences a drained host and checks that it really went down.  The
 * device's result is no proof, because a device with a wrong plug reports success too.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <errno.h>
#include <inttypes.h>
#include <time.h>

#include "cli/doctor/print.h"
#include "cli/maintenance/fence_luns.h"
#include "cli/maintenance/host_restart.h"
#include "cli/maintenance/remote_host.h"
#include "cli/status/answers.h"
#include "cluster/devices.h"
#include "common/child.h"
#include "common/format.h"
#include "common/printable.h"
#include "pacemaker/cib_change.h"
#include "quorum/fencing/topology.h"

enum {
	FENCE_MS = 3600000 /* the fencer has its own limits */,
	WRITE_MS = 60000,
	SILENCE_MS = 10000,
	POLL_MS = 250
};

static const struct vrms_param options[] = {
    VRMS_OPTION_TIMEOUT(1000,
			"how long to wait for one step of moves, and for the host to come back",
			.fallback = "20min"),
    VRMS_OPTION_YES,
    VRMS_OPTION_DRY_RUN,
    VRMS_OPTION_JSON,
};

static bool may_stay_on(const struct vrms_restart *restart)
{
	struct vrms_devices devices = vrms_devices_of(restart->cib, restart->node);

	for (int i = 0; i < devices.count; i++) {
		if (vrms_devices_is_storage(restart->cib, devices.rows[i])) {
			return true;
		}
	}
	return false;
}

static int check_and_confirm(struct vrms_restart *restart, struct vrms_error *error)
{
	struct vrms_devices devices = vrms_devices_of(restart->cib, restart->node);
	struct vrms_printable host = vrms_printable(restart->host);

	if (restart->is_self) {
		return vrms_error_set(
		    error, -EINVAL, "this is %s: run the test on another host, which can watch it",
		    host.text);
	}
	if (!vrms_devices_are_on(restart->cib) ||
	    (devices.count == 0 && !vrms_devices_has_watchdog(restart->cib))) {
		return vrms_error_set(error, -ENODEV,
				      "nothing can fence %s; \"vrms doctor\" says why", host.text);
	}
	fprintf(stderr, "%s will be drained, and then fenced by %s", host.text,
		devices.count == 0   ? "its watchdog"
		: devices.count == 1 ? "the device "
				     : "the devices ");
	for (int i = 0; i < devices.count; i++) {
		fprintf(stderr, "%s%s", i > 0 ? ", " : "",
			vrms_cib_resource(restart->cib, devices.rows[i])->id);
	}
	fputs(".\nA device with a wrong plug or address hits another host instead.\n", stderr);
	if (may_stay_on(restart)) {
		fputs("A fence at the storage may leave the host on: reboot it then.\n", stderr);
	}
	/* The DC asks for a fence of its own when it misses the host, and the fencer merges only
	 * requests with the same action (merge_duplicates() in Pacemaker's fenced_remote.c). */
	if (!vrms_topology_reboots(restart->cib)) {
		fputs("stonith-action is not reboot, so Pacemaker may switch the host off again. "
		      "If it does, switch the host on.\n",
		      stderr);
	}
	if (restart->boot == 0) {
		fprintf(stderr, "VMs outside the cluster are not seen, and would end: %s\n",
			vrms_printable(restart->no_boot.text).text);
	}
	return vrms_task_ask(restart->task, "Go on?");
}

static bool is_beating(const char *host)
{
	json_auto_t *status = vrms_answer_ask_daemon("status");
	const json_t *area = json_object_get(status, "beats");
	const json_t *slot = vrms_field_find(json_object_get(area, "slots"), "name", host)
				 ?: vrms_field_find(json_object_get(area, "remotes"), "name", host);

	return vrms_field_true(area, "open") && !vrms_field_true(area, "late") &&
	       vrms_field_is(slot, "state", "fresh");
}

/* Checks that the host has stopped answering and writing beats.  It is not enough that it has left
 * the ring, because a Pacemaker that learns of its own fence exits by itself. */
static int check_silence(const struct vrms_restart *restart, struct vrms_error *error)
{
	for (int waited_ms = 0; waited_ms < SILENCE_MS; waited_ms += POLL_MS) {
		int64_t boot = vrms_restart_boot_id(restart->host, NULL);

		if (boot != 0 && boot == restart->boot) {
			break;
		}
		if (boot != 0 || !is_beating(restart->host)) {
			return 0;
		}
		if (vrms_task_pause(POLL_MS, error) < 0) {
			return -EINTR;
		}
	}
	vrms_error_set(error, -EIO,
		       "the device reported success, but %s runs on: look at its plug or address, "
		       "and at the other hosts",
		       vrms_printable(restart->host).text);
	return VRMS_EXIT_NOT_SO;
}

static int record(const struct vrms_restart *restart, const char *value, struct vrms_error *error)
{
	int rc = vrms_cib_confirm(error);

	if (rc < 0) {
		return rc;
	}
	return VRMS_CHILD_CHECK(WRITE_MS, error, "crm_attribute", "--node", restart->host, "--name",
				VRMS_DEVICES_TESTED, "--update", value);
}

/* Fences the host with the time-out that the cluster itself would use. */
static int fence(const struct vrms_restart *restart, struct vrms_error *error)
{
	int64_t timeout_ms = vrms_value_ms(vrms_cib_property(restart->cib, "stonith-timeout"),
					   VRMS_DEVICES_TIMEOUT_MS);
	int rc = VRMS_CHILD_CHECK(FENCE_MS, error, "stonith_admin", "--reboot", restart->host,
				  "--timeout", vrms_format("%" PRId64, timeout_ms / 1000).text);

	if (rc < 0) {
		vrms_error_wrap(error, rc, "%s was not fenced", vrms_printable(restart->host).text);
	}
	return rc == -EIO ? VRMS_EXIT_NOT_SO : rc;
}

static int prove(struct vrms_restart *restart, struct vrms_error *error)
{
	char value[64];
	/* Record the beginning first.  The fence may hit this host by mistake, and Pacemaker's
	 * history would then show a success. */
	int rc = record(restart, VRMS_DEVICES_BEGUN, error);

	if (rc < 0) {
		return rc;
	}
	if (vrms_task_pause(0, error) < 0) {
		return -EINTR;
	}
	/* Pacemaker would fence a connected remote host a second time, when it sees the connection
	 * break before the device has reported.  Without vrmsd only that break shows the boot. */
	if (restart->boot != 0) {
		rc = vrms_remote_host_disconnect(restart->cib, restart->node,
						 restart->task->options.timeout_ms / 1000, error);
	}
	if (rc < 0) {
		return rc;
	}
	rc = fence(restart, error);
	if (rc != 0) {
		return rc;
	}
	snprintf(value, sizeof(value), "%" PRId64 " %" PRIu32 " %" PRId64, (int64_t)time(NULL),
		 vrms_devices_digest(restart->cib, restart->node),
		 vrms_restart_step(restart, "reported fenced"));
	rc = may_stay_on(restart) ? 0 : check_silence(restart, error);
	if (rc == VRMS_EXIT_NOT_SO) {
		(void)record(restart, VRMS_DEVICES_MISSED, NULL); /* on failure it stays "begun" */
	}
	if (rc != 0) {
		return rc;
	}
	rc = vrms_restart_wait(restart, error);
	if (rc < 0) {
		return rc;
	}
	rc = record(restart, value, error);
	if (rc == 0) {
		vrms_restart_step(restart, "proved to be fenceable");
	}
	return rc;
}

static int run_test(struct vrms_task *task)
{
	struct vrms_restart restart = {.task = task};
	int rc = vrms_restart_run(&restart, check_and_confirm, prove);

	if (rc == 0 && task->options.dry_run) {
		VRMS_SAY(task, "The fence of %s can be tested. Nothing was changed.", restart.host);
	} else if (rc == 0) {
		VRMS_SAY(task, "The test has passed: %s was fenced and has come back.",
			 restart.host);
	}
	return vrms_restart_close(&restart, rc);
}

static const struct vrms_command *part_rows(void)
{
	static const struct vrms_command rows[] = {
	    {"test", "HOST", "drain a host, fence it, and wait until it is back",
	     VRMS_COMMON_OPTIONS(options), VRMS_PLAIN_TASK(run_test),
	     .example = "vrms fence test kvm2"},
	    {0},
	};

	return rows;
}

const struct vrms_command *vrms_fence_rows(void)
{
	static vrms_command_rows *const parts[] = {vrms_fence_add_rows, part_rows,
						   vrms_fence_luns_rows, NULL};
	static const struct vrms_command rows[] = {
	    {"fence", "", "add a fence device, test it, or change the fenced LUNs", .parts = parts,
	     .example = "vrms fence test kvm2"},
	    {0},
	};

	return rows;
}
