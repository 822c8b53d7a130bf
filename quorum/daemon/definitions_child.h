/* definitions_child.h - when vrmsd has the VMs' definitions compared with those of other hosts.
 *
 * A child does it, "vrms compare-definitions": the daemon waits for no disk.  Each daemon starts
 * one when it begins and when it gains quorum; the first of the group also when a daemon has
 * joined, and once a minute, for files that were edited by hand.
 *
 * SPDX-License-Identifier: GPL-2.0-or-later
 */
#ifndef VRMS_QUORUM_DAEMON_DEFINITIONS_CHILD_H
#define VRMS_QUORUM_DAEMON_DEFINITIONS_CHILD_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

struct vrms_daemon;

/* Zeros at first. */
struct vrms_definitions_child {
	pid_t pid; /* 0: none runs */
	int fd;
	int64_t born_ms, begun_ms;
	int64_t due_ms; /* 0: nothing has happened that asks for one */
	bool was_quorate, is_ready;
	unsigned group_count;
	char said[512]; /* by the last one */
};

/* To be called often; never waits.
 *
 * Returns true once, when Pacemaker may start: the definitions were compared, or there is no
 * corosync, or no quorum came within ten seconds, or a minute is over.
 */
bool vrms_definitions_child_tick(struct vrms_definitions_child *child, struct vrms_daemon *daemon);
void vrms_definitions_child_stop(struct vrms_definitions_child *child);

#endif
