/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "cli/doctor/fenceable.h"

#include <fnmatch.h>
#include <stdio.h>
#include <string.h>

#include "cluster/devices.h"
#include "cluster/value.h"
#include "common/xml.h"
#include "pacemaker/cib_allowed.h"

static struct vrms_obstacle obstacle_of(enum vrms_obstacle_kind kind, const char *device)
{
	struct vrms_obstacle obstacle = {.kind = kind};

	snprintf(obstacle.device, sizeof(obstacle.device), "%s", device);
	return obstacle;
}

/* These devices log in to the host, run on it, or wait for a message of its crash kernel. */
static bool needs_host(const struct vrms_cib *cib, int device)
{
	return fnmatch("@(fence_kdump|external/kdumpcheck|external/ssh|ssh|suicide)",
		       vrms_cib_resource(cib, device)->type, FNM_EXTMATCH) == 0;
}

const char *vrms_fence_idle_action(const struct vrms_cib *cib, int device)
{
	static const char *const wanted[] = {"reboot", "off"};

	for (size_t i = 0; i < VRMS_COUNT_OF(wanted); i++) {
		const char *action = vrms_devices_action(cib, device, wanted[i]);

		if (fnmatch("@(status|monitor|metadata|list|on)", action, FNM_EXTMATCH) == 0) {
			return action;
		}
	}
	return NULL;
}

/* sbd's agents write a message to the disk and report success after a fixed time, even if no daemon
 * reads it.  The designated controller sets have-watchdog to whether sbd runs beside it
 * (do_dc_takeover() in controld_election.c). */
static bool is_ineffective(const struct vrms_cib *cib, int device)
{
	return vrms_devices_is_dummy(cib, device) || vrms_fence_idle_action(cib, device) != NULL ||
	       (vrms_devices_is_sbd(cib, device) &&
		!vrms_cib_is_true(vrms_cib_property(cib, "have-watchdog"), true));
}

static int count_others(const struct vrms_cib *cib, int node, bool only_online)
{
	int count = 0;

	VRMS_EACH_NODE (other, cib) {
		count += other_at != node && other->kind == VRMS_CIB_NODE_MEMBER &&
			 (other->is_online || !only_online);
	}
	return count;
}

/* A host's fencer has each device whose location score on that host is not negative.  It does not
 * matter where the device is started, nor whether the host is in standby (cib_device_update() in
 * pacemaker-fenced.c).  While all other hosts are offline nobody could take the VMs over, so then
 * only the configuration counts. */
static enum vrms_obstacle_kind find_executor(const struct vrms_cib *cib, int node, int device)
{
	bool needs_online = count_others(cib, node, true) > 0;
	enum vrms_obstacle_kind kind = VRMS_OBSTACLE_OTHER_HOSTS;

	VRMS_EACH_NODE (other, cib) {
		if (other_at == node || other->kind != VRMS_CIB_NODE_MEMBER ||
		    !vrms_devices_can_fence(cib, device, node, other_at)) {
			continue;
		}
		if ((needs_online && !other->is_online) ||
		    vrms_cib_location_score(cib, device, other_at) < 0) {
			kind = kind == VRMS_OBSTACLE_FAILED ? kind : VRMS_OBSTACLE_BANNED;
		} else if (vrms_cib_is_barred(cib, device, other_at) &&
			   !vrms_devices_is_verdict(cib, device)) {
			/* A second opinion that cannot read the heartbeats lets the fence go on. */
			kind = VRMS_OBSTACLE_FAILED;
		} else {
			return VRMS_OBSTACLE_NONE;
		}
	}
	return kind;
}

enum vrms_obstacle_kind vrms_fence_device_obstacle(const struct vrms_cib *cib, int node,
						   const json_t *listed, int device)
{
	if (!vrms_devices_is_enabled(cib, device)) {
		return vrms_cib_is_stopped(cib, device) ? VRMS_OBSTACLE_STOPPED
							: VRMS_OBSTACLE_MISSING;
	}
	/* The watchdog runs on the host itself, and so does any device of a single host. */
	if (vrms_devices_is_watchdog(cib, device) || count_others(cib, node, false) == 0) {
		return vrms_devices_can_fence(cib, device, node, node) ? VRMS_OBSTACLE_NONE
								       : VRMS_OBSTACLE_OTHER_HOSTS;
	}
	enum vrms_obstacle_kind kind = find_executor(cib, node, device);

	if (kind != VRMS_OBSTACLE_NONE || vrms_devices_is_verdict(cib, device)) {
		return kind;
	}
	if (listed != NULL && !vrms_field_has(listed, vrms_cib_resource(cib, device)->id)) {
		return VRMS_OBSTACLE_OTHER_HOSTS;
	}
	/* meatware writes a message to the log and waits for meatclient(8). */
	bool is_manual = vrms_value_is(vrms_cib_resource(cib, device)->type, "meatware");

	return is_ineffective(cib, device) ? VRMS_OBSTACLE_DUMMY
	       : needs_host(cib, device)   ? VRMS_OBSTACLE_NEEDS_HOST
	       : is_manual                 ? VRMS_OBSTACLE_MANUAL
					   : VRMS_OBSTACLE_NONE;
}

struct vrms_obstacle vrms_fence_level_obstacle(const struct vrms_cib *cib, int node,
					       const json_t *listed,
					       const struct vrms_topology_level *level)
{
	bool switches_off = level->has_watchdog || level->unknown[0] != '\0';
	const char *dummy = NULL;

	if (level->unknown[0] != '\0' && !vrms_field_has(listed, level->unknown)) {
		return obstacle_of(VRMS_OBSTACLE_MISSING, level->unknown);
	}
	if (level->has_watchdog && !vrms_devices_has_watchdog(cib)) {
		return obstacle_of(VRMS_OBSTACLE_MISSING, "watchdog");
	}
	for (int i = 0; i < level->device_count; i++) {
		int device = level->devices[i];
		const char *id = vrms_cib_resource(cib, device)->id;
		enum vrms_obstacle_kind kind =
		    vrms_fence_device_obstacle(cib, node, listed, device);

		if (kind == VRMS_OBSTACLE_DUMMY) {
			dummy = id;
		} else if (kind != VRMS_OBSTACLE_NONE) {
			return obstacle_of(kind, id);
		} else if (!vrms_devices_is_verdict(cib, device)) {
			switches_off = true;
		} else if (vrms_topology_check_cib(cib, vrms_cib_node(cib, node)->name,
						   VRMS_DEVICES_VERDICT, NULL) < 0) {
			return obstacle_of(VRMS_OBSTACLE_ALONE, id);
		}
	}
	return switches_off    ? obstacle_of(VRMS_OBSTACLE_NONE, "")
	       : dummy != NULL ? obstacle_of(VRMS_OBSTACLE_DUMMY, dummy)
			       : obstacle_of(VRMS_OBSTACLE_NOT_LISTED, "");
}

/* Pacemaker tries one way after the other, so one that works is enough.  A dummy outweighs it,
 * because the dummy succeeds whenever it is tried. */
static void weigh(struct vrms_obstacle *answer, struct vrms_obstacle way)
{
	if (answer->kind != VRMS_OBSTACLE_DUMMY &&
	    (answer->kind == VRMS_OBSTACLE_NOT_LISTED || way.kind == VRMS_OBSTACLE_NONE ||
	     way.kind == VRMS_OBSTACLE_DUMMY)) {
		*answer = way;
	}
}

bool vrms_fence_is_in_levels(const struct vrms_topology_level *levels, int count, int device)
{
	for (int i = 0; i < count; i++) {
		for (int k = 0; k < levels[i].device_count; k++) {
			if (levels[i].devices[k] == device) {
				return true;
			}
		}
	}
	return false;
}

static bool has_same_target(const xmlNode *one, const xmlNode *other)
{
	static const char *const keys[] = {"target-pattern", "target-attribute", "target-value"};

	for (size_t i = 0; i < VRMS_COUNT_OF(keys); i++) {
		if (strcmp(vrms_xml_get(one, keys[i]) ?: "", vrms_xml_get(other, keys[i]) ?: "") !=
		    0) {
			return false;
		}
	}
	return true;
}

/* Where several patterns or attributes match a host, the fencer uses only the levels of the one
 * that comes first in a hash table (find_topology_for_host()).  So each needs a level that works.
 */
static struct vrms_obstacle find_overlap(const struct vrms_cib *cib, int node, const json_t *listed,
					 const struct vrms_topology_level *levels, int count)
{
	for (int i = 0; i < count; i++) {
		bool works = false;

		for (int k = 0; k < count && !works; k++) {
			works = has_same_target(levels[i].element, levels[k].element) &&
				vrms_fence_level_obstacle(cib, node, listed, &levels[k]).kind ==
				    VRMS_OBSTACLE_NONE;
		}
		if (!works) {
			return obstacle_of(VRMS_OBSTACLE_OVERLAP,
					   vrms_xml_get(levels[i].element, "id") ?: "");
		}
	}
	return obstacle_of(VRMS_OBSTACLE_NONE, "");
}

struct vrms_obstacle vrms_fence_obstacle(const struct vrms_cib *cib, int node, const json_t *listed)
{
	struct vrms_topology_level levels[VRMS_TOPOLOGY_LEVELS_MAX];
	int count = vrms_topology_levels(cib, vrms_cib_node(cib, node)->name, levels);
	struct vrms_obstacle answer = {.kind = VRMS_OBSTACLE_NOT_LISTED};

	if (!vrms_devices_exist(cib) && !vrms_devices_has_watchdog(cib)) {
		return obstacle_of(VRMS_OBSTACLE_NO_DEVICE, "");
	}
	if (count == 0 && vrms_devices_of(cib, node).by_watchdog) {
		answer.kind = VRMS_OBSTACLE_NONE;
	}
	for (int i = 0; i < count; i++) {
		weigh(&answer, vrms_fence_level_obstacle(cib, node, listed, &levels[i]));
	}
	for (int i = 0; count == 0 && i < vrms_cib_resource_count(cib); i++) {
		enum vrms_obstacle_kind kind =
		    vrms_devices_is_real(cib, i) ? vrms_fence_device_obstacle(cib, node, listed, i)
						 : VRMS_OBSTACLE_OTHER_HOSTS;

		if (kind != VRMS_OBSTACLE_OTHER_HOSTS) {
			weigh(&answer, obstacle_of(kind, vrms_cib_resource(cib, i)->id));
		}
	}
	return answer.kind == VRMS_OBSTACLE_NONE ? find_overlap(cib, node, listed, levels, count)
						 : answer;
}

/* Returns true if the device is a controller on the host's board, or needs the host's own kernel.
 */
static bool dies_with_host(const struct vrms_cib *cib, int device)
{
	return fnmatch("@(*@(ipmi|drac|ilo|redfish|_imm|_amt|_rsa|_rsb|kdump)*|?(external/)ssh)",
		       vrms_cib_resource(cib, device)->type, FNM_EXTMATCH) == 0;
}

bool vrms_fence_has_only(const struct vrms_cib *cib, int node,
			 bool (*is_such)(const struct vrms_cib *, int))
{
	struct vrms_devices devices = vrms_devices_of(cib, node);

	for (int i = 0; i < devices.count; i++) {
		if (!is_such(cib, devices.rows[i])) {
			return false;
		}
	}
	return devices.count > 0 && !devices.by_watchdog;
}

bool vrms_fence_needs_power(const struct vrms_cib *cib, int node)
{
	return vrms_fence_has_only(cib, node, dies_with_host);
}
