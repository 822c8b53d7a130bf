/* proxmox_service.c - imports the services of a Proxmox folder as VMs, with their settings, sizes
 * and initial states.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <errno.h>
#include <math.h>
#include <stdio.h>
#include <string.h>

#include "common/array.h"
#include "common/field.h"
#include "common/word_list.h"
#include "simulator/scenario/csv_number.h"
#include "simulator/import/proxmox_folder.h"

static const double number_max = 1e15;

int vrms_sim_proxmox_number(const json_t *object, const char *key, double *ret_number,
			    struct vrms_error *error)
{
	const json_t *value = json_object_get(object, key);
	double number = json_is_true(value) ? 1 : json_number_value(value);

	if (value == NULL) {
		return 0;
	}
	bool is_read = json_is_number(value) || json_is_boolean(value) ||
		       vrms_csv_number_parse(vrms_field_text(object, key), '.', &number) == 0;

	if (!is_read || number < 0 || number > number_max) {
		return vrms_error_set(error, -EINVAL, "%s is no number from 0 to %g", key,
				      number_max);
	}
	*ret_number = number;
	return 0;
}

void vrms_sim_proxmox_fault(const struct vrms_sim_folder *folder, int64_t at_us, int kind,
			    int first, int second)
{
	struct vrms_sim_fault fault = {
	    .at_us = at_us, .kind = (uint16_t)kind, .link = -1, .first = first, .second = second};

	vrms_sim_scenario_add_fault(folder->scenario, &fault);
}

void vrms_sim_proxmox_note_others(const struct vrms_sim_folder *folder, const char *file,
				  json_t *object, const char *known)
{
	VRMS_EACH_MEMBER (key, value, object) {
		char word[80];

		snprintf(word, sizeof(word), " %.70s ", key);
		if (strstr(known, word) == NULL) {
			vrms_sim_scenario_note(folder->scenario, "%s:%sis not modelled", file,
					       word);
		}
	}
}

int vrms_sim_proxmox_size(const struct vrms_sim_folder *folder, struct vrms_sim_size size,
			  const char *key, double unit)
{
	static const char *const keys[] = {[VRMS_SIM_MAX_CPU] = "maxcpu",
					   [VRMS_SIM_MAX_MEMORY] = "maxmem",
					   [VRMS_SIM_CPU] = "cpu",
					   [VRMS_SIM_MEMORY] = "mem"};
	struct vrms_sim_vm_spec *vm = &folder->scenario->vm[size.vm];

	size.which = vrms_word_list_find(keys, VRMS_COUNT_OF(keys), key);
	size.value *= strstr(key, "mem") != NULL ? unit : 1;
	if (size.which < 0 || !(size.value >= 0 && size.value <= number_max)) {
		return vrms_error_set(folder->error, -EINVAL, "\"%s %g\" is no size", key,
				      size.value);
	}
	/* The scenario reserves capacity for the largest size that the VM ever has. */
	if (size.which == VRMS_SIM_MAX_MEMORY) {
		vm->memory = (int64_t)fmax((double)vm->memory, size.value);
	} else if (size.which == VRMS_SIM_MAX_CPU) {
		vm->cores = (int64_t)fmax((double)vm->cores, ceil(size.value));
	}
	*VRMS_APPEND(folder->scenario->size, folder->scenario->size_count) = size;
	return 0;
}

static int read_sizes(const struct vrms_sim_folder *folder, const json_t *stats, const char *file,
		      struct vrms_sim_size size)
{
	json_t *object = json_object_get(stats, folder->scenario->vm[size.vm].name);

	VRMS_EACH_MEMBER (key, value, object) {
		int rc = vrms_sim_proxmox_number(object, key, &size.value, folder->error);

		if (rc == 0) {
			rc = vrms_sim_proxmox_size(folder, size, key, 1);
		}
		if (rc < 0) {
			return vrms_error_wrap(folder->error, rc, "its %s", file);
		}
	}
	return 0;
}

/* The digits in a name such as "fa:130" say how that test service fails.  The second digit is for
 * starts, the third for migrations and the fourth for stops.  The sixth names the node on which
 * they fail.  Source: pve-ha-manager, Sim/Resources/VirtFail.pm. */
static void read_failing(struct vrms_sim_scenario *scenario, struct vrms_sim_vm_spec *vm)
{
	char digits[] = "000010", node[8];
	size_t count = strspn(vm->name + 3, "0123456789");

	memcpy(digits, vm->name + 3, count < 6 ? count : 6);
	vm->failing_starts = (int8_t)(digits[1] - '0');
	vm->failing_moves = (int8_t)(digits[2] - '0');
	snprintf(node, sizeof(node), "node%c", digits[5]);
	vm->fails_on = digits[5] == '0' ? -1 : vrms_sim_scenario_node(scenario, node);
	if (digits[3] != '0' || (digits[4] == '0' && count == 5)) {
		vrms_sim_scenario_note(scenario,
				       "%s: a stop that fails on purpose, or a guest that does not "
				       "exist, is not modelled",
				       vm->name);
	}
}

int vrms_sim_proxmox_add(const struct vrms_sim_folder *folder, const char *name, const char *node,
			 int64_t at_us)
{
	struct vrms_sim_scenario *scenario = folder->scenario;
	int host = vrms_sim_scenario_node(scenario, node);

	if (host < 0) {
		return vrms_error_set(folder->error, -ENOENT, "there is no node \"%s\"", node);
	}
	int vm = vrms_sim_scenario_add_vm(scenario, name, folder->error);

	if (vm < 0) {
		return vm;
	}
	scenario->vm[vm].host = host;
	scenario->vm[vm].stopped = scenario->vm[vm].disabled = true;
	if (vrms_starts_with(name, "fa:")) {
		read_failing(scenario, &scenario->vm[vm]);
	} else if (vrms_starts_with(name, "ct:")) {
		vrms_sim_scenario_note(
		    scenario, "containers migrate live like VMs; Proxmox stops and starts them");
	}
	struct vrms_sim_size size = {.from_us = at_us, .vm = vm};
	int rc = read_sizes(folder, folder->limits, "static_service_stats", size);

	if (rc < 0) {
		return rc;
	}
	rc = read_sizes(folder, folder->usage, "dynamic_service_stats", size);
	return rc < 0 ? rc : vm;
}

static int read_service(const struct vrms_sim_folder *folder, const char *name, json_t *service)
{
	const char *state = vrms_field_text(service, "state");
	double failback = 1, restarts = 1, relocations = 1;
	int vm = vrms_sim_proxmox_add(folder, name, vrms_field_text(service, "node"), 0);

	if (vm < 0) {
		return vm;
	}
	if (vrms_sim_proxmox_number(service, "failback", &failback, folder->error) < 0 ||
	    vrms_sim_proxmox_number(service, "max_restart", &restarts, folder->error) < 0 ||
	    vrms_sim_proxmox_number(service, "max_relocate", &relocations, folder->error) < 0) {
		return -EINVAL;
	}
	struct vrms_sim_vm_spec *spec = &folder->scenario->vm[vm];

	spec->stays = failback == 0;
	spec->restarts = (int32_t)fmin(restarts, 1e6);
	spec->relocations = (int32_t)fmin(relocations, 1e6);
	spec->stopped = strcmp(state, "started") != 0 && strcmp(state, "enabled") != 0;
	spec->disabled = spec->stopped && strcmp(state, "stopped") != 0;
	if (spec->disabled && state[0] != '\0' && strcmp(state, "disabled") != 0) {
		vrms_sim_scenario_note(folder->scenario,
				       "service_config: the state \"%s\" counts as \"disabled\"",
				       state);
	}
	vrms_sim_proxmox_note_others(
	    folder, "service_config", service,
	    " node state failback max_restart max_relocate group comment type ");
	return 0;
}

int vrms_sim_proxmox_services(const struct vrms_sim_folder *folder)
{
	VRMS_EACH_MEMBER (name, service, folder->services) {
		int rc = read_service(folder, name, service);

		if (rc < 0) {
			return vrms_error_wrap(folder->error, rc, "%s", name);
		}
	}
	return 0;
}

/* Applies a service's state from manager_status.  An operation that was in progress counts as
 * finished when the simulation begins. */
static void read_state(struct vrms_sim_scenario *scenario, struct vrms_sim_vm_spec *vm,
		       const json_t *status)
{
	const char *state = vrms_field_text(status, "state");
	int node = vrms_sim_scenario_node(scenario, vrms_field_text(status, "node"));
	int target = vrms_sim_scenario_node(scenario, vrms_field_text(status, "target"));
	bool moves = strcmp(state, "migrate") == 0 || strcmp(state, "relocate") == 0;

	vm->placed = moves || strcmp(state, "started") == 0;
	/* A move from a node that does not have the guest also ends in the state "error". */
	if (strcmp(state, "error") == 0 || (moves && node != vm->host)) {
		vm->managed = vm->disabled;
	} else if (moves && target >= 0) {
		vm->host = target;
	} else if (strcmp(state, "fence") == 0 || strcmp(state, "recovery") == 0) {
		vm->host = -1;
		vrms_sim_scenario_note(
		    scenario, "manager_status: the fence that %s waits for is taken as done",
		    vm->name);
	} else if (node != vm->host || (!vm->placed && strcmp(state, "stopped") != 0)) {
		vrms_sim_scenario_note(scenario,
				       "manager_status: %s begins as service_config says, not in "
				       "the state \"%s\" on \"%s\"",
				       vm->name, state, vrms_field_text(status, "node"));
	}
}

int vrms_sim_proxmox_status(const struct vrms_sim_folder *folder)
{
	struct vrms_sim_scenario *scenario = folder->scenario;
	const json_t *services = json_object_get(folder->status, "service_status");
	const json_t *requests = json_object_get(folder->status, "node_request");
	int rc = 0;

	for (int vm = 0; vm < scenario->vm_count; vm++) {
		const json_t *status = json_object_get(services, scenario->vm[vm].name);

		if (status != NULL) {
			read_state(scenario, &scenario->vm[vm], status);
		}
	}
	for (int node = 0; node < scenario->node_count && rc == 0; node++) {
		const char *name = scenario->node[node].name;
		const char *state =
		    vrms_field_text(json_object_get(folder->status, "node_status"), name);
		double maintenance = 0;

		rc = vrms_sim_proxmox_number(json_object_get(requests, name), "maintenance",
					     &maintenance, folder->error);
		if (maintenance > 0) {
			vrms_sim_proxmox_fault(folder, 0, VRMS_SIM_FAULT_STANDBY, node, -1);
		} else if (strcmp(state, "fence") == 0 || strcmp(state, "maintenance") == 0) {
			vrms_sim_scenario_note(
			    scenario, "manager_status: the state \"%s\" of %s is taken as over",
			    state, name);
		}
	}
	vrms_sim_proxmox_note_others(
	    folder, "manager_status", folder->status,
	    " service_status node_request node_status master_node timestamp ");
	return rc;
}
