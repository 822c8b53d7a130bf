/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/vm/vm_departure.h"

#include <stdio.h>
#include <unistd.h>

#include "agents/vm/vm_cluster.h"
#include "agents/vm/vm_destination.h"
#include "common/file.h"
#include "common/log.h"
#include "pacemaker/cib_reprobe.h"

enum { XPATH_BYTES = 2048 };

static int make_path(const struct vrms_vm *vm, char path[PATH_MAX])
{
	return vrms_vm_cache_path(NULL, vm->call->instance, "target", path, PATH_MAX);
}

int vrms_vm_departure_note(const struct vrms_vm *vm, struct vrms_error *error)
{
	char path[PATH_MAX];

	int rc = make_path(vm, path);

	if (rc < 0) {
		return vrms_error_errno(error, rc, "the note of the migration's target");
	}
	return vrms_vm_file_write(path, vm->call->migrate_target, error);
}

/* A migrate_to that outlasts the connection of a remote host is recorded after remote_node_up() has
 * erased that host's history.  No stop follows there, because the probe finds nothing, and a probe
 * does not supersede the record (non_monitor_after() in unpack.c).  So Pacemaker 2.1.5 would take
 * the migration for failed at every transition, and restart the VM on the target without end. */
static int delete_late_result(const struct vrms_vm *vm, struct vrms_error *error)
{
	char xpath[XPATH_BYTES];

	(void)snprintf(xpath, sizeof(xpath),
		       "/cib/status/node_state[@uname='%s'][@remote_node='true']/lrm/lrm_resources/"
		       "lrm_resource[@id='%s']/lrm_rsc_op[@operation='migrate_to'][@rc-code='0']",
		       vm->call->node, vm->call->instance);
	return vrms_vm_cluster_delete(vm, xpath, error);
}

void vrms_vm_departure_report(const struct vrms_vm *vm)
{
	char path[PATH_MAX], arrived[XPATH_BYTES], xpath[2 * XPATH_BYTES];
	char *target VRMS_CLEANUP(vrms_freep) = NULL;
	struct vrms_error error = {.text = ""};

	if (make_path(vm, path) < 0 ||
	    vrms_file_read(path, VRMS_VM_NODE_BYTES, &target, NULL, NULL) < 0) {
		return;
	}
	/* One match is deleted.  Where both exist, the migration has ended, so either will do. */
	vrms_vm_destination_select_arrived(vm, target, arrived, sizeof(arrived));
	(void)snprintf(xpath, sizeof(xpath), VRMS_CIB_STOPPED_HISTORY " | %s", target,
		       vm->call->instance, arrived);
	if (vrms_vm_cluster_delete(vm, xpath, &error) < 0 ||
	    (vm->call->is_probe && delete_late_result(vm, &error) < 0)) {
		vrms_log(LOG_CRIT, "%s: may run on host %s, and Pacemaker cannot be told: %s",
			 vm->call->instance, target, error.text);
		return;
	}
	(void)unlink(path);
}
