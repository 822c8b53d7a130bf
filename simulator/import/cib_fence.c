/* cib_fence.c - converts the fence devices of a CIB to those of a scenario.
 *
 * Devices of the same kind and level are merged into one.  Settings that differ from target to
 * target are stored with the nodes.  Source: pacemaker-fenced(7).
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#include <errno.h>
#include <fnmatch.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "common/parse.h"
#include "common/word_list.h"
#include "common/xml.h"
#include "simulator/import/cluster_import.h"
#include "simulator/scenario/settings.h"

struct import {
	struct vrms_sim_scenario *scenario;
	const struct vrms_cib *cib;
	int64_t first_level; /* the lowest level that has a fence device */
	struct vrms_error *error;
};

/* Maps fence agents to the kinds of devices that the simulator models.  The last row matches all
 * others. */
static const struct {
	const char *pattern;
	enum vrms_sim_device_kind kind;
} agents[] = {
    {"fence_vrms_verdict", VRMS_SIM_DEVICE_VERDICT},
    {"fence_ipmi*", VRMS_SIM_DEVICE_IPMI},
    {"fence_ilo*", VRMS_SIM_DEVICE_IPMI},
    {"fence_idrac*", VRMS_SIM_DEVICE_IPMI},
    {"fence_drac*", VRMS_SIM_DEVICE_IPMI},
    {"fence_imm*", VRMS_SIM_DEVICE_IPMI},
    {"fence_redfish*", VRMS_SIM_DEVICE_IPMI},
    {"external/ipmi", VRMS_SIM_DEVICE_IPMI},
    {"fence_scsi*", VRMS_SIM_DEVICE_SCSI},
    {"fence_mpath*", VRMS_SIM_DEVICE_SCSI},
    {"fence_vrms_scsi*", VRMS_SIM_DEVICE_SCSI},
    {"fence_sbd*", VRMS_SIM_DEVICE_SBD},
    {"external/sbd", VRMS_SIM_DEVICE_SBD},
    {"*", VRMS_SIM_DEVICE_PDU},
};

static enum vrms_sim_device_kind kind_of(const char *type)
{
	size_t row = 0;

	while (fnmatch(agents[row].pattern, type, 0) != 0) {
		row++;
	}
	return agents[row].kind;
}

/* Returns the fencing level that names the device, or 1 if no level does. */
static int64_t level_of(const struct import *import, const char *device)
{
	const xmlNode *topology = vrms_cib_section(import->cib, "fencing-topology");

	VRMS_XML_FOR_EACH (at, topology, "fencing-level") {
		int64_t level = strtol(vrms_xml_get(at, "index") ?: "", NULL, 10);
		const char *devices = vrms_xml_get(at, "devices") ?: "";

		if (level > 0 && vrms_text_has_word(devices, ", ", device)) {
			return level;
		}
	}
	return 1;
}

static const char *parameter(const struct import *import, int resource, const char *name)
{
	return vrms_cib_param(import->cib, resource, VRMS_CIB_NONE, name);
}

/* Finds a host in a list such as "a b", "a,b" or "a:1;b:2".  Returns the text behind its name, or
 * NULL. */
static const char *find_host(const char *list, const char *host)
{
	static const char between[] = ",; \t";
	size_t length = strlen(host);

	for (const char *at = list; at != NULL && *at != '\0'; at += strcspn(at, between)) {
		at += strspn(at, between);
		if (strcspn(at, ",; \t:=") == length && strncasecmp(at, host, length) == 0) {
			return at + length;
		}
	}
	return NULL;
}

static bool names_targets(const struct import *import, int resource)
{
	const char *check = parameter(import, resource, "pcmk_host_check");

	return (check == NULL || strcmp(check, "static-list") == 0) &&
	       (parameter(import, resource, "pcmk_host_list") != NULL ||
		parameter(import, resource, "pcmk_host_map") != NULL);
}

static bool fences(const struct import *import, int resource, const char *host)
{
	return !names_targets(import, resource) ||
	       find_host(parameter(import, resource, "pcmk_host_list"), host) != NULL ||
	       find_host(parameter(import, resource, "pcmk_host_map"), host) != NULL;
}

/* Reads a time such as "10s", or the host's own from a list such as "kvm1:10s;kvm2:0s".  If the
 * parameter is not set, the output is left unchanged. */
static int read_time(const struct import *import, int resource, const char *name, const char *host,
		     int64_t *ret_us)
{
	const char *value = parameter(import, resource, name);
	char text[64];

	if (value != NULL && host != NULL && strchr(value, ':') != NULL) {
		value = find_host(value, host);
		if (value == NULL || value[0] != ':') {
			return 0;
		}
		snprintf(text, sizeof(text), "%.*s", (int)strcspn(value + 1, "; \t"), value + 1);
		value = text;
	}
	int rc = value == NULL ? 0 : vrms_duration_us_parse(value, ret_us, import->error);

	if (rc < 0) {
		return vrms_error_wrap(import->error, rc, "%s", name);
	}
	return 0;
}

/* Marks the nodes that the device can fence.  The delay for each is the sum of the fencer's
 * pcmk_delay_base and the agent's own delay. */
static int read_targets(const struct import *import, int resource, struct vrms_sim_device *device)
{
	const char *base = parameter(import, resource, "pcmk_delay_base");
	bool is_own =
	    names_targets(import, resource) || (base != NULL && strchr(base, ':') != NULL);
	int64_t agent_us = 0, most_us = 0;
	int rc = read_time(import, resource, "delay", NULL, &agent_us);

	if (rc < 0) {
		return rc;
	}
	rc = read_time(import, resource, "pcmk_delay_max", NULL, &most_us);
	for (int i = 0; i < import->scenario->node_count && rc == 0; i++) {
		struct vrms_sim_node_spec *node = &import->scenario->node[i];
		int64_t *delay_us = is_own && device->level == import->first_level
					? &node->fence_delay_us
					: &device->delay_us;
		int64_t base_us = 0;

		if (!fences(import, resource, node->name)) {
			continue;
		}
		node->fenceable |= device->kind != VRMS_SIM_DEVICE_VERDICT;
		rc = read_time(import, resource, "pcmk_delay_base", node->name, &base_us);
		*delay_us = MAX(*delay_us, base_us + agent_us);
		/* pcmk_delay_max limits the sum of the base and the random part. */
		device->delay_random_us = MAX(device->delay_random_us, most_us - base_us);
	}
	if (is_own && device->delay_us > 0) {
		vrms_sim_scenario_note(
		    import->scenario,
		    "%s: behind the first level the longest delay counts for all hosts",
		    device->name);
	}
	if (device->kind == VRMS_SIM_DEVICE_VERDICT &&
	    device->delay_us + device->delay_random_us > 0) {
		vrms_sim_scenario_note(import->scenario,
				       "%s: a delay of the verdict for all hosts is not modelled",
				       device->name);
	}
	return rc;
}

static void take_longer(const struct import *import, const char *device, const char *what,
			int64_t *own_us, int64_t other_us)
{
	if (*own_us != other_us) {
		vrms_sim_scenario_note(import->scenario,
				       "%s stands for all devices of its kind and level: the "
				       "longest %s counts for all hosts",
				       device, what);
	}
	*own_us = MAX(*own_us, other_us);
}

static int add_device(const struct import *import, const struct vrms_sim_device *device)
{
	struct vrms_sim_scenario *scenario = import->scenario;

	for (int i = 0; i < scenario->device_count; i++) {
		struct vrms_sim_device *own = &scenario->device[i];

		if (own->kind == device->kind && own->level == device->level) {
			take_longer(import, own->name, "delay", &own->delay_us, device->delay_us);
			take_longer(import, own->name, "random delay", &own->delay_random_us,
				    device->delay_random_us);
			take_longer(import, own->name, "time-out", &own->timeout_us,
				    device->timeout_us);
			return 0;
		}
	}
	if (scenario->device_count == VRMS_SIM_DEVICES_MAX) {
		return vrms_error_set(import->error, -ENOSPC, "more than %d kinds of devices",
				      VRMS_SIM_DEVICES_MAX);
	}
	scenario->device[scenario->device_count++] = *device;
	return 0;
}

static struct vrms_sim_device new_device(const char *name, enum vrms_sim_device_kind kind)
{
	struct vrms_sim_device device = {0};

	vrms_params_default(vrms_sim_device_table.rows, vrms_sim_device_table.count, &device);
	snprintf(device.name, sizeof(device.name), "%s", name);
	device.kind = (int)kind;
	return device;
}

static int read_device(const struct import *import, int resource)
{
	const struct vrms_cib_resource *from = vrms_cib_resource(import->cib, resource);
	struct vrms_sim_device device = new_device(from->id, kind_of(from->type ?: ""));
	int rc = read_time(import, resource, "pcmk_reboot_timeout", NULL, &device.timeout_us);

	if (rc < 0) {
		return rc;
	}
	rc = read_time(import, resource, "pcmk_off_timeout", NULL, &device.timeout_us);
	if (rc < 0) {
		return rc;
	}
	device.level = level_of(import, from->id);
	import->scenario->settings.vrmsd |= device.kind == VRMS_SIM_DEVICE_VERDICT;
	if (vrms_cib_is_stopped(import->cib, resource)) {
		vrms_sim_scenario_note(import->scenario, "%s is stopped and fences nobody",
				       from->id);
		return add_device(import, &device);
	}
	rc = read_targets(import, resource, &device);
	return rc < 0 ? rc : add_device(import, &device);
}

static bool is_device(const struct vrms_cib_resource *resource)
{
	return resource->kind == VRMS_CIB_PRIMITIVE && vrms_text_is(resource->class, "stonith");
}

/* Handles stonith-watchdog-timeout and the nodes without a device.  In a cluster without any
 * device, Pacemaker waits until a lost host's watchdog has reset it. */
static int read_rest(const struct import *import)
{
	struct vrms_sim_scenario *scenario = import->scenario;
	const char *timeout = vrms_cib_property(import->cib, "stonith-watchdog-timeout");
	struct vrms_sim_device device = new_device("watchdog", VRMS_SIM_DEVICE_SBD);
	bool has_watchdog = timeout != NULL &&
			    vrms_duration_us_parse(timeout, &device.time_us, NULL) == 0 &&
			    device.time_us > 0;

	for (int i = 0; i < scenario->node_count; i++) {
		scenario->node[i].fenceable |= scenario->device_count == 0 || has_watchdog;
		if (!scenario->node[i].fenceable) {
			vrms_sim_scenario_note(scenario, "no fence device has %s in its list",
					       scenario->node[i].name);
		}
	}
	if (has_watchdog && scenario->device_count == 0) {
		return add_device(import, &device);
	}
	if (timeout != NULL && device.time_us > 0) {
		vrms_sim_scenario_note(scenario, "stonith-watchdog-timeout=%s is not modelled",
				       timeout);
	}
	if (scenario->device_count == 0 && scenario->settings.stonith) {
		vrms_sim_scenario_note(scenario, "the CIB has no fence device: a power switch is "
						 "assumed; without one Pacemaker recovers nothing");
	}
	return 0;
}

int vrms_sim_cib_fencing(struct vrms_sim_scenario *scenario, const struct vrms_cib *cib,
			 const char *path, struct vrms_error *error)
{
	struct import import = {.scenario = scenario,
				.cib = cib,
				.first_level = INT64_MAX,
				.error = error};

	for (int i = 0; i < scenario->node_count; i++) {
		scenario->node[i].fenceable = false;
	}
	for (int i = 0; i < vrms_cib_resource_count(cib); i++) {
		const struct vrms_cib_resource *resource = vrms_cib_resource(cib, i);

		if (is_device(resource) && level_of(&import, resource->id) < import.first_level) {
			import.first_level = level_of(&import, resource->id);
		}
	}
	for (int i = 0; i < vrms_cib_resource_count(cib); i++) {
		int rc = is_device(vrms_cib_resource(cib, i)) ? read_device(&import, i) : 0;

		if (rc < 0) {
			return vrms_error_wrap(error, rc, "%s:%d", path,
					       vrms_cib_resource(cib, i)->line);
		}
	}
	return read_rest(&import);
}
