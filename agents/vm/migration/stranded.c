/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/vm/migration/stranded.h"

#include <errno.h>
#include <libvirt/libvirt.h>

#include "agents/vm/migration/destination.h"
#include "common/log.h"

#define STRANDED "domain \"%s\" is paused for a migration or a save that has ended"

bool vrms_vm_is_stranded(struct vrms_vm *vm, const struct vrms_domain_view *domain)
{
	bool is_saved =
	    domain->state == VIR_DOMAIN_PAUSED &&
	    (domain->reason == VIR_DOMAIN_PAUSED_SAVE || domain->reason == VIR_DOMAIN_PAUSED_DUMP);

	return (is_saved || vrms_vm_is_paused_by_migration(domain->state, domain->reason)) &&
	       vm->hypervisor->ops->is_stranded(vm->hypervisor, domain->id.uuid);
}

int vrms_vm_stranded_fail(struct vrms_vm *vm, struct vrms_error *error)
{
	char target[VRMS_VM_NODE_BYTES];

	/* The record of the migration itself is kept, because it names the target. */
	if (!vrms_vm_destination_is_unsettled(vm, target) &&
	    !vrms_vm_destination_record(vm, vm->call->node, false)) {
		vrms_log(LOG_WARNING, STRANDED, vrms_vm_name(vm));
		return 0;
	}
	return vrms_error_set(error, -EIO, STRANDED, vrms_vm_name(vm));
}
