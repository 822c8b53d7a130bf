/* proxmox_commands.c - converts the file cmdlist of a Proxmox folder to faults.
 *
 * The file is a list of rounds of commands.  The first round runs after 20 seconds, and another one
 * every 100 seconds.  Source: pve-ha-manager, Sim/Hardware.pm.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "common/ini.h"
#include "simulator/scenario/csv_number.h"
#include "common/parse.h"
#include "simulator/import/proxmox_folder.h"

enum { FIRST_US = 20000000, ROUND_US = 100000000, LAST_US = 500000000, COMMAND_BYTES = 4096 };

/* Maps the commands "service SID WORD" and "COMMAND NODE [WORD]" to kinds of faults. */
static const struct {
	const char *command, *word;
	int kind;
} commands[] = {
    {"power", "on", VRMS_SIM_FAULT_UP},
    {"power", "off", VRMS_SIM_FAULT_DOWN},
    {"network", "off", VRMS_SIM_FAULT_ISOLATE},
    {"network", "on", VRMS_SIM_FAULT_RECONNECT},
    {"reboot", "", VRMS_SIM_FAULT_RESTART},
    {"shutdown", "", VRMS_SIM_FAULT_SHUTDOWN},
    {"crm", "enable-node-maintenance", VRMS_SIM_FAULT_STANDBY},
    {"crm", "disable-node-maintenance", VRMS_SIM_FAULT_ONLINE},
    {"service", "started", VRMS_SIM_FAULT_VM_START},
    {"service", "enabled", VRMS_SIM_FAULT_VM_START},
    {"service", "stopped", VRMS_SIM_FAULT_VM_STOP},
    {"service", "stop", VRMS_SIM_FAULT_VM_STOP},
    {"service", "disabled", VRMS_SIM_FAULT_VM_DISABLE},
    {"service", "delete", VRMS_SIM_FAULT_VM_DISABLE},
    {"service", "migrate", VRMS_SIM_FAULT_VM_MIGRATE},
    {"service", "relocate", VRMS_SIM_FAULT_VM_RELOCATE},
};

static int kind_of(const char *command, const char *word)
{
	for (size_t i = 0; i < VRMS_COUNT_OF(commands); i++) {
		if (strcmp(commands[i].command, command) == 0 &&
		    strcmp(commands[i].word, word) == 0) {
			return commands[i].kind;
		}
	}
	return -ENOENT;
}

static const char *next_word(char **rest)
{
	return vrms_ini_word(rest, " \t") ?: "";
}

static bool is_move(int kind)
{
	return kind == VRMS_SIM_FAULT_VM_MIGRATE || kind == VRMS_SIM_FAULT_VM_RELOCATE;
}

/* Reads "NODE [STATE [RUNNING]]" after "service SID add".  A deleted service may be added again. */
static int read_add(const struct vrms_sim_folder *folder, int64_t at_us, const char *name,
		    char **rest)
{
	const char *host = next_word(rest), *state = next_word(rest);
	bool runs = strcmp(next_word(rest), "1") == 0;
	int kind = kind_of("service", state[0] == '\0' ? "started" : state);
	int node = vrms_sim_scenario_node(folder->scenario, host);
	int vm = vrms_sim_scenario_vm(folder->scenario, name);

	if (kind < 0 || is_move(kind)) {
		return vrms_error_set(folder->error, -EINVAL, "the state \"%s\" is not understood",
				      state);
	}
	if (vm >= 0 && node >= 0) {
		vrms_sim_proxmox_fault(folder, at_us, VRMS_SIM_FAULT_VM_RELOCATE, vm, node);
	} else {
		vm = vrms_sim_proxmox_add(folder, name, host, at_us);
	}
	if (vm < 0) {
		return vm;
	}
	if (runs) {
		vrms_sim_proxmox_fault(folder, at_us, VRMS_SIM_FAULT_VM_ADOPT, vm, node);
	}
	vrms_sim_proxmox_fault(folder, at_us, kind, vm, -1);
	return 0;
}

/* Reads pairs "KEY NUMBER", in which memory is counted in MiB. */
static int read_stats(const struct vrms_sim_folder *folder, int64_t at_us, int vm, char **rest)
{
	int rc = 0;

	for (const char *key = next_word(rest); rc == 0 && key[0] != '\0'; key = next_word(rest)) {
		struct vrms_sim_size size = {.from_us = at_us, .vm = vm};

		if (vrms_csv_number_parse(next_word(rest), '.', &size.value) < 0) {
			return vrms_error_set(folder->error, -EINVAL, "no number follows \"%s\"",
					      key);
		}
		rc = vrms_sim_proxmox_size(folder, size, key, 1 << 20);
	}
	return rc;
}

static int read_service(const struct vrms_sim_folder *folder, int64_t at_us, const char *name,
			char **rest)
{
	const char *word = next_word(rest);
	int vm = vrms_sim_scenario_vm(folder->scenario, name), kind = kind_of("service", word);

	if (strcmp(word, "add") == 0) {
		return read_add(folder, at_us, name, rest);
	}
	if (vm < 0) {
		return vrms_error_set(folder->error, -ENOENT, "there is no service \"%s\"", name);
	}
	if (strcmp(word, "set-static-stats") == 0 || strcmp(word, "set-dynamic-stats") == 0) {
		return read_stats(folder, at_us, vm, rest);
	}
	if (kind < 0) {
		return vrms_error_set(folder->error, -EINVAL, "\"service %s\" is not understood",
				      word);
	}
	int node = vrms_sim_scenario_node(folder->scenario, next_word(rest));

	if (is_move(kind) && node < 0) {
		return vrms_error_set(folder->error, -ENOENT, "%s has no known target", word);
	}
	vrms_sim_proxmox_fault(folder, at_us, kind, vm, node);
	return 0;
}

static bool is_isolated(const struct vrms_sim_scenario *scenario, int node)
{
	for (size_t i = scenario->fault_count; i > 0; i--) {
		const struct vrms_sim_fault *fault = &scenario->fault[i - 1];

		if (fault->first == node && (fault->kind == VRMS_SIM_FAULT_ISOLATE ||
					     fault->kind == VRMS_SIM_FAULT_RECONNECT)) {
			return fault->kind == VRMS_SIM_FAULT_ISOLATE;
		}
	}
	return false;
}

static int read_command(const struct vrms_sim_folder *folder, int64_t *at_us, const char *line)
{
	char text[COMMAND_BYTES], *rest = text;

	if (line == NULL) {
		return vrms_error_set(folder->error, -EINVAL, "the command is no text");
	}
	snprintf(text, sizeof(text), "%s", line);
	const char *command = next_word(&rest), *name = next_word(&rest);

	if (strcmp(command, "service") == 0) {
		return read_service(folder, *at_us, name, &rest);
	}
	if (strcmp(command, "delay") == 0) {
		int64_t seconds = 0;
		int rc = vrms_int_parse(name, 0, 1000000, &seconds, folder->error);

		*at_us += seconds * 1000000;
		return rc;
	}
	int node = vrms_sim_scenario_node(folder->scenario, name);
	int kind = kind_of(command, next_word(&rest));

	if (node < 0 || kind < 0) {
		return vrms_error_set(folder->error, -EINVAL, "\"%s\" is not understood", line);
	}
	if (kind == VRMS_SIM_FAULT_RESTART || kind == VRMS_SIM_FAULT_SHUTDOWN) {
		vrms_sim_scenario_note(folder->scenario, "guests leave a node that shuts down or "
							 "reboots, whatever shutdown_policy says");
	}
	/* Power and network are switched on together. */
	if (kind == VRMS_SIM_FAULT_UP && is_isolated(folder->scenario, node)) {
		vrms_sim_proxmox_fault(folder, *at_us, VRMS_SIM_FAULT_RECONNECT, node, -1);
	}
	vrms_sim_proxmox_fault(folder, *at_us, kind, node, -1);
	return 0;
}

int vrms_sim_proxmox_commands(const struct vrms_sim_folder *folder)
{
	int64_t at_us = FIRST_US;

	for (size_t i = 0; i < json_array_size(folder->rounds); i++, at_us += ROUND_US) {
		const json_t *round = json_array_get(folder->rounds, i);

		if (!json_is_array(round)) {
			return vrms_error_set(folder->error, -EINVAL, "round %zu is no list",
					      i + 1);
		}
		for (size_t k = 0; k < json_array_size(round); k++) {
			int rc = read_command(folder, &at_us,
					      json_string_value(json_array_get(round, k)));

			if (rc < 0 && !folder->skip_bad) {
				return vrms_error_wrap(folder->error, rc, "round %zu, command %zu",
						       i + 1, k + 1);
			}
			folder->scenario->skipped_lines += rc < 0 ? 1 : 0;
		}
	}
	folder->scenario->least_us = at_us + LAST_US;
	return 0;
}
