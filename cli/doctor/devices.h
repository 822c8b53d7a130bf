/* devices.h - the fence devices of one host, and the record of their last test.  No I/O.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_CLI_DOCTOR_DEVICES_H
#define VRMS_CLI_DOCTOR_DEVICES_H

#include "pacemaker/cib.h"

#define VRMS_DEVICES_VERDICT "fence_vrms_verdict"

/* A node attribute that "vrms fence test" writes: "SECONDS_SINCE_1970 DIGEST MILLISECONDS". */
#define VRMS_DEVICES_TESTED "vrms-fence-tested"
#define VRMS_DEVICES_BEGUN  "begun"  /* its value until the test has ended well */
#define VRMS_DEVICES_MISSED "missed" /* the device reported success, and the host ran on */

enum { VRMS_DEVICES_MAX = 64, VRMS_DEVICES_TIMEOUT_MS = 60000 /* stonith-timeout's default */ };

/* Those that can fence the host as far as the CIB tells: of its levels where it has levels, else
 * all that are not stopped and whose lists do not leave it out.  A second opinion is none. */
struct vrms_devices {
	int rows[VRMS_DEVICES_MAX];
	int count;
	bool asks_first;      /* it has levels, and each begins with a second opinion */
	bool has_empty_level; /* of a second opinion alone */
};
struct vrms_devices vrms_devices_of(const struct vrms_cib *cib, int node);

bool vrms_devices_is_enabled(const struct vrms_cib *cib,
			     int resource); /* of class stonith, not stopped */
bool vrms_devices_is_storage(const struct vrms_cib *cib, int resource); /* leaves the power on */
bool vrms_devices_is_verdict(const struct vrms_cib *cib, int resource); /* a second opinion */
bool vrms_devices_has_watchdog(const struct vrms_cib *cib);
bool vrms_devices_are_on(const struct vrms_cib *cib); /* stonith-enabled */

/* The time-out that fits a second opinion which has no fence race to decide: its grace, and the
 * time that the agent may need to read the CIB and to ask the scheduler. */
int64_t vrms_devices_verdict_timeout_ms(const struct vrms_cib *cib, int verdict);

/* The list of LUNs of a device that fences at the storage, to be freed; NULL for any other. */
char *vrms_devices_copy_luns(const struct vrms_cib *cib, int resource);
#define VRMS_DEVICES_BETWEEN_LUNS ", \t\n|#"

/* The id of a device that fences at the storage and does not name this LUN; NULL: there is none. */
const char *vrms_devices_find_lacking(const struct vrms_cib *cib, const char *path,
				      bool (*is_same)(const char *path, const char *other));

/* Changes with the devices' agents and parameters and the host's plug; not with passwords,
 * Pacemaker's time-outs, or other hosts' plugs. */
uint32_t vrms_devices_digest(const struct vrms_cib *cib, int node);

/* Does a parameter of this name hold a password, or the like? */
bool vrms_devices_is_secret(const char *name);

#endif
