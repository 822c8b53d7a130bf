/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/vm/migration/refresh.h"

#include <sys/param.h>

#include "agents/vm/migration/destination.h"
#include "agents/vm/disks/volumes.h"
#include "common/log.h"
#include "common/xml.h"

enum { OTHERS_MS_MAX = 15 * 60000, POLL_MS = 400 };

/* These are the other migrate_to actions, except those that wait like this one. */
#define OTHER_COPIES                                                                           \
	"/cib/status/node_state[@in_ccm!='false'][@in_ccm!='0']/lrm/*/lrm_resource[@id!='%s']" \
	"/lrm_rsc_op[@operation='migrate_to'][@op-status='-1']"                                \
	"[not(concat('" VRMS_CIB_MIGRATION_PREFIX                                              \
	"',../@id)=/cib/status/*[@copying='false']/@id)]"

static bool has_other_copies(const struct vrms_vm *vm)
{
	xmlDoc *others VRMS_CLEANUP(xmlFreeDocp) =
	    vrms_vm_cluster_select(vm, OTHER_COPIES, vm->call->instance);

	return vrms_xml_find(xmlDocGetRootElement(others), NULL, "op-status", "-1") != NULL;
}

bool vrms_vm_refresh_after_others(const struct vrms_vm *vm, struct vrms_vm_cluster *cluster,
				  const char *host)
{
	struct vrms_deadline deadline =
	    vrms_deadline_in(vm->call->clock,
			     MIN(vrms_ocf_call_left_ms(vm->call, 0) / 2, OTHERS_MS_MAX));

	bool waits = cluster->lost_node[0] == '\0' && has_other_copies(vm);

	while (waits && vrms_deadline_pause(&deadline, POLL_MS)) {
		if (vrms_vm_cluster_is_due(vm, cluster)) {
			vrms_vm_cluster_poll(vm, cluster);
			waits = cluster->lost_node[0] == '\0' && has_other_copies(vm);
		}
	}
	return vrms_vm_refresh(vm, host);
}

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
	bool is_recurring = strcmp(vm->call->action, "monitor") == 0 && !vm->call->is_probe;

	/* A recurring monitor is killed, and a confirmation would hide that from the DC. */
	return vrms_vm_cluster_change(vm, "--refresh", vm->call->instance,
				      is_recurring ? NULL : vm->call->node);
}

bool vrms_vm_is_well(const struct vrms_vm *vm, const struct vrms_vm_look *look)
{
	if (!look->is_active || look->is_orphan) {
		return false;
	}
	if (look->source == VRMS_VM_BY_PROCESS) {
		return vm->has_run_here && look->process_state == VRMS_QEMU_RUNNING;
	}
	return (look->health == VRMS_VM_HEALTHY || vrms_vm_lacks_space(vm, look)) &&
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

bool vrms_vm_is_late_monitor(const struct vrms_vm *vm, const struct vrms_vm_look *look)
{
	if (vm->call->is_probe || vm->has_run_here || !has_left(vm, look)) {
		return false;
	}
	xmlDoc *answer VRMS_CLEANUP(xmlFreeDocp) = vrms_vm_cluster_select(
	    vm, "/cib/status/node_state[@uname='%s']/lrm/*/*[@id='%s']/*[@operation='migrate_to']",
	    vm->call->node, vm->call->instance);

	return vrms_xml_child(xmlDocGetRootElement(answer), "lrm_rsc_op") != NULL;
}

bool vrms_vm_follow(struct vrms_vm *vm)
{
	char host[VRMS_VM_NODE_BYTES];

	vrms_vm_unmap_volumes(vm);
	if (vrms_vm_destination_search(vm, false, host) &&
	    vrms_vm_destination_record(vm, host, false)) {
		vrms_vm_forget(vm); /* The refresh kills a recurring monitor. */
		(void)vrms_vm_refresh(vm, host);
		return true;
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
	       vrms_vm_cluster_record(vm, VRMS_CIB_MIGRATION_PREFIX,
				      VRMS_ARGV("spared", "true", "copying",
						strcmp(target, vm->call->node) == 0 ? "false"
										    : "true")) &&
	       vrms_vm_refresh(vm, vm->call->node);
}
