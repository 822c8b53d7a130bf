/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/vm/guest/frozen.h"

#include <errno.h>
#include <libvirt/libvirt.h>
#include <string.h>

#include "agents/vm/vm_record.h"
#include "common/file.h"
#include "common/format.h"
#include "common/log.h"
#include "hypervisor/records/vm_cache.h"

enum {
	ANSWER_PERCENT = 30, /* of the time that the monitor has left */
	SILENCE_MS_MIN = 2000,
	FROZEN_MS = 25000, /* This takes three monitors at their usual interval. */
	COMMAND_MS = 600000,
	FROZEN = 0, /* stands for the time in VRMS_VM_STILL_SINCE after the verdict */
};

bool vrms_vm_is_frozen(const struct vrms_vm *vm)
{
	return vrms_vm_number_read(vm->call->instance, VRMS_VM_STILL_SINCE) == FROZEN;
}

static bool is_stopped_by_signal(const struct vrms_vm *vm, const struct vrms_domain_id *id)
{
	enum vrms_qemu_process_state state;
	pid_t pid;

	return vm->host->find_process(vm->host->context, id->name, &pid, &state, NULL) == 0 &&
	       state == VRMS_QEMU_STOPPED;
}

/* Another client's command may keep QEMU busy for long, as when it attaches a disk whose server is
 * silent, or allocates memory. */
static int64_t find_patience_ms(const struct vrms_vm *vm, const struct vrms_domain_id *id)
{
	char *mark VRMS_CLEANUP(vrms_freep) =
	    vrms_file_load(VRMS_VM_SILENT_BYTES_MAX, VRMS_VM_SILENT_MARK);
	bool is_ours = strstr(mark ?: "", vrms_format(VRMS_VM_ASKED_LINE, id->name).text) != NULL;

	return is_ours || is_stopped_by_signal(vm, id) ? FROZEN_MS : COMMAND_MS;
}

/* A QEMU that deletes an internal snapshot answers nothing for minutes.  One that waits in the
 * kernel could not be killed, so its stop would fail and get the host fenced. */
static bool may_wait_for_storage(struct vrms_vm *vm, const struct vrms_domain_id *id)
{
	const struct vrms_qemu_storage storage = vrms_vm_inspect_storage(vm, id);
	int64_t before_bytes = vrms_vm_number_read(vm->call->instance, VRMS_VM_IO_BYTES);

	vrms_vm_number_write(vm->call->instance, VRMS_VM_IO_BYTES, storage.io_bytes);
	return storage.io_bytes != before_bytes || storage.is_blocked ||
	       storage.state < VRMS_STORAGE_UNSEEN ||
	       (storage.state == VRMS_STORAGE_UNSEEN && !is_stopped_by_signal(vm, id));
}

int vrms_vm_frozen_check(struct vrms_vm *vm, const struct vrms_vm_look *look,
			 struct vrms_error *error)
{
	int64_t since_ms = vrms_vm_number_read(vm->call->instance, VRMS_VM_STILL_SINCE);
	int64_t now_ms = vrms_vm_now_ms(vm), silence_ms = 0;

	vm->hypervisor->deadline_ms = vrms_vm_share_ms(vm, ANSWER_PERCENT);
	if (look->domain.state != VIR_DOMAIN_RUNNING || !vrms_vm_is_local_qemu(vm) ||
	    vm->hypervisor->ops->get_silence(vm->hypervisor, look->id.uuid, &silence_ms, NULL) <
		0 ||
	    silence_ms < SILENCE_MS_MIN) {
		vrms_vm_number_write(vm->call->instance, VRMS_VM_STILL_SINCE, VRMS_VM_NO_NUMBER);
		return 0;
	}
	if (may_wait_for_storage(vm, &look->id) || since_ms == VRMS_VM_NO_NUMBER ||
	    (since_ms != FROZEN && silence_ms < now_ms - since_ms)) {
		since_ms = now_ms;
	}
	if (since_ms != FROZEN && now_ms - since_ms < find_patience_ms(vm, &look->id)) {
		vrms_vm_number_write(vm->call->instance, VRMS_VM_STILL_SINCE, since_ms);
		vrms_log(LOG_WARNING, "%s: its QEMU has not answered for %lld s", look->id.name,
			 (long long)silence_ms / 1000);
		return 1;
	}
	vrms_vm_number_write(vm->call->instance, VRMS_VM_STILL_SINCE, FROZEN);
	return vrms_error_set(
	    error, -EIO, "QEMU of \"%s\" has not answered for %lld s, although its storage works",
	    look->id.name, (long long)silence_ms / 1000);
}
