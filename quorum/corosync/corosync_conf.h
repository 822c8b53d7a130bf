/* corosync_conf.h - what corosync.conf says, as corosync's cmap has it.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_QUORUM_COROSYNC_COROSYNC_CONF_H
#define VRMS_QUORUM_COROSYNC_COROSYNC_CONF_H

#include <corosync/cmap.h>
#include <stdbool.h>
#include <stdint.h>

#include "quorum/core/members.h"
#include "quorum/core/totem_lines.h"

enum { VRMS_COROSYNC_NAME_BYTES = 128 };

struct vrms_corosync_host {
	uint32_t node;
	char name[VRMS_COROSYNC_NAME_BYTES];
};

struct vrms_corosync_conf {
	unsigned host_count; /* in the node list */
	struct vrms_corosync_host hosts[VRMS_MEMBERS_MAX];
	struct vrms_totem_lines lines;
	int64_t link_floor_ms; /* see vrms_corosync_link_floor_ms() */
	/* A reload with a short token has left knet's ping time-outs as short as that
	 * (corosync issue 813): a second one, with the long token in force, mends them. */
	bool has_short_pings;
};

/* Reads all of it.
 *
 * self:           this node's number.
 * refuses_reload: see struct vrms_totem_lines.
 * Hosts are called as Pacemaker calls them (pcmk__corosync_name()): "name", else ring0_addr unless
 * that is an address, else for this host the kernel's node name; "" when nothing of this is known.
 */
void vrms_corosync_conf_read(cmap_handle_t cmap, uint32_t self, bool refuses_reload,
			     struct vrms_corosync_conf *ret_conf);

#endif
