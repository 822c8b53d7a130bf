/* guest_nets.h - counts the networks that guests need and that do not work on this host.
 *
 * The count is the first criterion of a host's rank in a fence race (quorum/core/claim.h), so that
 * the host whose guests are reachable survives.  A thread checks twice a second, because reading
 * the carrier of an interface can block in its driver.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_QUORUM_FENCING_GUEST_NETS_H
#define VRMS_QUORUM_FENCING_GUEST_NETS_H

#include <stdbool.h>
#include <stdint.h>

#include "common/error.h"

struct vrms_guest_nets; /* opaque */

/* Counts the interfaces that have no carrier.  A bridge has a carrier if one of its ports has, not
 * counting the ports of guests.
 *
 * `folder` is "/sys/class/net", except in tests.  `names` lists the interfaces, separated by blanks
 * or commas.  If it is NULL, every bridge with a port that is not a guest's is checked.
 */
uint32_t vrms_guest_nets_count_down(const char *folder, const char *names);

struct vrms_guest_net {
	bool is_bridge;
	bool has_port;   /* one that is not a guest's */
	bool has_uplink; /* Such a port has a carrier. */
	/* An interface has a carrier, or a bridge is up and has an uplink or only connects guests.
	 * A bridge of Open vSwitch always counts as up. */
	bool is_up;
};

/* Reads the state of an interface.  A bond or a VLAN takes its carrier from the interfaces below it
 * (bond_set_carrier() and vlan_device_event() in Linux). */
struct vrms_guest_net vrms_guest_nets_read(const char *folder, const char *name);

/* Checks a list of addresses, which may be NULL.  Returns 0, -EINVAL if an entry is no IPv4 or IPv6
 * address, or -E2BIG if there are too many. */
VRMS_MUST_CHECK int vrms_guest_nets_check(const char *addresses, struct vrms_error *error);

/* Starts the thread.  `names` is as above, and `addresses` lists the addresses to ping.  Both are
 * copied and may be NULL. */
VRMS_MUST_CHECK int vrms_guest_nets_start(const char *names, const char *addresses,
					  struct vrms_guest_nets **ret_nets,
					  struct vrms_error *error);
void vrms_guest_nets_free(struct vrms_guest_nets *nets); /* accepts NULL; does not wait */

/* Returns the number of interfaces without a carrier plus the number of addresses that have missed
 * three pings in a row. */
uint32_t vrms_guest_nets_broken(const struct vrms_guest_nets *nets);

#endif
