/* fenceable.h - answers whether a host can really be fenced now.
 *
 * A host can be fenced if one of its fencing levels works, or one device where it has no levels.  A
 * device works if it exists, is meant for the host, may run on another host that is online, has not
 * failed there, and can cut off a host that is dead.  In addition, no level may succeed without
 * switching anything off.  Whether Pacemaker asks for fences at all is vrms_devices_are_on().
 * Nothing here does I/O.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_DOCTOR_FENCEABLE_H
#define VRMS_CLI_DOCTOR_FENCEABLE_H

#include <jansson.h>

#include "quorum/fencing/topology.h"

enum vrms_obstacle_kind {
	VRMS_OBSTACLE_NONE,
	VRMS_OBSTACLE_NO_DEVICE,   /* the cluster has no enabled device and no watchdog */
	VRMS_OBSTACLE_NOT_LISTED,  /* the host has no levels, and no device is meant for it */
	VRMS_OBSTACLE_MISSING,     /* a level names a device that does not exist */
	VRMS_OBSTACLE_STOPPED,     /* the device has target-role=Stopped */
	VRMS_OBSTACLE_OTHER_HOSTS, /* a level names a device that is not meant for the host */
	VRMS_OBSTACLE_BANNED,      /* no other host that is online may run the device */
	VRMS_OBSTACLE_FAILED,      /* the device has failed on all hosts that may run it */
	VRMS_OBSTACLE_NEEDS_HOST,  /* the device needs the host's own kernel */
	VRMS_OBSTACLE_MANUAL,      /* the device waits for an administrator */
	VRMS_OBSTACLE_ALONE,       /* a second opinion refuses, because it is alone in a level */
	VRMS_OBSTACLE_OVERLAP,     /* of several targets that match, one has no level that works */
	VRMS_OBSTACLE_DUMMY,       /* the device reports success and switches nothing off */
};

struct vrms_obstacle {
	enum vrms_obstacle_kind kind;
	char device[VRMS_TOPOLOGY_NAME_BYTES]; /* or a level's id; "" for no single device */
};

/* Returns what keeps the host from being fenced.  `listed` is the host's member of the fact
 * "fencers", which has the devices that the running fencer offers for it, or NULL. */
struct vrms_obstacle vrms_fence_obstacle(const struct vrms_cib *cib, int node,
					 const json_t *listed);

/* The same for one of the host's levels, and for one resource. */
struct vrms_obstacle vrms_fence_level_obstacle(const struct vrms_cib *cib, int node,
					       const json_t *listed,
					       const struct vrms_topology_level *level);
enum vrms_obstacle_kind vrms_fence_device_obstacle(const struct vrms_cib *cib, int node,
						   const json_t *listed, int device);

/* Returns true if one of the levels names the device. */
bool vrms_fence_is_in_levels(const struct vrms_topology_level *levels, int count, int device);

/* Returns the action, such as "status", that the device's parameters put in the place of a fence
 * and that switches nothing off, or NULL. */
const char *vrms_fence_idle_action(const struct vrms_cib *cib, int device);

/* Returns true if the host has fence devices, all of them satisfy the predicate, and no watchdog
 * fences it. */
bool vrms_fence_has_only(const struct vrms_cib *cib, int node,
			 bool (*is_such)(const struct vrms_cib *, int));

/* Returns true if all of the host's fence devices lose their power with it. */
bool vrms_fence_needs_power(const struct vrms_cib *cib, int node);

#endif
