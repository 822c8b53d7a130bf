/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/vm/disks/firmware.h"

#include <errno.h>
#include <string.h>
#include <sys/param.h>

#include "common/log.h"
#include "hypervisor/firmware_files.h"
#include "lvm/call.h"

/* Ending a child that hangs takes three seconds. */
enum { RESERVE_MS = 4000, STEP_MS_MAX = 60000, SEND_MS_MAX = 5000 };

static int run_step(const struct vrms_vm *vm, const char *step, const char *argument,
		    int64_t most_ms, struct vrms_error *error)
{
	struct vrms_child_result result VRMS_CLEANUP(vrms_child_result_done) = {0};
	struct vrms_firmware_files files;
	int64_t timeout_ms = MIN(vrms_ocf_call_left_ms(vm->call, RESERVE_MS) / 2, most_ms);

	if (!vrms_vm_is_local_qemu(vm) || !vrms_firmware_files_read(vm->xml_text, &files) ||
	    (strcmp(step, "migrate") == 0 && !files.has_tpm)) {
		return 0;
	}
	if (timeout_ms <= 0) {
		return vrms_error_set(error, -EIO, "no time is left for the firmware state");
	}
	int rc = vrms_vm_run_program(vm, VRMS_ARGV("vrms", "firmware-step", step, argument),
				     timeout_ms, &result, error);
	const char *doubt = rc == -ENOENT ? "vrms is not installed" : result.output;

	if (rc < 0 && rc != -ENOENT) {
		return vrms_error_wrap(error, -EIO, "the firmware state");
	}
	if (rc == 0 && result.exit_code != 0) {
		return vrms_error_set(error, -EIO, "%s", vrms_child_last_line(result.errors));
	}
	if (doubt != NULL && doubt[0] != '\0') {
		const struct vrms_format warning =
		    vrms_format("%s: the firmware state may be blank or old: %s", vrms_vm_name(vm),
				doubt);

		vrms_log(LOG_WARNING, "%s", warning.text);
		vrms_lvm_note("firmware", warning.text);
	}
	return 0;
}

int vrms_vm_firmware_fetch(const struct vrms_vm *vm, struct vrms_error *error)
{
	return run_step(vm, "start", vm->config->config, STEP_MS_MAX, error);
}

void vrms_vm_firmware_send(const struct vrms_vm *vm)
{
	struct vrms_error why;

	if (run_step(vm, "send", vm->config->config, SEND_MS_MAX, &why) < 0) {
		vrms_log(LOG_WARNING, "%s: the firmware state is not copied: %s", vrms_vm_name(vm),
			 why.text);
	}
}

int vrms_vm_firmware_check_migration(const struct vrms_vm *vm, struct vrms_error *error)
{
	return run_step(vm, "migrate", vm->call->migrate_target, STEP_MS_MAX, error);
}
