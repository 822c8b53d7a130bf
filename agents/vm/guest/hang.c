/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/vm/guest/hang.h"

#include <errno.h>
#include <sys/param.h>

#include "agents/vm/vm_record.h"
#include "common/log.h"

enum {
	ONLY_PING_PERCENT = 80, /* of the time that the monitor has left, if one ping decides */
	PING_PERCENT = 30, /* Otherwise monitor_scripts still need their time after a silence. */
	GUEST_AGENT_LEVEL = 10,
	UNASKED_MS_MAX = 10 * 60 * 1000,
	WRITING_MS_MAX = 60 * 60 * 1000, /* Writes excuse a silence for this long. */
	WRITTEN_PERCENT = 30,
};

/* The number VRMS_VM_SILENT is one of these, or the time of the first unanswered ping. */
enum { NOT_HEARD = VRMS_VM_NO_NUMBER, HEARD, HUNG };

static int64_t read_silence(const struct vrms_vm *vm)
{
	return vrms_vm_number_read(vm->call->instance, VRMS_VM_SILENT);
}

static void write_silence(const struct vrms_vm *vm, int64_t silence)
{
	vrms_vm_number_write(vm->call->instance, VRMS_VM_SILENT, silence);
}

void vrms_vm_hang_excuse(const struct vrms_vm *vm)
{
	if (read_silence(vm) != NOT_HEARD) {
		write_silence(vm, vm->config->hang_timeout_ms > 0 ? HEARD : NOT_HEARD);
	}
}

bool vrms_vm_is_hung(const struct vrms_vm *vm)
{
	return vm->config->hang_timeout_ms > 0 && read_silence(vm) == HUNG;
}

/* A reboot by the guest's agent, a freeze or a trim keeps others from asking it, and so does any
 * question to a guest that hangs: that one never ends. */
static bool is_unasked_too_long(const struct vrms_vm *vm)
{
	int64_t since_ms = vrms_vm_number_read(vm->call->instance, VRMS_VM_UNASKED);

	if (since_ms == VRMS_VM_NO_NUMBER) {
		vrms_vm_number_write(vm->call->instance, VRMS_VM_UNASKED, vrms_vm_now_ms(vm));
		return false;
	}
	return vrms_vm_now_ms(vm) - since_ms > UNASKED_MS_MAX;
}

/* Returns whether the guest has written to a disk since the last call. */
static bool has_written(struct vrms_vm *vm, const struct vrms_domain_id *id)
{
	int64_t before_bytes = vrms_vm_number_read(vm->call->instance, VRMS_VM_WRITTEN), bytes;

	vm->hypervisor->deadline_ms = vrms_vm_share_ms(vm, WRITTEN_PERCENT);
	if (vm->hypervisor->ops->get_written(vm->hypervisor, id->uuid, &bytes, NULL) < 0) {
		return false;
	}
	vrms_vm_number_write(vm->call->instance, VRMS_VM_WRITTEN, bytes);
	return before_bytes != VRMS_VM_NO_NUMBER && bytes != before_bytes;
}

/* A guest without its storage cannot answer, and a restart would not help it. */
static bool is_silent_too_long(struct vrms_vm *vm, const struct vrms_domain_id *id, bool decides)
{
	int64_t silence = read_silence(vm), now_ms = vrms_vm_now_ms(vm);

	if (silence == NOT_HEARD && !decides) {
		return false;
	}
	if (silence == HUNG) {
		return true;
	}
	bool lacks_storage = vrms_vm_inspect_storage(vm, id).state == VRMS_STORAGE_HANGS;

	if (silence < HUNG || lacks_storage) {
		write_silence(vm, silence = now_ms);
	}
	if (lacks_storage || (has_written(vm, id) && now_ms - silence < WRITING_MS_MAX)) {
		vrms_vm_number_write(vm->call->instance, VRMS_VM_WROTE_AT, now_ms);
		return false;
	}
	int64_t since_ms = MAX(silence, vrms_vm_number_read(vm->call->instance, VRMS_VM_WROTE_AT));

	if (!decides && now_ms - since_ms >= vm->config->hang_timeout_ms) {
		write_silence(vm, HUNG);
	}
	return decides || vrms_vm_is_hung(vm);
}

/* A guest that boots, or updates its agent, has closed the channel, which gives -EAGAIN.  So does a
 * channel that libvirt has given up. */
static int ping(struct vrms_vm *vm, const struct vrms_domain_id *id, struct vrms_error *error)
{
	struct vrms_error why = {.text = ""};
	bool decides = vm->call->check_level >= GUEST_AGENT_LEVEL;

	/* After a start or a migration, the writes during the first ping excuse its silence. */
	if (decides &&
	    vrms_vm_number_read(vm->call->instance, VRMS_VM_WRITTEN) == VRMS_VM_NO_NUMBER) {
		(void)has_written(vm, id);
	}
	vm->hypervisor->deadline_ms =
	    vrms_vm_share_ms(vm, decides ? ONLY_PING_PERCENT : PING_PERCENT);
	int rc = vm->hypervisor->ops->ping_agent(vm->hypervisor, id->uuid, &why);

	if (decides && rc == 0) { /* The first silence is judged by the writes since now. */
		(void)has_written(vm, id);
	}
	if (rc == -EAGAIN && read_silence(vm) != NOT_HEARD) {
		vrms_log(LOG_WARNING, "%s: a hang cannot be noticed: %s", id->name, why.text);
	}
	if (rc == 0 || rc == -EAGAIN) {
		vrms_vm_number_write(vm->call->instance, VRMS_VM_UNASKED, VRMS_VM_NO_NUMBER);
		write_silence(vm, rc == 0 ? HEARD : NOT_HEARD);
		return 0;
	}
	bool is_silent = rc == -EIO || is_unasked_too_long(vm);

	if (is_silent && is_silent_too_long(vm, id, decides)) {
		return vrms_error_set(error, -EIO, "guest agent of \"%s\" does not answer: %s",
				      id->name, why.text);
	}
	vrms_log(LOG_NOTICE, "%s: its guest agent cannot be asked now: %s", id->name, why.text);
	return 0;
}

int vrms_vm_hang_check(struct vrms_vm *vm, const struct vrms_vm_look *look,
		       struct vrms_error *error)
{
	bool is_wanted = vm->call->check_level >= GUEST_AGENT_LEVEL ||
			 (vm->config->hang_timeout_ms > 0 && !vm->call->is_probe);
	bool can_answer =
	    look->source == VRMS_VM_BY_LIBVIRT &&
	    (look->domain.state == VIR_DOMAIN_RUNNING || look->domain.state == VIR_DOMAIN_BLOCKED);

	if (!is_wanted || !can_answer) {
		vrms_vm_hang_excuse(vm);
		return 0;
	}
	if (vm->xml != NULL && !vm->xml->has_guest_agent) {
		vrms_log(LOG_WARNING, "%s: a hang cannot be noticed: %s has no guest agent channel",
			 look->id.name, vm->config->config);
		return 0;
	}
	return ping(vm, &look->id, error);
}
