/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/vm/vm_departure.h"

#include <stdio.h>
#include <unistd.h>

#include "agents/vm/vm_cluster.h"
#include "common/file.h"
#include "common/log.h"
#include "common/remote_hosts.h"

/* Selects the history only if nothing is pending and its latest operation has the VM stopped. */
#define STOPPED_HISTORY                                                                      \
	"/cib/status/node_state[@uname='%s']/lrm/lrm_resources/lrm_resource[@id='%s']"       \
	"[not(lrm_rsc_op/@op-status='-1')][lrm_rsc_op[not(../lrm_rsc_op/@call-id>@call-id)]" \
	"[@rc-code='7' or (@operation='stop' and @rc-code='0')]]"

enum { CIBADMIN_PERCENT = 90, XPATH_BYTES = 1024 };

static int make_path(const struct vrms_vm *vm, char path[PATH_MAX])
{
	return vrms_vm_cache_path(NULL, vm->call->instance, "target", path, PATH_MAX);
}

int vrms_vm_departure_note(const struct vrms_vm *vm, struct vrms_error *error)
{
	char path[PATH_MAX];

	if (!vrms_remote_is_this_host()) {
		return 0;
	}
	int rc = make_path(vm, path);

	return rc < 0 ? vrms_error_errno(error, rc, "the note of the migration's target")
		      : vrms_vm_file_write(path, vm->call->migrate_target, error);
}

void vrms_vm_departure_report(const struct vrms_vm *vm)
{
	struct vrms_child_result result VRMS_CLEANUP(vrms_child_result_done) = {0};
	char path[PATH_MAX], xpath[XPATH_BYTES], *target VRMS_CLEANUP(vrms_freep) = NULL;
	struct vrms_error error = {.text = ""};

	if (make_path(vm, path) < 0 ||
	    vrms_file_read(path, VRMS_VM_NODE_BYTES, &target, NULL, NULL) < 0) {
		return;
	}
	(void)snprintf(xpath, sizeof(xpath), STOPPED_HISTORY, target, vm->call->instance);
	int rc = vrms_vm_run_program(vm, VRMS_ARGV("cibadmin", "--delete", "--xpath", xpath),
				     vrms_vm_share_ms(vm, CIBADMIN_PERCENT) - vrms_vm_now_ms(vm),
				     &result, &error);

	if (rc < 0 || result.exit_code != 0) {
		vrms_log(LOG_CRIT, "%s: may run on node %s, and Pacemaker cannot be told: %s",
			 vm->call->instance, target, rc < 0 ? error.text : result.errors);
		return;
	}
	vrms_log(LOG_NOTICE, "%s: may have migrated to node %s, so Pacemaker has to look there",
		 vm->call->instance, target);
	(void)unlink(path);
}

void vrms_vm_departure_forget(const struct vrms_vm *vm)
{
	char path[PATH_MAX];

	if (make_path(vm, path) == 0) {
		(void)unlink(path);
	}
}
