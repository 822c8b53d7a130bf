/* guest_nets.h - how many of the networks that guests need do not work on this host.
 *
 * A thread looks twice a second: the kernel's answer about a carrier may wait for a driver.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_QUORUM_FENCING_GUEST_NETS_H
#define VRMS_QUORUM_FENCING_GUEST_NETS_H

#include <stdint.h>

#include "common/error.h"

struct vrms_guest_nets; /* opaque */

/* Counts the interfaces without a carrier.  A bridge has one when a port of it has that is no
 * guest's.
 *
 * folder: "/sys/class/net".
 * names:  blanks or commas between them; NULL: every bridge that has such a port.
 */
uint32_t vrms_guest_nets_count_down(const char *folder, const char *names);

/* -EINVAL: one of them is no IPv4 or IPv6 address; -E2BIG.  Takes NULL. */
VRMS_MUST_CHECK int vrms_guest_nets_check(const char *addresses, struct vrms_error *error);

/* names as above; addresses: are pinged, or NULL.  Both are copied. */
VRMS_MUST_CHECK int vrms_guest_nets_start(const char *names, const char *addresses,
					  struct vrms_guest_nets **ret_nets,
					  struct vrms_error *error);
void vrms_guest_nets_free(struct vrms_guest_nets *nets); /* accepts NULL; does not wait */

/* Interfaces without a carrier, and addresses that have missed three pings. */
uint32_t vrms_guest_nets_broken(const struct vrms_guest_nets *nets);

#endif
