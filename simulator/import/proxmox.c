/* proxmox.c - scenario folders of the Proxmox HA simulator (pve-ha-manager, src/test).
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <errno.h>
#include <math.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "common/field.h"
#include "common/text.h"
#include "common/utf8.h"
#include "simulator/import/input.h"
#include "simulator/import/proxmox_folder.h"

enum { PATH_BYTES = 1024, FILE_BYTES_MAX = 1 << 26 };

/* That simulator's world: a fenced node stays off, nobody waits for a DC, nothing is throttled, and
 * operations end within their round, in the order in which they began. */
static const char *const world_settings[] = {
    "placement.policy=proxmox",
    "vm.count=0",
    "run.vary=no",
    "vm.start_contention=0",
    "pacemaker.stonith_action=off",
    "pacemaker.dc_deadtime=0",
    "pacemaker.node_action_limit=100000",
    "pacemaker.load_threshold=100000000",
    "migration.bandwidth=64GiB",
};

/* "crs" of datacenter.cfg, and the keys of [proxmox]. */
static const struct {
	const char *theirs, *ours;
} crs_keys[] = {
    {"ha", "crs"},
    {"ha-rebalance-on-start", "rebalance_on_start"},
    {"ha-auto-rebalance", "auto_rebalance"},
    {"ha-auto-rebalance-threshold", "threshold"},
    {"ha-auto-rebalance-hold-duration", "hold"},
    {"ha-auto-rebalance-margin", "margin"},
    {"ha-auto-rebalance-method", "method"},
};

bool vrms_sim_proxmox_is(const char *path)
{
	struct stat status;
	char name[PATH_BYTES];

	snprintf(name, sizeof(name), "%s/cmdlist", path);
	return stat(path, &status) == 0 && S_ISDIR(status.st_mode) && stat(name, &status) == 0;
}

static bool has_file(const struct vrms_sim_folder *folder, const char *file, char path[PATH_BYTES])
{
	struct stat status;

	snprintf(path, PATH_BYTES, "%s/%s", folder->path, file);
	return stat(path, &status) == 0 ? status.st_size > 0 : errno != ENOENT;
}

static int load(const struct vrms_sim_folder *folder, const char *file, bool is_needed,
		json_t **ret_json)
{
	char path[PATH_BYTES], *text VRMS_CLEANUP(vrms_freep) = NULL;
	bool is_list = strcmp(file, "cmdlist") == 0;
	json_error_t where;

	if (!has_file(folder, file, path) && !is_needed) {
		return 0;
	}
	int rc = vrms_text_read_some(path, FILE_BYTES_MAX, &text, folder->error);

	if (rc < 0) {
		return rc;
	}
	*ret_json = json_loads(text, 0, &where);
	if (*ret_json == NULL) {
		vrms_error_set(folder->error, -EINVAL, "%s:%d: %s", path, where.line, where.text);
		return vrms_utf8_explain(folder->error, -EINVAL, vrms_utf8_line(text, where.line),
					 true);
	}
	if (json_is_array(*ret_json) != is_list) {
		return vrms_error_set(folder->error, -EINVAL, "%s: a JSON %s is expected", path,
				      is_list ? "list" : "object");
	}
	return 0;
}

static int read_node(const struct vrms_sim_folder *folder, const char *name, json_t *status)
{
	static const char *const keys[] = {"cpus", "memory", "maxcpu", "maxmem"}; /* old and new */
	double size[2] = {0, 0};
	int node = vrms_sim_scenario_add_node(folder->scenario, name, folder->error), rc = node;

	for (size_t i = 0; i < VRMS_COUNT_OF(keys) && rc >= 0; i++) {
		rc = vrms_sim_proxmox_number(status, keys[i], &size[i % 2], folder->error);
	}
	if (rc < 0) {
		return vrms_error_wrap(folder->error, rc, "%s", name);
	}
	struct vrms_sim_node_spec *spec = &folder->scenario->node[node];

	spec->cores = size[0] > 0 ? (int64_t)ceil(size[0]) : spec->cores;
	spec->memory = size[1] > 0 ? (int64_t)size[1] : spec->memory;
	spec->off = strcmp(vrms_field_text(status, "power"), "on") != 0;
	vrms_sim_proxmox_note_others(folder, "hardware_status", status,
				     " power network cpus memory maxcpu maxmem ");
	if (!spec->off && strcmp(vrms_field_text(status, "network"), "off") == 0) {
		vrms_sim_proxmox_fault(folder, 0, VRMS_SIM_FAULT_ISOLATE, node, -1);
	}
	return 0;
}

static int read_nodes(const struct vrms_sim_folder *folder)
{
	int rc = 0;

	for (void *at = json_object_iter(folder->hardware); at != NULL && rc == 0;
	     at = json_object_iter_next(folder->hardware, at)) {
		rc = read_node(folder, json_object_iter_key(at), json_object_iter_value(at));
	}
	return rc;
}

static int read_crs(const struct vrms_sim_folder *folder, const char *key, const json_t *value)
{
	for (size_t i = 0; i < VRMS_COUNT_OF(crs_keys); i++) {
		char text[128];

		if (strcmp(crs_keys[i].theirs, key) != 0) {
			continue;
		}
		if (json_is_string(value)) {
			snprintf(text, sizeof(text), "proxmox.%s=%.60s", crs_keys[i].ours,
				 json_string_value(value));
		} else {
			snprintf(text, sizeof(text), "proxmox.%s=%g", crs_keys[i].ours,
				 json_is_true(value) ? 1 : json_number_value(value));
		}
		return vrms_sim_scenario_assign(folder->scenario, text, folder->error);
	}
	vrms_sim_scenario_note(folder->scenario, "datacenter.cfg: %s is not modelled", key);
	return 0;
}

static int read_datacenter(const struct vrms_sim_folder *folder)
{
	json_t *crs = json_object_get(folder->datacenter, "crs");
	int rc = 0;

	for (size_t i = 0; i < VRMS_COUNT_OF(world_settings) && rc == 0; i++) {
		rc = vrms_sim_scenario_assign(folder->scenario, world_settings[i], folder->error);
	}
	for (void *at = json_object_iter(crs); at != NULL && rc == 0;
	     at = json_object_iter_next(crs, at)) {
		rc = read_crs(folder, json_object_iter_key(at), json_object_iter_value(at));
	}
	vrms_sim_proxmox_note_others(folder, "datacenter.cfg", folder->datacenter, " crs ha ");
	return rc;
}

static int read_rules(const struct vrms_sim_folder *folder, const char *file)
{
	char path[PATH_BYTES], *text VRMS_CLEANUP(vrms_freep) = NULL;

	if (!has_file(folder, file, path)) {
		return 0;
	}
	int rc = vrms_text_read(path, FILE_BYTES_MAX, &text, NULL, folder->error);

	return rc < 0 ? rc : vrms_sim_proxmox_rules(folder, path, text);
}

int vrms_sim_proxmox_read(struct vrms_sim_scenario *scenario, const char *path, bool skip_bad,
			  struct vrms_error *error)
{
	struct vrms_sim_folder folder = {.scenario = scenario,
					 .path = path,
					 .skip_bad = skip_bad,
					 .error = error};
	const struct {
		const char *name;
		bool is_needed;
		json_t **json;
		int (*read)(const struct vrms_sim_folder *folder);
	} files[] = {
	    {"datacenter.cfg", false, &folder.datacenter, read_datacenter},
	    {"hardware_status", true, &folder.hardware, read_nodes},
	    {"static_service_stats", false, &folder.limits, NULL},
	    {"dynamic_service_stats", false, &folder.usage, NULL},
	    {"service_config", true, &folder.services, vrms_sim_proxmox_services},
	    {"manager_status", false, &folder.status, vrms_sim_proxmox_status},
	    {"cmdlist", true, &folder.rounds, vrms_sim_proxmox_commands},
	};
	int rc = 0;

	for (size_t i = 0; i < VRMS_COUNT_OF(files) && rc == 0; i++) {
		rc = load(&folder, files[i].name, files[i].is_needed, files[i].json);
		if (rc == 0 && files[i].read != NULL && (rc = files[i].read(&folder)) < 0) {
			vrms_error_wrap(error, rc, "%s/%s", path, files[i].name);
		}
	}
	rc = rc < 0 ? rc : read_rules(&folder, "rules_config");
	rc = rc < 0 ? rc : read_rules(&folder, "groups");
	for (size_t i = 0; i < VRMS_COUNT_OF(files); i++) {
		json_decref(*files[i].json);
	}
	return rc;
}
