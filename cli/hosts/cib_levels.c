/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/hosts/cib_levels.h"

#include <errno.h>
#include <fnmatch.h>
#include <sys/param.h>

#include "cli/setup/ids.h"
#include "cluster/devices.h"
#include "cluster/value.h"
#include "common/alloc.h"
#include "common/format.h"
#include "quorum/fencing/topology.h"

/* Returns the only device of that agent that is meant for `node` and not for `other`, or a negative
 * number. */
static int find_own(const struct vrms_cib *cib, const char *agent, int node, int other)
{
	int found = VRMS_CIB_NONE, count = 0;

	VRMS_EACH_RESOURCE (device, cib) {
		if (vrms_value_is(device->type, agent) &&
		    vrms_devices_can_fence(cib, device_at, node, VRMS_CIB_NONE) &&
		    !vrms_devices_can_fence(cib, device_at, other, VRMS_CIB_NONE)) {
			found = device_at;
			count++;
		}
	}
	return count == 1 ? found : VRMS_CIB_NONE;
}

/* Returns the new host's devices for a level, which the caller frees, or NULL.  If either host has
 * two devices of one agent, nothing shows which of them work only together.  "vrms setup" makes the
 * second opinion for a host's own device later. */
static char *translate(const struct vrms_cib *cib, int node, const xmlNode *level)
{
	char *copy VRMS_CLEANUP(vrms_freep) = vrms_xstrdup(vrms_xml_get(level, "devices") ?: "");
	char *devices VRMS_CLEANUP(vrms_freep) = NULL;
	int model = vrms_cib_find_node(cib, vrms_xml_get(level, "target"));

	for (char *rest = copy; rest != NULL;) {
		int device = vrms_cib_find_resource(cib, strsep(&rest, ","));

		if (!vrms_devices_can_fence(cib, device, node, VRMS_CIB_NONE)) {
			if (device < 0 || model < 0) {
				return NULL;
			}
			if (vrms_devices_is_verdict(cib, device)) {
				continue;
			}
			const char *agent = vrms_cib_resource(cib, device)->type;

			device = find_own(cib, agent, model, node) == device
				     ? find_own(cib, agent, node, model)
				     : VRMS_CIB_NONE;
		}
		if (device < 0) {
			return NULL;
		}
		vrms_xappendf(&devices, "%s%s", devices == NULL ? "" : ",",
			      vrms_cib_resource(cib, device)->id);
	}
	return VRMS_TAKE(devices);
}

/* The copy of a level that "vrms setup" has made keeps the prefix by which setup knows it. */
static void copy_level(struct vrms_host_edit *host, xmlNode *level, const char *devices)
{
	const char *index = vrms_xml_get(level, "index");
	const char *prefix = vrms_cib_edit_begins(level, VRMS_SETUP_LEVEL)   ? VRMS_SETUP_LEVEL
			     : vrms_cib_edit_begins(level, VRMS_SETUP_SPARE) ? VRMS_SETUP_SPARE
									     : "level-";

	vrms_xml_add(level->parent, "fencing-level", "id",
		     vrms_format("%s%s-%s", prefix, host->host, index).text, "target", host->host,
		     "index", index, "devices", devices, NULL);
	VRMS_HOST_CHANGE(host, "add the fencing level %s of %s: %s", index, host->host, devices);
}

/* Pacemaker ignores a device outside a host's levels, so each one that "vrms fence add" has made
 * for the host gets a further level.  Other devices may work only together, as two power supplies
 * do. */
static void add_own_levels(struct vrms_host_edit *host, xmlNode *topology, int index,
			   const char *used)
{
	static const char *const types[] = {"ipmi", "redfish", "libvirt"};

	for (size_t i = 0; i < VRMS_COUNT_OF(types); i++) {
		char *device VRMS_CLEANUP(vrms_freep) =
		    vrms_xasprintf("fence-%s-%s", types[i], host->host);

		if (vrms_cib_find_resource(host->cib, device) >= 0 &&
		    strstr(used, vrms_format(",%s,", device).text) == NULL) {
			index++;
			vrms_xml_add(topology, "fencing-level", "id",
				     vrms_format("level-%s-%d", host->host, index).text, "target",
				     host->host, "index", vrms_format("%d", index).text, "devices",
				     device, NULL);
			VRMS_HOST_CHANGE(host, "add the fencing level %d of %s: %s", index,
					 host->host, device);
		}
	}
}

void vrms_cib_levels_limit_controllers(struct vrms_host_edit *host, const struct vrms_cib *cib)
{
	static const char *const params[][2] = {{"pcmk_off_timeout", "20s"},
						{"pcmk_reboot_timeout", "20s"},
						{"pcmk_action_limit", "-1"}};

	VRMS_XML_FOR_EACH (at, vrms_xml_child(host->edit.configuration, "resources"), "primitive") {
		const char *id = vrms_xml_get(at, "id") ?: "";
		int node = fnmatch(VRMS_DEVICES_CONTROLLER_IDS, id, FNM_EXTMATCH) != 0
			       ? VRMS_CIB_NONE
			       : vrms_cib_find_node(cib, strchr(id + strlen("fence-"), '-') + 1);

		for (size_t i = 0; node >= 0 && i < VRMS_COUNT_OF(params); i++) {
			if (vrms_cib_node(cib, node)->kind == VRMS_CIB_NODE_MEMBER &&
			    vrms_cib_edit_find_pair(at, "instance_attributes", params[i][0]) ==
				NULL) {
				vrms_cib_edit_pair(&host->edit, at, "instance_attributes",
						   params[i][0], params[i][1]);
				VRMS_HOST_CHANGE(host, "%s: set %s=%s", id, params[i][0],
						 params[i][1]);
			}
		}
	}
}

int vrms_cib_levels_add(struct vrms_host_edit *host, struct vrms_error *error)
{
	xmlNode *topology = vrms_xml_child(host->edit.configuration, "fencing-topology");
	struct vrms_cib *cib VRMS_CLEANUP(vrms_cib_freep) = NULL;
	const char *model = NULL;

	if (vrms_xml_find(topology, "fencing-level", "target", host->host) != NULL) {
		return 0;
	}
	int rc = vrms_cib_from_tree(host->edit.root, "CIB", &cib, error);

	if (rc < 0) {
		return rc;
	}
	int node = vrms_cib_find_node(cib, host->host), last = 0;
	char *used VRMS_CLEANUP(vrms_freep) = vrms_xstrdup(",");
	bool are_from_setup = true;

	VRMS_XML_FOR_EACH (level, topology, "fencing-level") {
		model = model ?: vrms_xml_get(level, "target");
		char *devices VRMS_CLEANUP(vrms_freep) =
		    vrms_xml_has(level, "target", model) ? translate(cib, node, level) : NULL;

		if (devices != NULL) {
			copy_level(host, level, devices);
			vrms_xappendf(&used, "%s,", devices);
			last = MAX(last, (int)vrms_value_number(vrms_xml_get(level, "index"), 0));
			are_from_setup &= vrms_cib_edit_begins(level, VRMS_SETUP_PREFIX);
		}
	}
	if (!are_from_setup) { /* "vrms setup" completes its own levels */
		add_own_levels(host, topology, last, used);
	}
	if (strstr(used, "," VRMS_SBD_RESOURCE ",") != NULL ||
	    strstr(used, "," VRMS_SAN_RESOURCE ",") != NULL) {
		vrms_cib_levels_limit_controllers(host, cib);
	}
	return 0;
}

static bool has_same_target(const xmlNode *level, const xmlNode *other)
{
	static const char *const names[] = {"target", "target-pattern", "target-attribute",
					    "target-value"};

	for (size_t i = 0; i < VRMS_COUNT_OF(names); i++) {
		if (strcmp(vrms_xml_get(level, names[i]) ?: "",
			   vrms_xml_get(other, names[i]) ?: "") != 0) {
			return false;
		}
	}
	return true;
}

/* Makes the device the last level of the target that `model` has.  "vrms setup --undo" has to
 * remove the new level together with those of setup, or it would be the host's only one. */
static int append_level(struct vrms_host_edit *host, const char *device, xmlNode *model,
			struct vrms_error *error)
{
	const char *target = vrms_xml_get(model, "target"), *id = vrms_xml_get(model, "id");
	const char *prefix = VRMS_SETUP_LEVEL;
	int index = 0;

	VRMS_XML_FOR_EACH (level, model->parent, "fencing-level") {
		if (!has_same_target(level, model)) {
			continue;
		}
		if (fnmatch(vrms_format("?(*,)%s?(,*)", device).text,
			    vrms_xml_get(level, "devices") ?: "", FNM_EXTMATCH) == 0) {
			return 0;
		}
		index = MAX(index, (int)vrms_value_number(vrms_xml_get(level, "index"), 0) + 1);
		prefix = vrms_cib_edit_begins(level, VRMS_SETUP_PREFIX) ? prefix : "level-";
	}
	if (index > VRMS_TOPOLOGY_LEVELS_MAX) {
		return vrms_error_set(
		    error, -ERANGE,
		    "no fencing level is left for %s after those of %s: give them lower numbers",
		    device, target ?: id);
	}
	xmlNode *level = xmlAddChild(model->parent, VRMS_ALLOCATED(xmlCopyNode(model, 1)));

	vrms_xml_set(level, "id", vrms_format("%s%s-%d", prefix, target ?: id, index).text);
	vrms_xml_set(level, "index", vrms_format("%d", index).text);
	vrms_xml_set(level, "devices", device);
	VRMS_HOST_CHANGE(host, "add the fencing level %d of %s%s", index,
			 target == NULL ? "the hosts of " : "", target ?: id);
	return 0;
}

int vrms_cib_levels_append(struct vrms_host_edit *host, const char *device, const char *target,
			   struct vrms_error *error)
{
	xmlNode *topology = vrms_xml_child(host->edit.configuration, "fencing-topology");
	int rc = 0;

	VRMS_XML_FOR_EACH (level, topology, "fencing-level") {
		if (rc == 0 &&
		    (target == NULL || vrms_value_is(vrms_xml_get(level, "target"), target))) {
			rc = append_level(host, device, level, error);
		}
	}
	return rc;
}
