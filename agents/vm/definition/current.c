/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/vm/definition/current.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "common/log.h"
#include "hypervisor/records/definition_record.h"
#include "pacemaker/cib_definition.h"

enum { SYNC_PERCENT = 30 }; /* of the time that the action has left */

static struct vrms_stamp recorded_stamp(const struct vrms_vm *vm, const char *key)
{
	char name[64];

	(void)snprintf(name, sizeof(name), "CRM_meta_%s", key);
	return vrms_stamp_parse(vm->call->lookup(vm->call->lookup_context, name));
}

static void run_sync(const struct vrms_vm *vm, struct vrms_error *why)
{
	struct vrms_child_result result VRMS_CLEANUP(vrms_child_result_done) = {0};
	int rc = vrms_vm_run_program(vm, VRMS_ARGV("vrms", "vm", "sync", vm->config->config),
				     vrms_vm_share_ms(vm, SYNC_PERCENT) - vrms_vm_now_ms(vm) + 1,
				     &result, why);

	if (rc == 0 && result.exit_code != 0) {
		vrms_error_set(why, -EIO, "%.*s", (int)strcspn(result.errors, "\n"), result.errors);
	}
}

int vrms_vm_make_current(struct vrms_vm *vm, struct vrms_error *error)
{
	const char *path = vm->config->config ?: "";
	const struct vrms_cib_definition_key key = vrms_cib_definition_key(path);
	const struct vrms_stamp recorded = recorded_stamp(vm, key.text);
	struct vrms_error why = {"\"vrms vm sync\" has left the file as it was"};

	if (vrms_definition_state_of(vrms_record_read_copy(path), recorded) ==
	    VRMS_DEFINITION_CURRENT) {
		return 0;
	}
	run_sync(vm, &why);
	enum vrms_definition_state state =
	    vrms_definition_state_of(vrms_record_read_copy(path), recorded);

	if (state == VRMS_DEFINITION_OUTDATED && !vrms_record_is_overruled(key.text, recorded)) {
		/* Pacemaker keeps only the first 128 bytes of an exit reason. */
		return vrms_error_set(error, -ESTALE,
				      "the definition is outdated on this host (\"vrms vm sync "
				      "--force\" overrules that): %s cannot be fetched: %s",
				      path, why.text);
	}
	if (state != VRMS_DEFINITION_CURRENT) {
		vrms_log(LOG_WARNING, "%s %s: %s", path,
			 state == VRMS_DEFINITION_EDITED
			     ? "was edited on this host, and the other hosts lack the edit"
			     : "is outdated, and is used because an administrator has allowed it",
			 why.text);
	}
	return 0;
}
