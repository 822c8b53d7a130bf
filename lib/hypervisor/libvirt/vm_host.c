/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "hypervisor/libvirt/vm_host.h"

#include <errno.h>
#include <string.h>

#include "common/clock.h"
#include "common/log.h"
#include "hypervisor/records/boot_log.h"

static int find_process(void *context, const char *name, pid_t *ret_pid,
			enum vrms_qemu_process_state *ret_state, struct vrms_error *error)
{
	const struct vrms_qemu_roots *roots = vrms_qemu_roots_system();
	struct vrms_qemu_process process VRMS_CLEANUP(vrms_qemu_process_done) =
	    VRMS_QEMU_PROCESS_NONE;
	int rc = vrms_qemu_process_find(roots, name, &process, error);

	(void)context;
	if (rc == 0) {
		rc = vrms_qemu_process_state(roots, &process, ret_state, error);
	}
	if (rc == 0) {
		*ret_pid = process.pid;
	}
	return rc;
}

/* More than one would be a bug of somebody's; none may stay all the same. */
static int end_process(void *context, const char *name, int64_t grace_ms, int64_t deadline_ms,
		       struct vrms_error *error)
{
	const struct vrms_clock *clock = vrms_clock_system();

	(void)context;
	for (;;) {
		struct vrms_qemu_process process VRMS_CLEANUP(vrms_qemu_process_done) =
		    VRMS_QEMU_PROCESS_NONE;
		int rc = vrms_qemu_process_find(vrms_qemu_roots_system(), name, &process, error);

		if (rc == -ESRCH) {
			return 0;
		}
		if (rc == 0) {
			rc = vrms_qemu_process_end(&process, clock, grace_ms, deadline_ms, error);
		}
		if (rc < 0) {
			return rc;
		}
	}
}

static bool has_migrated(void *context, const char *name)
{
	(void)context;
	return vrms_qemu_has_migrated(vrms_qemu_roots_system(), name);
}

static struct vrms_qemu_storage inspect_storage(void *context, const char *name, const char *xml,
						int64_t timeout_ms)
{
	(void)context;
	return vrms_qemu_storage_inspect(name, xml, timeout_ms);
}

static void log_event(void *context, const char *event, const char *resource)
{
	int rc = vrms_boot_log_append(VRMS_BOOT_LOG_PATH, event, resource);

	(void)context;
	if (rc < 0) {
		vrms_log(LOG_INFO, "%s: " VRMS_BOOT_LOG_PATH " cannot be written: %s", resource,
			 strerror(-rc));
	}
}

static int run_program(void *context, const struct vrms_child_spec *spec,
		       struct vrms_child_result *result, struct vrms_error *error)
{
	(void)context;
	return vrms_child_run(spec, result, error);
}

const struct vrms_vm_host *vrms_vm_host_system(void)
{
	static const struct vrms_vm_host host = {
	    .find_process = find_process,
	    .end_process = end_process,
	    .has_migrated = has_migrated,
	    .inspect_storage = inspect_storage,
	    .log_event = log_event,
	    .run_program = run_program,
	};

	return &host;
}
