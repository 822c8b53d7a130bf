/* devices.h - finds out from a CIB which fence devices can fence a host.
 *
 * The doctor, "vrms setup" and "vrms fence test" must agree about that, and about the node
 * attribute that records the last fence test.  Nothing here does I/O.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLUSTER_DEVICES_H
#define VRMS_CLUSTER_DEVICES_H

#include "pacemaker/cib.h"

#define VRMS_DEVICES_VERDICT "fence_vrms_verdict"

/* "vrms fence test" writes this node attribute.  After a successful test its value is
 * "SECONDS_SINCE_1970 DIGEST MILLISECONDS". */
#define VRMS_DEVICES_TESTED "vrms-fence-tested"
#define VRMS_DEVICES_BEGUN  "begun"  /* its value until the test has ended well */
#define VRMS_DEVICES_MISSED "missed" /* the device reported success, and the host ran on */
/* "vrms node add" writes this word and the time, because earlier fences have hit another machine.
 */
#define VRMS_DEVICES_ADDED "added"

enum { VRMS_DEVICES_MAX = 64, VRMS_DEVICES_TIMEOUT_MS = 60000 /* stonith-timeout's default */ };

/* Returns true if the device is enabled and meant for the host.  That is so unless pcmk_host_list,
 * pcmk_host_map, or the parameter by which a plugin such as external/ipmi names its hosts leaves
 * the host out.  `from` is the node for which rules are evaluated, or VRMS_CIB_NONE. */
bool vrms_devices_can_fence(const struct vrms_cib *cib, int device, int node, int from);

/* Returns true if the CIB has the list of the device's hosts.  Otherwise the fencer asks the agent,
 * and only the fact "fencers" of the running cluster shows its answer. */
bool vrms_devices_has_host_list(const struct vrms_cib *cib, int device);

/* The devices that are configured to fence a host.  If the host has fencing levels, these are the
 * devices of each level whose devices all exist and are meant for it.  Otherwise they are all
 * devices that are meant for it.  A second opinion does not count as a device.  Whether a fence
 * would succeed now is the question of cli/doctor/fenceable.h. */
struct vrms_devices {
	int rows[VRMS_DEVICES_MAX];
	int count;
	bool by_watchdog;     /* sbd's watchdog fences the host, alone or in one of its levels */
	bool asks_first;      /* the host has levels, and each begins with a second opinion */
	bool has_empty_level; /* a level consists of a second opinion alone */
};
struct vrms_devices vrms_devices_of(const struct vrms_cib *cib, int node);

bool vrms_devices_is_enabled(const struct vrms_cib *cib,
			     int resource); /* of class stonith, not stopped */
bool vrms_devices_is_storage(const struct vrms_cib *cib,
			     int resource); /* it does not cut the power */
bool vrms_devices_unfences(const struct vrms_cib *cib, int resource);    /* provides=unfencing */
bool vrms_devices_is_verdict(const struct vrms_cib *cib, int resource);  /* a second opinion */
bool vrms_devices_is_watchdog(const struct vrms_cib *cib, int resource); /* fence_watchdog */
bool vrms_devices_is_sbd(const struct vrms_cib *cib, int resource);      /* enabled, and of sbd */
bool vrms_devices_is_real(const struct vrms_cib *cib,
			  int resource);             /* enabled, and no second opinion */
bool vrms_devices_exist(const struct vrms_cib *cib); /* some device is real in that sense */
bool vrms_devices_has_watchdog(const struct vrms_cib *cib);

/* Returns true if sbd runs.  The DC sets have-watchdog to that (Pacemaker Explained, "Cluster
 * Options"). */
bool vrms_devices_has_sbd(const struct vrms_cib *cib);

/* This pattern for FNM_EXTMATCH matches the ids that "vrms fence add" gives to controllers. */
#define VRMS_DEVICES_CONTROLLER_IDS "fence-@(ipmi|redfish)-*"

/* Returns true if sbd runs, and no fence device uses a disk of it. */
bool vrms_devices_has_diskless_sbd(const struct vrms_cib *cib);
bool vrms_devices_are_on(const struct vrms_cib *cib); /* stonith-enabled */

/* Returns true if the device's agent reports success without cutting the host off. */
bool vrms_devices_is_dummy(const struct vrms_cib *cib, int device);

/* Returns what the agent is asked when the fencer wants the action "off" or "reboot". */
const char *vrms_devices_action(const struct vrms_cib *cib, int device, const char *action);

/* Returns the host name or IP address at which the node reaches the device, or NULL. */
const char *vrms_devices_address(const struct vrms_cib *cib, int device, int node);

/* Returns the time that the fencer gives the device for an action.  `name` is that of the
 * parameter, such as "pcmk_off_timeout". */
int64_t vrms_devices_timeout_ms(const struct vrms_cib *cib, int device, const char *name);

/* Returns the time-out for a second opinion that has no fence race to decide.  It covers the grace
 * period and the time that the agent may need to read the CIB and to ask the scheduler. */
int64_t vrms_devices_verdict_timeout_ms(const struct vrms_cib *cib, int verdict);

/* Returns the list of LUNs of a device that fences by SCSI reservations, which the caller frees.
 * Returns NULL for any other resource. */
char *vrms_devices_copy_luns(const struct vrms_cib *cib, int resource);
#define VRMS_DEVICES_BETWEEN_LUNS ", \t\n|#"

/* The id of the resource default that exists while the LUNs change (cli/maintenance/fence_luns.h).
 */
#define VRMS_DEVICES_LUN_CHANGE "vrms-lun-change"
bool vrms_devices_has_lun_change(const struct vrms_cib *cib);

/* Returns the id of a device that fences at the storage but does not name this LUN, or NULL if
 * there is none. */
const char *vrms_devices_find_lacking(const struct vrms_cib *cib, const char *path,
				      const char *but_type, /* an agent to leave out, or NULL */

				      bool (*is_same)(const char *path, const char *other));

/* Returns a digest of the host's devices, which shows whether they have changed since a test.  It
 * covers their agents, their parameters and the host's entry in pcmk_host_map.  It leaves out
 * passwords, Pacemaker's time-outs and the entries of other hosts. */
uint32_t vrms_devices_digest(const struct vrms_cib *cib, int node);

/* Returns true if a parameter of this name holds a password or another secret. */
bool vrms_devices_is_secret(const char *name);

#endif
