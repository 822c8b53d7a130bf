/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/vm/vm_refresh.h"

#include <libvirt/libvirt.h>
#include <strings.h>
#include <sys/param.h>

#include "agents/vm/vm_cluster.h"
#include "agents/vm/vm_destination.h"
#include "agents/vm/vm_peers.h"
#include "agents/vm/vm_volumes.h"
#include "common/log.h"
#include "common/xml.h"
#include "pacemaker/cib.h"

enum { SEARCH_PERCENT = 50, ASK_MS = 3000 };

bool vrms_vm_refresh(const struct vrms_vm *vm, const char *host)
{
	const char *obstacle = vrms_vm_cluster_obstacle(vm, host);

	if (obstacle != NULL) {
		vrms_log(LOG_WARNING, "%s: Pacemaker cannot be made to probe it, because %s",
			 vm->call->instance, obstacle);
		return false;
	}
	vrms_log(LOG_NOTICE, "%s: making Pacemaker probe it on host %s after a migration",
		 vm->call->instance, host);
	return vrms_vm_cluster_change(vm, "--refresh", vm->call->instance, vm->call->node);
}

bool vrms_vm_is_well(const struct vrms_vm *vm, const struct vrms_vm_look *look)
{
	if (!look->is_active || look->is_orphan) {
		return false;
	}
	if (look->source == VRMS_VM_BY_PROCESS) {
		return vm->has_run_here && look->process_state == VRMS_QEMU_RUNNING;
	}
	return look->health == VRMS_VM_HEALTHY &&
	       !vrms_vm_is_paused_by_migration(look->domain.state, look->domain.reason);
}

static bool has_left(const struct vrms_vm *vm, const struct vrms_vm_look *look)
{
	return !look->is_active && vm->host->has_migrated(vm->host->context, vrms_vm_name(vm));
}

bool vrms_vm_has_left_unseen(const struct vrms_vm *vm, const struct vrms_vm_look *look)
{
	return vm->has_run_here && has_left(vm, look);
}

bool vrms_vm_follow(struct vrms_vm *vm)
{
	xmlDoc *hosts VRMS_CLEANUP(xmlFreeDocp) =
	    vrms_vm_cluster_select(vm, "/cib/status/node_state");
	int64_t last_ms = vrms_vm_share_ms(vm, SEARCH_PERCENT);

	vrms_vm_unmap_volumes(vm);
	VRMS_XML_FOR_EACH (state, xmlDocGetRootElement(hosts), "node_state") {
		const char *name = vrms_xml_get(state, "uname");

		if (name != NULL && strcasecmp(name, vm->call->node) != 0 &&
		    vrms_vm_is_active_on(vm, name, MIN(last_ms, vrms_vm_now_ms(vm) + ASK_MS)) > 0 &&
		    vrms_vm_destination_record(vm, name)) {
			vrms_vm_forget(vm); /* The refresh kills a recurring monitor. */
			(void)vrms_vm_refresh(vm, name);
			return true;
		}
	}
	vrms_log(LOG_WARNING,
		 "%s: has migrated to an unknown host; making Pacemaker probe all hosts",
		 vm->call->instance);
	if (!vrms_vm_cluster_change(vm, "--refresh", vm->call->instance, NULL)) {
		return false;
	}
	vrms_vm_forget(vm);
	return true;
}

bool vrms_vm_refresh_if_unsettled(struct vrms_vm *vm, const struct vrms_vm_look *look)
{
	char target[VRMS_VM_NODE_BYTES];

	if (vrms_vm_has_left_unseen(vm, look)) {
		return vrms_vm_follow(vm);
	}
	if (has_left(vm, look)) {
		vrms_vm_destination_close(vm);
		return vrms_vm_destination_is_unsettled(vm, target) && vrms_vm_refresh(vm, target);
	}
	return vrms_vm_is_well(vm, look) && vrms_vm_destination_is_unsettled(vm, target) &&
	       vrms_vm_cluster_record(vm, VRMS_CIB_MIGRATION_PREFIX, VRMS_ARGV("spared", "true")) &&
	       vrms_vm_refresh(vm, vm->call->node);
}
