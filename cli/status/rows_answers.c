/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Adds the hosts' answers, which come from libvirt and vrmsd, to the rows of an overview. */
#include <math.h>
#include <sys/param.h>

#include "cli/status/rows.h"
#include "common/field.h"
#include "common/parse.h"
#include "hypervisor/records/start_mark.h"
#include "pacemaker/cib_start_order.h"

enum { MONITOR_MS_MAX = 60000 };

struct vrms_status_host *vrms_rows_find_host(const struct vrms_overview *overview, const char *name)
{
	VRMS_EACH_HOST_ROW (host, overview) {
		if (strcmp(host->name, name) == 0) {
			return host;
		}
	}
	return NULL;
}

const char *vrms_rows_vm_name(const struct vrms_overview *overview, const char *id)
{
	return json_string_value(json_object_get(overview->domains, id)) ?: id;
}

/* A word that hypervisor/libvirt/domain_stats.h does not have gives the unknown state. */
static enum vrms_status_vm_state state_of_domain(const json_t *domain)
{
	for (enum vrms_status_vm_state state = VRMS_VM_RUNNING; state <= VRMS_VM_STOPPED; state++) {
		if (vrms_field_is(domain, "state", vrms_vm_state_name(state))) {
			return state;
		}
	}
	return VRMS_VM_UNKNOWN;
}

/* Turns resource ids that are separated by blanks into an array of the VMs' names. */
static json_t *name_vms(const struct vrms_overview *overview, const char *ids)
{
	json_t *names = json_array();
	char id[VRMS_AWAITED_BYTES];

	while (vrms_next_word(&ids, id, sizeof(id))) {
		vrms_field_append(names, vrms_rows_vm_name(overview, id));
	}
	return names;
}

/* Takes what the libvirt of the VM's own host reports. */
static void take_facts(const struct vrms_overview *overview, struct vrms_status_vm *vm,
		       const json_t *domain, const json_t *load)
{
	enum vrms_status_vm_state state = state_of_domain(domain);

	vm->size.memory_bytes =
	    MAX(vrms_field_amount(domain, "memory_bytes"), 0) ?: vm->size.memory_bytes;
	vm->size.cpus = MAX(vrms_field_amount(domain, "cpus"), 0) ?: vm->size.cpus;
	vm->trouble = json_string_value(json_object_get(domain, "trouble"));
	vm->load = vrms_field_has(load, "now") && state != VRMS_VM_STOPPED
		       ? vrms_field_real(load, "now") / 1000
		       : NAN;
	if (!vm->is_protected || (vm->state == VRMS_VM_RUNNING && state != VRMS_VM_STOPPED)) {
		vm->state = state;
	}
	if (vm->is_protected && vm->state == VRMS_VM_PAUSED &&
	    vrms_field_has(domain, "waits_for")) {
		vm->state = VRMS_VM_WAITING;
		vm->waits_for = name_vms(overview, vrms_field_text(domain, "waits_for"));
	}
}

/* Matches one host's domains with the VMs.  of_domain maps a domain's name to the index of its VM
 * in the cluster. */
static void take_domains(struct vrms_overview *overview, const char *host, const json_t *answer,
			 const json_t *of_domain)
{
	VRMS_EACH_MEMBER (name, domain, json_object_get(answer, "domains")) {
		const json_t *load = vrms_field_inner(answer, "load", name);
		bool runs = state_of_domain(domain) == VRMS_VM_RUNNING;
		struct vrms_status_vm *vm;

		if (vrms_field_has(of_domain, name)) {
			vm = &overview->vms[vrms_field_int(of_domain, name)];
		} else {
			vm = VRMS_APPEND(overview->vms, overview->vm_count);
			*vm = (struct vrms_status_vm){.name = name,
						      .id = "",
						      .host = host,
						      .domain = name,
						      .resource = VRMS_CIB_NONE};
		}
		if (runs && vm->state == VRMS_VM_UNKNOWN && vm->host[0] == '\0') {
			vm->state = VRMS_VM_RUNNING;
			vm->host = host;
		}
		if (strcmp(vm->host, host) == 0) {
			take_facts(overview, vm, domain, load);
		} else if (runs && vm->state != VRMS_VM_MIGRATING) {
			vm->also_on = vm->also_on ?: json_array();
			vrms_field_append(vm->also_on, host);
		}
	}
}

/* Returns whether the libvirt of the VM's host has answered, and does not run the VM. */
static bool has_ended(const struct vrms_overview *overview, const struct vrms_status_vm *vm)
{
	const json_t *answer = json_object_get(overview->answers, vm->host);
	const json_t *domains = json_object_get(answer, "domains");
	const json_t *domain = json_object_get(domains, vm->domain);

	if (domains == NULL || vm->domain == NULL ||
	    (domain != NULL && state_of_domain(domain) != VRMS_VM_STOPPED)) {
		return false;
	}
	const char *uri = vrms_cib_param(overview->cib, vm->resource,
					 vrms_cib_find_node(overview->cib, vm->host), "hypervisor");

	/* The resource may name another libvirt than the one that was asked. */
	return uri == NULL || vrms_field_is(answer, "hypervisor", uri);
}

static bool is_monitored(const struct vrms_cib *cib, const struct vrms_status_vm *vm)
{
	int64_t interval_ms = vrms_cib_op(cib, vm->resource, "monitor").interval_ms;

	return vm->is_managed && interval_ms > 0 && interval_ms <= MONITOR_MS_MAX;
}

/* The CIB says that a VM runs until a monitor finds otherwise, and in maintenance no monitor runs.
 * Without a frequent monitor, libvirt's answer takes precedence.  With one it does not, because the
 * answer is younger than the CIB and Pacemaker itself may have stopped or moved the VM between the
 * two. */
static void correct_ended(const struct vrms_overview *overview, struct vrms_status_vm *vm)
{
	if (!vm->is_protected || vm->state != VRMS_VM_RUNNING || is_monitored(overview->cib, vm) ||
	    !has_ended(overview, vm)) {
		return;
	}
	vm->since_s = 0;
	if (vm->also_on != NULL) {
		vm->host = json_string_value(json_array_get(vm->also_on, 0));
	} else if (vrms_cib_is_stopped(overview->cib, vm->resource)) {
		vm->state = VRMS_VM_STOPPED;
	} else {
		vm->state = VRMS_VM_DOWN;
		vm->why = json_pack("[s++]", "it has ended on ", vm->host,
				    ", and Pacemaker has not noticed");
	}
}

/* Sets load_hour.  A VM that has moved within the hour was measured on several hosts, so their
 * measurements are summed. */
static void add_hour(const struct vrms_overview *overview)
{
	json_auto_t *sums = json_object();

	VRMS_EACH_MEMBER (host, answer, overview->answers) {
		VRMS_EACH_MEMBER (name, load, json_object_get(answer, "load")) {
			json_t *sum = vrms_field_need(sums, name, json_object);

			vrms_field_add(sum, "used_ms", vrms_field_amount(load, "used_ms"));
			vrms_field_add(sum, "ran_ms", vrms_field_amount(load, "ran_ms"));
		}
	}
	VRMS_EACH_VM_ROW (vm, overview) {
		const json_t *answer = json_object_get(overview->answers, vm->host);
		const json_t *loads = vm->is_protected ? sums : json_object_get(answer, "load");
		const json_t *load = json_object_get(loads, vm->name);
		double ran_ms = (double)vrms_field_amount(load, "ran_ms");

		vm->load_hour =
		    ran_ms > 0 ? (double)vrms_field_amount(load, "used_ms") / ran_ms : NAN;
	}
}

static void take_host(struct vrms_status_host *host, const json_t *answer)
{
	int64_t processors = vrms_field_amount(answer, "processors");
	bool measures = vrms_field_has(json_object_get(answer, "daemon"), "machines");

	host->cpu = host->cpu_hour = processors > 0 && measures ? 0 : NAN;
	if (processors <= 0) {
		return;
	}
	host->size.cpus = processors;
	/* A capacity that the administrator has declared in the CIB takes precedence over the
	 * physical memory. */
	if (host->size.memory_bytes == 0) {
		host->size.memory_bytes = MAX(vrms_field_amount(answer, "memory_bytes"), 0);
	}
	VRMS_EACH (slot, json_object_get(answer, "history")) {
		host->cpu_history = host->cpu_history ?: json_array();
		json_array_append_new(host->cpu_history, json_real(json_number_value(slot) / 1000 /
								   (double)processors));
	}
}

static void add_share(double *share, double part, int64_t whole)
{
	if (!isnan(part) && whole > 0) {
		*share = (isnan(*share) ? 0 : *share) + part / (double)whole;
	}
}

static void add_sums(const struct vrms_overview *overview)
{
	VRMS_EACH_HOST_ROW (host, overview) {
		take_host(host, json_object_get(overview->answers, host->name));
		host->memory = host->is_online && host->size.memory_bytes > 0 ? 0 : NAN;
	}
	VRMS_EACH_VM_ROW (vm, overview) {
		struct vrms_status_host *host = vm->host_row;

		if (host != NULL && vm->state != VRMS_VM_STOPPED && vm->state != VRMS_VM_DOWN) {
			host->vm_count++;
			add_share(&host->memory, (double)vm->size.memory_bytes,
				  host->size.memory_bytes);
			add_share(&host->cpu, vm->load, host->size.cpus);
			add_share(&host->cpu_hour, vm->load_hour, host->size.cpus);
		}
	}
	VRMS_EACH_VM_ROW (vm, overview) {
		/* If the size of one VM is unknown, the sum for its host would look too small. */
		if (vm->host_row != NULL && vm->size.memory_bytes == 0) {
			vm->host_row->memory = NAN;
		}
	}
}

void vrms_rows_add_answers(struct vrms_overview *overview)
{
	json_auto_t *of_domain = json_object();

	VRMS_EACH_VM_ROW (vm, overview) {
		VRMS_EACH_AWAITED (first, overview->cib, vm->resource) {
			const char *id = vrms_cib_resource(overview->cib, first)->id;

			vm->after = vm->after ?: json_array();
			vrms_field_append(vm->after, vrms_rows_vm_name(overview, id));
		}
		vrms_field_set_int(of_domain, vm->name, vm - overview->vms);
	}
	VRMS_EACH_MEMBER (host, answer, overview->answers) {
		if (overview->cib == NULL) {
			*VRMS_APPEND(overview->hosts, overview->host_count) =
			    (struct vrms_status_host){.name = host,
						      .node = VRMS_CIB_NONE,
						      .state = VRMS_HOST_ONLINE,
						      .is_online = true};
		}
		take_domains(overview, host, answer, of_domain);
	}
	VRMS_EACH_VM_ROW (vm, overview) {
		correct_ended(overview, vm);
		vm->host_row = vrms_rows_find_host(overview, vm->host);
	}
	add_hour(overview);
	add_sums(overview);
}
