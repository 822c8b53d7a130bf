/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "agents/vm/definition/drift.h"

#include "agents/vm/disks/overlay.h"
#include "common/host.h"
#include "common/log.h"
#include "hypervisor/drift.h"

void vrms_vm_mark_drift(struct vrms_vm *vm, const struct vrms_domain_view *domain, bool has_booted)
{
	struct vrms_hypervisor *hypervisor = vm->hypervisor;
	char *live VRMS_CLEANUP(vrms_freep) = NULL;
	struct vrms_error error;

	/* libvirt would make the change wait for the end of a migration. */
	if (vm->xml == NULL || vrms_vm_is_paused_by_migration(domain->state, domain->reason) ||
	    hypervisor->ops->get_xml(hypervisor, domain->id.uuid, &live, NULL) < 0) {
		return;
	}
	/* A saved definition has the mark too, and should not change with each host. */
	bool is_saved = vm->config->save_config_on_stop || vm->config->sync_config_on_stop;
	struct vrms_drift drift VRMS_CLEANUP(
	    vrms_drift_done) = {.texts = {live, vm->xml_text},
				.host = is_saved ? NULL : vrms_host_name(),
				.is_persistent = domain->persistent};
	char *mark VRMS_CLEANUP(vrms_freep) =
	    vrms_drift_compare(&drift, NULL) < 0 ? NULL : vrms_drift_next_mark(&drift, has_booted);

	if (mark != NULL &&
	    hypervisor->definition->set_drift_mark(hypervisor, domain->id.uuid, mark, &error) < 0) {
		vrms_log(LOG_WARNING, "%s: its devices are not recorded: %s", domain->id.name,
			 error.text);
	}
}

int vrms_vm_note_disks(struct vrms_vm *vm, struct vrms_error *error)
{
	struct vrms_vm_look look;
	int rc = vrms_vm_identify(vm, error);

	if (rc == 0) {
		rc = vrms_vm_look(vm, vm->call->deadline_ms, &look, error);
	}
	if (rc == 0 && look.is_active && look.domain.present) {
		vrms_vm_note_overlays(vm, &look.domain);
		vrms_vm_mark_drift(vm, &look.domain, false);
	}
	return rc;
}
