/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Collects the problems of VMs and other resources for "vrms status". */
#include "cli/domain/explain.h"
#include "cli/status/problem_list.h"
#include "cluster/definitions.h"
#include "common/field.h"
#include "common/file.h"
#include "common/word_list.h"
#include "hypervisor/domain_xml.h"
#include "hypervisor/records/move_record.h"
#include "hypervisor/records/restore_record.h"
#include "hypervisor/records/start_mark.h"
#include "pacemaker/cib_definition.h"

enum { VMS_EXPLAINED = 5, LIST_DUE_S = 120 };

static const struct vrms_problem_kind vm_kinds[VRMS_VM_STATE_COUNT] = {
    [VRMS_VM_DOWN] = {VRMS_BLOCKER_VM, "vm.down", "error", "down, although it should run",
		      "vrms vm show "},
    [VRMS_VM_LOST] = {VRMS_BLOCKER_VM, "vm.lost", "error", "on a lost host", "vrms failovers",
		      true},
    [VRMS_VM_FAILED] = {VRMS_BLOCKER_VM, "vm.failed", "error", "failed", "vrms vm show "},
    [VRMS_VM_PAUSED] = {VRMS_BLOCKER_NONE, "vm.paused", "warning", "paused", "vrms vm resume "},
};

/* Adds a resource whose fail count Pacemaker holds against a host.  A VM counts only where it may
 * not start any more, because a guest that has crashed once and runs again needs no admin. */
static void add_failures(json_t *found, const struct vrms_cib *cib, int resource)
{
	json_auto_t *hosts = json_array(), *last = NULL;
	bool is_vm = vrms_cib_is_vm(cib, resource);

	/* The cleanup of a connection would get a host fenced that is still booting. */
	if (vrms_cib_is_connection(cib, resource) && vrms_cib_host(cib, resource) < 0) {
		return;
	}
	for (int node = 0; node < vrms_cib_node_count(cib); node++) {
		if (is_vm ? vrms_cib_is_barred(cib, resource, node)
			  : vrms_cib_failures(cib, resource, node) > 0) {
			vrms_field_append(hosts, vrms_cib_node(cib, node)->name);
			last = last ?: vrms_explain_failure(cib, resource, node);
		}
	}
	if (json_array_size(hosts) > 0) {
		vrms_problem_add(found, vrms_cib_resource(cib, resource)->id,
				 is_vm ? "vm.barred" : "resource.failed", "warning",
				 "crm_resource --cleanup --resource ", "%s on %s%s%s",
				 is_vm ? "barred by its fail count" : "has failed",
				 vrms_format_list(hosts, VRMS_NAMES_SHOWN).text,
				 last != NULL ? ": " : "", json_string_value(last) ?: "");
	}
}

static void add_vm_state(json_t *found, const json_t *status, const struct vrms_overview *overview,
			 const struct vrms_status_vm *vm)
{
	const char *name = vm->name;
	json_auto_t *migration =
	    vm->is_protected ? vrms_explain_failing_migration(overview->cib, vm->resource) : NULL;
	const struct vrms_format restore = vrms_restore_record_explain(
	    vm->is_protected
		? vrms_cib_param(overview->cib, vm->resource, VRMS_CIB_NONE, VRMS_RESTORE_PARAM)
		: vrms_field_text(vrms_field_inner(json_object_get(overview->answers, vm->host),
						   "domains", name),
				  "restoring"));

	if (restore.text[0] != '\0') {
		vrms_problem_add(found, name, "vm.restoring", "error", "vrms vm show ", "%s",
				 restore.text);
	}
	if (migration != NULL) {
		vrms_problem_add(found, name, "vm.migration", "warning", "vrms vm show ", "%s",
				 json_string_value(migration));
	}
	/* A paused VM counts as migrating while a standby keeps trying to move it. */
	if ((vm->state == VRMS_VM_PAUSED || migration != NULL) && vm->trouble != NULL) {
		VRMS_PROBLEM_BLOCK(VRMS_BLOCKER_VM, found, name, "vm.paused", "error",
				   "vrms vm show ", "%s", vm->trouble);
	} else if (vm->is_protected) {
		vrms_problem_add_state(found, status, name, &vm_kinds[vm->state]);
	} else if (overview->cib != NULL && vm->state != VRMS_VM_STOPPED) {
		vrms_problem_add(found, name, "vm.unprotected", "note",
				 vrms_problem_on_host(status, vm->host, "vrms vm import ").text,
				 "not protected");
	}
	if (vrms_text_is(json_string_value(json_array_get(vm->waits_for, 0)),
			 VRMS_AWAITED_CRASH_PAUSE)) {
		vrms_problem_add(found, name, "vm.crash-loop", "error", "vrms vm log ",
				 "keeps crashing, and boots again after a pause");
	} else if (vm->state == VRMS_VM_WAITING) {
		vrms_problem_add(found, name, "vm.waiting", "warning", "vrms vm show ",
				 "waiting for %s",
				 vrms_format_list(vm->waits_for, VRMS_NAMES_SHOWN).text);
	}
}

/* No host reports the move of a stopped VM.  Its definition is read only if vrmsd keeps it, because
 * another one may lie on storage that hangs. */
static void add_disk_move(json_t *found, const struct vrms_overview *overview,
			  const struct vrms_status_vm *vm)
{
	const json_t *progress =
	    json_object_get(vrms_field_inner(overview->answers, vm->host, "disk_moves"), vm->name);
	const char *config = vrms_cib_definition_path(overview->cib, vm->resource);

	if (vrms_field_has(progress, "text")) {
		vrms_problem_add(found, vm->name, "vm.disk-move",
				 vrms_field_is(progress, "level", "note") ? "note" : "warning",
				 "vrms vm move-disk ", "%s", vrms_field_text(progress, "text"));
	} else if (vm->state == VRMS_VM_STOPPED && vrms_definitions_name(config).text[0] != '\0') {
		char *text VRMS_CLEANUP(vrms_freep) =
		    vrms_file_load(VRMS_DOMAIN_XML_BYTES_MAX, "%s", config);

		if (text != NULL && strstr(text, VRMS_MOVE_SPACE) != NULL) {
			vrms_problem_add(found, vm->name, "vm.disk-move", "note",
					 "vrms vm move-disk ", "stopped during the move of a disk");
		}
	}
}

/* With "plan = keep", vrmsd writes the list of a VM that has just started or moved.  It gets two of
 * its default intervals for that. */
static bool gets_list_soon(const json_t *status, const struct vrms_status_vm *vm)
{
	return vrms_field_true(status, "keeps_lists") &&
	       llabs(vrms_field_int(status, "at_s") - vm->since_s) < LIST_DUE_S;
}

void vrms_problem_add_vms(json_t *found, const json_t *status, const struct vrms_overview *overview)
{
	int explained = 0;

	VRMS_EACH_VM_ROW (vm, overview) {
		const char *name = vm->name;
		const json_t *drift =
		    json_object_get(vrms_field_inner(overview->answers, vm->host, "drift"), name);

		add_vm_state(found, status, overview, vm);
		if (vm->is_protected) {
			add_disk_move(found, overview, vm);
		}
		if (vm->is_protected && drift != NULL) {
			vrms_problem_add(found, name, vrms_field_text(drift, "id"),
					 vrms_field_text(drift, "level"),
					 vrms_field_text(drift, "mend"), "%s",
					 vrms_field_text(drift, "text"));
		}
		if (vm->also_on != NULL) {
			VRMS_PROBLEM_BLOCK(VRMS_BLOCKER_VM, found, name, "vm.stray", "error",
					   "vrms vm show ",
					   "running on %s without Pacemaker's knowledge",
					   vrms_format_list(vm->also_on, VRMS_NAMES_SHOWN).text);
		}
		if (vm->next_host != NULL && !vm->is_listed && !gets_list_soon(status, vm)) {
			vrms_problem_add(found, name, "plan.unwritten", "note", "vrms plan --apply",
					 "no fail-over list");
		}
		if (vm->stays_down != NULL && vm->next_host == NULL &&
		    explained++ < VMS_EXPLAINED) {
			struct vrms_cause cause =
			    vrms_explain_no_failover(overview->cib, vm->resource);

			if (cause.what.text[0] != '\0') {
				vrms_problem_add(found, name, "plan.cause", "note", cause.fix.text,
						 "%s", cause.what.text);
			}
		}
	}
	for (int i = 0; overview->cib != NULL && i < vrms_cib_resource_count(overview->cib); i++) {
		add_failures(found, overview->cib, i);
	}
}
